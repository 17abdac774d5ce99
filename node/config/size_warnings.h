// Sizes in a configuration that are each valid, but contradict each other. `init` and `check` warn
// of them. `serve` accepts them, as earlier releases have.

#ifndef DISTDB_NODE_CONFIG_SIZE_WARNINGS_H_
#define DISTDB_NODE_CONFIG_SIZE_WARNINGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "node/config/config.pb.h"

namespace distdb {

// Each names the cause and the remedy. `config` has passed its checks. `machine_memory` is that of
// this machine, and counts only if the node's address is on it.
std::vector<std::string> SizeWarnings(const NodeConfig& config,
                                      uint64_t machine_memory);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_SIZE_WARNINGS_H_
