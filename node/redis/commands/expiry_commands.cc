#include "node/redis/commands/expiry_commands.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/lookups.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/refusals.h"
#include "node/redis/commands/step.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

constexpr int64_t kLargest = std::numeric_limits<int64_t>::max();

// How a number says when a key expires. `name` is an option or a command.
struct Unit {
  absl::string_view name;
  Expiry::Kind kind;
  int64_t milliseconds;
};

constexpr Unit kOptions[] = {{"ex", Expiry::Kind::kIn, 1000},
                             {"px", Expiry::Kind::kIn, 1},
                             {"exat", Expiry::Kind::kAt, 1000},
                             {"pxat", Expiry::Kind::kAt, 1}};
constexpr Unit kCommands[] = {
    {"setex", Expiry::Kind::kIn, 1000},    {"psetex", Expiry::Kind::kIn, 1},
    {"expire", Expiry::Kind::kIn, 1000},   {"pexpire", Expiry::Kind::kIn, 1},
    {"expireat", Expiry::Kind::kAt, 1000}, {"pexpireat", Expiry::Kind::kAt, 1},
};

const Unit* FindUnit(absl::Span<const Unit> units, absl::string_view name) {
  const auto found =
      std::find_if(units.begin(), units.end(), [&](const Unit& each) {
        return absl::EqualsIgnoreCase(each.name, name);
      });
  return found == units.end() ? nullptr : &*found;
}

std::string InvalidTime(absl::string_view command) {
  return absl::StrCat("ERR invalid expire time in '",
                      absl::AsciiStrToLower(command), "' command");
}

int64_t MillisecondsSinceEpoch() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

// The expiry that `text` says in `unit`. Null where there is none, and `error`
// says why, to the client that has sent `command`.
std::optional<Expiry> ReadExpiry(absl::string_view text, const Unit& unit,
                                 absl::string_view command,
                                 std::string& error) {
  const std::optional<int64_t> number = ReadInteger(text);
  if (!number.has_value()) {
    error = kNoInteger;
    return std::nullopt;
  }
  const int64_t farthest = unit.kind == Expiry::Kind::kIn
                               ? kLargest - MillisecondsSinceEpoch()
                               : kLargest;
  if (*number > farthest / unit.milliseconds ||
      *number < -kLargest / unit.milliseconds) {
    error = InvalidTime(command);
    return std::nullopt;
  }
  return Expiry{.kind = unit.kind, .milliseconds = *number * unit.milliseconds};
}

// The same for what is written now: it lives for a while.
std::optional<Expiry> ReadLifetime(absl::string_view text, const Unit& unit,
                                   absl::string_view command,
                                   std::string& error) {
  std::optional<Expiry> expiry = ReadExpiry(text, unit, command, error);
  if (!expiry.has_value() || expiry->milliseconds > 0) return expiry;
  error = InvalidTime(command);
  return std::nullopt;
}

// `EX seconds` and its like, as SET and GETEX take them.
struct TimeOption {
  const Unit* unit = nullptr;
  size_t at = 0;

  // Whether there is one at `i`, which then is its last argument. Two of them
  // must agree in their unit; the later one holds.
  bool Take(const CommandArguments& arguments, size_t& i) {
    const Unit* found = FindUnit(kOptions, arguments[i]);
    if (found == nullptr || i + 1 == arguments.size() ||
        (unit != nullptr && unit != found)) {
      return false;
    }
    unit = found;
    at = ++i;
    return true;
  }
};

void TellNilOr(absl::string_view error, const Result& value, Protocol protocol,
               std::string& reply) {
  value.kind == Result::Kind::kNothing ? AppendNil(protocol, reply)
                                       : AppendError(error, reply);
}

void TellNilOrNoInteger(absl::Span<const Result> results, Protocol protocol,
                        std::string& reply) {
  TellNilOr(kNoInteger, results.front(), protocol, reply);
}

