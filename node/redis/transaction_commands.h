// The commands that make one step of several:
//
//   MULTI EXEC DISCARD WATCH UNWATCH   EVAL EVALSHA EVAL_RO EVALSHA_RO SCRIPT

#ifndef DISTDB_NODE_REDIS_TRANSACTION_COMMANDS_H_
#define DISTDB_NODE_REDIS_TRANSACTION_COMMANDS_H_

#include "node/redis/client_list.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

TaskPtr CarryMulti(CommandArguments& arguments, ClientState& client);
TaskPtr CarryExec(CommandArguments& arguments, ClientState& client);
TaskPtr CarryDiscard(CommandArguments& arguments, ClientState& client);
TaskPtr CarryWatch(CommandArguments& arguments, ClientState& client);
TaskPtr CarryUnwatch(CommandArguments& arguments, ClientState& client);
TaskPtr CarryEval(CommandArguments& arguments, ClientState& client);
TaskPtr CarryScript(CommandArguments& arguments, ClientState& client);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_TRANSACTION_COMMANDS_H_
