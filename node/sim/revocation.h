// Takes a client's access away, and checks that no node serves it afterwards, however far it lags.
//
// In an open cluster that is `auth enable`. Elsewhere a replicated user is deleted or loses its
// role or password, or a client certificate expires.

#ifndef DISTDB_NODE_SIM_REVOCATION_H_
#define DISTDB_NODE_SIM_REVOCATION_H_

#include "node/sim/cluster.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

// Returns some seconds after the revocation. Requires replicated users or client certificates.
void RevokeAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                    Story& story);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_REVOCATION_H_
