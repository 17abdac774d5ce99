// Limits that all nodes of mode ordered must agree on.

#ifndef DISTDB_CORE_ORDERED_LIMITS_H_
#define DISTDB_CORE_ORDERED_LIMITS_H_

#include <algorithm>
#include <cstddef>

#include "core/config.h"
#include "core/consensus/index.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {

inline Index WindowsPerInitialLog(const Quorums& quorums) {
  return static_cast<Index>(2 * std::max(quorums.faults, 1) + 2);
}

// In protocol 1, a node accepts an initial log that ends this far past its commit index.
inline Index InitialEntriesMax(const Config& config, const Quorums& quorums) {
  return std::min<Index>(
      ContentsMax(quorums),
      config.ordered.uncommitted_entries * WindowsPerInitialLog(quorums));
}

// A node accepts this many entries past its commit index. A view may have to
// start with more, and they must all fit into a view-change message. Each of f
// consecutive Byzantine leaders can add twice this number: once to its initial
// log, and once at a node for which alone it votes.
inline Index UncommittedEntriesMax(const Config& config,
                                   const Quorums& quorums) {
  return InitialEntriesMax(config, quorums) / WindowsPerInitialLog(quorums);
}

// W, which takes the place of that in protocol 2. Safety depends on it (choice.h), so it follows
// from the configuration alone, and must never change. It is small because a Byzantine leader can
// fill it with no-ops, whose signatures every voter verifies before it gets to a view change.
inline Index Protocol2Window(const Config& config, const Quorums& quorums) {
  return std::min<Index>(UncommittedEntriesMax(config, quorums), 1024);
}

// This is what that many members can have in flight together.
inline size_t UncommittedBytesMax(const Config& config, int members) {
  return (config.window_bytes_max + config.payload_bytes_max) *
         static_cast<size_t>(members);
}

// A follower buffers this much of what it cannot append yet. It fetches the rest.
inline constexpr size_t kReorderEntriesMax = 1024;
inline size_t ReorderBytesMax(const Config& config) {
  return UncommittedBytesMax(config, /*members=*/2);
}

// A configuration has only so many views. From the middle on each lasts this long, which
// gives the operator about a year to reconfigure.
inline constexpr Duration kScarceViewTime = 60 * kSecond;
inline bool AreViewsScarce(const OrderedLimits& limits, View view) {
  return CounterOf(view) > limits.views / 2;
}

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LIMITS_H_
