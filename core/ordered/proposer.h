// Proposer: signs this node's proposals, and gets them and forwarded ones to
// the leader. On the leader, it admits proposals to the log.
//
// It defeats censorship as PBFT does. After half a timeout, a node broadcasts
// its proposal. Every receiver forwards it to the leader and starts its own
// timer, so the leader orders the proposal or is deposed. This cannot frame a
// correct leader: only a signed proposal that is next in its session is watched.
//
// Broadcasts multiply the traffic. So they wait for half of the longer timeout that large entries
// get, and for half of a backed-off timeout while the cluster seems congested.
//
// A node that finds the leader slow (pace.h) broadcasts at once, so that nodes
// without clients can measure the leader too.
//
// Voters hold all that is broadcast until it is applied (held_writes.h). A
// renewal is broadcast half a timeout after it was proposed, even if earlier writes commit
// meanwhile: by committing those slowly, a leader could otherwise hide it.

#ifndef DISTDB_CORE_ORDERED_PROPOSER_H_
#define DISTDB_CORE_ORDERED_PROPOSER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/consensus/log.h"
#include "core/consensus/proposal_queue.h"
#include "core/effects.h"
#include "core/ordered/held_writes.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {

class Proposer {
 public:
  Proposer(const NodeState& node, sequence::ProposalQueue* queue,
           HeldWrites* held, NormalCase* normal_case, LeaderMonitor* monitor)
      : node_(node),
        queue_(*queue),
        held_(*held),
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
  // Signs the pending writes again. One that is forbidden now gives way to an empty batch.
  void NoteConfigurationStarted();
  // A voter may lack the renewals that were broadcast: it has restarted, or had other rules.
  void BroadcastAgain();
  // As the leader, orders held writes. Otherwise times those that are next, and forwards them.
  void AdvanceHeld(Effects& effects);

  void Fields(auto& archive) {
    archive(renewals_, last_renewal_, broadcast_seq_, last_ordered_, openings_);
  }

 private:
  Entry OwnEntry(Seq seq, Payload payload) const;
  std::string Sign(Seq seq, absl::string_view body) const;
  std::string SignDigest(Seq seq, const Digest& digest) const;
  Time BroadcastAt() const;
  Duration FirstRetryAfter() const;
  Time RetryAt() const;
  Time ForwardAt(const LeaderMonitor::Forwarded& watched) const;
  void Forward(NodeId origin, Effects& effects);
  bool IsOrdered(const Entry& proposal) const;
  bool Verify(NodeId from, View view, const Entry& proposal,
              Effects& effects) const;
  void RetryOwn(bool broadcast, Effects& effects);
  void BroadcastRenewals(Effects& effects);
  bool IsThrottled(NodeId origin) const;
  // The opening or the write of `origin` that the leader may order now.
  std::optional<Entry> TakeNext(NodeId origin);
  void OrderHeld(Effects& effects);
  void Submit(Entry proposal, bool broadcast, Effects& effects);
  void AdmitOpening(Entry opening, Effects& effects);

  const NodeState& node_;
  sequence::ProposalQueue& queue_;
  HeldWrites& held_;
  NormalCase& normal_case_;
  LeaderMonitor& monitor_;

  // Pending renewals that are not broadcast yet, and when they will be.
  std::deque<std::pair<Seq, Time>> renewals_;
  // The leader orders one opening of an origin at a time, or they could fill the window. The
  // highest one waits here, and then supersedes any other that a follower is timing.
  // It takes its turn with the held writes, so that neither kind starves the other.
  std::map<NodeId, Entry> openings_;
  Seq last_renewal_;
  Seq broadcast_seq_;
  NodeId
      last_ordered_;  // The leader takes held writes from each origin in turn.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_PROPOSER_H_
