#include "core/consensus/compactor.h"

#include <algorithm>

#include "absl/types/span.h"
#include "core/base/check.h"

namespace distdb::sequence {

Index Compactor::Advance(Index replicated, const Log& log, Index applied) {
  DISTDB_CHECK(log.base() <= applied, "only applied entries were compacted");
  replicated_index_ = std::max(replicated_index_, replicated);
  return std::clamp(replicated_index_, log.base(), applied);
}

Index Compactor::Shed(const Log& log, Index applied, Index snapshot,
                      absl::Span<const Index> connected) const {
  Index end = std::min(snapshot, applied);
  if (!ExceedsHardLimit(log)) {
    for (const Index progress : connected) {
      // A member before the base needs a snapshot in any case.
      if (progress >= log.base()) end = std::min(end, progress);
    }
  }
  Index index = log.base();
  while (index < end && log.BytesBetween(index, log.last()) > soft_limit_)
    ++index;
  return index;
}

}  // namespace distdb::sequence
