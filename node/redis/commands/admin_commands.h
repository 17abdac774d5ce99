// The commands that are about the server.
//
// Each takes the arguments, the command's name first, of which there are as
// many as the table in commands.cc says, and may move from them.

#ifndef DISTDB_NODE_REDIS_COMMANDS_ADMIN_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_ADMIN_COMMANDS_H_

#include "node/api/command_needs.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

TaskPtr ParseEcho(CommandArguments& arguments);
TaskPtr ParseConfig(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseDbSize(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseInfo(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseRole(CommandArguments& arguments);
TaskPtr ParseSlowLog(CommandArguments& arguments,
                     const CommandContext& context);
TaskPtr ParseTime(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseNodes(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseMembers(CommandArguments& arguments,
                     const CommandContext& context);
TaskPtr ParseBackup(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseStatus(CommandArguments& arguments, const CommandContext& context);

// These take any number of arguments.
CommandNeeds NeedsOfBackup(const CommandArguments& arguments);
CommandNeeds NeedsOfMembers(const CommandArguments& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_ADMIN_COMMANDS_H_
