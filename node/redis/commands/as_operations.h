// A command as operations of a transaction, and the reply that it would have had alone.
//
//   MoveOperations(command, operations);
//   … results: as many as CountOperations(command) …
//   task.HandleReply(part, ReplyFrom(command, results), more);

#ifndef DISTDB_NODE_REDIS_COMMANDS_AS_OPERATIONS_H_
#define DISTDB_NODE_REDIS_COMMANDS_AS_OPERATIONS_H_

#include <cstddef>
#include <vector>

#include "core/client/command.h"
#include "core/client/transaction.h"

namespace distdb {

// Takes keys and values out of `command`, and leaves what the others look at.
// Requires that the command names its keys.
void MoveOperations(Command& command, std::vector<Operation>& operations);
size_t CountOperations(const Command& command);
// What the replica would have answered to `command` alone.
Reply ReplyFrom(const Command& command, std::vector<Result> results);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_AS_OPERATIONS_H_
