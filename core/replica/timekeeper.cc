#include "core/replica/timekeeper.h"

#include <algorithm>
#include <cstdint>

namespace distdb {

WallTime Timekeeper::AdvanceLogClock(bool is_leader, bool has_reconfigured) {
  // All voters whose clocks were known may have left. Every release that can
  // reconfigure reports its clock, so a new log waits for one of the others.
  const bool awaits_clock =
      has_reconfigured && !clocks_.IsAlone() && !clocks_.HasOthers();
  log_clock_.Tick(now_, LastWrite(), is_leader && !awaits_clock, clocks_);
  return WallTime(static_cast<int64_t>(log_clock_.time().value()));
}

int64_t Timekeeper::LogTime() const {
  Timestamp time = log_clock_.time();
  if (time == Timestamp(0)) {
    if (store_.time() == 0) return wall_now_.value() / kMillisecond;
    // After a restart, this anticipates the first tick.
    LogClock next = log_clock_;
    next.Tick(now_, LastWrite(), /*leads=*/false, clocks_);
    time = next.time();
  }
  return std::max(store_.time(),
                  static_cast<int64_t>(time.value()) / kMillisecond);
}

}  // namespace distdb
