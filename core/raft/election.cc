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

// Round trips that an election may take.
constexpr Duration kTripsMax = 4;
constexpr Duration kPatienceMax = 4 * kSecond;
constexpr Duration kHastyTime = 60 * kSecond;
constexpr uint32_t kHurries = 4;
// A leader may commit nothing for so many time-outs, and for kPatienceMax.
constexpr int kTimeoutsInVain = 4;

}  // namespace

Duration Engine::Draw(Duration from) {
  // Differs from node to node and from time to time, and from nothing else.
  const uint64_t number = Mix64(Mix64(config_.self.value() + 1) + ++draws_);
  return from + static_cast<Duration>(number % static_cast<uint64_t>(from));
}

Duration Engine::Patience(Duration least) const {
  const Duration first = std::max(Silence(), least);
  return std::min(first << failed_, std::max(first, kPatienceMax));
}

void Engine::RaisePatienceTo(Duration patience) {
  while (Patience(0) < patience && failed_ < kFailedMax) ++failed_;
}

Duration Engine::Silence() const {
  const Duration least = config_.raft.election_timeout;
  return std::min(least << hasty_, std::max(least, kPatienceMax));
}

void Engine::NoteHaste(Term term) {
  if (given_up_ != 0 && term <= given_up_) {
    given_up_ = 0;
    hasty_ = std::min(hasty_ + 1, kHastyMax);
    hasty_at_ = now_;
  } else if (hasty_ > 0 && now_ - hasty_at_ >= kHastyTime) {
    --hasty_;
    hasty_at_ = now_;
  }
}

void Engine::Hurry(Duration wait) {
  hurries_ = kHurries;
  elect_at_ = std::min(elect_at_, now_ + Draw(wait));
}

void Engine::HurryAtFirst() {
  // A leader would speak up at once.
  const bool has_heard = heard_at_ != Time() || IsLeader();
  NodeSet up = NodeSet::Of(config_.self);
  for (const NodeId other : log_.members().others()) {
    if (PeerOf(other).up) up.Insert(other);
  }
  if (config_.raft.first_wait > 0 && !has_heard &&
      log_.members().IsMajority(up)) {
    Hurry(config_.raft.first_wait);
  }
}

void Engine::WaitForLeader() {
  const bool is_asking = hard_.disk() == 0 && IsBlank();
  elect_at_ = now_ + Draw(is_asking ? config_.resend_interval : Patience(0));
}

bool Engine::HearsLeader() const {
  return IsLeader() || (leader_.has_value() && now_ - heard_at_ < Silence());
}

void Engine::NoteTerm(Term term, Effects& effects) {
  if (term <= hard_.term()) return;

  log_.NoteNewTerm();
  hard_.AdvanceTerm(term, effects);
  StepDown();
}

void Engine::StepDown() {
  // Perhaps votes take longer here than others wait, as they go to disk.
  if (role_ == Role::kCandidate) failed_ = std::min(failed_ + 1, kFailedMax);
  if (IsLeader()) uncounted_ = Uncounted();
  // An heir may need as long to win as this node did. So may one that was thought to decline.
  const auto is_late = [](const Peer& peer) { return peer.has_declined; };
  if (heir_.has_value() ||
      (IsLeader() && std::any_of(peers_.begin(), peers_.end(), is_late))) {
    RaisePatienceTo(patience_);
  }
  role_ = Role::kFollower;
  leader_.reset();
  readers_.clear();
  transfer_.reset();
  heir_.reset();
  WaitForLeader();
}

// --- The candidate ---

