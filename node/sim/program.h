// Runs the program `distdb`, from its main function, as a simulated process.

#ifndef DISTDB_NODE_SIM_PROGRAM_H_
#define DISTDB_NODE_SIM_PROGRAM_H_

#include <string>
#include <vector>

#include "sim/host/host.h"

namespace distdb::node_sim {

// Prepares the real process for one run: its environment, its limits, and OpenSSL.
void PrepareProcess();

// `main` may be that of a variant of the program.
host::Process& SpawnDistdb(host::Host& host, host::Machine& machine,
                           const std::string& name,
                           std::vector<std::string> arguments,
                           int (*main)(int, char**) = nullptr);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_PROGRAM_H_
