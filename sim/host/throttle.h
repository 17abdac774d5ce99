// Throttle: a link or a disk of limited speed, which serves its queue in order.

#ifndef DISTDB_SIM_HOST_THROTTLE_H_
#define DISTDB_SIM_HOST_THROTTLE_H_

#include <algorithm>
#include <cstddef>

#include "core/base/types.h"

namespace distdb::host {

class Throttle {
 public:
  // Each byte takes `byte_time`, so 0 is no limit.
  explicit Throttle(Duration byte_time = 0) : byte_time_(byte_time) {}

  Duration byte_time() const { return byte_time_; }
  // How long the queued bytes still take.
  Duration Backlog(Time now) const { return std::max(idle_at_, now) - now; }
  void Add(Time now, size_t bytes) {
    idle_at_ = now + Backlog(now) + byte_time_ * static_cast<Duration>(bytes);
  }

 private:
  Duration byte_time_;
  Time idle_at_{0};
};

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_THROTTLE_H_
