#include "core/raft/election.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/check.h"
#include "core/protocol/message.h"
#include "core/raft/wal.h"

namespace distdb::raft {
namespace {

// After a longer term, late answers are those that TCP has held during a real partition.
constexpr int kShortTermTimeouts = 4;

}  // namespace

bool Election::Happens(RareEvent event) const {
  return Rarely(node_.config.rare_events, event,
                node_.Instance(Seq(node_.term())));
}

void Election::RestartTimer() {
  const bool bootstraps = hard_.disk() == 0 && IsBlank();
  timer_.Restart(bootstraps ? node_.config.resend_interval
                            : timer_.ElectionTimeout());
}

void Election::NoteTerm(Term term, Effects& effects) {
  if (term <= node_.term()) return;
  hard_.AdvanceTerm(term, effects);
  log_.NoteNewTerm();
  StepDown();
}

void Election::StepDown() {
  // Votes may take longer to reach the disks than the other candidates wait.
  if (soft_.role == Role::kCandidate) timer_.NoteFailure();
  if (node_.IsLeader()) replication_.SetUncounted(replication_.Uncounted());
  // A successor may need as long to win as this node did.
  if (reconfiguration_.ExpectsSuccessor()) {
    timer_.BackOffTo(timer_.campaign_timeout());
  }
  soft_.role = Role::kFollower;
  soft_.leader.reset();
  reads_.DropRequests();
  sender_.Cancel();
  reconfiguration_.CancelTransfer();
  RestartTimer();
}

void Election::HurryIfStarting() {
  // A leader would speak at once, so probably the whole cluster is starting.
  const Duration wait = node_.config.raft.first_wait;
  if (wait > 0 && heard_at_ == Time() && !node_.IsLeader() &&
      node_.members().IsMajority(node_.links.up().With(node_.self()))) {
    timer_.Hurry(wait);
  }
}

void Election::NoteLinkDown(NodeId peer) {
  if (soft_.leader != peer) return;
  soft_.leader.reset();
  timer_.Hurry(node_.config.raft.heartbeat_interval / 8 + 1);
}

void Election::NoteBallotDurable() {
  // The ballots of others may take as long, after an fsync that is in progress.
  const Duration took = node_.wal.slow_sync();
  if (took > 0 && !soft_.leader.has_value()) timer_.Postpone(2 * took);
}

void Election::NotePause(Time now) {
  timer_.NotePause(now);
  replication_.NotePause(now, timer_.campaign_timeout());
  served_at_ = now;
}

// --- The follower ---

bool Election::HasWorkingLeader() const {
  return node_.IsLeader() || (soft_.leader.has_value() &&
                              node_.now - heard_at_ < timer_.LeaderTimeout());
}

bool Election::IsWaitingForLeader() const {
  // Entries of earlier terms cannot be committed without one of this term.
  const Index durable = log_.durable_index();
  const bool awaits_commit = durable > log_.commit_index() &&
                             log_.entries().TermAt(durable) == node_.term();
  return (awaits_commit || is_leader_full_) &&
         node_.wal.snapshots().Admission().ok();
}

Election::Sender Election::HearLeader(NodeId from, Term term,
                                      Effects& effects) {
  timer_.NoteLeaderAlive(term);
  if (term < node_.term() || (node_.IsLeader() && term == node_.term())) {
    node_.Send(NodeSet::Of(from), Denied(), effects);
    return Sender::kStaleLeader;
  }
  NoteTerm(term, effects);
  const bool is_new = std::exchange(soft_.leader, from) != from;
  if (is_new || !IsWaitingForLeader()) served_at_ = node_.now;
  is_leader_ineffective_ = node_.now - served_at_ >=
                           std::max(ElectionTimer::kTimeoutMax,
                                    4 * node_.config.raft.election_timeout);
  if (!is_leader_ineffective_) {
    heard_at_ = node_.now;
    soft_.role = Role::kFollower;
    timer_.NoteLeaderFollowed();
    RestartTimer();
  }
  return is_new ? Sender::kNewLeader : Sender::kLeader;
}

void Election::HandlePreVote(NodeId from, const PreVote& request,
                             Effects& effects) {
  const NodeSet to = NodeSet::Of(from);
  if (request.term == 0) {
    // A machine that is yet to be added does not found the cluster.
    if (IsBlank() && node_.others().Contains(from)) {
      return node_.Send(to, PreVoted(), effects);
    }
    if (!IsBlank()) replication_.SetCounted(from, false);
  } else if (hard_.IsAdmitted() && request.term > node_.term() &&
             !HasWorkingLeader() &&
             log_.IsUpToDate(request.last_term, request.last)) {
    // Its vote would never leave, and each futile election postpones those of better candidates.
    if (!CanPersist() && !node_.wal.IsBallotDurable())
      return node_.Send(to, Denied(), effects);
    YieldTo(from);
    return node_.Send(to, PreVoted{request.term, request.asked_at}, effects);
  }
  // The sender may have the best log, and only lack the current term.
  node_.Send(to, Denied(), effects);
}

// When all nodes hurry, this makes split votes rare.
void Election::YieldTo(NodeId candidate) {
  if (!timer_.is_hurrying()) return;
  if (soft_.role == Role::kPreCandidate && candidate < node_.self()) {
    soft_.role = Role::kFollower;
  }
  if (soft_.role == Role::kFollower) {
    timer_.Postpone(node_.config.raft.heartbeat_interval);
  }
}

void Election::HandleVote(NodeId from, const Vote& request, Effects& effects) {
  const bool disrupts =
      HasWorkingLeader() && soft_.leader != from && request.is_wanted == 0;
  if (hard_.disk() == 0 || disrupts) {
    return node_.Send(NodeSet::Of(from), Denied(), effects);
  }
  if (request.term == node_.term() + 1 && !node_.IsLeader() &&
      node_.term() > 0 && !timer_.has_failed() &&
      Happens(RareEvent::kStandAgainst)) {
    StartCampaign(effects);
  }
  NoteTerm(request.term, effects);
  if (request.term != node_.term() || hard_.vote().value_or(from) != from ||
      !log_.IsUpToDate(request.last_term, request.last)) {
    return node_.Send(NodeSet::Of(from), Denied(), effects);
  }
  if (!hard_.vote().has_value()) {
    hard_.VoteFor(from, effects);
    RestartTimer();
  }
  const Message vote = Tell(Voted{node_.term(), hard_.disk()},
                            node_.Instance(Seq(node_.term())));
  effects.send_after_persist.push_back({NodeSet::Of(from), vote});
}

// --- The candidate ---

void Election::HandleTimeout(Effects& effects) {
  DISTDB_CHECK(!node_.IsLeader(), "a leader has no election timer");
  const bool is_candidate = soft_.role == Role::kCandidate;
  const bool has_slow_disk =
      node_.wal.slow_sync() > 0 && !soft_.leader.has_value();
  if (!node_.wal.IsBallotDurable() &&
      (has_slow_disk || (is_candidate && timer_.is_hurrying()))) {
    // Its own ballot is still on its way to the disk, and so may be the others'.
    return timer_.Restart(node_.config.raft.heartbeat_interval);
  }
  if (is_candidate && !timer_.has_failed() &&
      Happens(RareEvent::kWantVotesAgain)) {
    timer_.NoteFailure();
    timer_.Restart(timer_.campaign_timeout());
    return RequestVotes(effects);
  }
  // An ineffective leader is followed until there is a better one.
  if (!std::exchange(is_leader_ineffective_, false) &&
      soft_.leader.has_value()) {
    timer_.NoteLeaderGivenUp();
    soft_.leader.reset();
  }
  if (is_candidate && !timer_.is_hurrying()) timer_.NoteFailure();
  RestartTimer();
  if (timer_.is_hurrying()) timer_.UseHurriedAttempt();
  if (CanPersist()) StartPreVote(effects);
}

void Election::StartPreVote(Effects& effects) {
  if (hard_.disk() == 0 && IsBlank()) {
    // Earlier answers stay valid.
    if (soft_.role != Role::kPreCandidate) votes_ = NodeSet::Of(node_.self());
    soft_.role = Role::kPreCandidate;
    return node_.Send(node_.others(), PreVote(), effects);
  }
  if (!hard_.IsAdmitted() || !node_.members().MayStand()) return;
  soft_.role = Role::kPreCandidate;
  votes_ = NodeSet::Of(node_.self());
  round_trip_ = 0;
  const bool skips = node_.term() > 0 && !timer_.has_failed() &&
                     Happens(RareEvent::kStandAtOnce);
  if (skips || node_.members().IsMajority(votes_)) {
    return StartCampaign(effects);
  }
  node_.Send(node_.others(),
             PreVote{.term = node_.term() + 1,
                     .last_term = log_.entries().last_term(),
                     .last = log_.last_index(),
                     .asked_at = static_cast<uint64_t>(node_.now.value())},
             effects);
}

void Election::HandlePreVoted(NodeId from, const PreVoted& answer,
                              Effects& effects) {
  if (soft_.role != Role::kPreCandidate) return;
  if (answer.term == 0) return HandleBlank(from, effects);
  // The disk may have turned out to be an old copy since the pre-vote began.
  if (answer.term != node_.term() + 1 || hard_.disk() == 0) return;
  votes_.Insert(from);
  const Duration took =
      node_.now - Time(static_cast<int64_t>(
                      std::min<uint64_t>(answer.asked_at, INT64_MAX)));
  if (took > round_trip_) slowest_ = from;
  round_trip_ = std::clamp(took, round_trip_, node_.config.resend_interval_max);
  if (node_.members().IsMajority(votes_)) StartCampaign(effects);
}

void Election::HandleBlank(NodeId from, Effects& effects) {
  if (hard_.disk() != 0 || !IsBlank()) return;
  votes_.Insert(from);
  const NodeSet voters = node_.members().voters();
  if ((votes_ & voters) != voters) return;
  hard_.Admit(/*generation=*/1, effects);
  StepDown();
  HurryIfStarting();
}

void Election::HandleCampaign(NodeId from, const Campaign& request,
                              Effects& effects) {
  if (request.term != node_.term() ||
      request.node >= static_cast<uint32_t>(node_.config.nodes)) {
    return;
  }
  const NodeId transferee(request.node);
  if (node_.IsLeader()) {
    return reconfiguration_.RequestTransfer(transferee, effects);
  }
  if (soft_.leader != from || transferee != node_.self() ||
      !hard_.IsAdmitted() || !CanPersist()) {
    return;
  }
  transfer_term_ = node_.term() + 1;
  // Without a pre-vote, only the leader knows how long an election takes here.
  timer_.BackOffTo(static_cast<Duration>(request.patience));
  StartCampaign(effects);
}

void Election::StartCampaign(Effects& effects) {
  soft_.role = Role::kCandidate;
  soft_.leader.reset();
  votes_ = NodeSet();
  campaign_began_ = node_.now;
  timer_.StartCampaign(round_trip_);
  hard_.VoteForSelfInNextTerm(effects);
  log_.NoteNewTerm();
  RequestVotes(effects);
}

void Election::RequestVotes(Effects& effects) const {
  if (node_.others().empty()) return;
  const Vote request{.term = node_.term(),
                     .last_term = log_.entries().last_term(),
                     .is_wanted = transfer_term_ == node_.term() ? 1u : 0u,
                     .last = log_.last_index()};
  effects.send_after_persist.push_back(
      {node_.others(), Tell(request, node_.Instance(Seq(node_.term())))});
}

// A late answer to the pre-vote may have measured a pause or a partition, and not the distance.
void Election::NoteAnswer(NodeId from) {
  if (soft_.role == Role::kCandidate && from == slowest_)
    timer_.ShortenCampaign(node_.now - campaign_began_);
}

bool Election::HandleVoted(NodeId from, const Voted& answer) {
  if (soft_.role != Role::kCandidate || answer.term != node_.term()) {
    return false;
  }
  // The vote of a replaced machine is void. Older releases send generation 0.
  if (answer.disk != 0 && answer.disk < log_.entries().SessionOf(from).disk) {
    return false;
  }
  NoteAnswer(from);
  votes_.Insert(from);
  replication_.SetCounted(from, true);  // The first heartbeat reports this.
  return MaybeWin();
}

bool Election::MaybeWin() {
  if (soft_.role != Role::kCandidate) return false;
  if (node_.wal.IsBallotDurable()) votes_.Insert(node_.self());
  if (!node_.members().IsMajority(votes_)) return false;
  soft_ = {Role::kLeader, node_.self(), log_.last_index() + 1};
  timer_.NoteVictory();
  won_at_ = node_.now;
  return true;
}

// --- The leader ---

bool Election::IsDiskStuck() const {
  // No other node could do better than a sole voter.
  if (node_.members().voters() == NodeSet::Of(node_.self())) return false;
  const Wal& wal = node_.wal;
  Duration timeout =
      std::max({timer_.campaign_timeout(), node_.config.raft.election_timeout,
                2 * wal.slow_sync()});
  if (IsDiskNeeded() && !wal.journal().full()) {
    timeout = std::max(timeout, node_.config.raft.SlowSyncMax());
  }
  return wal.journal().size() > 0 && node_.now - wal.stalled_since() >= timeout;
}

bool Election::CheckLeadership() {
  DISTDB_CHECK(node_.IsLeader() && soft_.leader == node_.self(),
               "a leader follows nobody else");
  const bool has_quorum = Happens(RareEvent::kLeadOn) ||
                          replication_.HasQuorum(timer_.campaign_timeout());
  if (has_quorum && !IsDiskStuck() && hard_.IsAdmitted()) return true;
  if (!has_quorum &&
      node_.now - won_at_ < kShortTermTimeouts * timer_.campaign_timeout())
    timer_.NoteLeaderGivenUp();
  StepDown();
  return false;
}

void Election::NoteLateAnswer(Term term, Effects& effects) {
  if (term <= node_.term()) timer_.NoteLeaderAlive(term);
  NoteTerm(term, effects);
}

}  // namespace distdb::raft
