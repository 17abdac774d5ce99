#include "node/redis/client_commands.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/resp/reply_writer.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// Of the names that a client gives itself and its library.
constexpr size_t kNameBytesMax = 256;

TaskPtr SetInfo(CommandArguments& arguments, ClientState& client) {
  const bool is_name = absl::EqualsIgnoreCase(arguments[2], "lib-name");
  if (!is_name && !absl::EqualsIgnoreCase(arguments[2], "lib-ver")) {
    return MakeError(
        absl::StrCat("ERR Unrecognized option ", Quote(arguments[2])));
  }
  if (!IsClientName(arguments[3])) {
    return MakeNameError(is_name ? "lib-name" : "lib-ver");
  }
  (is_name ? client.library : client.library_version) = arguments[3];
  return MakeSimple("OK");
}

// CLIENT LIST [TYPE type | ID id…]
TaskPtr ListClients(const CommandArguments& arguments,
                    const ClientList& clients) {
  if (arguments.size() == 2) return MakeBulk(clients.DescribeAll());
  if (arguments.size() == 4 && absl::EqualsIgnoreCase(arguments[2], "type")) {
    // No client is a replica.
    const std::string type = absl::AsciiStrToLower(arguments[3]);
    if (type == "normal" || type == "pubsub") {
      return MakeBulk(clients.DescribeAll(/*subscribe=*/type == "pubsub"));
    }
    if (type == "master" || type == "replica" || type == "slave") {
      return MakeBulk("");
    }
    return MakeError(
        absl::StrCat("ERR Unknown client type ", Quote(arguments[3])));
  }
  if (arguments.size() < 4 || !absl::EqualsIgnoreCase(arguments[2], "id")) {
    return MakeSyntaxError();
  }
  std::string lines;
  for (size_t i = 3; i < arguments.size(); ++i) {
    uint64_t id = 0;
    if (!absl::SimpleAtoi(arguments[i], &id)) {
      return MakeError("ERR Invalid client ID");
    }
    const ClientState* client = clients.Find(ClientId(id));
    if (client != nullptr) lines += clients.Describe(*client);
    if (lines.size() > kReplyBytesMax) return MakeTooLarge();
  }
  return MakeBulk(lines);
}

TaskPtr GetName(CommandArguments& /*arguments*/, ClientState& client) {
  if (!client.name.empty()) return MakeBulk(client.name);
  std::string reply;
  AppendNil(client.context.protocol, reply);
  return MakeAnswer(std::move(reply));
}

TaskPtr SetName(CommandArguments& arguments, ClientState& client) {
  if (!IsClientName(arguments[2])) return MakeNameError("Client names");
  client.name = arguments[2];
  return MakeSimple("OK");
}

TaskPtr GetId(CommandArguments& /*arguments*/, ClientState& client) {
  return MakeInteger(static_cast<int64_t>(client.context.client.value()));
}

TaskPtr ShowClients(CommandArguments& arguments, ClientState& client) {
  const ClientList* clients = client.context.clients;
  if (clients == nullptr) return MakeError(kNoList);
  if (absl::EqualsIgnoreCase(arguments[1], "list")) {
    return ListClients(arguments, *clients);
  }
  return MakeBulk(clients->Describe(client));
}

// NO-EVICT and NO-TOUCH: no client is cut off to make room, and reading changes no
// key's age, whatever the client asks for.
TaskPtr Toggle(CommandArguments& arguments, ClientState& /*client*/) {
  const bool known = absl::EqualsIgnoreCase(arguments[2], "on") ||
                     absl::EqualsIgnoreCase(arguments[2], "off");
  return known ? MakeSimple("OK") : MakeSyntaxError();
}

struct Subcommand {
  absl::string_view name;
  // With "client" and the name.
  size_t arguments_min;
  size_t arguments_max;
  TaskPtr (*carry)(CommandArguments& arguments, ClientState& client);
};

constexpr Subcommand kSubcommands[] = {
    {"getname", 2, 2, GetName},
    {"id", 2, 2, GetId},
    {"info", 2, 2, ShowClients},
    {"list", 2, std::numeric_limits<size_t>::max(), ShowClients},
    {"no-evict", 3, 3, Toggle},
    {"no-touch", 3, 3, Toggle},
    {"setinfo", 4, 4, SetInfo},
    {"setname", 3, 3, SetName},
};

}  // namespace

bool IsClientName(absl::string_view name) {
  return name.size() <= kNameBytesMax &&
         std::all_of(name.begin(), name.end(),
                     [](char c) { return absl::ascii_isgraph(c); });
}

TaskPtr MakeNameError(absl::string_view what) {
  return MakeError(absl::StrCat(
      "ERR ", what, " cannot contain spaces, newlines or special characters, ",
      "or be longer than ", kNameBytesMax, " bytes"));
}

TaskPtr CarryClient(CommandArguments& arguments, ClientState& client) {
  const auto* const command =
      std::find_if(std::begin(kSubcommands), std::end(kSubcommands),
                   [&](const Subcommand& each) {
                     return absl::EqualsIgnoreCase(each.name, arguments[1]);
                   });
  if (command == std::end(kSubcommands)) {
    return MakeError(absl::StrCat("ERR unknown subcommand ",
                                  Quote(arguments[1]), " of CLIENT"));
  }
  if (arguments.size() < command->arguments_min ||
      arguments.size() > command->arguments_max) {
    return MakeWrongNumber(absl::StrCat("client|", command->name));
  }
  return command->carry(arguments, client);
}

}  // namespace distdb
