// Who belongs to the cluster, and who leads next because somebody wants it.
//
// A list of members is an entry, and counts as soon as it is in a log (membership.h). There is
// one change at a time, and each concerns one node: then any majority of the last list shares
// a node with any of the next one. A leader begins a change only when the last one is
// committed, and an entry of its own term. Else two leaders could each begin one, and their
// majorities need not meet.
//
//   add      The node listens: it gets the log, and does not count. Once it has nearly all,
//            the leader lets it count.
//            An observer stays so.
//   replace  Another machine gets the number of a node. The majority stays as it is, and the
//            word of neither counts until the others have let the new one in (disks.cc).
//   remove   A leader never removes itself: it hands over first.
//
// **To hand over,** a leader takes no more writes, waits until its heir has all that it has,
// and tells it to stand. Writes are handed to the new leader. If the heir does not stand in
// time, the leader goes on.
//
// Nothing begins that too few could end: a majority of the next list has to be there, and to
// count. Else nobody could commit it, or let a node in again.
//
// Who has gone does not stand any more. But as long as it has not applied that, it may have
// the only log with which somebody can lead. Then it leads, without a vote of its own, and
// hands over.

#include <optional>
#include <utility>

#include "core/next_members.h"
#include "core/raft/engine.h"

namespace distdb::raft {

void Engine::HandleChangeMembers(const ChangeMembers& change,
                                 Effects& effects) {
  if (node_.IsLeader()) return ChangeTo(change.next, effects);
  if (!node_.soft.leader.has_value()) return;
  effects.send.push_back({NodeSet::Of(*node_.soft.leader),
                          Tell(raft::Propose{node_.term(), /*life=*/0},
                               {node_.config.epoch, node_.self(), Seq(0)},
                               Payload(WriteMembers(change.next)))});
}

bool Engine::HasMajority(const Members& next) const {
  int there = 0;
  for (const NodeId node : next.voters) {
    const bool is_new = next.is_new_machine && next.changed == node;
    const bool is_there = node == node_.self() || (node_.links.IsUp(node) &&
                                                   replication_.IsLive(node) &&
                                                   !is_new && Counts(node));
    if (is_there) ++there;
  }
  return there > next.voters.size() / 2;
}

void Engine::ChangeTo(const Members& next, Effects& effects) {
  const bool is_settled =
      node_.members().last_index() <= node_.log.commit_index() &&
      node_.HasCommittedInTerm();
  if (!is_settled || node_.wal.snapshots().IsMakingRoom() ||
      !MayFollow(node_.members().last(), next) || !HasMajority(next)) {
    return;
  }
  if (next.changed == node_.self() && !next.voters.Contains(node_.self())) {
    return Retire(effects);
  }
  if (next.is_new_machine) {
    if (next.changed == node_.self()) return Retire(effects);
    replication_.ResetProgress(next.changed);
    declined_.Erase(next.changed);
    replication_.SetCounted(next.changed, false);  // Until it is let in.
  }
  // An earlier release does not see that the entry is another one.
  node_.wal.AppendMembersMarker(next.number, effects);
  replication_.Append({.term = node_.term(),
                       .life = 0,
                       .instance = {node_.config.epoch, next.changed, Seq(0)},
                       .payload = Payload(WriteMembers(next))},
                      effects);
}

void Engine::TendMembers(Effects& effects) {
  const Index told =
      std::exchange(told_commit_, {node_.log.commit_index(), node_.now}).index;
  if (heir_.has_value() && node_.now >= heir_->until) {
    declined_.Insert(heir_->node);  // Perhaps its disk is full.
    heir_.reset();
  }
  if (heir_.has_value()) return MaybeHandOver(effects);
  const bool is_settled =
      node_.members().last_index() <= node_.log.commit_index() &&
      node_.HasCommittedInTerm();
  if (!is_settled) return;
  if (!node_.members().voters().Contains(node_.self())) return Retire(effects);
  for (const NodeId listener : node_.members().last().listeners) {
    if (!replication_.IsLive(listener) ||
        replication_.MatchOf(listener) < told) {
      continue;
    }
    return ChangeTo(ListWithVoter(node_.members().last(), listener), effects);
  }
}

// --- Who leads next ---

void Engine::Retire(Effects& effects) {
  std::optional<NodeId> best;
  for (const NodeId node : node_.members().voters().Without(node_.self())) {
    if (!replication_.IsLive(node)) continue;
    const auto rank = [this](NodeId each) {
      return std::pair(!declined_.Contains(each), replication_.MatchOf(each));
    };
    if (!best.has_value() || rank(node) > rank(*best)) best = node;
  }
  if (best.has_value()) HandleLetLead(*best, effects);
}

void Engine::HandleLetLead(NodeId node, Effects& effects) {
  if (!node_.IsLeader()) {
    if (!node_.soft.leader.has_value()) return;
    return node_.Send(NodeSet::Of(*node_.soft.leader),
                      raft::Campaign{.node = node.value()}, effects);
  }
  if (heir_.has_value() || !node_.others().Contains(node) ||
      !node_.members().voters().Contains(node) || !node_.links.IsUp(node) ||
      !Counts(node)) {
    return;
  }
  heir_ = {node, node_.now + node_.config.raft.election_timeout};
  MaybeHandOver(effects);
}

void Engine::MaybeHandOver(Effects& effects) {
  if (!heir_.has_value() ||
      replication_.MatchOf(heir_->node) < node_.log.last_index())
    return;
  node_.Send(NodeSet::Of(heir_->node),
             raft::Campaign{
                 .node = heir_->node.value(),
                 .patience = static_cast<uint64_t>(timer_.campaign_timeout())},
             effects);
}

void Engine::HandleCampaign(NodeId from, const raft::Campaign& told,
                            Effects& effects) {
  if (told.term != node_.term() ||
      told.node >= static_cast<uint32_t>(node_.config.nodes)) {
    return;
  }
  if (node_.IsLeader()) return HandleLetLead(NodeId(told.node), effects);
  const bool is_heir =
      node_.soft.leader == from && NodeId(told.node) == node_.self();
  if (!is_heir || !node_.hard.IsAdmitted() || IsDiskStuck() ||
      node_.wal.journal().full())
    return;
  wanted_in_ = node_.term() + 1;
  // It has asked nobody first, so only its leader knows how long an election takes here.
  timer_.BackOffTo(static_cast<Duration>(told.patience));
  Campaign(effects);
}

}  // namespace distdb::raft
