// Pace: how many bytes a link may have on their way at once.
//
// A network takes in more than it brings out, and then what comes next waits: on a
// line of 16 Mbit/s a megabyte holds up all votes for half a second. So a link has as
// much on its way as crosses in a round trip and kWait, by what was seen to arrive.
//
//   pace.Note(now, arrived, busy)   whenever it is known how many bytes have arrived
//                                   in all; `busy`: the link has had more to send
//                                   ever since the last call
//
// It begins with little, and is as fast as a local network after some milliseconds.

#ifndef DISTDB_NET_PEER_PACE_H_
#define DISTDB_NET_PEER_PACE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/base/types.h"

namespace distdb {

class Pace {
 public:
  // So long others wait behind what is on its way.
  static constexpr Duration kWait = 100 * kMillisecond;

  // The shortest one is that of an empty line.
  void HearRoundTrip(Duration time) {
    round_trip_ = round_trip_ == 0 ? time : std::min(round_trip_, time);
  }

  void Note(Time now, uint64_t arrived, bool busy) {
    // After a while the network may be another one.
    if (now - noted_at_ >= kForgets) bytes_max_ = last_ = kFirst;
    noted_at_ = now;
    if (!busy) {
      since_ = now;
      from_ = arrived;
      return;
    }
    const Duration passed = now - since_;
    const uint64_t bytes = arrived - from_;
    // All that it may have on its way has arrived: it may be much too little.
    const bool is_early = passed < kPeriod + round_trip_ && bytes < bytes_max_;
    if (is_early || passed < kMoment) return;
    const double crosses = static_cast<double>(bytes) *
                           static_cast<double>(round_trip_ + kWait) /
                           static_cast<double>(passed);
    const auto now_max =
        static_cast<size_t>(std::clamp(crosses, double{kLeast}, double{kMost}));
    // Of two periods the better one, as some networks work in bursts.
    bytes_max_ = std::max(now_max, last_);
    last_ = now_max;
    since_ = now;
    from_ = arrived;
  }

  Duration round_trip() const { return round_trip_; }
  size_t bytes_max() const { return bytes_max_; }

 private:
  static constexpr Duration kPeriod = 50 * kMillisecond;
  static constexpr Duration kMoment = kMillisecond / 2;
  static constexpr Duration kForgets = kSecond;
  static constexpr size_t kLeast = 16 * 1024;
  static constexpr size_t kFirst = 64 * 1024;
  static constexpr size_t kMost = 1024 * 1024 * 1024;

  Duration round_trip_ = 0;  // 0: not known.
  size_t bytes_max_ = kFirst;
  size_t last_ = kFirst;
  Time noted_at_;
  Time since_;         // When the period began,
  uint64_t from_ = 0;  // and what had arrived then.
};

}  // namespace distdb

#endif  // DISTDB_NET_PEER_PACE_H_
