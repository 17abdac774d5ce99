// ClusterStats: what a node counts about leaders, peers and the writes that never reach its
// replica. The rest is in driver_stats.h.

#ifndef DISTDB_NODE_STATUS_CLUSTER_STATS_H_
#define DISTDB_NODE_STATUS_CLUSTER_STATS_H_

#include <cstdint>
#include <map>

#include "core/base/types.h"
#include "node/api/histogram.h"

namespace distdb {

// etcd's buckets.
inline constexpr auto kRoundTripBounds = DoublingBounds<16>(100 * kMicrosecond);

struct ClusterStats {
  // As in etcd, the first leader counts, and so does one that is elected again.
  uint64_t leader_changes = 0;
  // Refused because the node has no quorum, or its disk hangs.
  uint64_t writes_dropped = 0;
  std::map<NodeId, BasicHistogram<kRoundTripBounds>> round_trips;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_CLUSTER_STATS_H_
