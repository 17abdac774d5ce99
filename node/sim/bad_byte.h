// One bad byte in a stopped node's data directory costs only what it has damaged.
//
// The node may refuse to start only if the byte is in a frame of a segment that is not retired. It
// must refuse if that frame is a vote or a log entry after the last snapshot. A lone node that
// starts serves every intact value. A node with peers ends up serving all values.

#ifndef DISTDB_NODE_SIM_BAD_BYTE_H_
#define DISTDB_NODE_SIM_BAD_BYTE_H_

#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// The cluster is new and running. It has one node, or tolerates a fault.
void DamageBytesAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                         Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_BAD_BYTE_H_
