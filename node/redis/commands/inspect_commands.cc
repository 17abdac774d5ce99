#include "node/redis/commands/inspect_commands.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/lookups.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

// What the store holds of a key beside its bytes and those of its value: two
// strings, the version, and the places in both of its maps.
constexpr size_t kKeyOverheadBytes = 144;

TaskPtr MakeLines(std::initializer_list<absl::string_view> lines) {
  std::string reply;
  AppendArrayHeader(lines.size(), reply);
  for (const absl::string_view line : lines) AppendSimple(line, reply);
  return MakeAnswer(std::move(reply));
}

}  // namespace

TaskPtr ParseType(CommandArguments& arguments) {
  return MakeLookAtKey(
      std::move(arguments[1]),
      [](const Reply& from, Protocol /*protocol*/, std::string& reply) {
        AppendSimple(from.entries.empty() ? "none" : "string", reply);
      });
}

TaskPtr ParseStrLen(CommandArguments& arguments) {
  return MakeLookupOfSize(
      std::move(arguments[1]),
      [](const Reply& from, Protocol /*protocol*/, std::string& reply) {
        AppendInteger(static_cast<int64_t>(from.value_bytes), reply);
      });
}

TaskPtr ParseGetRange(CommandArguments& arguments) {
  const std::optional<int64_t> first = ReadInteger(arguments[2]);
  const std::optional<int64_t> last = ReadInteger(arguments[3]);
  if (!first.has_value() || !last.has_value()) return MakeError(kNoInteger);
  return MakeLookupOfPart(
      std::move(arguments[1]), {*first, *last},
      [](const Reply& from, Protocol /*protocol*/, std::string& reply) {
        if (from.entries.empty()) return AppendBulk("", reply);
        AppendBulk(from.entries.front().value, reply);
      });
}

TaskPtr ParseRandomKey(CommandArguments& /*arguments*/) {
  return MakeRandomKey();
}

TaskPtr ParseObject(CommandArguments& arguments) {
  const std::string subcommand = absl::AsciiStrToLower(arguments[1]);
  if (subcommand == "help") {
    return MakeLines({"OBJECT ENCODING key: raw, as all values are bytes",
                      "OBJECT REFCOUNT key: 1"});
  }
  if (subcommand == "idletime" || subcommand == "freq") {
    return MakeError(
        "ERR distdb does not track the access time or frequency of keys");
  }
  if (subcommand != "encoding" && subcommand != "refcount") {
    return MakeUnknownSubcommand("OBJECT", arguments[1],
                                 "ENCODING, REFCOUNT and HELP");
  }
  if (arguments.size() != 3) {
    return MakeWrongNumber(absl::StrCat("object|", subcommand));
  }
  const bool encoding = subcommand == "encoding";
  return MakeLookAtKey(
      std::move(arguments[2]),
      [encoding](const Reply& from, Protocol protocol, std::string& reply) {
        if (from.entries.empty()) return AppendNil(protocol, reply);
        if (encoding) return AppendBulk("raw", reply);
        AppendInteger(1, reply);
      });
}

TaskPtr ParseMemory(CommandArguments& arguments) {
  const std::string subcommand = absl::AsciiStrToLower(arguments[1]);
  if (subcommand == "help") {
    return MakeLines(
        {"MEMORY USAGE key: approximate size of the key and its value on each "
         "node, in bytes",
         "INFO memory reports on the whole node"});
  }
  if (subcommand != "usage") {
    return MakeUnknownSubcommand("MEMORY", arguments[1], "USAGE and HELP");
  }
  // SAMPLES is for values with elements, of which there are none.
  uint64_t samples = 0;
  if (arguments.size() == 5 &&
      absl::EqualsIgnoreCase(arguments[3], "samples")) {
    if (!absl::SimpleAtoi(arguments[4], &samples)) {
      return MakeError("ERR value is not an integer or out of range");
    }
  } else if (arguments.size() != 3) {
    return arguments.size() < 3 ? MakeWrongNumber("memory|usage")
                                : MakeSyntaxError();
  }
  return MakeLookupOfSize(
      std::move(arguments[2]),
      [](const Reply& from, Protocol protocol, std::string& reply) {
        if (from.entries.empty()) return AppendNil(protocol, reply);
        AppendInteger(static_cast<int64_t>(kKeyOverheadBytes +
                                           from.entries.front().key.size() +
                                           from.value_bytes),
                      reply);
      });
}

}  // namespace distdb
