#include "node/redis/commands/commands.h"

#include <algorithm>
#include <string>

#include "absl/container/flat_hash_map.h"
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

// These two never reach the replica, which would refuse them during a restore.
constexpr CommandNeeds kOfHealthCheck{{.no_grant = true}, UserCheck::kNone};
constexpr CommandNeeds kOfSubscription{{.loading = true}, UserCheck::kNone};
// Its entries name keys.
constexpr CommandNeeds kOfSlowLog{{.loading = true, .restoring = true},
                                  UserCheck::kNone};

constexpr CommandEntry kCommands[] = {
    {"acl", 2, kAnyNumber, "fast", kNone, nullptr, kOfProcess},
    {"append", 3, 3, "write denyoom fast", kFirst, ParseAppend, kOfKeys,
     kTransacts},
    {"auth", 2, 3, "fast", kNone, nullptr, kOfProcess},
    {"client", 2, kAnyNumber, "fast", kNone, nullptr, kOfProcess},
    {"command", 1, kAnyNumber, "fast", kNone, ParseCommandCommand, kOfProcess},
    {"config", 2, kAnyNumber, "admin", kNone, ParseConfig, kOfProcess},
    {"dbsize", 1, 1, "readonly fast", kNone, ParseDbSize, kOfLoadedNode},
    {"decr", 2, 2, "write denyoom fast", kFirst, ParseIncr, kOfKeys,
     kTransacts},
    {"decrby", 3, 3, "write denyoom fast", kFirst, ParseIncrBy, kOfKeys,
     kTransacts},
    {"del", 2, kAnyNumber, "write", kAll, ParseDel, kOfKeys},
    {"discard", 1, 1, "fast", kNone, nullptr, kOfProcess},
    {"distdb.backup", 2, 4, "readonly admin", kNone, ParseBackup,
     NeedsOfBackup},
    {"distdb.delete", 2, kAnyNumber, "write", kAll, ParseDelete, kOfKeys},
    {"distdb.get", 2, 4, "readonly fast", kFirst, ParseGetAtLeast, kOfKeys},
    {"distdb.list", 4, 6, "readonly", kNone, ParseList, kOfKeys},
    {"distdb.members", 1, kAnyNumber, "admin", kNone, ParseMembers,
     NeedsOfMembers},
    {"distdb.nodes", 1, 1, "readonly", kNone, ParseNodes, kOfProcess},
    {"distdb.put", 3, 5, "write denyoom", kFirst, ParsePut, kOfKeys},
    {"distdb.restore", 2, kAnyNumber, "write denyoom", kNone, ParseRestore,
     kOfKeys, kTransacts},
    {"distdb.retention", 1, 5, "write", kNone, ParseRetention, kOfKeys,
     kTransacts},
    {"distdb.status", 1, 3, "readonly", kNone, ParseStatus, kOfProcess},
    {"distdb.undo", 6, 7, "write denyoom", kNone, ParseUndo, kOfKeys,
     kTransacts},
    {"echo", 2, 2, "fast", kNone, ParseEcho, kOfProcess},
    {"eval", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr, kOfKeys,
     kTransacts},
    {"eval_ro", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr, kOfKeys,
     kTransacts},
    {"evalsha", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr, kOfKeys,
     kTransacts},
    {"evalsha_ro", 3, kAnyNumber, "noscript movablekeys", kNone, nullptr,
     kOfKeys, kTransacts},
    {"exec", 1, 1, "", kNone, nullptr, kOfProcess},
    {"exists", 2, kAnyNumber, "readonly fast", kAll, ParseExists, kOfKeys},
    {"expire", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kOfKeys,
     kTransacts},
    {"expireat", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kOfKeys,
     kTransacts},
    {"expiretime", 2, 2, "readonly fast", kFirst, ParseTtl, kOfKeys},
    {"flushall", 1, 2, "write", kNone, ParseFlush, kOfKeys, kTransacts},
    {"flushdb", 1, 2, "write", kNone, ParseFlush, kOfKeys, kTransacts},
    {"get", 2, 2, "readonly fast", kFirst, ParseGet, kOfKeys},
    {"getdel", 2, 2, "write fast", kFirst, ParseGetDel, kOfKeys, kTransacts},
    {"getex", 2, kAnyNumber, "write fast", kFirst, ParseGetEx, kOfKeys,
     kTransacts},
    {"getrange", 4, 4, "readonly", kFirst, ParseGetRange, kOfKeys},
    {"getset", 3, 3, "write denyoom fast", kFirst, ParseGetSet, kOfKeys,
     kTransacts},
    {"hello", 1, kAnyNumber, "fast", kNone, nullptr, kOfProcess},
    {"incr", 2, 2, "write denyoom fast", kFirst, ParseIncr, kOfKeys,
     kTransacts},
    {"incrby", 3, 3, "write denyoom fast", kFirst, ParseIncrBy, kOfKeys,
     kTransacts},
    {"incrbyfloat", 3, 3, "write denyoom fast", kFirst, ParseIncrByFloat,
     kOfKeys, kTransacts},
    {"info", 1, kAnyNumber, "readonly", kNone, ParseInfo, kOfProcess},
    {"keys", 2, 2, "readonly", kNone, ParseKeys, kOfKeys},
    {"memory", 2, kAnyNumber, "readonly", kSecond, ParseMemory, kOfKeys},
    {"mget", 2, kAnyNumber, "readonly fast", kAll, ParseMGet, kOfKeys},
    {"mset", 3, kAnyNumber, "write denyoom", kPairs, ParseMSet, kOfKeys},
    {"msetnx", 3, kAnyNumber, "write denyoom", kPairs, ParseMSetNx, kOfKeys,
     kTransacts},
    {"multi", 1, 1, "fast", kNone, nullptr, kOfProcess},
    {"object", 2, kAnyNumber, "readonly", kSecond, ParseObject, kOfKeys},
    {"persist", 2, 2, "write fast", kFirst, ParsePersist, kOfKeys},
    {"pexpire", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kOfKeys,
     kTransacts},
    {"pexpireat", 3, kAnyNumber, "write fast", kFirst, ParseExpire, kOfKeys,
     kTransacts},
    {"pexpiretime", 2, 2, "readonly fast", kFirst, ParseTtl, kOfKeys},
    {"ping", 1, 2, "fast", kNone, nullptr, kOfHealthCheck},
    {"psetex", 4, 4, "write denyoom", kFirst, ParseSetEx, kOfKeys},
    {"psubscribe", 2, kAnyNumber, "pubsub", kNone, nullptr, kOfSubscription},
    {"pttl", 2, 2, "readonly fast", kFirst, ParseTtl, kOfKeys},
    {"punsubscribe", 1, kAnyNumber, "pubsub", kNone, nullptr, kOfProcess},
    {"quit", 1, kAnyNumber, "fast", kNone, nullptr, kOfProcess},
    {"randomkey", 1, 1, "readonly", kNone, ParseRandomKey, kOfKeys},
    {"rename", 3, 3, "write", kFirstTwo, ParseRename, kOfKeys, kTransacts},
    {"renamenx", 3, 3, "write fast", kFirstTwo, ParseRenameNx, kOfKeys,
     kTransacts},
    {"reset", 1, 1, "fast", kNone, nullptr, kOfProcess},
    {"role", 1, 1, "fast", kNone, ParseRole, kOfProcess},
    {"scan", 2, kAnyNumber, "readonly", kNone, ParseScan, kOfKeys},
    {"script", 2, kAnyNumber, "noscript", kNone, nullptr, kOfLoadedNode,
     kTransacts},
    {"select", 2, 2, "fast", kNone, nullptr, kOfProcess},
    {"set", 3, kAnyNumber, "write denyoom", kFirst, ParseSet, kOfKeys},
    {"setex", 4, 4, "write denyoom", kFirst, ParseSetEx, kOfKeys},
    {"setnx", 3, 3, "write denyoom fast", kFirst, ParseSetNx, kOfKeys,
     kTransacts},
    {"setrange", 4, 4, "write denyoom", kFirst, ParseSetRange, kOfKeys,
     kTransacts},
    {"slowlog", 2, 3, "admin", kNone, ParseSlowLog, kOfSlowLog},
    {"strlen", 2, 2, "readonly fast", kFirst, ParseStrLen, kOfKeys},
    {"subscribe", 2, kAnyNumber, "pubsub", kNone, nullptr, kOfSubscription},
    {"substr", 4, 4, "readonly", kFirst, ParseGetRange, kOfKeys},
    {"time", 1, 1, "fast", kNone, ParseTime, kOfProcess},
    {"touch", 2, kAnyNumber, "readonly fast", kAll, ParseExists, kOfKeys},
    {"ttl", 2, 2, "readonly fast", kFirst, ParseTtl, kOfKeys},
    {"type", 2, 2, "readonly fast", kFirst, ParseType, kOfKeys},
    {"unlink", 2, kAnyNumber, "write", kAll, ParseDel, kOfKeys},
    {"unsubscribe", 1, kAnyNumber, "pubsub", kNone, nullptr, kOfProcess},
    {"unwatch", 1, 1, "fast", kNone, nullptr, kOfProcess},
    {"watch", 2, kAnyNumber, "fast", kAll, nullptr, kOfKeys, kTransacts},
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
  static const auto& by_name = *[] {
    auto* const all =
        new absl::flat_hash_map<absl::string_view, const CommandEntry*>();
    for (const CommandEntry& each : kCommands) all->emplace(each.name, &each);
    return all;
  }();
  const auto found = by_name.find(name);
  return found == by_name.end() ? nullptr : found->second;
}

bool WritesAllArguments(absl::string_view name) {
  const CommandEntry* const entry = FindCommand(absl::AsciiStrToLower(name));
  return entry != nullptr && entry->keys.last < 0 &&
         absl::StrContains(entry->flags, "write");
}

CommandNeeds NeedsOf(const CommandArguments& arguments) {
  const CommandEntry* const entry =
      FindCommand(absl::AsciiStrToLower(arguments[0]));
  // An unknown command is refused anyway.
  return entry == nullptr ? kOfLoadedNode : entry->needs(arguments);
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
