// `distdb found`: gives the empty voters of a new cluster the permission to found it
// (core/membership/founding.h). It asks all of them first, and permits nothing if one has data.
// If it is interrupted, it may be repeated.

#ifndef DISTDB_NODE_COMMAND_FOUND_COMMAND_H_
#define DISTDB_NODE_COMMAND_FOUND_COMMAND_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

std::vector<absl::string_view> FoundFlags();
int RunFound(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_FOUND_COMMAND_H_
