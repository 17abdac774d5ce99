// Checks that in a healed cluster a client keeps its watch, and a node its health checks, whatever
// ordinary things happen beside them.

#ifndef DISTDB_NODE_SIM_BYSTANDER_H_
#define DISTDB_NODE_SIM_BYSTANDER_H_

#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

void DisturbAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                     Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_BYSTANDER_H_
