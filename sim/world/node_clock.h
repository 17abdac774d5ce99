// NodeClock: what time it is at one node, and when it is to have its next Tick.
//
// A node has two clocks, which drift alike. The monotonic one begins anew, at
// one second, with each start of the node. The wall clock may be off, and jump.
//
// Its loop takes turns, each of which lasts `turn_time`. All that comes up in one
// turn comes at one time, for the node.
//
// A replica asks for its next Tick after each step, mostly for the same one as
// before. One Tick is queued at a time. When it comes up and has been put off
// meanwhile, it is queued again.

#ifndef DISTDB_SIM_WORLD_NODE_CLOCK_H_
#define DISTDB_SIM_WORLD_NODE_CLOCK_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/types.h"
#include "core/event.h"
#include "sim/world/drifting_clock.h"

namespace distdb::sim {

class NodeClock {
 public:
  // `wall_offset` is added to the wall clock. Ticks come `turn_time` later than
  // the node asks for, as the turn ends.
  NodeClock(int64_t drift_ppm, Duration wall_offset, Duration turn_time)
      : drift_(drift_ppm), wall_offset_(wall_offset), turn_time_(turn_time) {}

  // The node starts. It has not asked for a Tick yet.
  void Begin(Time now) {
    began_ = now.value();
    turn_began_ = now;
    asked_ = asked_at_ = wanted_at_ = queued_at_ = suspended_at_ = kNever;
  }
  void Jump(Duration by) { wall_offset_ += by; }
  // The monotonic clock stands still until Resume, or Begin.
  void Suspend(Time now) { suspended_at_ = now; }
  Time suspended_at() const { return suspended_at_; }
  void Resume(Time now) {
    began_ += now - std::exchange(suspended_at_, kNever);
    turn_began_ = now;
    asked_ = asked_at_ = kNever;
  }

  // What a Tick says that comes now.
  Tick Read(Time now) const {
    const Duration wall = kWallEpoch + drift_.Elapsed(now.value());
    const Duration monotonic =
        kBeginning +
        drift_.Elapsed(std::min(now, suspended_at_).value() - began_);
    return {.now = Time(monotonic), .wall_now = WallTime(wall + wall_offset_)};
  }

  // What a Tick says before what comes up now.
  Tick ReadTurn(Time now) {
    return now - turn_began_ < turn_time_ ? Read(turn_began_) : BeginTurn(now);
  }
  Tick BeginTurn(Time now) {
    turn_began_ = now;
    return Read(now);
  }

  // The node asks for its next Tick, at `deadline` by its monotonic clock, or
  // kNever. Returns when to queue one; kNever if that is not needed.
  Time Ask(Time deadline, Time now) {
    if (deadline != asked_) {
      asked_ = deadline;
      asked_at_ = VirtualTime(deadline);
    }
    wanted_at_ = std::max(asked_at_, now);
    return Queue();
  }

  // Whether a Tick that comes up now is the one that was queued last. Any other
  // is void.
  bool IsQueuedFor(Time now) const { return queued_at_ == now; }
  // It comes up. Returns whether the node gets it now. If not, Queue() says when
  // to queue the next.
  bool ComesUp(Time now) {
    queued_at_ = kNever;
    return wanted_at_ <= now;
  }
  Time Queue() {
    // One is queued for that time, or before.
    if (wanted_at_ >= queued_at_) return kNever;
    const Time at = wanted_at_ + turn_time_;
    if (at >= queued_at_) return kNever;
    queued_at_ = at;
    return at;
  }

 private:
  // Wall clocks start here: some day in 2023.
  static constexpr Duration kWallEpoch = 1'700'000'000'000'000'000;
  static constexpr Duration kBeginning = kSecond;

  Time VirtualTime(Time deadline) const {
    // Far deadlines must not overflow.
    if (deadline.value() > kNever.value() / 2) return kNever;
    return Time(began_ + drift_.TimeUntil(deadline.value() - kBeginning));
  }

  DriftingClock drift_;
  Duration wall_offset_;
  Duration turn_time_;
  // All that follows is in virtual time, except `asked_`.
  Duration began_ = 0;
  Time turn_began_;
  Time suspended_at_ = kNever;
  Time asked_ = kNever;
  Time asked_at_ = kNever;
  Time wanted_at_ = kNever;
  Time queued_at_ = kNever;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_NODE_CLOCK_H_
