// Proposer: signs this node's proposals, and gets them and forwarded ones to
// the leader. On the leader, it admits proposals to the log.
//
// It defeats censorship as PBFT does. After half a timeout, a node broadcasts
// its proposal. Every receiver forwards it to the leader and starts its own
// timer, so the leader orders the proposal or is deposed. This cannot frame a
// correct leader: only a signed proposal that is next in its session is watched.
//
// A node that finds the leader slow (pace.h) broadcasts at once, so that nodes
// without clients can measure the leader too.

#ifndef DISTDB_CORE_ORDERED_PROPOSER_H_
#define DISTDB_CORE_ORDERED_PROPOSER_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/effects.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/quorums.h"
#include "core/payload.h"
#include "core/sequence/log.h"
#include "core/sequence/proposal_queue.h"
#include "core/types.h"

namespace distdb::ordered {

class Proposer {
 public:
  Proposer(const NodeState& node, sequence::ProposalQueue* queue,
           NormalCase* normal_case, LeaderMonitor* monitor)
      : node_(node),
        queue_(*queue),
        normal_case_(*normal_case),
        monitor_(*monitor) {}

  bool HasRoom() const;
  // The payload of the entry that opens this process's session.
  Payload Opening() const;
  Time NextDeadline() const;

  InstanceId Propose(const Payload& batch, Effects& effects);
  // Handles a write or an opening entry that `from` has sent in `view`.
  void HandleProposal(NodeId from, View view, const Entry& proposal,
                      Effects& effects);
  void Tick(Effects& effects);
  // Sends all pending proposals again, to the leader or to all nodes.
  void Retry(bool broadcast, Effects& effects);
  // This node's session has advanced by `entry`, or by a checkpoint if it is null.
  void NoteApplied(const Entry* entry);
  // Moves to a new session, whose number is at least `session`.
  void RenewSession(uint32_t session);

 private:
  Entry OwnEntry(Seq seq, Payload payload) const;
  std::string Sign(Seq seq, absl::string_view body) const;
  Time BroadcastAt() const;
  void Submit(Entry proposal, bool broadcast, Effects& effects);
  void Admit(Entry proposal, Effects& effects);

  const NodeState& node_;
  sequence::ProposalQueue& queue_;
  NormalCase& normal_case_;
  LeaderMonitor& monitor_;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_PROPOSER_H_
