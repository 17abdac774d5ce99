// HybridClock: timestamps that follow the wall clock and respect causality.
//
// A timestamp is larger than every one that this node has issued or applied
// before, and at least the wall clock. So a write that was made knowing another
// has the larger timestamp, also when the writer's clock lags.
//
// A liar stamps as it likes, and what it stamps is taken over by all. It must
// not use timestamps up, or later writes would tie with its own:
//
//        0               kClocksEnd         kTimestampsEnd           2^64
//        |   a clock's       |   counted on      |     impossible      |
//
//   * Up to kClocksEnd any timestamp is good. Clocks may be wrong by decades,
//     and nobody's is held against another's.
//   * From there on timestamps only count on from each other: no node votes for
//     one that leaps more than kLeapMax beyond what it has applied.
//   * From kTimestampsEnd on there are none. A write that has one all the same
//     loses to every other (entry.h), and no clock takes it over.
//
// So one message can bring all clocks to kClocksEnd at most. Writes are then
// ordered by what their writers knew and no longer by the time, and at 10,000
// instances a second a liar needs 76 years to reach kTimestampsEnd.
//
// Source: S. Kulkarni et al., "Logical Physical Clocks", OPODIS 2014; here with
// one 64-bit count of nanoseconds, whose low bits serve as the logical part.

#ifndef DISTDB_CORE_STORE_HYBRID_CLOCK_H_
#define DISTDB_CORE_STORE_HYBRID_CLOCK_H_

#include <algorithm>
#include <cstdint>

#include "core/base/types.h"

namespace distdb {

// Orders writes; nanoseconds since the Unix epoch where clocks are right.
using Timestamp = StrongInt<struct TimestampTag, uint64_t>;

// The year 2150. Clocks that lose their way show 1970, or wrap round in 2038 or
// 2106; one that shows more than this is not followed.
inline constexpr Timestamp kClocksEnd{5'680'281'600'000'000'000};
// The year 2100. What a single node says of a write that others may not know is
// believed up to here, so that a liar takes no clock to kClocksEnd alone.
inline constexpr Timestamp kHearsayEnd{4'102'444'800'000'000'000};
// The year 2200.
inline constexpr Timestamp kTimestampsEnd{7'258'118'400'000'000'000};
// As many instances as an origin may have in flight.
inline constexpr uint64_t kLeapMax = 65'536;

constexpr bool IsPossible(Timestamp timestamp) {
  return timestamp < kTimestampsEnd;
}

class HybridClock {
 public:
  // A timestamp for a new write.
  Timestamp Issue(WallTime wall_now) {
    Timestamp wall(
        static_cast<uint64_t>(std::max<int64_t>(wall_now.value(), 0)));
    if (wall >= kClocksEnd) wall = Timestamp(0);
    // The last one there is is issued again and again: nothing stops.
    latest_ = std::min(std::max(latest_ + 1, wall), kTimestampsEnd - 1);
    return latest_;
  }

  // A write with this timestamp has been applied here.
  void Observe(Timestamp timestamp) {
    if (IsPossible(timestamp)) {
      applied_ = std::max(applied_, timestamp);
      latest_ = std::max(latest_, timestamp);
    } else {
      has_seen_impossible_ = true;
    }
  }
  // There is such a write, and no record of it here.
  void Hear(Timestamp timestamp) { latest_ = std::max(latest_, timestamp); }

  // Whether to vote for a write with this timestamp. What a correct node issues
  // is accepted as soon as all is applied here that its writer knew.
  //
  // Nodes of earlier versions took impossible timestamps over, and go on from
  // them. Where that has happened, which takes a write that was delivered,
  // theirs are accepted, or their streams would stand still for good.
  bool Accepts(Timestamp timestamp) const {
    if (!IsPossible(timestamp)) return has_seen_impossible_;
    return timestamp < kClocksEnd || timestamp <= latest_ + kLeapMax;
  }

  Timestamp latest() const { return latest_; }
  // The largest that was applied: a restart finds it again.
  Timestamp applied() const { return applied_; }

  // See core/base/fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(latest_, applied_, has_seen_impossible_);
  }

 private:
  Timestamp latest_;  // Possible.
  Timestamp applied_;
  bool has_seen_impossible_ = false;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_HYBRID_CLOCK_H_
