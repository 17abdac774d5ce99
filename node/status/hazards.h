// Hazards: conditions that only an operator can end. The status, the log and errors describe them
// in the same words.

#ifndef DISTDB_NODE_STATUS_HAZARDS_H_
#define DISTDB_NODE_STATUS_HAZARDS_H_

#include <array>
#include <cstdint>
#include <string>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/replica.h"

namespace distdb {

// Each is a cause with its remedy, or empty.
struct Hazards {
  std::string last_copy;   // Peers have lost data that this node has.
  std::string tombstones;  // They take memory, and cannot be collected.
  std::string timestamps;  // They are ahead of the clocks.
  std::string old_format;  // The cluster is read-only until it is upgraded.

  std::array<std::string, 4> All() const {
    return {last_copy, tombstones, timestamps, old_format};
  }
};

// Those of modes bracha and broadcast. `memory_percent`: of memory_max, at the member that has the
// least left.
Hazards HazardsOf(const Replica& replica, uint64_t memory_percent);

// How far the timestamps of new writes are ahead of the clocks. 0 in modes with a log order.
Duration TimestampsAhead(const Replica& replica);

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_HAZARDS_H_
