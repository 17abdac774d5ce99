#include "core/raft/replication.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <utility>

#include "core/base/check.h"
#include "core/base/knob.h"

namespace distdb::raft {
namespace {

// A follower drops all entries after a gap. So the window shrinks to this after
// one, and grows again by one for each acknowledged entry.
constexpr Index kInFlightAfterGap = 64;

}  // namespace

// --- Majorities ---

bool Replication::Counts(NodeId node) const {
  if (node == node_.self()) return node_.hard.IsAdmitted();
  const Progress& progress = Of(node);
  if (!node_.IsLeader() || !progress.has_answered) {
    return !uncounted_.Contains(node);
  }
  return progress.disk != 0 &&
         progress.disk >= log_.entries().SessionOf(node).disk;
}

NodeSet Replication::Uncounted() const {
  return node_.others().Where([this](NodeId peer) { return !Counts(peer); });
}

uint64_t Replication::ReachedByMajority(uint64_t own,
                                        uint64_t Progress::*reached) const {
  std::array<uint64_t, kNodesMax> values;
  auto end = values.begin();
  for (const NodeId voter : node_.members().voters()) {
    *end++ = voter == node_.self() ? own
             : Counts(voter)       ? Of(voter).*reached
                                   : 0;
  }
  const auto nth = values.begin() + node_.members().Majority() - 1;
  std::nth_element(values.begin(), nth, end, std::greater<>());
  return *nth;
}

bool Replication::MaybeCommit(Effects& effects) {
  if (!node_.IsLeader()) return false;
  const Index committed =
      ReachedByMajority(log_.durable_index(), &Progress::match);
  if (committed <= log_.commit_index()) return false;
  if (committed < node_.soft.term_start) return false;
  // Nodes whose clients are waiting do not have to wait for the next heartbeat.
  NodeSet waiting;
  for (Index index = log_.commit_index() + 1; index <= committed; ++index) {
    const Entry& entry = log_.entries().At(index);
    if (entry.life != 0) waiting.Insert(entry.instance.origin);
    if (entry.ListsMembers()) waiting = waiting | node_.others();
  }
  log_.Commit(committed);
  waiting.Erase(node_.self());
  if (!waiting.empty()) effects.send.push_back({waiting, HeartbeatMessage(0)});
  return true;
}

Index Replication::ReplicatedIndex() const {
  Index least = log_.durable_index();
  for (const NodeId peer : node_.others()) {
    least = std::min(least, MatchOf(peer));
  }
  return least;
}

bool Replication::HasQuorum(Duration timeout) const {
  const NodeSet active = node_.others().Where([&](NodeId peer) {
    return Counts(peer) && node_.now - Of(peer).answered_at < timeout;
  });
  return node_.members().IsMajority(active.With(node_.self()));
}

uint64_t Replication::ConfirmedRound() const {
  return ReachedByMajority(round_, &Progress::round);
}

// --- Sending ---

void Replication::StartTerm() {
  round_ = 0;
  for (const NodeId peer : node_.others()) ResetProgress(peer);
}

void Replication::ResetProgress(NodeId peer) {
  Of(peer) = {.next = node_.soft.term_start,
              .sent_at = node_.now,
              .timeout = BaseTimeout(peer),
              .answered_at = node_.now};
}

void Replication::Append(Entry entry, Effects& effects) {
  DISTDB_CHECK(node_.IsLeader() && entry.term == node_.term(),
               "only the leader of a term creates its entries");
  log_.Append(std::move(entry), node_.term(), effects);
  const Index index = log_.last_index();
  NodeSet to;
  for (const NodeId peer : node_.others() & node_.links.up()) {
    Progress& progress = Of(peer);
    if (progress.next != index || !HasWindow(progress)) continue;
    if (!progress.is_pipelining || progress.match + 1 == index) {
      progress.sent_at = node_.now;
    }
    if (progress.is_pipelining) ++progress.next;
    progress.timeout = std::max(progress.timeout, TimeoutFor(peer));
    to.Insert(peer);
  }
  if (!to.empty()) effects.send.push_back({to, AppendMessage(index)});
}

Message Replication::AppendMessage(Index index) const {
  const Entry& entry = log_.entries().At(index);
  return Tell(raft::Append{.term = node_.term(),
                           .entry_term = entry.term,
                           .previous_term = log_.entries().TermAt(index - 1),
                           .life = entry.life,
                           .index = index,
                           .commit = log_.commit_index()},
              entry.instance, entry.payload);
}

// Round 0 asks for no answer.
Message Replication::HeartbeatMessage(uint64_t round) const {
  NodeSet uncounted = Uncounted();
  // The leader's own bit says that its disk is too full to take writes.
  if (node_.wal.snapshots().IsMakingRoom()) uncounted.Insert(node_.self());
  const Index commit = log_.commit_index();
  return Tell(
      Heartbeat{.term = node_.term(),
                .commit_term = log_.entries().TermAt(commit),
                .uncounted_high = static_cast<uint32_t>(uncounted.bits() >> 32),
                .uncounted_low = static_cast<uint32_t>(uncounted.bits()),
                .round = round,
                .commit = commit},
      node_.Instance(Seq(node_.compactor.replicated_index())));
}

void Replication::SendHeartbeat(Effects& effects) {
  DISTDB_CHECK(node_.IsLeader(), "only a leader sends heartbeats");
  ++round_;
  heartbeat_at_ = node_.now + node_.config.raft.heartbeat_interval;
  if (node_.others().empty()) return;
  effects.send.push_back({node_.others(), HeartbeatMessage(round_)});
}

bool Replication::HasWindow(const Progress& progress) const {
  if (!progress.is_pipelining) return true;
  const Index from = std::max(progress.match, log_.entries().base());
  return progress.next - from <= progress.in_flight_max &&
         log_.entries().BytesBetween(from, progress.next - 1) <
             node_.config.window_bytes_max;
}

// The timeout grows with the bytes in flight.
Duration Replication::TimeoutFor(NodeId peer) const {
  const Progress& progress = Of(peer);
  const Log& log = log_.entries();
  const Index from = std::max(progress.match, log.base());
  const Index sent =
      std::min(progress.next - (progress.is_pipelining ? 1 : 0), log.last());
  return node_.links.WayTo(peer).ResendInterval(
      node_.config, sent > from ? log.BytesBetween(from, sent) : 0);
}

void Replication::Probe(NodeId to, Effects& effects) {
  Progress& progress = Of(to);
  if (!node_.links.IsUp(to) || progress.next > log_.last_index()) return;
  if (const Index first = log_.entries().base() + 1; progress.next < first) {
    const bool was_rejected =
        progress.rejected != 0 && progress.rejected <= first;
    if (was_rejected || first > log_.last_index()) {
      return SendSnapshot(to, effects);
    }
    progress.next = first;
  }
  progress.sent_at = node_.now;
  progress.timeout = std::max(progress.timeout, TimeoutFor(to));
  effects.send.push_back({NodeSet::Of(to), AppendMessage(progress.next)});
}

void Replication::SendMore(NodeId to, Effects& effects) {
  Progress& progress = Of(to);
  // The answer is older than the probe.
  if (!progress.is_pipelining && progress.match < progress.next) return;
  progress.is_pipelining = true;
  progress.next = std::max(progress.next, progress.match + 1);
  if (progress.next <= log_.entries().base()) return Probe(to, effects);
  while (progress.next <= log_.last_index() && HasWindow(progress)) {
    effects.send.push_back({NodeSet::Of(to), AppendMessage(progress.next++)});
  }
}

void Replication::SendSnapshot(NodeId to, Effects& effects) {
  Of(to).sent_at = node_.now;
  sender_.Send(to, effects);
}

Time Replication::RetryAt(NodeId peer) const {
  const Progress& progress = Of(peer);
  if (progress.match >= log_.last_index() || node_.links.WayTo(peer).sends()) {
    return kNever;
  }
  return progress.sent_at + progress.timeout;
}

Time Replication::NextDeadline() const {
  Time next = heartbeat_at_;
  for (const NodeId peer : node_.others() & node_.links.up()) {
    next = std::min(next, RetryAt(peer));
  }
  return next;
}

void Replication::RetryStalled(Effects& effects) {
  for (const NodeId peer : node_.others() & node_.links.up()) {
    if (node_.now < RetryAt(peer)) continue;
    Progress& progress = Of(peer);
    progress.timeout =
        std::min(2 * progress.timeout, node_.config.resend_interval_max);
    if (std::exchange(progress.is_pipelining, false)) {
      progress.next = progress.match + 1;
    }
    Probe(peer, effects);
  }
}

// --- Answers ---

void Replication::NoteDisk(Progress& progress, uint32_t disk) const {
  if (disk == progress.lost_disk) disk = 0;
  if (progress.disk == disk) return;
  // What another disk has acknowledged is gone.
  progress.disk = disk;
  progress.match = progress.round = 0;
  progress.is_pipelining = false;
  progress.next =
      std::max<Index>(1, std::min(progress.next, log_.last_index()));
  progress.sent_at = node_.now;
  progress.timeout = node_.config.resend_interval;
}

Replication::Progress& Replication::NoteAnswer(NodeId from, uint32_t disk) {
  Progress& progress = Of(from);
  NoteDisk(progress, disk);
  // After a partition, the backoff says nothing about the follower's speed.
  const Duration timeout = BaseTimeout(from);
  if (node_.now - progress.answered_at >=
      std::max(timeout, 2 * node_.config.raft.heartbeat_interval)) {
    progress.timeout = timeout;
    progress.sent_at = std::max(progress.sent_at, node_.now - timeout);
  }
  progress.has_answered = true;
  progress.answered_at = node_.now;
  return progress;
}

Replication::Match Replication::HandleAppended(NodeId from,
                                               const Appended& appended) {
  Progress& progress = NoteAnswer(from, appended.disk);
  const Index index = appended.index;
  if (index < progress.match || index > log_.last_index()) return Match::kStale;
  if (index == progress.match) return Match::kSame;
  progress.in_flight_max =
      std::min(progress.in_flight_max + (index - progress.match),
               Lowered(Knob::kRaftInFlight, kInFlightMax));
  progress.match = index;
  progress.match_round = round_;
  progress.rejected = 0;
  progress.sent_at = node_.now;
  progress.timeout = TimeoutFor(from);
  sender_.NoteMatch(from, index);
  return Match::kAdvanced;
}

void Replication::HandleDiffers(NodeId from, const Differs& differs,
                                Effects& effects) {
  Progress& progress = NoteAnswer(from, differs.disk);
  const Index rejected = differs.refused;
  const bool is_stale = progress.is_pipelining ? rejected >= progress.next
                                               : rejected != progress.next;
  // The hint skips a whole term, which may include entries that are known to match.
  const Index next = std::max(differs.next, progress.match + 1);
  if (is_stale || next >= rejected) return;
  if (progress.is_pipelining &&
      progress.next - next >
          Lowered(Knob::kRaftInFlightAfterGap, kInFlightAfterGap)) {
    progress.in_flight_max =
        Lowered(Knob::kRaftInFlightAfterGap, kInFlightAfterGap);
  }
  progress.is_pipelining = false;
  progress.next = next;
  progress.rejected = rejected;
  Probe(from, effects);
}

bool Replication::HandleHeard(NodeId from, const Heard& heard,
                              Effects& effects) {
  Progress& progress = NoteAnswer(from, heard.disk);
  // A follower that has less than it acknowledged before runs on an old copy.
  const bool has_regressed =
      heard.round > progress.match_round && heard.durable < progress.match;
  if (heard.disk != 0 && (has_regressed || heard.disk == progress.lost_disk)) {
    progress.lost_disk = heard.disk;
    NoteDisk(progress, heard.disk);
    node_.Send(NodeSet::Of(from), Denied{.lost_disk = heard.disk}, effects);
    return false;
  }
  if (heard.round <= progress.round || heard.round > round_) return false;
  progress.round = heard.round;
  return true;
}

void Replication::HandleTaken(NodeId from, Seq number, uint64_t parts,
                              Effects& effects) {
  Progress& progress = Of(from);
  progress.answered_at = node_.now;
  if (!sender_.HandleTaken(from, number, parts, effects)) return;
  progress.sent_at = node_.now;
  progress.timeout = BaseTimeout(from);
}

// --- Links ---

void Replication::NoteLinkUp(NodeId peer, Effects& effects) {
  Progress& progress = Of(peer);
  // All that was in flight is lost. Generation 0 may be yet another disk by now.
  if (progress.disk == 0) progress.match = 0;
  progress.is_pipelining = false;
  progress.next =
      progress.match > 0 ? progress.match + 1 : node_.soft.term_start;
  progress.rejected = 0;
  progress.timeout = BaseTimeout(peer);
  if (!node_.IsLeader()) return;
  heartbeat_at_ = node_.now;
  Probe(peer, effects);
}

void Replication::NoteArrived(NodeId peer) {
  Of(peer).sent_at = node_.now;
  sender_.NoteProgress(peer);
}

void Replication::NotePause(Time now, Duration timeout) {
  for (Progress& progress : progress_) {
    progress.answered_at =
        node_.AfterPause(progress.answered_at + timeout, now) - timeout;
  }
}

}  // namespace distdb::raft
