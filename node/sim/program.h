// Runs the program `distdb`, from its main function, as a simulated process.

#ifndef DISTDB_NODE_SIM_PROGRAM_H_
#define DISTDB_NODE_SIM_PROGRAM_H_

#include <string>
#include <vector>

#include "sim/host/host.h"

namespace distdb::node_sim {

// Makes OpenSSL draw from the simulated process. Once, before the first run.
void PrepareLibraries();

host::Process& SpawnDistdb(host::Host& host, host::Machine& machine,
                           const std::string& name,
                           std::vector<std::string> arguments);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_PROGRAM_H_
