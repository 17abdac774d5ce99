// The metrics that etcd's standard alert rules and dashboard read, with etcd's names, labels
// and buckets. node/README.md says what each means here.

#ifndef DISTDB_NODE_STATUS_ETCD_METRICS_H_
#define DISTDB_NODE_STATUS_ETCD_METRICS_H_

#include <cstdint>

#include "node/status/metrics_writer.h"
#include "node/status/status_text.h"

namespace distdb {

struct SpaceLimit {
  uint64_t used = 0;
  uint64_t quota = 0;  // Writes are refused when `used` reaches it.
};

// What is reported as the database's size and quota: the node's own grant, or else the memory
// of the member with the least room. Any other limit takes its place while that is nearly
// reached and fuller. Until then the series keeps one meaning, as rules extrapolate it.
SpaceLimit ReportedSpaceLimit(const NodeView& view);

void AddEtcdMetrics(const NodeView& view, MetricsWriter& metrics);

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_ETCD_METRICS_H_
