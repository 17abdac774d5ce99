#include "core/raft/reconfiguration.h"

#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/payload.h"
#include "core/consensus/messages.h"
#include "core/protocol/message.h"
#include "core/protocol/next_members.h"
#include "core/raft/messages.h"

namespace distdb::raft {

void Reconfiguration::StartTerm() {
  for (const NodeId peer : node_.others()) timed_out_.Erase(peer);
  promote_index_ = node_.log.last_index();
  check_at_ = node_.now + node_.config.raft.heartbeat_interval;
}

Time Reconfiguration::NextDeadline() const {
  const Members& members = node_.members().last();
  const bool has_work = IsTransferring() || !members.listeners.empty() ||
                        !members.voters.Contains(node_.self());
  return has_work && node_.hard.IsAdmitted() ? check_at_ : kNever;
}

void Reconfiguration::Tick(Effects& effects) {
  if (!node_.IsLeader() || node_.now < check_at_ || !node_.hard.IsAdmitted()) {
    return;
  }
  check_at_ = node_.now + node_.config.raft.heartbeat_interval;
  const Index target = std::exchange(promote_index_, node_.log.commit_index());
  if (transferee_.has_value() && node_.now >= transfer_until_) {
    timed_out_.Insert(*transferee_);  // Its disk may be full.
    CancelTransfer();
  }
  if (IsTransferring()) return MaybeCompleteTransfer(effects);
  if (!IsSettled()) return;
  const Members& members = node_.members().last();
  if (!members.voters.Contains(node_.self())) return Retire(effects);
  for (const NodeId learner : members.listeners) {
    if (replication_.IsLive(learner) &&
        replication_.MatchOf(learner) >= target) {
      return Change(ListWithVoter(members, learner), effects);
    }
  }
}

// --- Membership changes ---

void Reconfiguration::RequestChange(const Members& next, Effects& effects) {
  if (node_.IsLeader()) return Change(next, effects);
  if (const std::optional<NodeId> leader = node_.soft.leader) {
    effects.send.push_back(
        {NodeSet::Of(*leader),
         Tell(Propose{.term = node_.term()}, node_.Instance(Seq(0)),
              Payload(WriteMembers(next)))});
  }
}

bool Reconfiguration::IsSettled() const {
  return node_.members().last_index() <= node_.log.commit_index() &&
         node_.HasCommittedInTerm();
}

// Without one, nobody could commit the change, or readmit a node.
bool Reconfiguration::HasLiveMajority(const Members& next) const {
  const NodeSet live = next.voters.Where([&](NodeId voter) {
    const bool is_new = next.is_new_machine && next.changed == voter;
    return voter == node_.self() || (!is_new && replication_.IsLive(voter));
  });
  return live.size() > next.voters.size() / 2;
}

void Reconfiguration::Change(const Members& next, Effects& effects) {
  if (!IsSettled() || wal_.snapshots().IsMakingRoom() ||
      !MayFollow(node_.members().last(), next) || !HasLiveMajority(next)) {
    return;
  }
  const NodeId changed = next.changed;
  if (changed == node_.self() &&
      (next.is_new_machine || !next.voters.Contains(changed))) {
    return Retire(effects);
  }
  if (next.is_new_machine) {
    timed_out_.Erase(changed);
    replication_.ResetProgress(changed);
    replication_.SetCounted(changed, false);
  }
  wal_.AppendMembersMarker(next.number, effects);
  replication_.Append({.term = node_.term(),
                       .instance = {node_.config.epoch, changed, Seq(0)},
                       .payload = Payload(WriteMembers(next))},
                      effects);
}

// --- Leadership transfer ---

void Reconfiguration::Retire(Effects& effects) {
  if (IsTransferring()) return;
  // Equals take turns. Otherwise two nodes that are being removed at once could
  // hand the leadership back and forth.
  const auto rank = [this](NodeId voter) {
    return std::tuple(!timed_out_.Contains(voter), replication_.MatchOf(voter),
                      voter >= next_in_turn_);
  };
  std::optional<NodeId> best;
  for (const NodeId voter : node_.members().voters().Without(node_.self())) {
    if (!replication_.IsLive(voter)) continue;
    if (!best.has_value() || rank(voter) > rank(*best)) best = voter;
  }
  if (!best.has_value()) return;
  next_in_turn_ = *best + 1;
  RequestTransfer(*best, effects);
}

void Reconfiguration::RequestTransfer(NodeId transferee, Effects& effects) {
  if (!node_.IsLeader()) {
    if (const std::optional<NodeId> leader = node_.soft.leader) {
      node_.Send(NodeSet::Of(*leader), Campaign{.node = transferee.value()},
                 effects);
    }
    return;
  }
  const NodeSet eligible = node_.members().voters() & node_.links.up();
  if (IsTransferring() || !eligible.Contains(transferee) ||
      !replication_.Counts(transferee)) {
    return;
  }
  transferee_ = transferee;
  transfer_until_ = node_.now + node_.config.raft.election_timeout;
  MaybeCompleteTransfer(effects);
}

void Reconfiguration::MaybeCompleteTransfer(Effects& effects) const {
  if (!transferee_.has_value() ||
      replication_.MatchOf(*transferee_) < node_.log.last_index()) {
    return;
  }
  DISTDB_CHECK(node_.IsLeader(), "only a leader transfers the leadership");
  node_.Send(
      NodeSet::Of(*transferee_),
      Campaign{.node = transferee_->value(),
               .patience = static_cast<uint64_t>(timer_.campaign_timeout())},
      effects);
}

}  // namespace distdb::raft
