// Steps: commands that read and write at once, such as INCR. Each becomes a
// Transaction, which the log puts between the writes of others.

#ifndef DISTDB_NODE_REDIS_COMMANDS_STEP_H_
#define DISTDB_NODE_REDIS_COMMANDS_STEP_H_

#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/task.h"

namespace distdb {

// Writes the answer from the results, one for each operation.
using TellResults = void (*)(absl::Span<const Result> results,
                             Protocol protocol, std::string& reply);

// The first result as it is: nil, +OK, a number, bytes or an error.
void TellFirst(absl::Span<const Result> results, Protocol protocol,
               std::string& reply);
// 1 if the last operation has been done, else 0.
void TellWhetherDone(absl::Span<const Result> results, Protocol protocol,
                     std::string& reply);

// Requires at least one operation.
TaskPtr MakeStep(std::vector<Operation> operations, TellResults tell);
TaskPtr MakeStep(Operation operation, TellResults tell = TellFirst);
// Answers with the token of the write, whatever the result is.
TaskPtr MakeStepForToken(Operation operation);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_STEP_H_
