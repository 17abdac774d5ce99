// Histogram: how often something took how long. A plain value: adding to it
// allocates nothing.

#ifndef DISTDB_NODE_STATUS_HISTOGRAM_H_
#define DISTDB_NODE_STATUS_HISTOGRAM_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/types.h"

namespace distdb {

class Histogram {
 public:
  // The most that a time in each bucket is. One more bucket has all longer ones.
  static constexpr std::array<Duration, 17> kEnds = {
      50 * kMicrosecond,    100 * kMicrosecond,
      250 * kMicrosecond,   500 * kMicrosecond,
      kMillisecond,         2'500 * kMicrosecond,
      5 * kMillisecond,     10 * kMillisecond,
      25 * kMillisecond,    50 * kMillisecond,
      100 * kMillisecond,   250 * kMillisecond,
      500 * kMillisecond,   kSecond,
      2'500 * kMillisecond, 5 * kSecond,
      10 * kSecond};

  void Add(Duration time) {
    const auto* const end = std::lower_bound(kEnds.begin(), kEnds.end(), time);
    ++buckets_[static_cast<size_t>(end - kEnds.begin())];
    ++count_;
    sum_ += time;
  }

  // How many are in each bucket, without those before it.
  const std::array<uint64_t, kEnds.size() + 1>& buckets() const {
    return buckets_;
  }
  uint64_t count() const { return count_; }
  Duration sum() const { return sum_; }

 private:
  std::array<uint64_t, kEnds.size() + 1> buckets_{};
  uint64_t count_ = 0;
  Duration sum_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_HISTOGRAM_H_
