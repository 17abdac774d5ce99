// The audit of a healed cluster, at one of its nodes.
//
// While faults last, any request may fail, so a node that always fails some kind of request goes
// unnoticed. Here each part is repeated with the same requests until all of them succeed. The parts
// are generated requests of both APIs, scripted dialogues, and all ways to read the whole state.

#ifndef DISTDB_NODE_SIM_AUDIT_H_
#define DISTDB_NODE_SIM_AUDIT_H_

#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/reference.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// Requires that the plan has an audit, and that the clients have stopped.
void AuditCluster(const Plan& plan, Cluster& cluster, Reference& reference,
                  Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_AUDIT_H_
