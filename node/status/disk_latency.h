// DiskLatency: a histogram of disk operations, with etcd's buckets, in which one that
// hangs shows before it ends.
//
// An operation counts once for each whole kHangPeriod that it has lasted, and at least
// once when it ends. So the counts never fall, and the sum is the time that was spent.

#ifndef DISTDB_NODE_STATUS_DISK_LATENCY_H_
#define DISTDB_NODE_STATUS_DISK_LATENCY_H_

#include <algorithm>
#include <cstdint>

#include "core/base/types.h"
#include "node/api/histogram.h"

namespace distdb {

inline constexpr auto kDiskBounds = DoublingBounds<14>(kMillisecond);

class DiskLatency {
 public:
  // Above the last bound, so that the bucket is known while the operation goes on.
  static constexpr Duration kHangPeriod = 10 * kSecond;
  static_assert(kHangPeriod > kDiskBounds.back());

  // One operation at a time.
  void Begin(Time now) { began_ = now; }
  void End(Time now) {
    if (began_ == kNever) return;
    const Duration time = now - began_;
    ended_.AddPieces(time, std::max<int64_t>(time / kHangPeriod, 1));
    began_ = kNever;
  }

  BasicHistogram<kDiskBounds> At(Time now) const {
    BasicHistogram<kDiskBounds> all = ended_;
    const int64_t periods = began_ == kNever ? 0 : (now - began_) / kHangPeriod;
    if (periods > 0) all.AddPieces(periods * kHangPeriod, periods);
    return all;
  }

 private:
  BasicHistogram<kDiskBounds> ended_;
  Time began_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_DISK_LATENCY_H_