void Engine::AskForVotes(Effects& effects) {
  const bool hurries = hurries_ > 0;
  const bool awaits_ballot = hurries && role_ == Role::kCandidate;
  if ((awaits_ballot || (wal_.slow_sync() > 0 && !leader_.has_value())) &&
      !wal_.IsBallotDurable()) {
    // Its own vote is on its way to the disk, and so may be those of others.
    elect_at_ = now_ + Draw(config_.raft.heartbeat_interval);
    return;
  }
  const InstanceId about{config_.epoch, config_.self, Seq(hard_.term())};
  // Once, or it might never go on to another term.
  if (role_ == Role::kCandidate && failed_ == 0 &&
      Rarely(config_.rare_events, RareEvent::kWantVotesAgain, about)) {
    ++failed_;
    elect_at_ = now_ + Draw(patience_);
    return WantVotes(effects);
  }
  // Else it follows that one until there is a better one, or no more word of it.
  if (!std::exchange(is_in_vain_, false)) {
    if (leader_.has_value()) given_up_ = hard_.term();
    leader_.reset();
  }
  if (role_ == Role::kCandidate && !hurries) {
    failed_ = std::min(failed_ + 1, kFailedMax);
  }
  WaitForLeader();
  if (hurries) {
    --hurries_;
    elect_at_ = now_ + Draw(config_.raft.heartbeat_interval);
  }
  if (IsDiskStuck() || wal_.journal().full())
    return;  // It could not even vote.
  if (hard_.disk() == 0) return AskWhoIsBlank(effects);
  if (!hard_.IsAdmitted() || !log_.members().MayStand()) return;
  role_ = Role::kAsking;
  votes_ = NodeSet::Of(config_.self);
  trip_ = 0;
  // Once, too: who cannot win would keep raising the term of those who can.
  const bool stands_at_once =
      hard_.term() > 0 && failed_ == 0 &&
      Rarely(config_.rare_events, RareEvent::kStandAtOnce, about);
  if (log_.members().IsMajority(votes_) || stands_at_once)
    return Campaign(effects);
  Say(log_.members().others(),
      PreVote{.term = hard_.term() + 1,
              .last_term = log_.entries().last_term(),
              .last = log_.last_index(),
              .asked_at = static_cast<uint64_t>(now_.value())},
      effects);
}

void Engine::Campaign(Effects& effects) {
  role_ = Role::kCandidate;
  leader_.reset();
  patience_ = Patience(kTripsMax * trip_);
  elect_at_ =
      now_ + Draw(hurries_ == 0 ? patience_
                                : std::max(kTripsMax * trip_,
                                           config_.raft.heartbeat_interval));
  votes_ = NodeSet();

  log_.NoteNewTerm();
  hard_.VoteForSelfInNextTerm(effects);
  WantVotes(effects);
}

void Engine::WantVotes(Effects& effects) const {
  if (log_.members().others().empty()) return;
  effects.send_after_persist.push_back(
      {log_.members().others(),
       Tell(Vote{.term = hard_.term(),
                 .last_term = log_.entries().last_term(),
                 .is_wanted = wanted_in_ == hard_.term() ? 1u : 0u,
                 .last = log_.last_index()},
            {config_.epoch, config_.self, Seq(hard_.term())})});
}

void Engine::MaybeWin(Effects& effects) {
  if (role_ != Role::kCandidate) return;
  if (wal_.IsBallotDurable()) votes_.Insert(config_.self);
  if (log_.members().IsMajority(votes_)) Lead(effects);
}

void Engine::Lead(Effects& effects) {
  role_ = Role::kLeader;
  leader_ = config_.self;
  GiveUpIncoming();
  failed_ = 0;
  term_begin_ = log_.last_index() + 1;
  round_ = confirmed_ = 0;
  readers_.clear();
  for (const NodeId other : log_.members().others()) {
    Meet(other);
  }
  told_commit_ = {log_.last_index(), now_};
  // With it all earlier entries are committed, and reads may begin.
  Order({.term = hard_.term(),
         .life = 0,
         .instance = {config_.epoch, config_.self, Seq(0)},
         .payload = Payload(std::string())},
        effects);
  Speak(effects);
  HandOverAll(effects);
  if (reads_.readable < reads_.ticket) AskToRead(effects);
}

// --- The voters ---

void Engine::MakeWay(NodeId candidate) {
  if (hurries_ == 0) return;  // Others seldom ask at the same time.
  if (role_ == Role::kAsking && candidate < config_.self) {
    role_ = Role::kFollower;
  }
  if (role_ != Role::kFollower) return;
  elect_at_ = std::max(elect_at_, now_ + Draw(config_.raft.heartbeat_interval));
}

void Engine::HandlePreVote(NodeId from, const PreVote& asks, Effects& effects) {
  if (asks.term == 0) return HandleWhoIsBlank(from, effects);
  if (hard_.IsAdmitted() && asks.term > hard_.term() && !HearsLeader() &&
      log_.IsUpToDate(asks.last_term, asks.last)) {
    MakeWay(from);
    return Say(NodeSet::Of(from), PreVoted{asks.term, asks.asked_at}, effects);
  }
  // It may have the newest log, and only lack the term.
  Say(NodeSet::Of(from), Denied(), effects);
}

