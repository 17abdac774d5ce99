// The capacity of a cluster with Plan::overload, and the bounds that its run must keep. All of
// them follow from the plan alone, so a replica cannot widen them by backing off.
//
// Each function but FixedFsyncTime requires plan.overload.IsOn().

#ifndef DISTDB_SIM_PLAN_OVERLOAD_H_
#define DISTDB_SIM_PLAN_OVERLOAD_H_

#include <cstdint>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// The clients' request ids begin here, above all others.
inline constexpr RequestId kFirstOpenLoopRequest{1'200'000'000};
inline constexpr ClientId kOpenLoopClient{1'000};

// The longest that a step keeps an event loop busy. A real node needs less for any batch.
inline constexpr Duration kStepTimeMax = 100 * kMillisecond;

// In a light run, the cluster is ready by then.
inline constexpr Time kFirstWriterAt{5 * kSecond};

// The part of an fsync that does not depend on its bytes.
Duration FixedFsyncTime(const Plan& plan, NodeId node);

// The nodes to which the clients send.
NodeSet OriginsOf(const Plan& plan);

// What one write needs if nothing is batched or sent twice.
struct WriteBytes {
  int64_t network = 0;  // On all links together.
  int64_t uplink = 0;   // On the busiest uplink.
  int64_t disk = 0;
  int64_t loop = 0;  // In the busiest event loop.
};
WriteBytes BytesPerWrite(const Plan& plan);

// How long a write occupies the slowest resource: the inverse of the capacity.
Duration TimePerWrite(const Plan& plan);

// No write may fail that is sent later than this after the healing.
Duration RecoveryBound(const Plan& plan);

// How many bytes all nodes may have sent by `now`, if they have committed `committed`.
int64_t TrafficBound(const Plan& plan, Time now, int64_t committed);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_OVERLOAD_H_
