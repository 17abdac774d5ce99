// The commands that are about the client's own connection:
//
//   PING QUIT RESET SELECT, and those of sign_in_commands.h, client_commands.h,
//   transaction_commands.h and subscribe_commands.h
//
// They may change what is known of the client, and so take effect as they come,
// in the order of the requests.

#ifndef DISTDB_NODE_REDIS_CONNECTION_COMMANDS_H_
#define DISTDB_NODE_REDIS_CONNECTION_COMMANDS_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

// What becomes of a command between MULTI and EXEC.
enum class Within : uint8_t {
  kQueued,
  kAtOnce,   // It is about the transaction, or ends it.
  kRefused,  // It would take effect although nothing is done yet.
};

struct ConnectionCommand {
  absl::string_view name;
  // With the name.
  size_t arguments_min;
  size_t arguments_max;
  Within in_transaction;
  TaskPtr (*carry)(CommandArguments& arguments, ClientState& client);

  bool Fits(const CommandArguments& arguments) const {
    return arguments.size() >= arguments_min &&
           arguments.size() <= arguments_max;
  }
};

// Null: the command is none of these.
const ConnectionCommand* FindConnectionCommand(absl::string_view name);

// Does what `command` says to `client`, unless it is wrong, and answers it.
TaskPtr Carry(const ConnectionCommand& command, CommandArguments& arguments,
              ClientState& client);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_CONNECTION_COMMANDS_H_
