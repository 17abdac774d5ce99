#include "node/redis/commands/commands.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/redis/commands/admin_commands.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_command.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/expiry_commands.h"
#include "node/redis/commands/history_commands.h"
#include "node/redis/commands/inspect_commands.h"
#include "node/redis/commands/key_commands.h"
#include "node/redis/commands/refusals.h"
#include "node/redis/commands/step_commands.h"
#include "node/redis/commands/task.h"
#include "node/redis/commands/undo_command.h"

namespace distdb {
namespace {

constexpr KeyPlaces kNone;
constexpr KeyPlaces kFirst{1, 1, 1};
constexpr KeyPlaces kSecond{2, 2, 1};
constexpr KeyPlaces kFirstTwo{1, 2, 1};
constexpr KeyPlaces kAll{1, -1, 1};
constexpr KeyPlaces kPairs{1, -1, 2};
constexpr bool kTransacts = true;

constexpr CommandEntry kCommands[] = {
    {"acl", 2, kAnyNumber, "fast", kNone},
    {"append", 3, 3, "write denyoom fast", kFirst, ParseAppend, kTransacts},
    {"auth", 2, 3, "fast", kNone},
    {"client", 2, kAnyNumber, "fast", kNone},
    {"command", 1, kAnyNumber, "fast", kNone, ParseCommandCommand},
    {"config", 2, kAnyNumber, "admin", kNone, ParseConfig},
    {"dbsize", 1, 1, "readonly fast", kNone, ParseDbSize},
    {"decr", 2, 2, "write denyoom fast", kFirst, ParseIncr, kTransacts},
    {"decrby", 3, 3, "write denyoom fast", kFirst, ParseIncrBy, kTransacts},
    {"del", 2, kAnyNumber, "write", kAll, ParseDel},
    {"discard", 1, 1, "fast", kNone},
    {"distdb.backup", 2, 4, "readonly admin", kNone, ParseBackup},
    {"distdb.delete", 2, kAnyNumber, "write", kAll, ParseDelete},
    {"distdb.get", 2, 4, "readonly fast", kFirst, ParseGetAtLeast},
    {"distdb.list", 4, 6, "readonly", kNone, ParseList},
    {"distdb.members", 1, kAnyNumber, "admin", kNone, ParseMembers},
    {"distdb.nodes", 1, 1, "readonly", kNone, ParseNodes},
    {"distdb.put", 3, 5, "write denyoom", kFirst, ParsePut},
    {"distdb.restore", 2, kAnyNumber, "write denyoom", kNone, ParseRestore,
     kTransacts},
    {"distdb.retention", 1, 5, "write", kNone, ParseRetention, kTransacts},
    {"distdb.status", 1, 2, "readonly", kNone, ParseStatus},
    {"distdb.undo", 6, 6, "write denyoom", kNone, ParseUndo, kTransacts},
    {"echo", 2, 2, "fast", kNone, ParseEcho},
    {"eval", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr, kTransacts},
    {"eval_ro", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr,
     kTransacts},
    {"evalsha", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr,
     kTransacts},
    {"evalsha_ro", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr,
     kTransacts},
    {"exec", 1, 1, "", kNone},
    {"exists", 2, kAnyNumber, "readonly fast", kAll, ParseExists},
    {"expire", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kTransacts},
    {"expireat", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kTransacts},
    {"expiretime", 2, 2, "readonly fast", kFirst, ParseTtl},
    {"flushall", 1, 2, "write", kNone, ParseFlush, kTransacts},
    {"flushdb", 1, 2, "write", kNone, ParseFlush, kTransacts},
    {"get", 2, 2, "readonly fast", kFirst, ParseGet},
    {"getdel", 2, 2, "write fast", kFirst, ParseGetDel, kTransacts},
    {"getex", 2, kAnyNumber, "write fast", kFirst, ParseGetEx, kTransacts},
    {"getrange", 4, 4, "readonly", kFirst, ParseGetRange},
    {"getset", 3, 3, "write denyoom fast", kFirst, ParseGetSet, kTransacts},
    {"hello", 1, kAnyNumber, "fast", kNone},
    {"incr", 2, 2, "write denyoom fast", kFirst, ParseIncr, kTransacts},
    {"incrby", 3, 3, "write denyoom fast", kFirst, ParseIncrBy, kTransacts},
    {"incrbyfloat", 3, 3, "write denyoom fast", kFirst, ParseIncrByFloat,
     kTransacts},
    {"info", 1, kAnyNumber, "readonly", kNone, ParseInfo},
    {"keys", 2, 2, "readonly", kNone, ParseKeys},
    {"memory", 2, kAnyNumber, "readonly", kSecond, ParseMemory},
    {"mget", 2, kAnyNumber, "readonly fast", kAll, ParseMGet},
    {"mset", 3, kAnyNumber, "write denyoom", kPairs, ParseMSet},
    {"msetnx", 3, kAnyNumber, "write denyoom", kPairs, ParseMSetNx, kTransacts},
    {"multi", 1, 1, "fast", kNone},
    {"object", 2, kAnyNumber, "readonly", kSecond, ParseObject},
    {"persist", 2, 2, "write fast", kFirst, ParsePersist},
    {"pexpire", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kTransacts},
    {"pexpireat", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kTransacts},
    {"pexpiretime", 2, 2, "readonly fast", kFirst, ParseTtl},
    {"ping", 1, 2, "fast", kNone},
    {"psetex", 4, 4, "write denyoom", kFirst, ParseSetEx},
    {"psubscribe", 2, kAnyNumber, "pubsub", kNone},
    {"pttl", 2, 2, "readonly fast", kFirst, ParseTtl},
    {"punsubscribe", 1, kAnyNumber, "pubsub", kNone},
    {"quit", 1, kAnyNumber, "fast", kNone},
    {"randomkey", 1, 1, "readonly", kNone, ParseRandomKey},
    {"rename", 3, 3, "write", kFirstTwo, ParseRename, kTransacts},
    {"renamenx", 3, 3, "write fast", kFirstTwo, ParseRenameNx, kTransacts},
    {"reset", 1, 1, "fast", kNone},
    {"role", 1, 1, "fast", kNone, ParseRole},
    {"scan", 2, kAnyNumber, "readonly", kNone, ParseScan},
    {"script", 2, kAnyNumber, "noscript", kNone, nullptr, kTransacts},
    {"select", 2, 2, "fast", kNone},
    {"set", 3, kAnyNumber, "write denyoom", kFirst, ParseSet},
    {"setex", 4, 4, "write denyoom", kFirst, ParseSetEx},
    {"setnx", 3, 3, "write denyoom fast", kFirst, ParseSetNx, kTransacts},
    {"setrange", 4, 4, "write denyoom", kFirst, ParseSetRange, kTransacts},
    {"slowlog", 2, 3, "admin", kNone, ParseSlowLog},
    {"strlen", 2, 2, "readonly fast", kFirst, ParseStrLen},
    {"subscribe", 2, kAnyNumber, "pubsub", kNone},
    {"substr", 4, 4, "readonly", kFirst, ParseGetRange},
    {"time", 1, 1, "fast", kNone, ParseTime},
    {"touch", 2, kAnyNumber, "readonly fast", kAll, ParseExists},
    {"ttl", 2, 2, "readonly fast", kFirst, ParseTtl},
    {"type", 2, 2, "readonly fast", kFirst, ParseType},
    {"unlink", 2, kAnyNumber, "write", kAll, ParseDel},
    {"unsubscribe", 1, kAnyNumber, "pubsub", kNone},
    {"unwatch", 1, 1, "fast", kNone},
    {"watch", 2, kAnyNumber, "fast", kAll, nullptr, kTransacts},
};

}  // namespace

absl::Span<const CommandEntry> Commands() { return kCommands; }

std::vector<absl::string_view> KeysOf(const CommandEntry& command,
                                      absl::Span<const std::string> words) {
  std::vector<absl::string_view> keys;
  if (absl::StartsWith(command.name, "eval")) {
    constexpr size_t kFirst = 3;
    size_t count = 0;
    if (words.size() <= kFirst || !absl::SimpleAtoi(words[2], &count)) {
      return keys;
    }
    const auto named = words.subspan(kFirst, count);
    keys.assign(named.begin(), named.end());
    return keys;
  }
  const KeyPlaces& places = command.keys;
  if (places.first == 0) return keys;
  const size_t end =
      places.last < 0
          ? words.size()
          : std::min(words.size(), static_cast<size_t>(places.last) + 1);
  for (auto i = static_cast<size_t>(places.first); i < end;
       i += static_cast<size_t>(places.step)) {
    keys.push_back(words[i]);
  }
  return keys;
}

const CommandEntry* FindCommand(absl::string_view name) {
  const CommandEntry* entry = std::lower_bound(
      std::begin(kCommands), std::end(kCommands), name,
      [](const CommandEntry& a, absl::string_view b) { return a.name < b; });
  return entry != std::end(kCommands) && entry->name == name ? entry : nullptr;
}

TaskPtr ParseCommand(CommandArguments arguments,
                     const CommandContext& context) {
  const std::string name = absl::AsciiStrToLower(arguments[0]);
  const CommandEntry* entry = FindCommand(name);
  if (entry != nullptr && entry->parse != nullptr && entry->IsIn(context)) {
    if (arguments.size() < entry->arguments_min ||
        arguments.size() > entry->arguments_max) {
      return MakeWrongNumber(name);
    }
    TaskPtr task = entry->parse(arguments, context);
    task->set_fails_alone();
    return task;
  }
  const std::string refusal = Refusal(name);
  if (!refusal.empty()) return MakeError(refusal);
  TaskPtr unknown =
      MakeError(absl::StrCat("ERR unknown command ", Quote(arguments[0])));
  // A browser that was led here: what follows is not meant as commands.
  if (name == "post" || name == "host:") unknown->set_closes();
  return unknown;
}

}  // namespace distdb
