// Checkpoints: takes, attests and serves checkpoints, and compacts the log.
//
// The log determines where all nodes take checkpoints. One is *mandatory* after a reconfiguration
// or a readmission, by which a machine without data asks for it: a node takes it whatever its disk
// is doing, and again if it crashes meanwhile, unless a later mandatory one replaces it. One is
// optional whenever the applied log has grown by a power of two in bytes, and where a voter has
// requested one (checkpoint_requests.h). A node also takes local
// ones at any index, to free its disk or memory, on which nobody relies.
//
// Any number of observers may be Byzantine, and could replace each checkpoint before it is
// complete. So the k-th readmission, if it is an observer's, has a *rank*: the
// trailing zeros of k. It replaces only a checkpoint of a lower rank, and its origin asks again.
// However slow they are, all nodes then complete the same ones of a high rank. A node that is
// sending a checkpoint skips requests for a while.
//
// They broadcast the digest of the state (VOUCH). As in PBFT, a checkpoint is
// *stable* once 2f + 1 nodes attest it. Then f + 1 correct nodes can send it, so
// the entries before it may be compacted although some member still lacks them.
// As a last resort, a node without room for another checkpoint compacts what 2f + 1 voters have
// committed. A lagging member then depends on a common checkpoint, which the node requests until
// one is stable.
//
// The comparison also detects a local state that is corrupted.
//
// Invariant: no entry is applied between the decision to take a checkpoint and
// its start (IsDue), so that it is of the same entry as those of other nodes.

#ifndef DISTDB_CORE_ORDERED_CHECKPOINTS_H_
#define DISTDB_CORE_ORDERED_CHECKPOINTS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/compactor.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/ordered/attestations.h"
#include "core/ordered/checkpoint_requests.h"
#include "core/ordered/checkpoint_store.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proofs.h"
#include "core/ordered/state_sum.h"
#include "core/ordered/state_transfer.h"
#include "core/ordered/voted_log.h"
#include "core/protocol/record.h"
#include "core/protocol/streams.h"
#include "core/snapshot/snapshot_writer.h"

namespace distdb::ordered {

class Checkpoints {
 public:
  Checkpoints(const NodeState& node, const Attestations& attestations,
              const LogFetcher& fetcher, VotedLog* log, SnapshotWriter* writer,
              StateTransfer* transfer, Proposer* proposer)
      : node_(node),
        attestations_(attestations),
        fetcher_(fetcher),
        log_(*log),
        writer_(*writer),
        transfer_(*transfer),
        requests_(node, proposer),
        compactor_(node.config),
        sum_(node.config.digester) {}

  bool IsDue() const { return is_due_; }
  // Whether the log has grown so much that it cannot wait for a common entry.
  bool IsOverdue() const { return writer_.IsOverdue() && CanStart(); }
  bool empty() const { return store_.all().empty(); }
  Index latest_index() const { return empty() ? 0 : store_.all().back().index; }
  Index stable_index() const { return store_.stable(); }
  Index replicated_index() const { return compactor_.replicated_index(); }

  // Taking checkpoints. The entry was applied to a log of `bytes_before`.
  void NoteApplied(const Entry& entry, uint64_t bytes_before);
  // The entry just applied is this readmission.
  void NoteReadmission(const Entry& entry);
  // See Replicator::NoteStateBytes.
  void NoteStateBytes(size_t bytes);
  // Takes a mandatory one at the applied index.
  void TakeHere();
  // The index of the last mandatory one among the committed entries that are not applied, or 0.
  Index LastMandatory() const;
  void MaybeStart(Effects& effects);
  // When MaybeStart will request a common checkpoint that this node owes.
  Time NextDeadline() const;
  // Writes the next part of a downloaded checkpoint.
  void WriteDownload(Effects& effects);
  // Replica supplies the store's entries through these; see replicator.h.
  bool WantsEntries() const {
    return !transfer_.IsWriting() && writer_.WantsEntries();
  }
  SnapshotPoint Point() const;
  void NotePassed(absl::string_view key) { sum_.Pass(key); }
  void AppendEntries(Payload entries, bool last, Effects& effects);
  // A checkpoint's record is durable. Returns whether that completes it.
  bool NoteDurable(const Record& record);
  // Takes note of a durable record, also of one that an earlier process wrote.
  void Track(const Record& record);
  // After a start from the latest checkpoint, finds what a crash may have kept from being freed.
  void FindFirstNeeded(absl::Span<const Record> records);

