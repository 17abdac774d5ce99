#include "core/store/log_clock.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace distdb {
namespace {

Timestamp AsTimestamp(WallTime time) {
  return Timestamp(static_cast<uint64_t>(time.value()));
}
WallTime AsWallTime(Timestamp time) {
  return WallTime(static_cast<int64_t>(time.value()));
}

}  // namespace

void LogClock::Tick(Time now, Timestamp seen, bool knows_time,
                    const Clocks& clocks) {
  const bool begins = time_ == Timestamp(0);
  // A damaged state may name a later moment than now.
  const Duration passed = begins ? 0 : std::max<Duration>(now - now_, 0);
  now_ = now;
  time_ = time_ + static_cast<uint64_t>(passed);
  if (IsPossible(seen)) time_ = std::max(time_, seen);
  time_ = std::min(time_, kTimestampsEnd - 1);
  const Duration lag_max =
      std::exchange(is_set_, knows_time) ? kClocksApartMax : 0;
  if (!knows_time) return;
  const Timestamp reached = AsTimestamp(clocks.Reached());
  if (reached > time_ + static_cast<uint64_t>(lag_max)) {
    time_ = reached;
    return;
  }
  const Duration apart =
      clocks.IntoMiddle(AsWallTime(time_)) - AsWallTime(time_);
  const Duration step = passed / kFollowsBy;
  time_ = time_ + static_cast<uint64_t>(std::clamp(apart, -step, step));
}

Duration LogClock::Offset(const Clocks& clocks) const {
  if (!is_set_ || !clocks.HasMiddle()) return 0;
  const WallTime time = AsWallTime(time_);
  const Duration offset = time - clocks.IntoMiddle(time);
  return std::abs(offset) > kClocksApartMax ? offset : 0;
}

}  // namespace distdb