void TellNilOrInvalidTime(absl::Span<const Result> results, Protocol protocol,
                          std::string& reply) {
  TellNilOr(InvalidTime("getex"), results.front(), protocol, reply);
}

// Without transactions a put says all that is left of `set`.
TaskPtr MakeSet(std::string& key, std::string& value, Operation set,
                const CommandContext& context,
                WriteReply form = WriteReply::kOk) {
  if (context.transacts) {
    set.key = std::move(key);
    set.value = std::move(value);
    return form == WriteReply::kToken ? MakeStepForToken(std::move(set))
                                      : MakeStep(std::move(set));
  }
  Write write;
  write.mutations.push_back({.kind = MutationKind::kPut,
                             .key = std::move(key),
                             .value = std::move(value),
                             .expiry = set.expiry});
  return MakeWrite(std::move(write), form);
}

}  // namespace

TaskPtr ParseSetWithOptions(CommandArguments& arguments,
                            const CommandContext& context) {
  Operation set{.kind = OperationKind::kSet};
  TimeOption time;
  for (size_t i = 3; i < arguments.size(); ++i) {
    const std::string option = absl::AsciiStrToLower(arguments[i]);
    const std::string refusal =
        context.transacts ? "" : Refusal(absl::StrCat("set ", option));
    if (!refusal.empty()) return MakeError(refusal);
    const bool keeps = set.expiry.kind == Expiry::Kind::kKeep;
    if (option == "nx" && set.condition != OperationCondition::kIfPresent) {
      set.condition = OperationCondition::kIfAbsent;
    } else if (option == "xx" &&
               set.condition != OperationCondition::kIfAbsent) {
      set.condition = OperationCondition::kIfPresent;
    } else if (option == "get") {
      set.returns_old = true;
    } else if (option == "keepttl" && time.unit == nullptr) {
      set.expiry.kind = Expiry::Kind::kKeep;
    } else if (keeps || !time.Take(arguments, i)) {
      return MakeSyntaxError();
    }
  }
  if (time.unit != nullptr) {
    std::string error;
    const std::optional<Expiry> expiry =
        ReadLifetime(arguments[time.at], *time.unit, arguments[0], error);
    if (!expiry.has_value()) return MakeError(error);
    set.expiry = *expiry;
  }
  return MakeSet(arguments[1], arguments[2], std::move(set), context);
}

TaskPtr ParsePutWithExpiry(CommandArguments& arguments,
                           const CommandContext& context) {
  TimeOption time;
  size_t at = 3;
  if (!time.Take(arguments, at)) return MakeSyntaxError();
  std::string error;
  const std::optional<Expiry> expiry =
      ReadLifetime(arguments[time.at], *time.unit, arguments[0], error);
  if (!expiry.has_value()) return MakeError(error);
  return MakeSet(arguments[1], arguments[2],
                 {.kind = OperationKind::kSet, .expiry = *expiry}, context,
                 WriteReply::kToken);
}

TaskPtr ParseSetEx(CommandArguments& arguments, const CommandContext& context) {
  std::string error;
  const std::optional<Expiry> expiry = ReadLifetime(
      arguments[2], *FindUnit(kCommands, arguments[0]), arguments[0], error);
  if (!expiry.has_value()) return MakeError(error);
  return MakeSet(arguments[1], arguments[3],
                 {.kind = OperationKind::kSet, .expiry = *expiry}, context);
}

