// In a cluster with nodes of earlier releases, whose leader lets its own clock alone move the
// log:
//   - such a leader whose clock is ahead lets keys expire too early, and leaves the log ahead;
//   - while most nodes are of such a release, the others do not know their clocks. Then the log
//     goes on by the monotonic clock alone, and Offset is 0.

#include "core/store/log_clock.h"

#include <algorithm>
#include <cstdlib>

namespace distdb {
namespace {

Timestamp AsTimestamp(WallTime time) {
  return Timestamp(static_cast<uint64_t>(time.value()));
}
WallTime AsWallTime(Timestamp time) {
  return WallTime(static_cast<int64_t>(time.value()));
}

}  // namespace

Timestamp LogClock::Beginning(bool leads, const Clocks& clocks) {
  if (clocks.MajorityAgrees()) return AsTimestamp(clocks.Reached());
  // Where nodes lie, one may take itself for the leader without a word from anybody.
  if (!leads || (liars_ > 0 && !clocks.HasMiddle())) return Timestamp(0);
  // A driver may tell no clocks, and nodes of earlier releases tell none.
  if (!clocks.HasOthers()) return AsTimestamp(clocks.Own());
  if (waits_until_ == kNever) waits_until_ = now_ + kPatience;
  return now_ < waits_until_ ? Timestamp(0)
                             : AsTimestamp(clocks.LatestBut(liars_));
}

void LogClock::Tick(Time now, Timestamp seen, bool leads,
                    const Clocks& clocks) {
  const bool begins = time_ == Timestamp(0);
  // A damaged state may name a later moment than now.
  const Duration passed = begins ? 0 : std::max<Duration>(now - now_, 0);
  now_ = now;
  time_ = time_ + static_cast<uint64_t>(passed);
  if (IsPossible(seen)) time_ = std::max(time_, seen);
  if (time_ == Timestamp(0)) time_ = Beginning(leads, clocks);
  if (time_ == Timestamp(0)) return;
  time_ = std::min(time_, kTimestampsEnd - 1);
  const Duration lag_max = is_set_ ? kClocksApartMax : 0;
  // While a correct clock is unknown, a Byzantine one could keep a restarted node at the
  // time of its last entry. Keys would expire early once the time catches up.
  if (liars_ > 0 && clocks.IsPartlyKnown(liars_) && !clocks.MajorityAgrees()) {
    const Timestamp vouched = AsTimestamp(clocks.LatestBut(liars_));
    if (vouched > time_ + static_cast<uint64_t>(lag_max)) time_ = vouched;
  }
  if (!clocks.HasMiddle()) return;
  const Timestamp reached = AsTimestamp(clocks.Reached());
  is_set_ = true;
  if (reached > time_ + static_cast<uint64_t>(lag_max) &&
      (!clocks.IsAlone() || begins)) {
    time_ = reached;
    return;
  }
  const Duration apart =
      clocks.IntoMiddle(AsWallTime(time_)) - AsWallTime(time_);
  const Duration step = passed / kFollowsBy;
  time_ = time_ + static_cast<uint64_t>(std::clamp(apart, -step, step));
}

Duration LogClock::Offset(const Clocks& clocks) const {
  if (time_ == Timestamp(0) || !clocks.HasMiddle()) return 0;
  const WallTime time = AsWallTime(time_);
  const Duration offset = time - clocks.IntoMiddle(time);
  return std::abs(offset) > kClocksApartMax ? offset : 0;
}

}  // namespace distdb
