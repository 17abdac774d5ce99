// Times: in protocol 1, which time a leader may write into the log, and when it has let
// that time stand.
//
// Keys and leases end by the time of the log (store/log_clock.h), which the leader writes. A leader
// that lies could make it run, and so take a lock from its owner. Each node's own idea of that time
// follows the log, so it is no bound: five seconds more with each write would be hours in a minute.
// The bound goes by a steady time, which follows the log no faster than the node's own clock runs,
// and a hundredth. Once in ten minutes it takes over a later time that others have decided, as a
// node must that was away. So liars gain a hundredth, and in ten minutes five seconds for each
// correct node: 3.5% with four nodes (spec/OrderedTimes.tla).
//
// A leader could also make the time stand, so that no lock ever ends. It is given up once
// this node has known for ten seconds that something is over.

#ifndef DISTDB_CORE_ORDERED_TIMES_H_
#define DISTDB_CORE_ORDERED_TIMES_H_

#include <algorithm>
#include <cstdint>

#include "core/types.h"

namespace distdb::ordered {

class Times {
 public:
  // Each of two correct nodes may be a second from where most clocks are, and later by what a
  // message takes.
  static constexpr Duration kAheadMax = 5 * kSecond;
  // A new leader first leaves five seconds to keep leases alive.
  static constexpr Duration kOverdueMax = 10 * kSecond;

  // See Replicator.
  void NoteTime(WallTime time) { time_ = time; }
  void NoteClocks(WallTime latest) { latest_ = latest; }
  void NoteFirstExpiry(int64_t milliseconds);
  // After NoteTime.
  void Tick(Time now);

  // For the writes that this node puts into the log; 0: it is not known yet.
  WallTime time() const { return time_; }
  // That time may be unknown or stale until a majority of the clocks is known. This one also
  // follows the clocks known so far, so a Byzantine one can hold it back until then.
  WallTime Estimate() const { return std::max(time_, latest_); }
  // No entry is accepted that has a later one.
  WallTime Bound() const;
  // When a leader that began then has let the time stand, unless something changes.
  Time OverdueAt(Time begun_at) const;

  // See core/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(now_, time_, latest_, steady_, may_jump_at_, expires_at_,
            due_since_);
  }

 private:
  Time now_;
  WallTime time_;
  WallTime latest_;  // A correct clock shows this much, or more.
  WallTime steady_;
  Time may_jump_at_;  // The steady time.
  Time expires_at_ = kNever;
  Time due_since_ = kNever;  // Since then something has been over.
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_TIMES_H_
