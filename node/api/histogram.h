// Histogram: counts durations in fixed buckets. A plain value: adding to it
// allocates nothing.

#ifndef DISTDB_NODE_API_HISTOGRAM_H_
#define DISTDB_NODE_API_HISTOGRAM_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/types.h"

namespace distdb {

// `kBounds`: an ascending std::array of the buckets' inclusive upper bounds. One more
// bucket has all longer durations.
template <const auto& kBounds>
class BasicHistogram {
 public:
  using Buckets = std::array<uint64_t, kBounds.size() + 1>;

  void Add(Duration time) { AddPieces(time, 1); }
  // Counts `time` as so many observations of equal length. Requires at least one.
  void AddPieces(Duration time, int64_t pieces) {
    const auto* const end =
        std::lower_bound(kBounds.begin(), kBounds.end(), time / pieces);
    buckets_[static_cast<size_t>(end - kBounds.begin())] +=
        static_cast<uint64_t>(pieces);
    count_ += static_cast<uint64_t>(pieces);
    sum_ += time;
  }

  // Not cumulative.
  const Buckets& buckets() const { return buckets_; }
  uint64_t count() const { return count_; }
  Duration sum() const { return sum_; }

 private:
  Buckets buckets_{};
  uint64_t count_ = 0;
  Duration sum_ = 0;
};

template <size_t kCount>
constexpr std::array<Duration, kCount> DoublingBounds(Duration first) {
  std::array<Duration, kCount> bounds{};
  for (size_t i = 0; i < kCount; ++i) bounds[i] = first << i;
  return bounds;
}

inline constexpr std::array<Duration, 17> kLatencyBounds = {
    50 * kMicrosecond,    100 * kMicrosecond,
    250 * kMicrosecond,   500 * kMicrosecond,
    kMillisecond,         2'500 * kMicrosecond,
    5 * kMillisecond,     10 * kMillisecond,
    25 * kMillisecond,    50 * kMillisecond,
    100 * kMillisecond,   250 * kMillisecond,
    500 * kMillisecond,   kSecond,
    2'500 * kMillisecond, 5 * kSecond,
    10 * kSecond};

// For the metrics named distdb_*.
using Histogram = BasicHistogram<kLatencyBounds>;

}  // namespace distdb

#endif  // DISTDB_NODE_API_HISTOGRAM_H_
