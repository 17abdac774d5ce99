// The commands that read and write in one step.
//
// Each takes the arguments, the command's name first, of which there are as
// many as the table in commands.cc says, and may move from them.

#ifndef DISTDB_NODE_REDIS_COMMANDS_STEP_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_STEP_COMMANDS_H_

#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// INCR, DECR.
TaskPtr ParseIncr(CommandArguments& arguments);
// INCRBY, DECRBY.
TaskPtr ParseIncrBy(CommandArguments& arguments);
TaskPtr ParseIncrByFloat(CommandArguments& arguments);
TaskPtr ParseAppend(CommandArguments& arguments);
TaskPtr ParseSetRange(CommandArguments& arguments);
TaskPtr ParseGetSet(CommandArguments& arguments);
TaskPtr ParseGetDel(CommandArguments& arguments);
TaskPtr ParseSetNx(CommandArguments& arguments);
TaskPtr ParseMSetNx(CommandArguments& arguments);
TaskPtr ParseRename(CommandArguments& arguments);
TaskPtr ParseRenameNx(CommandArguments& arguments);
// FLUSHDB, FLUSHALL: there is one database.
TaskPtr ParseFlush(CommandArguments& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_STEP_COMMANDS_H_
