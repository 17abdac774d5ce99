// StateTransfer: downloads a checkpoint when the entries that this node lacks
// are compacted.
//
//   f + 1 equal VOUCH ─► GET from one attester ─► PIECE … ─► verify the digest ─► fetch the values
//
// One of the f + 1 attesters is correct, so it does not matter who sends the
// pieces. If their digest is wrong, the next attester is tried. Checkpoints then
// writes the pieces to disk, and the engine installs them.
//
// Invariant: pieces leave this class only after their digest is verified.

#ifndef DISTDB_CORE_ORDERED_STATE_TRANSFER_H_
#define DISTDB_CORE_ORDERED_STATE_TRANSFER_H_

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/ordered/attestations.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proofs.h"
#include "core/ordered/state_sum.h"
#include "core/protocol/message.h"
#include "core/snapshot/value_fetcher.h"

namespace distdb::ordered {

class StateTransfer {
 public:
  struct Download {
    Attestation attestation;
    State state;  // The decoded attestation.
    std::vector<Payload> pieces;

    void Fields(auto& archive) { archive(attestation, state, pieces); }
  };

  StateTransfer(const NodeState& node, Attestations* attestations,
                ValueFetcher* values)
      : node_(node), attestations_(*attestations), values_(*values) {}

  bool IsActive() const { return phase_ != Phase::kIdle; }
  bool IsVerifying() const { return phase_ == Phase::kVerifying; }
  bool IsVerified() const { return phase_ >= Phase::kVerified; }
  bool IsWriting() const { return phase_ == Phase::kWriting; }
  uint64_t received_bytes() const { return IsActive() ? received_bytes_ : 0; }
  // Protocol 1 attests no size.
  uint64_t attested_bytes() const {
    return download_.state.size.value_or(UINT64_MAX);
  }
  const Download& download() const {
    DISTDB_CHECK(IsVerified(), "only a verified checkpoint is used");
    return download_;
  }

  // Starts on the best attested checkpoint. If the local log already has its
  // entries, returns its index instead, which is committed. Otherwise returns 0.
  // A node that `is_following` the leader first waits for those entries.
  Index MaybeStart(Effects& effects, bool is_following = false);
  void HandlePiece(NodeId from, const Message& message, Effects& effects);
  // Verifies the next slice of a complete download, or takes the outcome of fetching the stored
  // values that it names.
  void Poll(Effects& effects);
  // Repeats an unanswered request, or turns to another attester.
  void Retry(Effects& effects);
  // Cancels the transfer if the log has caught up before any of it is written.
  void CancelIfObsolete();
  void Cancel();
  void StartWriting();
  Download Finish();

  void Fields(auto& archive) {
    archive(phase_, download_, source_, tried_, total_, requested_,
            out_of_order_, received_bytes_, progress_at_, retries_,
            first_source_, source_since_, slow_sources_, sum_, names_values_,
            awaited_index_, awaits_until_, delays_);
  }

 private:
  enum class Phase : uint8_t {
    kIdle,
    kDownloading,
    kVerifying,
    kFetchingValues,
    kVerified,
    kWriting
  };

  bool WaitForEntries(Index index);
  void TryNextSource(Effects& effects);
  void Request(Effects& effects);
  void Verify(Effects& effects);
  void Complete();
  bool IsSourceSlow() const;

  const NodeState& node_;
  Attestations& attestations_;
  ValueFetcher& values_;
  Phase phase_ = Phase::kIdle;
  Download download_;
  NodeId source_;
  NodeSet tried_;
  uint64_t total_ = 0;  // The number of pieces differs between sources.
  uint64_t requested_ = 0;
  std::map<uint64_t, Payload> out_of_order_;
  StateSum sum_{node_.config.digester};  // Of the pieces so far.
  bool names_values_ = false;
  uint64_t received_bytes_ = 0;
  Time progress_at_;
  int retries_ = 0;
  NodeSet first_source_;  // Of the last attempt, unless that has succeeded.
  Time source_since_;
  uint8_t slow_sources_ = 0;
  Index awaited_index_ = 0;
  Time awaits_until_;
  // For how long this node has waited for each source, in all transfers.
  std::map<NodeId, Duration> delays_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_STATE_TRANSFER_H_
