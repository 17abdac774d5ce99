// `distdb serve`: runs one node until SIGTERM or SIGINT.

#ifndef DISTDB_NODE_COMMAND_SERVE_COMMAND_H_
#define DISTDB_NODE_COMMAND_SERVE_COMMAND_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "node/run/node_options.h"

namespace distdb {

std::vector<absl::string_view> ServeFlags();

// Returns the exit code: kExitFailed where another start may do, by itself or
// once there is room or a port; kExitBadUsage where a person must look.
int RunServe(const std::vector<std::string>& arguments);

// Verifies a configuration as a start would: its fields, key, users and certificates.
std::vector<absl::string_view> CheckFlags();
int RunCheck(const std::vector<std::string>& arguments);

// For tests: the same with a node that lies, where this is given.
int Serve(std::function<Message(NodeId to, const Message&)> lie,
          std::function<void(const Replica&, PeerLinks&)> each_turn = nullptr);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_SERVE_COMMAND_H_
