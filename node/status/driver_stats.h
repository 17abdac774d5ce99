#ifndef DISTDB_NODE_STATUS_DRIVER_STATS_H_
#define DISTDB_NODE_STATUS_DRIVER_STATS_H_

#include <cstdint>

#include "node/status/histogram.h"
#include "node/status/instance_times.h"

namespace distdb {

struct DriverStats {
  uint64_t steps = 0;
  uint64_t records = 0;
  Histogram syncs;  // From a sync's begin until the loop hears that it is done.
  Histogram writes;  // From a client's write until its answer.
  InstanceTimes instances;
  uint64_t delivered = 0;
  uint64_t expired = 0;  // Keys.
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_DRIVER_STATS_H_
