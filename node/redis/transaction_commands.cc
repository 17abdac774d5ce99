#include "node/redis/transaction_commands.h"

#include "absl/strings/ascii.h"
#include "absl/types/span.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/refusals.h"
#include "node/redis/commands/task.h"
#include "node/redis/script/commands.h"

namespace distdb {

TaskPtr CarryMulti(CommandArguments& /*arguments*/, ClientState& client) {
  if (client.multi.open()) {
    return MakeError("ERR MULTI calls can not be nested");
  }
  client.multi.Begin(client.context.transacts, client.context.value_bytes_max);
  return MakeSimple("OK");
}

TaskPtr CarryExec(CommandArguments& /*arguments*/, ClientState& client) {
  if (!client.multi.open()) return MakeError("ERR EXEC without MULTI");
  return client.multi.Execute();
}

TaskPtr CarryDiscard(CommandArguments& /*arguments*/, ClientState& client) {
  if (!client.multi.open()) {
    return MakeError("ERR DISCARD without MULTI");
  }
  client.multi.End();
  return MakeSimple("OK");
}

TaskPtr CarryEval(CommandArguments& arguments, ClientState& client) {
  if (!client.context.transacts) {
    return MakeError(Refusal(absl::AsciiStrToLower(arguments[0])));
  }
  TaskPtr task = ParseEval(arguments, client.context, client.user);
  task->set_fails_alone();
  return task;
}

TaskPtr CarryScript(CommandArguments& arguments, ClientState& client) {
  if (!client.context.transacts) return MakeError(Refusal("script"));
  TaskPtr task = ParseScript(arguments, client.context);
  task->set_fails_alone();
  return task;
}

TaskPtr CarryWatch(CommandArguments& arguments, ClientState& client) {
  if (client.multi.open()) {
    return MakeError("ERR WATCH inside MULTI is not allowed");
  }
  const auto keys = absl::MakeConstSpan(arguments).subspan(1);
  if (client.context.transacts) {
    return client.multi.Watch(keys, client.context.backend->arrivals());
  }
  client.multi.Distrust(keys);
  return MakeError(Refusal("watch"));
}

TaskPtr CarryUnwatch(CommandArguments& /*arguments*/, ClientState& client) {
  if (!client.multi.open()) client.multi.End();
  return MakeSimple("OK");
}

}  // namespace distdb
