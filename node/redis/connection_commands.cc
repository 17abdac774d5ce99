#include "node/redis/connection_commands.h"

#include <cstddef>
#include <limits>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/redis/client_commands.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/refusals.h"
#include "node/redis/commands/task.h"
#include "node/redis/sign_in_commands.h"
#include "node/redis/subscribe_commands.h"
#include "node/redis/subscriptions.h"
#include "node/redis/transaction_commands.h"

namespace distdb {
namespace {

constexpr size_t kAny = std::numeric_limits<size_t>::max();

TaskPtr Select(CommandArguments& arguments, ClientState& client) {
  const bool exists = arguments[1] == "0";
  // In a transaction, the error discards the commands that it concerns.
  if (exists || !client.multi.open()) client.wants_other_database = !exists;
  if (exists) return MakeSimple("OK");
  return MakeError("ERR only database 0 is supported");
}

TaskPtr Ping(CommandArguments& arguments, ClientState& client) {
  if (client.OnlyListens()) {
    return MakeBulks({"pong", arguments.size() == 2 ? arguments[1] : ""});
  }
  if (arguments.size() == 2) return MakeBulk(arguments[1]);
  return MakeSimple("PONG");
}

TaskPtr Quit(CommandArguments& /*arguments*/, ClientState& /*client*/) {
  TaskPtr task = MakeSimple("OK");
  task->set_closes();
  return task;
}

// As if the client had just connected; its library stays what it is.
TaskPtr Reset(CommandArguments& /*arguments*/, ClientState& client) {
  client.multi.End();
  if (client.context.clients != nullptr) {
    client.context.clients->subscriptions().RemoveAll(client.context.client);
  }
  client.user = nullptr;
  client.name.clear();
  client.wants_other_database = false;
  client.context.protocol = Protocol::kResp2;
  return MakeSimple("RESET");
}

// Ascending by name.
constexpr ConnectionCommand kCommands[] = {
    {"acl", 2, kAny, Within::kQueued, CarryAcl},
    {"auth", 2, 3, Within::kRefused, CarryAuth},
    {"client", 2, kAny, Within::kRefused, CarryClient},
    {"discard", 1, 1, Within::kAtOnce, CarryDiscard},
    {"eval", 3, kAny, Within::kQueued, CarryEval},
    {"eval_ro", 3, kAny, Within::kQueued, CarryEval},
    {"evalsha", 3, kAny, Within::kQueued, CarryEval},
    {"evalsha_ro", 3, kAny, Within::kQueued, CarryEval},
    {"exec", 1, 1, Within::kAtOnce, CarryExec},
    {"hello", 1, kAny, Within::kRefused, CarryHello},
    {"multi", 1, 1, Within::kAtOnce, CarryMulti},
    {"ping", 1, 2, Within::kQueued, Ping},
    {"psubscribe", 2, kAny, Within::kRefused, CarryPSubscribe},
    {"punsubscribe", 1, kAny, Within::kRefused, CarryPUnsubscribe},
    {"quit", 1, kAny, Within::kAtOnce, Quit},
    {"reset", 1, 1, Within::kAtOnce, Reset},
    {"script", 2, kAny, Within::kQueued, CarryScript},
    {"select", 2, 2, Within::kQueued, Select},
    {"subscribe", 2, kAny, Within::kRefused, CarrySubscribe},
    {"unsubscribe", 1, kAny, Within::kRefused, CarryUnsubscribe},
    {"unwatch", 1, 1, Within::kQueued, CarryUnwatch},
    {"watch", 2, kAny, Within::kAtOnce, CarryWatch},
};

}  // namespace

const ConnectionCommand* FindConnectionCommand(absl::string_view name) {
  for (const ConnectionCommand& command : kCommands) {
    if (absl::EqualsIgnoreCase(command.name, name)) return &command;
  }
  return nullptr;
}

TaskPtr Carry(const ConnectionCommand& command, CommandArguments& arguments,
              ClientState& client) {
  if (!command.Fits(arguments)) {
    const std::string refusal =
        client.context.transacts ? "" : Refusal(command.name);
    return refusal.empty() ? MakeWrongNumber(command.name) : MakeError(refusal);
  }
  if (command.in_transaction == Within::kRefused && client.multi.open()) {
    return MakeError(absl::StrCat("ERR ", absl::AsciiStrToUpper(command.name),
                                  " cannot be part of a transaction: send it "
                                  "before MULTI"));
  }
  return command.carry(arguments, client);
}

}  // namespace distdb
