// The commands that tell something of a key, as tools ask for it. All values
// are strings.
//
// Each takes the arguments, the command's name first, of which there are as
// many as the table in commands.cc says, and may move from them.

#ifndef DISTDB_NODE_REDIS_COMMANDS_INSPECT_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_INSPECT_COMMANDS_H_

#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

TaskPtr ParseType(CommandArguments& arguments);
TaskPtr ParseStrLen(CommandArguments& arguments);
TaskPtr ParseGetRange(CommandArguments& arguments);
TaskPtr ParseRandomKey(CommandArguments& arguments);
TaskPtr ParseObject(CommandArguments& arguments);
TaskPtr ParseMemory(CommandArguments& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_INSPECT_COMMANDS_H_
