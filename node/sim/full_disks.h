// The ways out of full disks. Each check takes a new, running cluster of that plan.

#ifndef DISTDB_NODE_SIM_FULL_DISKS_H_
#define DISTDB_NODE_SIM_FULL_DISKS_H_

#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// Clients or another program fill all disks. Deleting and compacting must free space and let
// writes resume, also while f voters are down, a lease is renewed, and a machine loses power.
void FillAllDisksAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                          Story& story);

// Another program fills one disk. The other nodes must take writes and keep their history. Once
// that node gets space, it must catch up. The cluster tolerates a fault.
void FillOneDiskAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                         Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_FULL_DISKS_H_
