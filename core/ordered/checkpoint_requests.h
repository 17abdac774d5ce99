// CheckpointRequests: lets a voter ask all nodes for a checkpoint at the same index.
//
// While a member lags, only a stable checkpoint frees disk space, and local ones rarely match. So
// the voter proposes a *request*, which is a no-op with a reserved timestamp. It changes no state,
// and earlier releases take it for any other no-op.
//
// Each voter has a budget of kBurst requests, which grows by one in each kPeriod. Further ones are
// ignored. A correct voter stays well below that, so that all nodes honour its requests.

#ifndef DISTDB_CORE_ORDERED_CHECKPOINT_REQUESTS_H_
#define DISTDB_CORE_ORDERED_CHECKPOINT_REQUESTS_H_

#include <map>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/ordered/node_state.h"
#include "core/ordered/proposer.h"

namespace distdb::ordered {

bool IsCheckpointRequest(absl::string_view batch);

class CheckpointRequests {
 public:
  static constexpr int kBurst = 16;
  static constexpr Duration kPeriod = 60 * kSecond;

  CheckpointRequests(const NodeState& node, Proposer* proposer)
      : node_(node), proposer_(*proposer) {}

  void Want() { is_wanted_ = true; }
  // For a request that is repeated until it succeeds, since busy or full nodes skip it. The pause
  // before RetryAt() doubles each time, and counts from the end of the last checkpoint.
  void WantAndBackOff();
  Time RetryAt() const { return paused_since_ + pause_; }
  void NoteCheckpoint() { paused_since_ = node_.now; }
  void ResetBackoff() { pause_ = 0; }
  // Proposes the request that is wanted, if there is room for it.
  void MaybePropose(Effects& effects);
  // Returns whether this entry is a request within its origin's budget.
  bool NoteApplied(const Entry& entry);

  void Fields(auto& archive) {
    archive(is_wanted_, paused_since_, pause_, own_refilled_at_, refilled_at_);
  }

 private:
  // Takes one request from a budget of `burst`, unless that is used up.
  bool Spend(int burst, Time& refilled_at) const;

  const NodeState& node_;
  Proposer& proposer_;
  bool is_wanted_ = false;
  Time paused_since_;
  Duration pause_ = 0;
  // When the budgets are full again: for proposing requests, and for honouring those of each voter.
  Time own_refilled_at_;
  std::map<NodeId, Time> refilled_at_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_CHECKPOINT_REQUESTS_H_