void Engine::HandleVote(NodeId from, const Vote& asks, Effects& effects) {
  const bool hears_another = HearsLeader() && leader_ != from;
  if (hard_.disk() == 0 || (hears_another && asks.is_wanted == 0)) {
    return Say(NodeSet::Of(from), Denied(), effects);
  }
  // Once, or nobody might ever win.
  if (asks.term == hard_.term() + 1 && hard_.term() > 0 && failed_ == 0 &&
      Rarely(config_.rare_events, RareEvent::kStandAgainst,
             {config_.epoch, config_.self, Seq(hard_.term())})) {
    Campaign(effects);
  }
  NoteTerm(asks.term, effects);
  const bool may_vote = asks.term == hard_.term() &&
                        hard_.vote().value_or(from) == from &&
                        log_.IsUpToDate(asks.last_term, asks.last);
  if (!may_vote) {
    return Say(NodeSet::Of(from), Denied(), effects);
  }
  if (!hard_.vote().has_value()) {
    hard_.VoteFor(from, effects);
    WaitForLeader();
  }
  effects.send_after_persist.push_back(
      {NodeSet::Of(from),
       Tell(Voted{hard_.term(), hard_.disk()},
            {config_.epoch, config_.self, Seq(hard_.term())})});
}

void Engine::HandleDenied(NodeId from, const Denied& denied, Effects& effects) {
  if (hard_.disk() != 0 && denied.lost_disk == hard_.disk() &&
      leader_ == from) {
    LearnOfLoss(effects);
  }
  NoteTerm(denied.term, effects);
}

void Engine::HandlePreVoted(NodeId from, const PreVoted& voted,
                            Effects& effects) {
  if (voted.term == 0) return HandleBlank(from, effects);
  if (role_ != Role::kAsking || voted.term != hard_.term() + 1) return;
  votes_.Insert(from);
  const Duration trip = now_ - Time(static_cast<int64_t>(voted.asked_at));
  trip_ = std::clamp(trip, trip_, config_.resend_interval_max);
  if (log_.members().IsMajority(votes_)) Campaign(effects);
}

void Engine::HandleVoted(NodeId from, const Voted& voted, Effects& effects) {
  if (role_ != Role::kCandidate || voted.term != hard_.term()) return;
  // Another machine has taken the place of this one. Earlier releases name no disk.
  const bool is_gone =
      voted.disk != 0 && voted.disk < log_.entries().SessionOf(from).disk;
  if (is_gone) return;
  votes_.Insert(from);
  // A node that votes counts. A new leader needs to know that before its first heartbeat.
  uncounted_.Erase(from);
  MaybeWin(effects);
}

bool Engine::IsLetDown() const {
  // An entry of this term, as earlier ones are not committed without one. Others may be on
  // their way to the disk: clients try again.
  const Index done = log_.durable_index();
  const bool waits =
      done > log_.commit_index() && log_.entries().TermAt(done) == hard_.term();
  return (waits || is_leader_full_) && Admission().ok();
}

bool Engine::HearLeader(NodeId from, Term term, Effects& effects) {
  NoteHaste(term);
  if (term < hard_.term() || (IsLeader() && term == hard_.term())) {
    Say(NodeSet::Of(from), Denied(), effects);
    return false;
  }
  NoteTerm(term, effects);
  if (leader_ != from || !IsLetDown()) served_at_ = now_;
  is_in_vain_ =
      now_ - served_at_ >=
      std::max(kPatienceMax, kTimeoutsInVain * config_.raft.election_timeout);
  if (!is_in_vain_) {
    heard_at_ = now_;
    role_ = Role::kFollower;
    failed_ = 0;
    hurries_ = 0;
    WaitForLeader();
  }
  if (leader_ == from) return true;
  leader_ = from;
  acknowledged_ = 0;
  proposals_.SetRetryInterval(OwnInterval());
  HandOverAll(effects);
  if (reads_.readable < reads_.ticket) AskToRead(effects);
  return true;
}

}  // namespace distdb::raft
