// `distdb grant`: lists, sets and removes grants (core/protocol/grants.h).

#ifndef DISTDB_NODE_COMMAND_GRANT_COMMAND_H_
#define DISTDB_NODE_COMMAND_GRANT_COMMAND_H_

#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// All values of --prefix, which `undo` has too.
std::set<std::string>& GivenPrefixes();

std::vector<absl::string_view> GrantFlags();
int RunGrant(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_GRANT_COMMAND_H_
