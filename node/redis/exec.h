// What EXEC does: tasks that carry out several commands as one, and answer each
// with its own reply, in one array.

#ifndef DISTDB_NODE_REDIS_EXEC_H_
#define DISTDB_NODE_REDIS_EXEC_H_

#include <memory>
#include <vector>

#include "node/redis/commands/task.h"
#include "node/redis/commands/watched.h"

namespace distdb {

// Takes commands that have not been started and ask at once (Task::AskAtOnce).
// They only read, and see this node's state of one moment.
TaskPtr MakeReadTogether(std::vector<TaskPtr> commands);

// The same for commands that name their keys. Becomes one Write if they only
// write, and nothing is watched (null); else one Transaction.
TaskPtr MakeWriteTogether(std::vector<TaskPtr> commands,
                          std::shared_ptr<const Watched> watched);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_EXEC_H_
