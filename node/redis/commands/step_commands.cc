#include "node/redis/commands/step_commands.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/client/transaction.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/step.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

bool IsDecrement(absl::string_view name) {
  return absl::StartsWithIgnoreCase(name, "decr");
}

TaskPtr MakeIncrement(std::string& key, int64_t by) {
  return MakeStep(Operation{
      .kind = OperationKind::kIncrement, .key = std::move(key), .number = by});
}

}  // namespace

TaskPtr ParseIncr(CommandArguments& arguments) {
  return MakeIncrement(arguments[1], IsDecrement(arguments[0]) ? -1 : 1);
}

TaskPtr ParseIncrBy(CommandArguments& arguments) {
  const std::optional<int64_t> by = ReadInteger(arguments[2]);
  if (!by.has_value()) return MakeError(kNoInteger);
  if (!IsDecrement(arguments[0])) return MakeIncrement(arguments[1], *by);
  if (*by == std::numeric_limits<int64_t>::min()) {
    return MakeError("ERR decrement would overflow");
  }
  return MakeIncrement(arguments[1], -*by);
}

TaskPtr ParseIncrByFloat(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kIncrementFloat,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[2])});
}

TaskPtr ParseAppend(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kAppend,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[2])});
}

TaskPtr ParseSetRange(CommandArguments& arguments) {
  const std::optional<int64_t> offset = ReadInteger(arguments[2]);
  if (!offset.has_value()) return MakeError(kNoInteger);
  if (*offset < 0) return MakeError("ERR offset is out of range");
  return MakeStep(Operation{.kind = OperationKind::kSetRange,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[3]),
                            .number = *offset});
}

TaskPtr ParseGetSet(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kSet,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[2]),
                            .returns_old = true});
}

TaskPtr ParseGetDel(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kDelete,
                            .key = std::move(arguments[1]),
                            .returns_old = true});
}

TaskPtr ParseSetNx(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kSet,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[2]),
                            .condition = OperationCondition::kIfAbsent},
                  TellWhetherDone);
}

// Each key that is there skips all that follows.
TaskPtr ParseMSetNx(CommandArguments& arguments) {
  if (arguments.size() % 2 == 0) return MakeWrongNumber("msetnx");
  const size_t count = arguments.size() / 2;
  std::vector<Operation> operations;
  for (size_t i = 0; i < count; ++i) {
    operations.push_back({.kind = OperationKind::kSkipIfThere,
                          .key = arguments[1 + 2 * i],
                          .number = static_cast<int64_t>(2 * count - i - 1)});
  }
  for (size_t i = 0; i < count; ++i) {
    operations.push_back({.kind = OperationKind::kSet,
                          .key = std::move(arguments[1 + 2 * i]),
                          .value = std::move(arguments[2 + 2 * i])});
  }
  return MakeStep(std::move(operations), TellWhetherDone);
}

TaskPtr ParseRename(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kRename,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[2])});
}

TaskPtr ParseRenameNx(CommandArguments& arguments) {
  return MakeStep(Operation{.kind = OperationKind::kRename,
                            .key = std::move(arguments[1]),
                            .value = std::move(arguments[2]),
                            .condition = OperationCondition::kIfAbsent});
}

TaskPtr ParseFlush(CommandArguments& arguments) {
  // Either way the keys are gone when the answer comes.
  if (arguments.size() == 2 && !absl::EqualsIgnoreCase(arguments[1], "async") &&
      !absl::EqualsIgnoreCase(arguments[1], "sync")) {
    return MakeSyntaxError();
  }
  return MakeStep(Operation{.kind = OperationKind::kFlush});
}

}  // namespace distdb
