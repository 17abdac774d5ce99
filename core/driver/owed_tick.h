// OwedTick: when a replica is owed a Tick. Whoever drives a replica keeps one,
// beside a HeldBack.
//
//   // Before any other event. `now`: when the driver's turn began in which that
//   // comes up.
//   if (owed.IsOwedBefore(now)) Tick(now);
//   Step(event);
//
//   // At the end of the turn, and whenever time reaches owed.deadline():
//   if (owed.IsDue(now)) Tick(now);
//
//   // In Tick, before the step:       // In each step, that of a Tick too:
//   owed.Give(now);                    owed.Ask(effects.next_deadline);
//
// A replica has no clock: whatever it waits for counts from the last Tick. One
// that has heard no time since it last had work would begin its timers in the
// past. They would be due at once, and it would say everything twice.
//
// A driver need not Tick in vain. In turn the replica guarantees:
//   1. A Tick that is not due only tells the time. It has no effects, and the
//      deadline stays.
//   2. A deadline is never before the last Tick.

#ifndef DISTDB_CORE_DRIVER_OWED_TICK_H_
#define DISTDB_CORE_DRIVER_OWED_TICK_H_

#include <cstdint>
#include <limits>

#include "core/base/types.h"

namespace distdb {

class OwedTick {
 public:
  // Whether time has passed since the last Tick. A replica that starts has had
  // none, and is owed one at once.
  bool IsOwedBefore(Time now) const { return now > told_; }
  // Whether the replica has something to do by `now`.
  bool IsDue(Time now) const { return now >= deadline_; }

  void Give(Time now) { told_ = now; }
  void Ask(Time next_deadline) { deadline_ = next_deadline; }

  // When the last Tick was given, and when the next one is due.
  Time told() const { return told_; }
  Time deadline() const { return deadline_; }

 private:
  Time told_{std::numeric_limits<int64_t>::min()};  // Never.
  Time deadline_;                                   // At once.
};

}  // namespace distdb

#endif  // DISTDB_CORE_DRIVER_OWED_TICK_H_
