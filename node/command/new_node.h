// The steps of `distdb members add` and `replace` that concern the new node's files, in any mode.

#ifndef DISTDB_NODE_COMMAND_NEW_NODE_H_
#define DISTDB_NODE_COMMAND_NEW_NODE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/membership/listing.h"
#include "core/protocol/members.h"
#include "net/unique_fd.h"
#include "node/command/database_client.h"
#include "node/config/config.pb.h"

namespace distdb {

// `what` is wrong, or only looks so. The operator may overrule it with --yes.
absl::Status RefuseUnlessSure(const std::string& what);

// Checks --host, and locks the directory: two commands would each generate a key for the same node.
absl::StatusOr<UniqueFd> LockForNewNode(const std::string& dir);

// The machine of that configuration, as it joins now.
Machine NewMachineOf(const NodeConfig& config);
// False if --host names another one.
bool IsOnAskedHost(const Machine& machine);

// Writes the node's key and configuration as a draft (node/members/added_node.h).
absl::StatusOr<Machine> DraftNewNode(const DatabaseClient& client,
                                     const std::string& dir, uint32_t id,
                                     const membership::Listing& listing);
// Puts those files into place, and says how to start the node.
absl::Status PlaceNewNode(const std::string& dir, uint32_t id,
                          const membership::Listing& listing);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_NEW_NODE_H_
