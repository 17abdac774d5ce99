// Who leads.
//
// A node that hears of no leader first asks whether others would vote for it.
// They would if they hear of none either, and lack nothing that it has. So a
// node that nobody hears, or that hears nobody, disturbs no one. With a majority
// of these answers it stands for the next term. A vote is on disk before it
// leaves, also the own one.
//
// How long the answers take tells how long elections and leaders may take here.
// And a node that has given up a leader from which it then hears again was too
// hasty: from now on it waits twice as long, and for a minute at least.
//
// Where the link to the leader is closed, its process has ended: then a node asks
// at once, and a few times more, as others may notice later. Soon it asks, too,
// where it has just started, and a majority is there: perhaps all have. Meanwhile
// it does not wait long for votes either: two may have stood at once, and shared
// them. That is seldom, as nodes then make way for each other: who would vote for
// another one does not ask itself for a moment, and who is asking stops where the
// other one has a smaller number.
//
// A leader that a majority has not answered for that long gives up, and so does
// one whose disk takes nothing: then others can be elected. But one whose disk is
// full stays while the others commit nothing without it: theirs may be full, too.
// So does one whose disk is slow, for up to ten time-outs. After a slow fsync a node
// allows twice that time for the next one, and for the votes of others.
//
// A majority may answer a leader that can commit nothing: the disks of some are
// full, and its links to others are cut. Only the others know whether they could
// do better. So a node that has entries of its leader on disk, and that hears for
// long that none of them is committed, takes the leader for a silent one.
// It asks for votes, and would vote for others. Where all hear the leader, a
// majority never thinks so: what is on the disks of a majority is committed. So
// slow disks lead to no election.
//
// The same goes for a leader that takes no writes, as it makes room on its disk.
// It says so, and who has room waits for it as long. So one of these leads next
// where they are a majority. Where they are not, no other leader could commit
// anything either, and this one still answers reads.

#include <algorithm>
#include <utility>

#include "core/mix.h"
#include "core/raft/engine.h"
#include "core/rare_event.h"

