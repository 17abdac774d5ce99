// What `redis.call` does: it parses a command as if the client had sent it, and does it in
// the script's space. The user's rights are looked at for each.

#ifndef DISTDB_NODE_REDIS_SCRIPT_CALLS_H_
#define DISTDB_NODE_REDIS_SCRIPT_CALLS_H_

#include <string>
#include <vector>

#include "core/client/command.h"
#include "node/api/users.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"
#include "node/redis/script/lua.h"
#include "node/redis/script/space.h"

namespace distdb {

// Executes a command that names its keys in `space`, and replies as the replica would.
Reply DoInSpace(Command command, ScriptSpace& space);

class CallsInSpace : public ScriptCalls {
 public:
  // All outlive it. `user` is null where there are no users. `only_reads`: of EVAL_RO.
  CallsInSpace(const CommandContext& context, const User* user, bool only_reads,
               ScriptSpace* space)
      : context_(context),
        user_(user),
        only_reads_(only_reads),
        space_(space) {}

  std::string Call(std::vector<std::string> arguments) override;

 private:
  const CommandContext& context_;
  const User* user_;
  bool only_reads_;
  ScriptSpace* space_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_CALLS_H_
