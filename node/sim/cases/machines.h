// The simulated machines of a test. Each node has one, and commands share another.

#ifndef DISTDB_NODE_SIM_CASES_MACHINES_H_
#define DISTDB_NODE_SIM_CASES_MACHINES_H_

#include <string>

#include "sim/host/process.h"

namespace distdb {

// That of the node which is started with this --config flag.
host::Machine& MachineOf(const std::string& config_flag);

}  // namespace distdb

#endif  // DISTDB_NODE_SIM_CASES_MACHINES_H_
