#include "core/flow/sync_time.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/types.h"

namespace distdb::flow {
namespace {

// Syncs whose sizes differ by less say too little about the slope.
constexpr double kSizeRatioMin = 1.5;
constexpr double kSlowdownMin = 2;

}  // namespace

void SyncTime::NoteSync(Duration took, uint64_t bytes) {
  if (bytes == 0) return;
  const Sync sync{static_cast<double>(took), static_cast<double>(bytes)};
  const Sync before = std::exchange(last_, sync);
  if (before.bytes == 0) {
    fixed_ = sync.time;
    return;
  }
  const double ratio = sync.bytes / before.bytes;
  const double expected = before.time * std::max(ratio, 1.0);
  if (sync.time > kSlowdownMin * expected) {
    fixed_ = std::max(fixed_, sync.time - expected);
  } else if (std::max(ratio, 1 / ratio) >= kSizeRatioMin) {
    fixed_ = std::clamp((before.time * ratio - sync.time) / (ratio - 1), 0.0,
                        before.time);
  }
  fixed_ = std::min(fixed_, sync.time);
}

}  // namespace distdb::flow
