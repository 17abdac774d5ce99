// SUBSCRIBE PSUBSCRIBE UNSUBSCRIBE PUNSUBSCRIBE: to changes of keys (subscriptions.h).

#ifndef DISTDB_NODE_REDIS_SUBSCRIBE_COMMANDS_H_
#define DISTDB_NODE_REDIS_SUBSCRIBE_COMMANDS_H_

#include "node/redis/client_list.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

TaskPtr CarrySubscribe(CommandArguments& arguments, ClientState& client);
TaskPtr CarryPSubscribe(CommandArguments& arguments, ClientState& client);
TaskPtr CarryUnsubscribe(CommandArguments& arguments, ClientState& client);
TaskPtr CarryPUnsubscribe(CommandArguments& arguments, ClientState& client);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SUBSCRIBE_COMMANDS_H_
