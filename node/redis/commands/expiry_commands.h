// The commands that are about when keys expire, and the options of others that
// are.
//
// Each takes the arguments, the command's name first, of which there are as
// many as the table in commands.cc says, and may move from them.

#ifndef DISTDB_NODE_REDIS_COMMANDS_EXPIRY_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_EXPIRY_COMMANDS_H_

#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// SET with options.
TaskPtr ParseSetWithOptions(CommandArguments& arguments,
                            const CommandContext& context);
// DISTDB.PUT with EX, PX, EXAT or PXAT.
TaskPtr ParsePutWithExpiry(CommandArguments& arguments,
                           const CommandContext& context);
// SETEX, PSETEX.
TaskPtr ParseSetEx(CommandArguments& arguments, const CommandContext& context);
TaskPtr ParseGetEx(CommandArguments& arguments);
// EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT.
TaskPtr ParseExpire(CommandArguments& arguments);
TaskPtr ParsePersist(CommandArguments& arguments,
                     const CommandContext& context);
// TTL, PTTL, EXPIRETIME, PEXPIRETIME.
TaskPtr ParseTtl(CommandArguments& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_EXPIRY_COMMANDS_H_
