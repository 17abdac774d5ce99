// FoundSnapshot: what is left of a snapshot (core/snapshot/snapshot.h) in a log that may have gaps.

#ifndef DISTDB_NODE_SALVAGE_FOUND_SNAPSHOT_H_
#define DISTDB_NODE_SALVAGE_FOUND_SNAPSHOT_H_

#include <cstddef>
#include <set>
#include <vector>

#include "core/protocol/record.h"
#include "node/salvage/findings.h"
#include "node/salvage/stopped_log.h"

namespace distdb {

struct FoundSnapshot {
  bool IsIntact() const {
    return begin != nullptr && is_finished && holes.empty();
  }

  // Null if lost.
  const Record* begin = nullptr;
  const Record* end = nullptr;
  bool is_finished = false;  // Otherwise its end may be in a gap.
  std::vector<const Record*> runs;
  // Indexes of `runs` before which others may be lost, up to runs.size().
  std::set<size_t> holes;
  // Indexes of its first and last intact record in the log.
  size_t first = 0;
  size_t last = 0;
};

// Oldest first. Leaves out those that were abandoned, or have been partly discarded.
std::vector<FoundSnapshot> FindSnapshots(StoppedLog& log);

// Names the key ranges that its holes may have held.
void ReportHoles(const FoundSnapshot& snapshot, Findings& findings);

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_FOUND_SNAPSHOT_H_
