#include "core/ordered/leader_monitor.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/largest.h"
#include "core/base/node_set.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"

namespace distdb::ordered {
namespace {

constexpr uint32_t kBackoffMax = 12;
constexpr Duration kBackoffDecay = 10 * kSecond;
constexpr Duration kTimeoutMax = 60 * kSecond;
// A commit may take this many round trips and local fsyncs, up to this many election timeouts.
constexpr int kLatenciesAllowed = 4;
constexpr int kSlowClusterMax = 30;
// It may wait for this many large entries, up to this many election timeouts.
constexpr int kEntriesAllowed = 3;
constexpr int kLargeEntriesMax = 4;
// The operator has this many election timeouts to tell all nodes of a transfer.
constexpr int kTransferTimeouts = 4;
// The timeout is shortened to no less than this many usual latencies.
constexpr int kLatenciesMin = 8;
// A few small writes are no queue.
constexpr uint64_t kQueueBytesMin = 4 * 1024;

}  // namespace

Duration LeaderMonitor::Timeout() const {
  DISTDB_CHECK(backoff_ <= kBackoffMax, "the backoff is bounded");
  const Duration least = node_.config.raft.election_timeout;
  return std::min(least << backoff_, std::max(least, kTimeoutMax));
}

Duration LeaderMonitor::UsualOf(
    NodeId leader, absl::FunctionRef<Duration(NodeId)> round_trip) const {
  // The leader can delay its pings, and so can f − 1 accomplices.
  std::array<Duration, kNodesMax> trips{};
  size_t count = 0;
  for (const NodeId other : node_.OtherVoters().Without(leader)) {
    trips[count++] = round_trip(other);
  }
  const auto usual = trips.begin() + std::max(node_.quorums().faults - 1, 0);
  std::sort(trips.begin(), trips.begin() + count, std::greater<>());
  return *usual;
}

Duration LeaderMonitor::UsualLatency(NodeId leader) const {
  const auto round_trip = [this](NodeId other) {
    return node_.peers.WayTo(other).round_trip();
  };
  return UsualOf(leader, round_trip) + pace_.sync();
}

void LeaderMonitor::NoteRoundTrip(NodeId peer, Duration time) {
  constexpr Duration kRiseShare = 8;
  time = std::clamp<Duration>(time, 1, node_.config.raft.election_timeout);
  Duration& distance = distances_[peer.value()];
  distance = distance == 0
                 ? time
                 : std::min(time, distance + (time - distance) / kRiseShare);
}

Time LeaderMonitor::OwnPendingSince() const {
  if (!node_.proposals.IsWaiting()) return kNever;
  return std::max(node_.proposals.waiting_since(), queue_.excused_until);
}

Time LeaderMonitor::ProposalPendingSince() const {
  Time since = OwnPendingSince();
  for (const auto& [origin, proposal] : forwarded_) {
    since = std::min(since, proposal.since);
  }
  return since;
}

// The leader is not to blame for a committed write that waits for this node's store.
bool LeaderMonitor::AwaitsOwnStore(NodeId origin) const {
  const VotedLog& log = node_.log;
  if (!log.is_paused()) return false;
  const Session& applied = log.AppliedSession(origin);
  const Session committed =
      log.entries().SessionsAt(log.commit_index())[origin.value()];
  return committed.life != applied.life || committed.seq != applied.seq;
}

Time LeaderMonitor::CensoredSince() const {
  Time censored = AwaitsOwnStore(node_.self()) ? kNever : OwnPendingSince();
  const Duration least = node_.config.raft.election_timeout;
  for (const auto& [origin, proposal] : forwarded_) {
    if (AwaitsOwnStore(origin)) continue;
    // The origin has already waited for half a timeout.
    censored = std::min(censored, proposal.since - least / 2);
  }
  return censored;
}

bool LeaderMonitor::IsWorkPending() const {
  if (views_.IsNormal()) {
    return CensoredSince() != kNever ||
           node_.log.last_index() > node_.log.commit_index();
  }
  // A new leader can act only once a quorum has entered its view.
  const NodeSet entered = node_.OtherVoters().Where(
      [this](NodeId other) { return messages_.ViewOf(other) >= node_.view(); });
  return entered.size() + 1 >= node_.quorums().most;
}

Time LeaderMonitor::TimerStart() const {
  Time since = waiting_since_;
  if (views_.IsNormal()) {
    const Time censored = CensoredSince();
    since = std::min(since, std::max(censored, installed_at_));
  }
  return since;
}

Time LeaderMonitor::TimeoutAt() const {
  return is_timer_running_ ? TimerStart() + TimeoutWith(pace_.SyncAt(node_.now))
                           : kNever;
}

Duration LeaderMonitor::TimeoutWith(Duration sync) const {
  const Duration least = node_.config.raft.election_timeout;
  // Where disks are slow or voters distant, a view change only adds to the delay. But a node whose
  // own disk hangs must still help to depose a faulty leader.
  const Duration round_trip = UsualOf(node_.leader(), [this](NodeId other) {
    return distances_[other.value()];
  });
  const Duration commit = std::min(kLatenciesAllowed * (round_trip + sync),
                                   kSlowClusterMax * least);
  return std::max({Timeout(), commit, LargeEntriesTimeout()});
}

Duration LeaderMonitor::LargeEntriesTimeout() const {
  return std::min(kEntriesAllowed * pace_.EntryTime(),
                  kLargeEntriesMax * node_.config.raft.election_timeout);
}

Time LeaderMonitor::NextDeadline() const {
  if (has_lost_leader_) return node_.now;
  if (Suspects() || node_.OtherVoters().empty() || !node_.CanVote())
    return kNever;
  if (MustViewEnd()) return node_.now;
  return TimeoutAt();
}

const char* LeaderMonitor::Verdict() const {
  if (!node_.peers.IsUp(node_.InstalledLeader())) return "is unreachable";
  if (views_.is_abandoned()) return "violated the protocol or was superseded";
  return IsLeaderSlow() ? "was slow" : "was suspected";
}

void LeaderMonitor::Tick(Effects& effects) {
  const bool has_timed_out = node_.now >= TimeoutAt();
  if (has_timed_out && !Suspects() && node_.CanVote()) NoteTimeout();
  if (has_timed_out || IsFencedLeader() || MustViewEnd()) {
    Suspect(effects);
  }
  if (std::exchange(has_lost_leader_, false)) SuspectIfUnreachable(effects);
}

void LeaderMonitor::Suspect(Effects& effects) {
  if (Suspects() || node_.OtherVoters().empty() || !node_.CanVote()) return;
  suspected_view_ = node_.view();
  node_.Send(node_.others(), Request(), effects);
}

GiveUp LeaderMonitor::Request() const {
  return {suspected_view_, IsTransferring() ? transferee_.value() + 1 : 0};
}

void LeaderMonitor::SuspectIfUnreachable(Effects& effects) {
  const NodeId leader = node_.leader();
  if (leader != node_.self() && !node_.peers.IsUp(leader)) Suspect(effects);
}

void LeaderMonitor::Abandon(Effects& effects) {
  views_.Abandon();
  if (views_.IsNormal()) Suspect(effects);
}

void LeaderMonitor::BeginTransfer(NodeId transferee, View after) {
  transferee_ = transferee;
  transfer_after_ = after;
  transfer_until_ =
      node_.now + kTransferTimeouts * node_.config.raft.election_timeout;
}

void LeaderMonitor::EndTransferIfDone() {
  if ((transferee_ == node_.leader() && node_.view() > transfer_after_) ||
      !node_.quorums().voters.Contains(transferee_)) {
    transfer_until_ = Time();
  }
}

void LeaderMonitor::TransferLeadership(NodeId transferee) {
  BeginTransfer(transferee, /*after=*/0);
  ShortenTimeout(transferee);
}

void LeaderMonitor::RestartView() {
  if (!views_.IsNormal()) return;
  has_timed_out_ = false;
  if (!Suspects() && !IsTransferring())
    BeginTransfer(node_.leader(), node_.view());
  EndView(node_.view());
}

// Requires that at most f requests name no transferee.
void LeaderMonitor::JoinTransfer() {
  const NodeSet asking = node_.OtherVoters().Where([this](NodeId other) {
    return requests_[other.value()].view == node_.view();
  });
  for (const NodeId first : asking) {
    const uint32_t named = requests_[first.value()].transferee;
    const NodeSet agreeing = asking.Where([&](NodeId other) {
      return requests_[other.value()].transferee == named;
    });
    if (agreeing.size() <= node_.quorums().faults || named > kNodesMax)
      continue;
    has_timed_out_ = false;
    if (!Suspects() && !IsTransferring())
      BeginTransfer(NodeId(named - 1), node_.view());
    return EndView(node_.view());
  }
}

// Otherwise a Byzantine node could stall writes twice as long each time that the operator
// makes it the leader. The backoff that slow links and disks need stays.
void LeaderMonitor::ShortenTimeout(NodeId leader) {
  while (views_.IsNormal() && backoff_ > 0 &&
         Timeout() / 2 >= kLatenciesMin * UsualLatency(leader)) {
    --backoff_;
  }
}

void LeaderMonitor::MaybeWithdraw(Effects& effects) {
  if (!Suspects()) return;
  const NodeId leader = node_.leader();
  const bool is_there =
      leader == node_.self() ? node_.IsLeading() : node_.peers.IsUp(leader);
  // In a busy cluster, work is always pending. Rare hiccups must not add up to a view change.
  const bool is_timely = views_.IsNormal() && backoff_ == 0 &&
                         node_.now >= insists_until_ && is_timer_running_ &&
                         node_.now < TimerStart() + Timeout() / 2;
  if (!is_there || views_.is_abandoned() || MustViewEnd() || IsTransferring() ||
      (IsWorkPending() && !is_timely) || IsLeaderSlow()) {
    return;
  }
  suspected_view_ = 0;
  node_.Send(node_.others(), GiveUp{0}, effects);
}

void LeaderMonitor::NoteLinkDown(NodeId peer) {
  NoteRequest(peer, 0);  // The peer repeats its request when it reconnects.
  if (peer == node_.leader()) has_lost_leader_ = true;
}

// The views of a later configuration are reached by reconfiguration only.
bool LeaderMonitor::IsAhead(NodeId peer) const {
  const View view = messages_.ViewOf(peer);
  return view > node_.view() && ListOf(view) == ListOf(node_.view());
}

bool LeaderMonitor::CountRequests(Effects& effects) {
  const Quorums& quorums = node_.quorums();
  const NodeSet others = node_.OtherVoters().Where([this](NodeId other) {
    return requests_[other.value()].view == node_.view() || IsAhead(other);
  });
  const NodeSet suspecting = others.Where([this](NodeId other) {
    return requests_[other.value()].transferee == 0;
  });
  // A Byzantine leader can serve some nodes only, and the others need these to
  // join them. Joining is final, or two nodes could follow each other for ever.
  if (quorums.faults > 0 && others.size() > quorums.faults) {
    if (suspecting.size() > quorums.faults) {
      EndView(node_.view());
    } else {
      JoinTransfer();
    }
  }
  EndTransferIfDone();
  if (MustViewEnd() || IsTransferring()) Suspect(effects);
  return others.size() + (Suspects() ? 1 : 0) >= quorums.most;
}

View LeaderMonitor::ViewOfPeers() const {
  std::vector<View> later;
  for (const NodeId other : node_.OtherVoters()) {
    if (IsAhead(other)) later.push_back(messages_.ViewOf(other));
  }
  return Largest(std::move(later), node_.quorums().faults + 1);
}

void LeaderMonitor::UpdateTimer() {
  const bool was_running = std::exchange(is_timer_running_, IsWorkPending());
  if (is_timer_running_ && !was_running) RestartTimer();
}

void LeaderMonitor::NoteTimeout() {
  has_timed_out_ = true;
  insists_until_ = node_.now + kBackoffDecay;
}

void LeaderMonitor::BackOff() {
  backoff_changed_at_ = node_.now;
  backoff_ = std::min(backoff_ + 1, kBackoffMax);
}

void LeaderMonitor::NoteCommit() {
  if (!Suspects() && node_.now >= insists_until_) has_timed_out_ = false;
  RestartTimer();
  if (backoff_ > 0 && node_.now >= backoff_changed_at_ + kBackoffDecay) {
    --backoff_;
    backoff_changed_at_ = node_.now;
  }
}

void LeaderMonitor::NoteApplied(const Entry& entry, Duration latency) {
  const bool earns_time =
      node_.configuration.members().Serves(entry.instance.origin);
  pace_.NoteApplied(node_.now, entry, latency, Timeout(), earns_time);
  // If queued writes were broadcast, their copies would make the queue outlast the timeout. One
  // that is overdue already gets no more time, or it would be broadcast again.
  const Duration least = node_.config.raft.election_timeout;
  if (!earns_time || !node_.proposals.IsWaiting() ||
      node_.now >= OwnPendingSince() + Timeout() / 2)
    return;
  if (queue_.since != node_.proposals.waiting_since())
    queue_ = {.since = node_.proposals.waiting_since()};
  queue_.bytes += entry.payload.size();
  if (queue_.bytes < kQueueBytesMin) return;
  queue_.excused_until =
      std::min(node_.now, queue_.since + QueueTime(queue_.bytes, least));
}

void LeaderMonitor::NoteViewEntered(Effects& effects) {
  if (std::exchange(has_timed_out_, false) && !IsTransferring()) BackOff();
  RestartTimer();
  EndTransferIfDone();
  if (IsFencedLeader() || IsTransferring()) Suspect(effects);
  SuspectIfUnreachable(effects);
}

void LeaderMonitor::NoteViewInstalled(Effects& effects) {
  Start();
  pace_.NoteNewLeader(node_.now);
  if (views_.IsNormal() && std::exchange(suspected_view_, 0) != 0) {
    node_.Send(node_.others(), GiveUp{0}, effects);
  }
}

void LeaderMonitor::Watch(const Entry& proposal) {
  forwarded_[proposal.instance.origin] = {proposal.life, proposal.instance.seq,
                                          proposal.payload, node_.now};
}

void LeaderMonitor::UnwatchOrdered() {
  std::erase_if(forwarded_, [this](const auto& each) {
    const auto& [origin, proposal] = each;
    // A request for readmission is void once another one has replaced the disk that it names.
    const auto may_follow = [&](const Session& last) {
      return IsOpeningOf(each.second.session,
                         node_.configuration.DiskVersionOf(each.first, last),
                         BodyOf(each.second.payload.bytes()));
    };
    if (proposal.seq == Seq(0) &&
        !may_follow(node_.log.AppliedSession(origin)) &&
        !may_follow(node_.log.entries().SessionOf(origin))) {
      return true;
    }
    // A leader that has ordered a write may still delay its commit.
    const Session& ordered = node_.log.AppliedSession(origin);
    return ordered.life > proposal.session ||
           (ordered.life == proposal.session && ordered.seq >= proposal.seq);
  });
}

}  // namespace distdb::ordered
