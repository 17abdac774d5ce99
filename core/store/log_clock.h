// LogClock: the time of the one log, in a mode that has such a log. Keys expire by it.
//
// It goes on as the leader's monotonic clock does, and each new leader goes on from the
// last time that it has seen in the log. It follows the wall clocks, by one part in
// kFollowsBy, as long as it is not where those in the middle are (clocks.h). So a lock
// lasts as long as it was told, whatever one clock does.
//
// Only where a majority of the clocks has gone far beyond it, as after a night without
// power, it steps forward at once. So it does whenever a node comes to know the time,
// however small the step: that counts an outage or a suspension. It never goes back.

#ifndef DISTDB_CORE_STORE_LOG_CLOCK_H_
#define DISTDB_CORE_STORE_LOG_CLOCK_H_

#include <cstdint>

#include "core/base/types.h"
#include "core/store/clocks.h"
#include "core/store/hybrid_clock.h"

namespace distdb {

class LogClock {
 public:
  static constexpr int64_t kFollowsBy = 1'000;

  // It is `now`, and `seen` is the latest time that the log has; 0: none. It follows `clocks`
  // only if it `knows_time`, which requires that they have a middle.
  void Tick(Time now, Timestamp seen, bool knows_time, const Clocks& clocks);

  // What the last Tick made of it. 0: it is not known yet.
  Timestamp time() const { return time_; }

  // How far it is ahead of the wall clocks, or behind: below 0. 0: they agree, or the time is
  // not known.
  Duration Offset(const Clocks& clocks) const;

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(time_, now_, is_set_);
  }

 private:
  Timestamp time_;
  Time now_;
  bool is_set_ =
      false;  // By the clocks, and not only by an entry of unknown age.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_LOG_CLOCK_H_
