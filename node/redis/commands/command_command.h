// COMMAND: tells clients of the commands that there are.

#ifndef DISTDB_NODE_REDIS_COMMANDS_COMMAND_COMMAND_H_
#define DISTDB_NODE_REDIS_COMMANDS_COMMAND_COMMAND_H_

#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// COMMAND, and COMMAND COUNT, LIST, INFO, GETKEYS. Arguments as in
// admin_commands.h.
TaskPtr ParseCommandCommand(CommandArguments& arguments,
                            const CommandContext& context);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_COMMAND_COMMAND_H_
