// What distdb does not do, and what a client can do instead.

#ifndef DISTDB_NODE_REDIS_COMMANDS_REFUSALS_H_
#define DISTDB_NODE_REDIS_COMMANDS_REFUSALS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// For commands of other servers of this protocol that are known and refused, as
// "incr", and for options, as "set nx": the whole error. Empty for others. Some
// are refused in other modes than raft only, and their error says so.
// `name` is in lower case.
std::string Refusal(absl::string_view name);

// All names that have one: in mode raft, or in the others.
std::vector<absl::string_view> RefusedNames(bool in_raft);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_REFUSALS_H_
