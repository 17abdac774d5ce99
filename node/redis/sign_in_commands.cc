#include "node/redis/sign_in_commands.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/resp/reply_writer.h"
#include "node/api/sign_in_pace.h"
#include "node/api/users.h"
#include "node/redis/client_commands.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/redis_version.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// Texts that client libraries know, and pass over or act upon.
constexpr absl::string_view kNoPassword =
    "ERR AUTH <password> called without any password configured for the "
    "default user. Are you sure your configuration is correct?";
constexpr absl::string_view kHelloWithoutUser =
    "NOAUTH HELLO must be called with the client already authenticated, "
    "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
    "authenticate the client and select the RESP protocol version at the same "
    "time";
constexpr absl::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";

// Of a client that gives a password alone.
constexpr absl::string_view kDefaultUser = "default";

// Returns the error, after which nothing has changed, or else null.
TaskPtr SignIn(const Credentials& as, ClientState& client) {
  const CommandContext& context = client.context;
  // There is one user, without a password: any is right.
  if (!client.HasUsers() && as.user == kDefaultUser) return nullptr;
  if (!client.verified.ok()) {
    return MakeError(
        context.backend->replica().IsLoading()
            ? "LOADING distdb is loading the dataset in memory"
            : absl::StrCat("TRYAGAIN ", client.verified.status().message()));
  }
  if (!client.HasUsers()) return MakeError(kWrongPassword);
  const User* const user =
      context.users->SignIn(as.user, as.password, *client.verified);
  if (user != nullptr) {
    client.user = user;
    return nullptr;
  }
  if (context.pace != nullptr)
    context.pace->Failed({*context.network, as.user, as.password},
                         context.clients->now());
  return MakeError(kWrongPassword);
}

TaskPtr MakeGreeting(const ClientState& client) {
  const Protocol protocol = client.context.protocol;
  std::string reply;
  AppendMapHeader(protocol, 7, reply);
  AppendBulk("server", reply);
  AppendBulk("redis", reply);
  AppendBulk("version", reply);
  AppendBulk(kRedisVersion, reply);
  AppendBulk("proto", reply);
  AppendInteger(static_cast<int64_t>(protocol), reply);
  AppendBulk("id", reply);
  AppendInteger(static_cast<int64_t>(client.context.client.value()), reply);
  AppendBulk("mode", reply);
  AppendBulk("standalone", reply);  // No slots, and no sentinel.
  AppendBulk("role", reply);
  AppendBulk("master", reply);  // Every node takes writes.
  AppendBulk("modules", reply);
  AppendArrayHeader(0, reply);
  return MakeAnswer(std::move(reply));
}

}  // namespace

std::optional<Credentials> CredentialsOf(const CommandArguments& arguments) {
  const size_t count = arguments.size();
  if (absl::EqualsIgnoreCase(arguments[0], "auth")) {
    if (count == 2) return Credentials{kDefaultUser, arguments[1]};
    if (count == 3) return Credentials{arguments[1], arguments[2]};
  }
  std::optional<Credentials> last;
  if (!absl::EqualsIgnoreCase(arguments[0], "hello")) return last;
  for (size_t i = 2; i + 2 < count;) {
    const bool signs_in = absl::EqualsIgnoreCase(arguments[i], "auth");
    if (signs_in) last = Credentials{arguments[i + 1], arguments[i + 2]};
    i += signs_in ? 3 : 2;
  }
  return last;
}

TaskPtr CarryAuth(CommandArguments& arguments, ClientState& client) {
  if (arguments.size() == 2 && !client.HasUsers()) {
    return MakeError(kNoPassword);
  }
  TaskPtr error = SignIn(*CredentialsOf(arguments), client);
  return error != nullptr ? std::move(error) : MakeSimple("OK");
}

// Changes nothing unless all of it is right.
TaskPtr CarryHello(CommandArguments& arguments, ClientState& client) {
  const bool is_stranger = client.HasUsers() && client.user == nullptr;
  if (arguments.size() == 1) {
    return is_stranger ? MakeError(kHelloWithoutUser) : MakeGreeting(client);
  }
  int64_t version = 0;
  if (!absl::SimpleAtoi(arguments[1], &version)) {
    return MakeError("ERR Protocol version is not an integer or out of range");
  }
  if (version != 2 && version != 3) {
    return MakeError("NOPROTO unsupported protocol version");
  }
  const std::string* name = nullptr;
  for (size_t i = 2; i < arguments.size();) {
    const size_t left = arguments.size() - i - 1;
    if (absl::EqualsIgnoreCase(arguments[i], "auth") && left >= 2) {
      i += 3;
    } else if (absl::EqualsIgnoreCase(arguments[i], "setname") && left >= 1) {
      name = &arguments[i + 1];
      if (!IsClientName(*name)) return MakeNameError("Client names");
      i += 2;
    } else {
      return MakeError(absl::StrCat("ERR Syntax error in HELLO option ",
                                    Quote(arguments[i])));
    }
  }
  const std::optional<Credentials> as = CredentialsOf(arguments);
  if (TaskPtr error = as.has_value() ? SignIn(*as, client) : nullptr)
    return error;
  if (is_stranger && !as.has_value()) return MakeError(kHelloWithoutUser);
  client.context.protocol = static_cast<Protocol>(version);
  if (name != nullptr) client.name = *name;
  return MakeGreeting(client);
}

// As which user the client's requests are judged. Other subcommands of ACL would change users.
TaskPtr CarryAcl(CommandArguments& arguments, ClientState& client) {
  if (!absl::EqualsIgnoreCase(arguments[1], "whoami")) {
    return MakeError(
        absl::StrCat("ERR unknown subcommand ", Quote(arguments[1]),
                     " of ACL: only WHOAMI is supported. Create users with "
                     "`etcdctl user add` or `distdb user NAME`"));
  }
  if (arguments.size() != 2) return MakeWrongNumber("acl|whoami");
  return MakeBulk(client.user == nullptr
                      ? kDefaultUser
                      : absl::string_view(client.user->name));
}

}  // namespace distdb
