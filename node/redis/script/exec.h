// Tasks that the runner does: a script alone, and a transaction with scripts in it.

#ifndef DISTDB_NODE_REDIS_SCRIPT_EXEC_H_
#define DISTDB_NODE_REDIS_SCRIPT_EXEC_H_

#include <memory>
#include <vector>

#include "node/redis/commands/task.h"
#include "node/redis/commands/watched.h"
#include "node/redis/script/job.h"

namespace distdb {

TaskPtr MakeJobTask(std::shared_ptr<ScriptJob> job);

// EXEC, where one of `commands` is a script (Task::Script). They are as MakeWriteTogether
// takes them (node/redis/exec.h).
TaskPtr MakeExecWithScripts(std::vector<TaskPtr> commands,
                            std::shared_ptr<const Watched> watched);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_EXEC_H_