  // Serving other nodes.
  void AttestLatest(Effects& effects) const;
  // Attests all checkpoints to `peer`, which cannot go on without one.
  void Offer(NodeId peer, Effects& effects);
  void HandleGet(NodeId from, const Get& get, Effects& effects);
  Token RecordOfRun(NodeId peer, Index index, uint64_t run) {
    return node_.others().Contains(peer)
               ? store_.RecordOfRun(index, run, node_.now)
               : Token(0);
  }
  void HandleLoaded(const Record& record, Effects& effects);
  void HandleLoadFailed(Token token, Effects& effects);
  void HandleReclaim(const Reclaim& reclaim, Effects& effects);

  // Finds the stable checkpoint. Returns false if f + 1 nodes contradict a local
  // one: then a bit has flipped here, in memory or on the way to the disk.
  bool CompareWithPeers();
  void CompactLog();
  // The log may be over its hard limit only because an attestation was lost.
  void Retransmit(Effects& effects) const;
  // Frees the records that neither recovery nor a kept checkpoint needs.
  void DiscardRecords(Effects& effects);
  void Reset();

  void Fields(auto& archive) {
    archive(compactor_, store_, is_due_, rank_, writing_, state_, sum_,
            pieces_written_, requested_since_, last_request_at_,
            taken_on_request_, applied_at_, requests_, short_until_, has_room_,
            sheds_, shed_index_, pinned_, pinned_if_shed_, discarded_,
            next_pinned_if_shed_, forced_index_);
  }

 private:
  // A node that asks for nothing for this long has stopped its transfer.
  Duration IdleTime() const { return 4 * node_.config.resend_interval_max; }
  bool IsMandatory(const Entry& entry) const;
  void Take(int rank);
  // An optional one must fit, and may follow one that is still on its way to the disk.
  bool CanStart(bool is_optional = false) const;
  void Start(const State& state, bool is_local, Effects& effects);
  void Abort();
  bool MayRequest() const;
  void WantSpace();
  void Shed(bool is_stuck, Effects& effects);
  void AskForAttestations(Effects& effects) const;
  void TakeIfAskedForLong();
  void Clean() { store_.Clean(replicated_index(), node_.now, IdleTime()); }
  // A node that is short of space may compact up to here.
  Index CoveredIndex() const {
    return std::max(store_.stable(), forced_index_);
  }
  // Whether a member may lack entries that this node has compacted past its stable checkpoint.
  bool OwesCommonCheckpoint() const {
    return forced_index_ > std::max(store_.stable(), replicated_index());
  }
  bool IsLatestUnstable() const { return store_.stable() < latest_index(); }
  // A few entries that a member never reports can keep any number of later records on disk.
  bool PinsTooMuch() const;
  bool IsLogTooLarge() const {
    return compactor_.ExceedsHardLimit(log_.entries()) || PinsTooMuch();
  }
  void Attest(NodeSet to, const Checkpoint& checkpoint, Effects& effects) const;

  const NodeState& node_;
  const Attestations& attestations_;
  const LogFetcher& fetcher_;
  VotedLog& log_;
  SnapshotWriter& writer_;
  StateTransfer& transfer_;
  CheckpointRequests requests_;
  sequence::Compactor compactor_;
  CheckpointStore store_;
  bool is_due_ = false;
  int rank_ = 0;  // Of the checkpoint that is due or being written.
  // Until then this node is short of space, and keeps no entries before a stable checkpoint.
  Time short_until_;
  bool has_room_ = true;  // For another checkpoint.
  // Of the latest checkpoint: its index if the entries up to it are shed, and the first record that
  // recovery from it needs, with and without those entries.
  Index shed_index_ = 0;
  Token pinned_;
  Token pinned_if_shed_;
  // The last checkpoint up to which a full disk has made this node compact, stable or not.
  Index forced_index_ = 0;
  // The oldest checkpoint, and whether that index was compacted, at the last discard since then.
  std::pair<Token, bool> discarded_;
  // The checkpoint being written.
  bool sheds_ = false;
  Token next_pinned_if_shed_;
  Checkpoint writing_;
  State state_;
  StateSum sum_;
  size_t pieces_written_ = 0;
  // For TakeIfAskedForLong.
  Time requested_since_;
  Time last_request_at_;
  Time applied_at_;
  uint32_t taken_on_request_ = 0;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CHECKPOINTS_H_
