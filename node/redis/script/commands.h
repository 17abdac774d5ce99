// EVAL, EVALSHA, their read-only forms, and SCRIPT.

#ifndef DISTDB_NODE_REDIS_SCRIPT_COMMANDS_H_
#define DISTDB_NODE_REDIS_SCRIPT_COMMANDS_H_

#include "node/api/users.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// EVAL, EVALSHA, EVAL_RO, EVALSHA_RO, with three arguments at least. `user` is null where
// there are no users.
TaskPtr ParseEval(CommandArguments& arguments, const CommandContext& context,
                  const User* user);
// SCRIPT LOAD, EXISTS, FLUSH, KILL.
TaskPtr ParseScript(CommandArguments& arguments, const CommandContext& context);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_COMMANDS_H_
