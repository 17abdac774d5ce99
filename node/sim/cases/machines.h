// The simulated machines of a test. Each node has one, and commands share another.

#ifndef DISTDB_NODE_SIM_CASES_MACHINES_H_
#define DISTDB_NODE_SIM_CASES_MACHINES_H_

#include <functional>
#include <string>

#include "sim/host/process.h"

namespace distdb {

// That of the node which is started with this --config flag.
host::Machine& MachineOf(const std::string& config_flag);

// The running node loses power at so many more writes, syncs or renames, or a second after `during`
// has returned. Returns whether it has made that many. The machine has power again afterwards.
bool CutPowerAtCall(const std::string& config_flag, int calls,
                    const std::function<void()>& during);

}  // namespace distdb

#endif  // DISTDB_NODE_SIM_CASES_MACHINES_H_
