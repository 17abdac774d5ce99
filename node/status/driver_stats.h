#ifndef DISTDB_NODE_STATUS_DRIVER_STATS_H_
#define DISTDB_NODE_STATUS_DRIVER_STATS_H_

#include <cstdint>

#include "node/api/histogram.h"
#include "node/status/disk_latency.h"
#include "node/status/instance_times.h"

namespace distdb {

struct DriverStats {
  uint64_t steps = 0;
  uint64_t records = 0;
  Histogram syncs;  // From a sync's begin until the loop hears that it is done.
  Histogram writes;  // From a client's write until its answer.
  // They timed out, or were refused for overload or a full disk.
  uint64_t writes_failed = 0;
  DiskLatency fsync_latency;
  DiskLatency commit_latency;  // Of a write to the log with its fsync.
  InstanceTimes instances;
  uint64_t delivered = 0;
  uint64_t expired = 0;  // Keys.
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_DRIVER_STATS_H_
