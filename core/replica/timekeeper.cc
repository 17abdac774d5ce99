#include "core/replica/timekeeper.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace distdb {

namespace {

constexpr Duration kOutage = 5 * kSecond;
constexpr Duration kFirstTicksWithin = 3 * kSecond;

constexpr Duration kReportsWithin = 1500 * kMillisecond;
// ReadQueue's error begins alike.
constexpr char kUnknownTime[] = "this node does not know the time";

}  // namespace

bool IsForUnknownTime(const absl::Status& status) {
  return absl::StartsWith(status.message(), kUnknownTime);
}

absl::Status Timekeeper::Refusal(NodeSet peers) const {
  std::string text = absl::StrCat(
      kUnknownTime,
      ", so it grants no TTL, and the write was not applied: a majority "
      "of the clocks must agree within a second");
  for (const NodeId peer : peers) {
    const std::optional<Duration> ahead = clocks_.AheadOfOwn(peer);
    if (!ahead.has_value()) {
      absl::StrAppend(&text, "; node ", peer.value() + 1,
                      " has not reported its clock lately");
    } else if (std::abs(*ahead) > kClocksApartMax) {
      absl::StrAppend(&text, "; the clock of node ", peer.value() + 1, " is ",
                      (std::abs(*ahead) + kSecond / 2) / kSecond, " s ",
                      *ahead > 0 ? "ahead of" : "behind", " this node's");
    }
  }
  return absl::UnavailableError(text +
                                "; correct the clocks, or start more nodes");
}

void Timekeeper::Tick(Time now, WallTime wall_now) {
  const WallTime expected = clocks_.Own() + (now - std::exchange(now_, now));
  const Time jumped_at = clocks_.jumped_at();
  clocks_.Tell(now, wall_now);
  if (clocks_.jumped_at() != jumped_at) {
    awaits_reports_until_ = now + kReportsWithin;
    trusts_own_clock_ = jumped_at == kNever;
    jump_ = jumped_at == kNever ? 0 : clocks_.Own() - expected;
    reports_.clear();
    has_heard_voters_ = false;
  }
  NoteMiddle();
}

void Timekeeper::NoteMiddle() {
  if (!clocks_.HasMiddle()) return;
  awaits_reports_until_ = Time();
  trusts_own_clock_ = clocks_.Now() == clocks_.Own();
}

void Timekeeper::NotePeerClock(const PeerClock& report, bool has_log_clock) {
  if (!clocks_.Hear(report.peer, report.wall_now, report.sent_after)) return;
  NoteMiddle();
  if (!has_log_clock) return;
  NoteUptime(report.peer, report.uptime);
  const Timestamp reported(static_cast<uint64_t>(report.log_time.value()));
  const auto last = reports_.find(report.peer);
  if (resumed_at_ != kNever &&
      (last == reports_.end() || now_ > last->second.second + kOutage))
    resumed_at_ = now_;
  if (IsPossible(reported)) reports_[report.peer] = {reported, now_};
}

Duration Timekeeper::TakeUptimeGain(NodeId voter, Duration uptime) {
  if (uptime <= 0 || uptime > kNever.value() / 2) return 0;
  const Duration ahead = uptime - now_.value();
  return ahead -
         std::exchange(uptimes_.try_emplace(voter, ahead).first->second, ahead);
}

void Timekeeper::CheckForStop(const PeerClock& report) {
  const Duration gain = TakeUptimeGain(report.peer, report.uptime);
  const std::optional<Duration> ahead = clocks_.AheadOfOwn(report.peer);
  if (gain > kClocksApartMax && ahead.has_value() &&
      report.wall_now > clocks_.Own() + *ahead + kClocksApartMax)
    clocks_.DropReports();
}

// If the voters' monotonic clocks have gained what the wall clock has, the jump was a suspension. A
// Byzantine voter can only turn a step into one, which understates the time left of leases.
void Timekeeper::NoteUptime(NodeId voter, Duration uptime) {
  const Duration gain = std::min(TakeUptimeGain(voter, uptime), jump_);
  if (gain <= Clocks::kJumpMin || 2 * gain < jump_) return;
  missed_ += gain;
  jump_ = 0;
}

void Timekeeper::NoteChanges() {
  const bool knew_time = (held_ & 1) != 0;
  if (knew_time && !knows_time_) lost_at_ = now_;
  if (!knew_time && knows_time_ &&
      (lost_at_ == kNever || now_ - lost_at_ > kReportsWithin))
    known_since_ = now_;
  const auto holds =
      static_cast<uint8_t>((knows_time_ ? 1 : 0) | (has_heard_voters_ ? 2 : 0) |
                           (clocks_.HasMiddle() ? 4 : 0));
  has_news_ |= (holds & ~std::exchange(held_, holds)) != 0;
}

WallTime Timekeeper::FollowLog() {
  FollowClocks();
  log_clock_.Tick(now_, LastWrite(), knows_time_, clocks_);
  if (knows_time_) last_known_ = log_clock();
  const WallTime time =
      std::max(last_known_, WallTime(store_.time() * kMillisecond));
  return time == WallTime(0) ? Beginning() : time;
}

WallTime Timekeeper::Beginning() const {
  // A correct clock has reached this, and nothing can expire by it.
  if (clocks_.HasMiddle()) return std::max(clocks_.Reached(), WallTime(1));
  return WallTime(now_ < awaits_reports_until_ ? 0 : 1);
}

WallTime Timekeeper::FollowVoters(NodeSet voters, int faults, bool is_voter) {
  // `faults` may already be lower because a Byzantine voter is being removed.
  std::erase_if(reports_, [voters](const auto& each) {
    return !voters.Contains(each.first);
  });
  absl::InlinedVector<Timestamp, 16> times;
  for (const auto& [voter, report] : reports_) {
    const auto& [time, at] = report;
    // Reports run a little slow, or the log clock could never fall back to the wall clocks.
    const Duration age = std::max<Duration>(now_ - at, 0);
    if (time != Timestamp(0))
      times.push_back(
          time + static_cast<uint64_t>(age - 2 * age / LogClock::kFollowsBy));
  }
  std::sort(times.begin(), times.end(), std::greater<>());
  const Timestamp vouched =
      std::ssize(times) > faults ? times[faults] : Timestamp(0);
  if (std::ssize(reports_) + (is_voter ? 1 : 0) > int64_t{2} * faults)
    has_heard_voters_ = true;
  knows_time_ = has_heard_voters_ && clocks_.MajorityAgrees();
  log_clock_.Tick(now_, std::max(LastWrite(), vouched), knows_time_, clocks_);
  resumed_at_ = std::min(resumed_at_, now_);
  if (!has_heard_voters_ || AwaitsTicks()) return WallTime(0);
  return log_clock() == WallTime(0) ? Beginning() : log_clock();
}

bool Timekeeper::AwaitsTicks() const {
  return resumed_at_ <= now_ && now_ < resumed_at_ + kFirstTicksWithin &&
         store_.time() < store_.next_expiry() &&
         store_.next_expiry() < LogTime() - kOutage / kMillisecond;
}

int64_t Timekeeper::LogTime() const {
  Timestamp time = log_clock_.time();
  if (time == Timestamp(0)) {
    if (store_.time() == 0) return wall_now().value() / kMillisecond;
    // After a restart, this anticipates the first tick.
    LogClock next = log_clock_;
    next.Tick(now_, LastWrite(), clocks_.MajorityAgrees(), clocks_);
    time = next.time();
  }
  return std::max(store_.time(),
                  static_cast<int64_t>(time.value()) / kMillisecond);
}

}  // namespace distdb
