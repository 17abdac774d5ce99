// The commands that are about keys.
//
// Each takes the arguments, the command's name first, of which there are as
// many as the table in commands.cc says, and may move from them.

#ifndef DISTDB_NODE_REDIS_COMMANDS_KEY_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_KEY_COMMANDS_H_

#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

TaskPtr ParseSet(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseMSet(CommandArguments& arguments);
TaskPtr ParseDel(CommandArguments& arguments);
TaskPtr ParsePut(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseDelete(CommandArguments& arguments);
TaskPtr ParseGet(CommandArguments& arguments);
TaskPtr ParseGetAtLeast(CommandArguments& arguments);
TaskPtr ParseMGet(CommandArguments& arguments);
TaskPtr ParseExists(CommandArguments& arguments);
TaskPtr ParseKeys(CommandArguments& arguments);
TaskPtr ParseList(CommandArguments& arguments);
TaskPtr ParseScan(CommandArguments& arguments, const CommandContext& context);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_KEY_COMMANDS_H_
