#include "node/redis/commands/key_commands.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/api/token.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/expiry_commands.h"
#include "node/redis/commands/multi_get.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/scan_task.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// The arguments behind the command's name.
std::vector<std::string> TakeKeys(CommandArguments& arguments) {
  return {std::make_move_iterator(arguments.begin() + 1),
          std::make_move_iterator(arguments.end())};
}

Write MakePut(std::string& key, std::string& value) {
  Write write;  // An initializer list would copy them.
  write.mutations.push_back(
      {MutationKind::kPut, std::move(key), std::move(value)});
  return write;
}

Write MakeDelete(CommandArguments& arguments) {
  Write write;
  for (std::string& key : TakeKeys(arguments)) {
    write.mutations.push_back({MutationKind::kDelete, std::move(key), ""});
  }
  return write;
}

// What a read must see.
struct Freshness {
  Dot at_least;
  bool stale = false;
};

// Reads `AT_LEAST token` or `STALE` at the end, if it is there.
absl::StatusOr<Freshness> ParseFreshness(const CommandArguments& arguments,
                                         size_t at) {
  if (arguments.size() <= at) return Freshness{};
  if (arguments.size() == at + 1 &&
      absl::EqualsIgnoreCase(arguments[at], "stale")) {
    return Freshness{.at_least = {}, .stale = true};
  }
  if (arguments.size() != at + 2 ||
      !absl::EqualsIgnoreCase(arguments[at], "at_least")) {
    return absl::InvalidArgumentError(
        "syntax error: expected AT_LEAST TOKEN or STALE");
  }
  const absl::StatusOr<Dot> at_least = ParseToken(arguments[at + 1]);
  if (!at_least.ok()) return at_least.status();
  return Freshness{.at_least = *at_least};
}

// The end of a scan for another type: all values are strings.
TaskPtr MakeEmptyScan() {
  std::string reply;
  AppendArrayHeader(2, reply);
  AppendBulk("0", reply);
  AppendArrayHeader(0, reply);
  return MakeAnswer(std::move(reply));
}

}  // namespace

TaskPtr ParseSet(CommandArguments& arguments, const CommandContext& context) {
  if (arguments.size() > 3) return ParseSetWithOptions(arguments, context);
  return MakeWrite(MakePut(arguments[1], arguments[2]), WriteReply::kOk);
}

TaskPtr ParseMSet(CommandArguments& arguments) {
  if (arguments.size() % 2 == 0) {
    return MakeWrongNumber("mset");
  }
  Write write;
  for (size_t i = 1; i < arguments.size(); i += 2) {
    write.mutations.push_back({MutationKind::kPut, std::move(arguments[i]),
                               std::move(arguments[i + 1])});
  }
  return MakeWrite(std::move(write), WriteReply::kOk);
}

TaskPtr ParseDel(CommandArguments& arguments) {
  return MakeWrite(MakeDelete(arguments), WriteReply::kExisted);
}

TaskPtr ParsePut(CommandArguments& arguments, const CommandContext& context) {
  if (arguments.size() > 3) return ParsePutWithExpiry(arguments, context);
  return MakeWrite(MakePut(arguments[1], arguments[2]), WriteReply::kToken);
}

TaskPtr ParseDelete(CommandArguments& arguments) {
  return MakeWrite(MakeDelete(arguments), WriteReply::kTokenAndExisted);
}

TaskPtr ParseGet(CommandArguments& arguments) {
  return MakeGet({.key = std::move(arguments[1]), .at_least = {}});
}

TaskPtr ParseGetAtLeast(CommandArguments& arguments) {
  const absl::StatusOr<Freshness> freshness = ParseFreshness(arguments, 2);
  if (!freshness.ok()) {
    return MakeError(absl::StrCat("ERR ", freshness.status().message()));
  }
  return MakeGet({.key = std::move(arguments[1]),
                  .at_least = freshness->at_least,
                  .stale = freshness->stale});
}

TaskPtr ParseMGet(CommandArguments& arguments) {
  return MakeMultiGet(TakeKeys(arguments));
}

TaskPtr ParseExists(CommandArguments& arguments) {
  return MakeExists(TakeKeys(arguments));
}

TaskPtr ParseKeys(CommandArguments& arguments) {
  TaskPtr refusal = RefusePattern(arguments[1]);
  if (refusal != nullptr) return refusal;
  return MakeKeys(std::move(arguments[1]));
}

TaskPtr ParseList(CommandArguments& arguments) {
  uint32_t limit = 0;
  const bool is_long = absl::EqualsIgnoreCase(arguments[3], "all");
  if (!is_long && (!absl::SimpleAtoi(arguments[3], &limit) || limit < 1 ||
                   limit > kListLimitMax)) {
    return MakeError(absl::StrCat("ERR limit ", Quote(arguments[3]),
                                  ": must be between 1 and ", kListLimitMax));
  }
  const absl::StatusOr<Freshness> freshness = ParseFreshness(arguments, 4);
  if (!freshness.ok()) {
    return MakeError(absl::StrCat("ERR ", freshness.status().message()));
  }
  List list{.prefix = std::move(arguments[1]),
            .start = std::move(arguments[2]),
            .limit = limit,
            .at_least = freshness->at_least,
            .stale = freshness->stale};
  return is_long ? MakeLongList(std::move(list)) : MakeList(std::move(list));
}

TaskPtr ParseScan(CommandArguments& arguments, const CommandContext& context) {
  Scan scan;
  if (!absl::SimpleAtoi(arguments[1], &scan.cursor)) {
    return MakeError("ERR invalid cursor");
  }
  for (size_t i = 2; i < arguments.size(); i += 2) {
    if (i + 1 == arguments.size()) return MakeSyntaxError();
    const std::string option = absl::AsciiStrToLower(arguments[i]);
    std::string& value = arguments[i + 1];
    if (option == "match") {
      TaskPtr refusal = RefusePattern(value);
      if (refusal != nullptr) return refusal;
      scan.pattern = std::move(value);
    } else if (option == "count") {
      const std::optional<int64_t> count = ReadInteger(value);
      if (!count.has_value()) return MakeError(kNoInteger);
      if (*count < 1) return MakeSyntaxError();
      scan.count =
          static_cast<uint32_t>(std::min<int64_t>(*count, kListLimitMax));
    } else if (option != "type") {
      return MakeSyntaxError();
    } else if (!absl::EqualsIgnoreCase(value, "string")) {
      return MakeEmptyScan();
    }
  }
  return MakeScan(std::move(scan), context.cursors, context.backend);
}

}  // namespace distdb
