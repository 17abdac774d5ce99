// Backs a cluster up, and restores that into a new one while clients look: they must see all of the
// data or none, and none without a password if the source required one.

#ifndef DISTDB_NODE_SIM_RESTORATION_H_
#define DISTDB_NODE_SIM_RESTORATION_H_

#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/reference.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// Requires that nothing else writes to `source`, which it shuts down. `target` has not been
// created. `reference` is that of `source`.
void RestoreAndCheck(const Plan& plan, Dice dice, Cluster& source,
                     Reference& reference, Cluster& target, Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_RESTORATION_H_
