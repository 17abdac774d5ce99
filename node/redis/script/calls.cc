#include "node/redis/script/calls.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/api/users.h"
#include "node/redis/commands/acl.h"
#include "node/redis/commands/as_operations.h"
#include "node/redis/commands/commands.h"
#include "node/redis/commands/refusals.h"
#include "node/redis/commands/task.h"
#include "node/redis/script/space.h"

namespace distdb {
namespace {

std::string Error(absl::string_view text) {
  std::string reply;
  AppendError(text, reply);
  return reply;
}

std::string TellTime(int64_t milliseconds) {
  std::string reply;
  AppendArrayHeader(2, reply);
  AppendBulk(absl::StrCat(milliseconds / 1000), reply);
  AppendBulk(absl::StrCat(milliseconds % 1000 * 1000), reply);
  return reply;
}

std::string UnknownCommand(const std::string& name) {
  const std::string refusal = Refusal(name);
  return Error(refusal.empty() ? "ERR Unknown Redis command called from script"
                               : refusal);
}

}  // namespace

Reply DoInSpace(Command command, ScriptSpace& space) {
  std::vector<Operation> operations;
  MoveOperations(command, operations);
  absl::StatusOr<std::vector<Result>> results = space.Do(operations);
  if (results.ok()) return ReplyFrom(command, *std::move(results));
  Reply refusal;
  // Earlier writes of the script are kept, so no client may take this for a reason to repeat it.
  refusal.status = absl::IsResourceExhausted(results.status())
                       ? absl::InvalidArgumentError(results.status().message())
                       : results.status();
  return refusal;
}

std::string CallsInSpace::Call(std::vector<std::string> arguments) {
  const std::string name = absl::AsciiStrToLower(arguments[0]);
  const CommandEntry* const command = FindCommand(name);
  if (command == nullptr) return UnknownCommand(name);
  if (arguments.size() < command->arguments_min ||
      arguments.size() > command->arguments_max) {
    return Error("ERR Wrong number of args calling Redis command from script");
  }
  if (name == "ping" && arguments.size() == 1) return "+PONG\r\n";
  if (name == "time") return TellTime(space_->time());
  if (command->parse == nullptr ||
      (command->keys.first == 0 && name != "echo")) {
    return Error(command->parse != nullptr &&
                         !absl::StrContains(command->flags, "admin")
                     ? "ERR This Redis command is not allowed from script: "
                       "scripts can call only commands that name their keys"
                     : "ERR This Redis command is not allowed from script");
  }
  if (only_reads_ && absl::StrContains(command->flags, "write")) {
    return Error("ERR Write commands are not allowed from read-only scripts.");
  }
  if (user_ != nullptr) {
    const std::string denial = Denial(user_, arguments);
    if (!denial.empty()) return Error(denial);
  }
  if (context_.backend != nullptr) {
    const std::string denial =
        DenialByScope(context_.backend->replica().Scope(), arguments);
    if (!denial.empty()) return Error(denial);
  }
  const TaskPtr task = ParseCommand(std::move(arguments), context_);
  std::vector<PartRequest> requests;
  task->AskAtOnce();  // As in a transaction.
  task->Start(requests);
  // An answer may ask for more.
  for (size_t next = 0; next < requests.size(); ++next) {
    const uint32_t part = requests[next].part;
    task->HandleReply(
        part, DoInSpace(std::move(requests[next].command), *space_), requests);
  }
  return std::move(task->reply());
}

}  // namespace distdb
