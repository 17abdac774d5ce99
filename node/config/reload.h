// Which changes of a configuration a running node applies without a restart.

#ifndef DISTDB_NODE_CONFIG_RELOAD_H_
#define DISTDB_NODE_CONFIG_RELOAD_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/config/config.pb.h"

namespace distdb {

// Returns the names of the changed fields that a reload leaves for the next restart: all but
// keys, users and certificates. Fails if a change keeps those from being applied too.
absl::StatusOr<std::vector<std::string>> ReviewReload(NodeConfig running,
                                                      NodeConfig now);

// Fails if `now` adds a name that its issued certificate lacks.
absl::Status CheckNewNames(const NodeConfig& running, const NodeConfig& now);

// What a reload has left undone after it applied the keys and users, or an empty string.
// `certificates` is the result of loading those, and `fields` that of ReviewReload.
std::string DescribeUnapplied(const absl::Status& certificates,
                              const std::vector<std::string>& fields);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_RELOAD_H_
