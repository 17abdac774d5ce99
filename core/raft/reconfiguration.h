// Reconfiguration: single-server membership changes, and leadership transfer.
//
// A configuration counts as soon as it is in a log (membership.h). Each change
// concerns one node, so the majorities before and after it overlap. That holds
// only for one change at a time: a leader starts one only after it has committed
// the previous one, and an entry of its own term.
//
//   add      The node starts as a learner, and is promoted once it has caught up.
//   replace  Another machine gets the number, and counts after its readmission.
//   remove   A leader never removes itself. It transfers the leadership first.
//
// For a transfer, the leader stops taking writes, waits until the transferee has
// its whole log, and tells it to campaign (TimeoutNow). If that takes longer than
// an election timeout, the leader resumes.
//
// A removed node may have the only log that can win an election. Then it leads
// without a vote of its own, commits its removal, and transfers the leadership.

#ifndef DISTDB_CORE_RAFT_RECONFIGURATION_H_
#define DISTDB_CORE_RAFT_RECONFIGURATION_H_

#include <optional>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/effects.h"
#include "core/protocol/members.h"
#include "core/raft/election_timer.h"
#include "core/raft/node_state.h"
#include "core/raft/replication.h"
#include "core/raft/wal.h"

namespace distdb::raft {

class Reconfiguration {
 public:
  Reconfiguration(const NodeState& node, const ElectionTimer& timer, Wal* wal,
                  Replication* replication)
      : node_(node), timer_(timer), wal_(*wal), replication_(*replication) {}

  bool IsTransferring() const { return transferee_.has_value(); }
  // Whether a node may be campaigning at this leader's request, perhaps late.
  bool ExpectsSuccessor() const {
    return IsTransferring() || (node_.IsLeader() && !timed_out_.empty());
  }
  // For a leader.
  Time NextDeadline() const;

  // A follower forwards these two to its leader. A request that is not possible
  // now is dropped, and the requester repeats it.
  void RequestChange(const Members& next, Effects& effects);
  void RequestTransfer(NodeId transferee, Effects& effects);

  void StartTerm();
  void Tick(Effects& effects);
  void MaybeCompleteTransfer(Effects& effects) const;
  void CancelTransfer() { transferee_.reset(); }

  void Fields(auto& archive) {
    archive(transferee_, transfer_until_, timed_out_, promote_index_, check_at_,
            next_in_turn_);
  }

 private:
  bool IsSettled() const;
  bool HasLiveMajority(const Members& next) const;
  void Change(const Members& next, Effects& effects);
  void Retire(Effects& effects);

  const NodeState& node_;
  const ElectionTimer& timer_;
  Wal& wal_;
  Replication& replication_;
  std::optional<NodeId> transferee_;
  Time transfer_until_;
  NodeSet timed_out_;  // Transfers to these have failed in this term.
  // A learner that has the commit index of the previous check is promoted.
  Index promote_index_ = 0;
  Time check_at_;
  NodeId next_in_turn_;  // Kept across terms.
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_RECONFIGURATION_H_