namespace distdb::raft {
namespace {

constexpr Duration kPatienceMax = 4 * kSecond;
// A leader may commit nothing for so many time-outs, and for kPatienceMax.
constexpr int kTimeoutsInVain = 4;

}  // namespace

void Engine::HurryAtFirst() {
  // A leader would speak up at once.
  const bool has_heard = heard_at_ != Time() || node_.IsLeader();
  NodeSet up = NodeSet::Of(node_.self());
  for (const NodeId other : node_.others()) {
    if (node_.links.IsUp(other)) up.Insert(other);
  }
  if (node_.config.raft.first_wait > 0 && !has_heard &&
      node_.members().IsMajority(up)) {
    timer_.Hurry(node_.config.raft.first_wait);
  }
}

void Engine::WaitForLeader() {
  const bool is_asking = node_.hard.disk() == 0 && IsBlank();
  timer_.Restart(is_asking ? node_.config.resend_interval
                           : timer_.ElectionTimeout(0));
}

bool Engine::HearsLeader() const {
  return node_.IsLeader() || (node_.soft.leader.has_value() &&
                              node_.now - heard_at_ < timer_.LeaderTimeout());
}

void Engine::NoteTerm(Term term, Effects& effects) {
  if (term <= node_.term()) return;

  node_.log.NoteNewTerm();
  node_.hard.AdvanceTerm(term, effects);
  StepDown();
}

void Engine::StepDown() {
  // Perhaps votes take longer here than others wait, as they go to disk.
  if (node_.soft.role == Role::kCandidate) timer_.NoteFailure();
  if (node_.IsLeader()) replication_.SetUncounted(replication_.Uncounted());
  // An heir may need as long to win as this node did. So may one that was thought to decline.

  if (reconfiguration_.ExpectsSuccessor()) {
    timer_.BackOffTo(timer_.campaign_timeout());
  }
  node_.soft.role = Role::kFollower;
  node_.soft.leader.reset();
  reads_.DropRequests();
  sender_.Cancel();
  reconfiguration_.CancelTransfer();
  WaitForLeader();
}

// --- The candidate ---

void Engine::AskForVotes(Effects& effects) {
  const bool hurries = timer_.is_hurrying();
  const bool awaits_ballot = hurries && node_.soft.role == Role::kCandidate;
  if ((awaits_ballot ||
       (node_.wal.slow_sync() > 0 && !node_.soft.leader.has_value())) &&
      !node_.wal.IsBallotDurable()) {
    // Its own vote is on its way to the disk, and so may be those of others.
    timer_.Restart(node_.config.raft.heartbeat_interval);
    return;
  }
  const InstanceId about{node_.config.epoch, node_.self(), Seq(node_.term())};
  // Once, or it might never go on to another term.
  if (node_.soft.role == Role::kCandidate && !timer_.has_failed() &&
      Rarely(node_.config.rare_events, RareEvent::kWantVotesAgain, about)) {
    timer_.NoteFailure();
    timer_.Restart(timer_.campaign_timeout());
    return WantVotes(effects);
  }
  // Else it follows that one until there is a better one, or no more word of it.
  if (!std::exchange(is_in_vain_, false)) {
    if (node_.soft.leader.has_value()) timer_.NoteLeaderGivenUp();
    node_.soft.leader.reset();
  }
  if (node_.soft.role == Role::kCandidate && !hurries) {
    timer_.NoteFailure();
  }
  WaitForLeader();
  if (hurries) {
    timer_.UseHurriedAttempt();
  }
  if (IsDiskStuck() || node_.wal.journal().full())
    return;  // It could not even vote.
  if (node_.hard.disk() == 0) return AskWhoIsBlank(effects);
  if (!node_.hard.IsAdmitted() || !node_.members().MayStand()) return;
  node_.soft.role = Role::kPreCandidate;
  votes_ = NodeSet::Of(node_.self());
  trip_ = 0;
  // Once, too: who cannot win would keep raising the term of those who can.
  const bool stands_at_once =
      node_.term() > 0 && !timer_.has_failed() &&
      Rarely(node_.config.rare_events, RareEvent::kStandAtOnce, about);
  if (node_.members().IsMajority(votes_) || stands_at_once)
    return Campaign(effects);
  node_.Send(node_.others(),
             PreVote{.term = node_.term() + 1,
                     .last_term = node_.log.entries().last_term(),
                     .last = node_.log.last_index(),
                     .asked_at = static_cast<uint64_t>(node_.now.value())},
             effects);
}

void Engine::Campaign(Effects& effects) {
  node_.soft.role = Role::kCandidate;
  node_.soft.leader.reset();
  timer_.StartCampaign(trip_);
  votes_ = NodeSet();

  node_.log.NoteNewTerm();
  node_.hard.VoteForSelfInNextTerm(effects);
  WantVotes(effects);
}

void Engine::WantVotes(Effects& effects) const {
  if (node_.others().empty()) return;
  effects.send_after_persist.push_back(
      {node_.others(),
       Tell(Vote{.term = node_.term(),
                 .last_term = node_.log.entries().last_term(),
                 .is_wanted = wanted_in_ == node_.term() ? 1u : 0u,
                 .last = node_.log.last_index()},
            {node_.config.epoch, node_.self(), Seq(node_.term())})});
}

void Engine::MaybeWin(Effects& effects) {
  if (node_.soft.role != Role::kCandidate) return;
  if (node_.wal.IsBallotDurable()) votes_.Insert(node_.self());
  if (node_.members().IsMajority(votes_)) Lead(effects);
}

void Engine::Lead(Effects& effects) {
  node_.soft.role = Role::kLeader;
  node_.soft.leader = node_.self();
  receiver_.Abort();
  timer_.NoteVictory();
  node_.soft.term_start = node_.log.last_index() + 1;
  replication_.StartTerm();

  reads_.DropRequests();
  reconfiguration_.StartTerm();
  // With it all earlier entries are committed, and reads may begin.
  replication_.Append({.term = node_.term(),
                       .life = 0,
                       .instance = {node_.config.epoch, node_.self(), Seq(0)},
                       .payload = Payload(std::string())},
                      effects);
  reads_.StartRound(effects);
  proposer_.Retry(effects);
  reads_.NoteNewLeader(effects);
}

// --- The voters ---

void Engine::MakeWay(NodeId candidate) {
  if (!timer_.is_hurrying()) return;  // Others seldom ask at the same time.
  if (node_.soft.role == Role::kPreCandidate && candidate < node_.self()) {
    node_.soft.role = Role::kFollower;
  }
  if (node_.soft.role != Role::kFollower) return;
  timer_.Postpone((node_.config.raft.heartbeat_interval));
}

void Engine::HandlePreVote(NodeId from, const PreVote& asks, Effects& effects) {
  if (asks.term == 0) return HandleWhoIsBlank(from, effects);
  if (node_.hard.IsAdmitted() && asks.term > node_.term() && !HearsLeader() &&
      node_.log.IsUpToDate(asks.last_term, asks.last)) {
    MakeWay(from);
    return node_.Send(NodeSet::Of(from), PreVoted{asks.term, asks.asked_at},
                      effects);
  }
  // It may have the newest log, and only lack the term.
  node_.Send(NodeSet::Of(from), Denied(), effects);
}

void Engine::HandleVote(NodeId from, const Vote& asks, Effects& effects) {
  const bool hears_another = HearsLeader() && node_.soft.leader != from;
  if (node_.hard.disk() == 0 || (hears_another && asks.is_wanted == 0)) {
    return node_.Send(NodeSet::Of(from), Denied(), effects);
  }
  // Once, or nobody might ever win.
  if (asks.term == node_.term() + 1 && node_.term() > 0 &&
      !timer_.has_failed() &&
      Rarely(node_.config.rare_events, RareEvent::kStandAgainst,
             {node_.config.epoch, node_.self(), Seq(node_.term())})) {
    Campaign(effects);
  }
  NoteTerm(asks.term, effects);
  const bool may_vote = asks.term == node_.term() &&
                        node_.hard.vote().value_or(from) == from &&
                        node_.log.IsUpToDate(asks.last_term, asks.last);
  if (!may_vote) {
    return node_.Send(NodeSet::Of(from), Denied(), effects);
  }
  if (!node_.hard.vote().has_value()) {
    node_.hard.VoteFor(from, effects);
    WaitForLeader();
  }
  effects.send_after_persist.push_back(
      {NodeSet::Of(from),
       Tell(Voted{node_.term(), node_.hard.disk()},
            {node_.config.epoch, node_.self(), Seq(node_.term())})});
}

void Engine::HandleDenied(NodeId from, const Denied& denied, Effects& effects) {
  if (node_.hard.disk() != 0 && denied.lost_disk == node_.hard.disk() &&
      node_.soft.leader == from) {
    proposer_.RequestReadmission(effects);
  }
  NoteTerm(denied.term, effects);
}

void Engine::HandlePreVoted(NodeId from, const PreVoted& voted,
                            Effects& effects) {
  if (voted.term == 0) return HandleBlank(from, effects);
  if (node_.soft.role != Role::kPreCandidate || voted.term != node_.term() + 1)
    return;
  votes_.Insert(from);
  const Duration trip = node_.now - Time(static_cast<int64_t>(voted.asked_at));
  trip_ = std::clamp(trip, trip_, node_.config.resend_interval_max);
  if (node_.members().IsMajority(votes_)) Campaign(effects);
}

void Engine::HandleVoted(NodeId from, const Voted& voted, Effects& effects) {
  if (node_.soft.role != Role::kCandidate || voted.term != node_.term()) return;
  // Another machine has taken the place of this one. Earlier releases name no disk.
  const bool is_gone =
      voted.disk != 0 && voted.disk < node_.log.entries().SessionOf(from).disk;
  if (is_gone) return;
  votes_.Insert(from);
  // A node that votes counts. A new leader needs to know that before its first heartbeat.
  replication_.SetCounted(from, true);
  MaybeWin(effects);
}

bool Engine::IsLetDown() const {
  // An entry of this term, as earlier ones are not committed without one. Others may be on
  // their way to the disk: clients try again.
  const Index done = node_.log.durable_index();
  const bool waits = done > node_.log.commit_index() &&
                     node_.log.entries().TermAt(done) == node_.term();
  return (waits || is_leader_full_) && Admission().ok();
}

bool Engine::HearLeader(NodeId from, Term term, Effects& effects) {
  timer_.NoteLeaderAlive(term);
  if (term < node_.term() || (node_.IsLeader() && term == node_.term())) {
    node_.Send(NodeSet::Of(from), Denied(), effects);
    return false;
  }
  NoteTerm(term, effects);
  if (node_.soft.leader != from || !IsLetDown()) served_at_ = node_.now;
  is_in_vain_ = node_.now - served_at_ >=
                std::max(kPatienceMax,
                         kTimeoutsInVain * node_.config.raft.election_timeout);
  if (!is_in_vain_) {
    heard_at_ = node_.now;
    node_.soft.role = Role::kFollower;
    timer_.NoteLeaderFollowed();
    WaitForLeader();
  }
  if (node_.soft.leader == from) return true;
  node_.soft.leader = from;
  acknowledged_ = 0;
  node_.proposals.SetRetryInterval(node_.RetryInterval());
  proposer_.Retry(effects);
  reads_.NoteNewLeader(effects);
  return true;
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