TaskPtr ParseGetEx(CommandArguments& arguments) {
  TimeOption time;
  bool persists = false;
  for (size_t i = 2; i < arguments.size(); ++i) {
    if (time.unit == nullptr &&
        absl::EqualsIgnoreCase(arguments[i], "persist")) {
      persists = true;
    } else if (persists || !time.Take(arguments, i)) {
      return MakeSyntaxError();
    }
  }
  if (time.unit == nullptr && !persists) {
    return MakeGet({.key = std::move(arguments[1]), .at_least = {}});
  }
  Operation change{.kind = OperationKind::kPersist, .key = arguments[1]};
  if (!persists) {
    std::string error;
    const std::optional<Expiry> expiry =
        ReadLifetime(arguments[time.at], *time.unit, arguments[0], error);
    if (!expiry.has_value()) {
      // Where there is no such key, nobody looks at the time.
      return MakeStep(
          {.kind = OperationKind::kGet, .key = std::move(arguments[1])},
          error == kNoInteger ? TellNilOrNoInteger : TellNilOrInvalidTime);
    }
    change.kind = OperationKind::kExpire;
    change.expiry = *expiry;
  }
  std::vector<Operation> both;
  both.push_back({.kind = OperationKind::kGet, .key = std::move(arguments[1])});
  both.push_back(std::move(change));
  return MakeStep(std::move(both), TellFirst);
}

TaskPtr ParseExpire(CommandArguments& arguments) {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  for (size_t i = 3; i < arguments.size(); ++i) {
    const std::string option = absl::AsciiStrToLower(arguments[i]);
    if (option != "nx" && option != "xx" && option != "gt" && option != "lt") {
      return MakeError(
          absl::StrCat("ERR Unsupported option ", arguments[i].substr(0, 64)));
    }
    (option == "nx"   ? nx
     : option == "xx" ? xx
     : option == "gt" ? gt
                      : lt) = true;
  }
  if (nx && (xx || gt || lt)) {
    return MakeError(
        "ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  if (gt && lt) {
    return MakeError(
        "ERR GT and LT options at the same time are not compatible");
  }
  std::string error;
  const std::optional<Expiry> expiry = ReadExpiry(
      arguments[2], *FindUnit(kCommands, arguments[0]), arguments[0], error);
  if (!expiry.has_value()) return MakeError(error);
  // Where there is no expiry, GT never holds, with XX or without.
  const OperationCondition condition =
      nx         ? OperationCondition::kIfAbsent
      : gt       ? OperationCondition::kIfLater
      : lt && xx ? OperationCondition::kIfPresentAndEarlier
      : lt       ? OperationCondition::kIfEarlier
      : xx       ? OperationCondition::kIfPresent
                 : OperationCondition::kAlways;
  return MakeStep(Operation{.kind = OperationKind::kExpire,
                            .key = std::move(arguments[1]),
                            .condition = condition,
                            .expiry = *expiry});
}

TaskPtr ParsePersist(CommandArguments& arguments,
                     const CommandContext& context) {
  if (context.transacts) {
    return MakeStep(Operation{.kind = OperationKind::kPersist,
                              .key = std::move(arguments[1])});
  }
  return MakeLookAtKey(std::move(arguments[1]), [](const Reply& from,
                                                   Protocol /*protocol*/,
                                                   std::string& reply) {
    if (from.left < 0) return AppendInteger(0, reply);
    AppendError(
        "ERR PERSIST: SET the key again, without an expiry. Removing only the "
        "expiry needs a cluster created with --mode=ordered or --mode=raft",
        reply);
  });
}

TaskPtr ParseTtl(CommandArguments& arguments) {
  const std::string name = absl::AsciiStrToLower(arguments[0]);
  const bool in_seconds = name[0] != 'p';
  const bool is_time = absl::EndsWith(name, "time");
  return MakeLookAtKey(
      std::move(arguments[1]),
      [in_seconds, is_time](const Reply& from, Protocol /*protocol*/,
                            std::string& reply) {
        if (from.entries.empty()) return AppendInteger(-2, reply);
        const int64_t told = is_time ? from.expires_at_ms : from.left;
        if (told < 0) return AppendInteger(-1, reply);
        if (!in_seconds) return AppendInteger(told, reply);
        // Rounded, without a sum that could be too large.
        AppendInteger(told / 1000 + (told % 1000 >= 500 ? 1 : 0), reply);
      });
}

}  // namespace distdb
