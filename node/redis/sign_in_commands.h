// The commands by which a client says as which user it comes:
//
//   HELLO [2|3 [AUTH user password] [SETNAME name]]   AUTH [user] password
//   ACL WHOAMI

#ifndef DISTDB_NODE_REDIS_SIGN_IN_COMMANDS_H_
#define DISTDB_NODE_REDIS_SIGN_IN_COMMANDS_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

struct Credentials {
  absl::string_view user;
  absl::string_view password;
};
// Those by which a request signs in, if it does.
std::optional<Credentials> CredentialsOf(const CommandArguments& arguments);

TaskPtr CarryAuth(CommandArguments& arguments, ClientState& client);
TaskPtr CarryHello(CommandArguments& arguments, ClientState& client);
TaskPtr CarryAcl(CommandArguments& arguments, ClientState& client);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SIGN_IN_COMMANDS_H_
