// One run of whole nodes, from its plan to its verdict.
//
// The cluster is created, and then clients, faults and procedures run together. After the faults
// have ended, every correct node must become ready and serve. Last, the clients' history is judged.

#ifndef DISTDB_NODE_SIM_WORLD_H_
#define DISTDB_NODE_SIM_WORLD_H_

#include <string>

#include "node/sim/plan.h"
#include "node/sim/story.h"
#include "sim/run/run.h"

namespace distdb::node_sim {

// In this process, as a debugger needs it. A run leaves the program's global variables changed, so
// a process has only one. It works in `dir`, which is empty.
sim::RunResult RunHere(const Plan& plan, const std::string& dir,
                       const Narration& narration);

// In a child process. If that crashes, or takes too long, that is the violation. With
// `shifts_addresses` its heap differs from the usual one, on which the run must not depend.
sim::RunResult RunInChild(const Plan& plan, const std::string& dir,
                          bool shifts_addresses = false);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_WORLD_H_
