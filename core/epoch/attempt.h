// Attempt: one ballot of `distdb members`.
//
//   DRAIN ─► SEAL ─► prepare the keepers ─► PROPOSE ─► SWITCH
//     │        └──────────┴─► RESUME           ▲
//     └───── an earlier proposal is found ─────┘
//
// Invariant: it signs at most one closing batch, and at most one of PROPOSE and RESUME.

#ifndef DISTDB_CORE_EPOCH_ATTEMPT_H_
#define DISTDB_CORE_EPOCH_ATTEMPT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/config.h"
#include "core/epoch/messages.h"
#include "core/epoch/quorums.h"
#include "core/epoch/reports.h"
#include "core/protocol/signer.h"

namespace distdb::epoch {

struct ClusterInfo {
  uint64_t id = 0;
  Mode mode = Mode::kBracha;
  size_t value_bytes_max = kValueBytesMax;
  const Signer* admin =
      nullptr;  // It signs as kOperator, and outlives its users.
};

class Attempt {
 public:
  struct Plan {
    uint32_t configuration = 0;
    NodeSet members;
    NodeSet up;  // Each step waits a while for all of these.
    NodeSet excluded;
    std::optional<Members>
        next;  // Without it, the attempt cancels an earlier change.
    Ballot ballot;
    Duration patience = 0;
  };
  enum class Phase : uint8_t {
    kDraining,
    kSealing,
    kPreparing,
    kProposing,
    kResuming,
    // It has ended. When it is stuck, writes may stay paused.
    kSwitched,
    kResumed,
    kStuck
  };

  Attempt(const ClusterInfo& cluster, Plan plan, Time now);

  Phase phase() const { return phase_; }
  bool has_ended() const { return phase_ >= Phase::kSwitched; }
  // The last one that it has signed.
  const Directive& directive() const { return directive_; }
  // The closing batch, if this attempt has made it.
  const std::string& batch() const { return batch_; }
  // Why it has not switched.
  const std::string& obstacle() const { return obstacle_; }

  void FillQuery(std::optional<NodeId> to, Query& query) const;
  // Requires an authentic response of a member in this configuration, with authentic directives.
  void HandleResponse(NodeId from, const Response& response);
  void Tick(Time now);

 private:
  Quorums quorums() const {
    return QuorumsOf(cluster_.mode, plan_.members, plan_.excluded);
  }
  NodeSet Acknowledged() const;
  bool HasWaited(Duration time) const { return now_ >= began_ + time; }
  bool IsDrained() const;
  const Directive* HighestAccepted() const;

  void Begin(Phase phase);
  void Issue(Directive::Kind kind, Phase phase);
  void NoteShortfall(NodeSet have, int needed, absl::string_view what);
  void GiveUp();
  void Drain();
  void CollectReports();
  void CollectReceipts();

  const ClusterInfo cluster_;
  Plan plan_;
  Time now_;
  Phase phase_ = Phase::kDraining;
  Time began_;  // That phase.
  Directive directive_;
  std::map<NodeId, Response> responses_;  // Those that acknowledge directive_.
  Reports reports_;
  std::optional<Transition> transition_;
  std::string batch_;
  std::string obstacle_;
};

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_ATTEMPT_H_
