// The categories in which Redis' access control counts commands: COMMAND LIST filters by
// them.

#ifndef DISTDB_NODE_REDIS_COMMANDS_COMMAND_CATEGORIES_H_
#define DISTDB_NODE_REDIS_COMMANDS_COMMAND_CATEGORIES_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "node/redis/commands/commands.h"

namespace distdb {

// "read", "string", …, in lower case.
std::vector<absl::string_view> CategoriesOf(const CommandEntry& command);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_COMMAND_CATEGORIES_H_
