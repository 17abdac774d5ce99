// `distdb status` and `distdb nodes`.

#ifndef DISTDB_NODE_COMMAND_STATUS_COMMAND_H_
#define DISTDB_NODE_COMMAND_STATUS_COMMAND_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

std::vector<absl::string_view> NodesFlags();
std::vector<absl::string_view> StatusFlags();

// Each returns the exit code.
int RunNodes(const std::vector<std::string>& arguments);
int RunStatus(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_STATUS_COMMAND_H_
