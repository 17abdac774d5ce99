// Makes a read of many keys linearizable as a whole, in a mode with a log:
//
//   one read barrier ─► a pause of applying, if it takes several slices ─► local reads
//
// The replica serves the requests of one slice from one state, as they reach it together.

#ifndef DISTDB_NODE_REDIS_ATOMIC_READ_H_
#define DISTDB_NODE_REDIS_ATOMIC_READ_H_

#include "node/redis/commands/task.h"

namespace distdb {

// Takes any task that has not started, and returns it unchanged if its span is ReadSpan::kNone.
TaskPtr MakeAtomic(TaskPtr task);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_ATOMIC_READ_H_
