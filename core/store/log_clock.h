// LogClock: the time of the one log, in a mode that has such a log. Keys expire by it.
//
// It goes on as the leader's monotonic clock does, and each new leader goes on from the
// last time that it has seen in the log. It follows the wall clocks, by one part in
// kFollowsBy, as long as it is not where those in the middle are (clocks.h). So a lock
// lasts as long as it was told, whatever one clock does.
//
// Only where a majority of the clocks has gone far beyond it, as after a night without
// power, it steps forward at once. So it does when a node first learns the clocks,
// however small the step. It never goes back. A node that is alone has only its
// own clock, which it believes as it starts.
//
// A new log begins with a time on which the clocks of a majority agree. Until then its
// leader waits, and takes no writes. After kPatience it takes the latest of the clocks
// that it knows: so the time need not step forward later, when keys may end by it.

#ifndef DISTDB_CORE_STORE_LOG_CLOCK_H_
#define DISTDB_CORE_STORE_LOG_CLOCK_H_

#include <cstdint>

#include "core/store/clocks.h"
#include "core/store/hybrid_clock.h"
#include "core/types.h"

namespace distdb {

class LogClock {
 public:
  static constexpr int64_t kFollowsBy = 1'000;
  static constexpr Duration kPatience = 3 * kSecond;

  // `liars`: so many of the nodes may lie about their clocks.
  explicit LogClock(int liars = 0) : liars_(liars) {}
  void SetLiars(int liars) { liars_ = liars; }

  // It is `now`, and `seen` is the latest time that the log has; 0: none. `leads`: this
  // node leads, so that a new log waits for its clock.
  void Tick(Time now, Timestamp seen, bool leads, const Clocks& clocks);

  // What the last Tick made of it. 0: it is not known yet.
  Timestamp time() const { return time_; }

  // How far it is ahead of the wall clocks, or behind: below 0. 0: they agree, or too
  // few are known.
  Duration Offset(const Clocks& clocks) const;

  // See core/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(liars_, time_, now_, waits_until_, is_set_);
    if constexpr (requires { archive.Fail(); }) {
      if (liars_ < 0) archive.Fail();
    }
  }

 private:
  // The time with which a new log begins, or 0: it is too early to tell.
  Timestamp Beginning(bool leads, const Clocks& clocks);

  int liars_;
  Timestamp time_;
  Time now_;
  bool is_set_ =
      false;  // By the clocks, and not only by an entry of unknown age.
  Time waits_until_ = kNever;  // The leader of a new log.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_LOG_CLOCK_H_
