#include "node/redis/commands/acl.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/base/key_prefix.h"
#include "core/etcd/undo.h"
#include "core/store/glob.h"
#include "core/store/restore_state.h"
#include "node/redis/commands/commands.h"

namespace distdb {
namespace {

constexpr absl::string_view kNoAuth = "NOAUTH Authentication required.";

// What somebody may send who has not signed in.
constexpr absl::string_view kBefore[] = {"auth", "hello", "quit", "reset"};

// They look at keys that they do not name.
constexpr absl::string_view kOfAllKeys[] = {
    "distdb.backup",    "distdb.list", "distdb.members", "distdb.restore",
    "distdb.retention", "flushall",    "flushdb",        "keys",
    "randomkey",        "scan",        "slowlog"};

// Of those, the ones that do not need the role root where a user's ranges cover all keys.
constexpr absl::string_view kForAllRanges[] = {
    "distdb.list", "flushall", "flushdb", "keys", "randomkey", "scan"};

// They write, and tell what was there or can make it be told: as Redis' key
// specifications have it.
constexpr absl::string_view kWritesAndReads[] = {
    "decr", "decrby", "getdel",      "getex",  "getset",
    "incr", "incrby", "incrbyfloat", "rename", "renamenx"};

// What they hear is chosen for each message (MayHearOf).
constexpr absl::string_view kHearsOfKeys[] = {"psubscribe", "subscribe"};

template <typename Names>
bool IsAmong(absl::string_view name, const Names& names) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

bool HasFlag(const CommandEntry& command, absl::string_view flag) {
  const std::vector<absl::string_view> flags =
      absl::StrSplit(command.flags, ' ');
  return IsAmong(flag, flags);
}

// SET key value … GET.
bool IsSetWithGet(const CommandEntry& command,
                  const CommandArguments& arguments) {
  constexpr size_t kOptions = 3;
  return command.name == "set" && arguments.size() > kOptions &&
         std::any_of(arguments.begin() + kOptions, arguments.end(),
                     [](const std::string& option) {
                       return absl::EqualsIgnoreCase(option, "get");
                     });
}

bool RestoresUsers(const CommandArguments& arguments) {
  return absl::EqualsIgnoreCase(arguments[1], "auth") ||
         ((absl::EqualsIgnoreCase(arguments[1], "begin") ||
           absl::EqualsIgnoreCase(arguments[1], "finish")) &&
          arguments.size() > 3);
}

// All that it needs.
uint8_t RightsFor(const CommandEntry& command,
                  const CommandArguments& arguments) {
  if (command.name == "distdb.backup") return kRightToBackUp;
  if (arguments.size() > 1 &&
      (command.name == "distdb.members" ||
       (command.name == "distdb.restore" && RestoresUsers(arguments))))
    return kAllRights;
  if (command.name == "distdb.undo") return kRightToRead | kRightToWrite;
  if (HasFlag(command, "write")) {
    const bool reads = IsAmong(command.name, kWritesAndReads) ||
                       IsSetWithGet(command, arguments);
    return reads ? kRightToWrite | kRightToRead : kRightToWrite;
  }
  const bool is_of_keys = command.keys.first > 0 ||
                          IsAmong(command.name, kOfAllKeys) ||
                          IsAmong(command.name, kHearsOfKeys);
  return is_of_keys ? kRightToRead : 0;
}

bool MayTouchAll(const User& user, uint8_t rights, const CommandEntry& command,
                 const CommandArguments& arguments) {
  if (HasUnrestricted(&user, rights)) return true;
  if (IsAmong(command.name, kOfAllKeys)) {
    return user.ranges.has_value() && IsAmong(command.name, kForAllRanges) &&
           MayAccess(&user, rights, "", absl::string_view("\0", 1));
  }
  if (command.name == "distdb.undo" && arguments.size() > 1) {
    const etcd::KeyRange range = etcd::RangeOfPrefix(arguments[1]);
    return MayAccess(&user, rights, range.key, range.end);
  }
  const std::vector<absl::string_view> keys = KeysOf(command, arguments);
  return std::all_of(keys.begin(), keys.end(), [&](absl::string_view key) {
    return MayAccess(&user, rights, key) &&
           (key != kRestoreMarkerKey || (rights & kRightToWrite) == 0);
  });
}

// What all keys begin with that a command may read without naming them.
std::optional<std::string> PrefixReadBy(absl::string_view name,
                                        const CommandArguments& arguments) {
  if (name == "distdb.backup" || name == "randomkey") return "";
  if (arguments.size() < 2) return std::nullopt;
  if (name == "distdb.list" || name == "distdb.undo") return arguments[1];
  if (name == "keys") return GlobPrefix(arguments[1]);
  if (name != "scan") return std::nullopt;
  std::string prefix;
  for (size_t i = 2; i + 1 < arguments.size(); i += 2) {
    if (absl::EqualsIgnoreCase(arguments[i], "match"))
      prefix = GlobPrefix(arguments[i + 1]);
  }
  return prefix;
}

bool IsInScope(const User& reader, const CommandEntry& command,
               const CommandArguments& arguments) {
  const auto may_read = [&](absl::string_view key) {
    return MayAccess(&reader, kRightToRead, key);
  };
  if (const auto prefix = PrefixReadBy(command.name, arguments)) {
    const std::string end = EndOfPrefix(*prefix);
    return MayAccess(&reader, kRightToRead, *prefix,
                     end.empty() ? absl::string_view("\0", 1) : end);
  }
  // A pattern, or a channel of events, gets the keys that are in the scope.
  if (command.name == "subscribe") {
    return std::ranges::all_of(arguments, [&](absl::string_view channel) {
      return !absl::ConsumePrefix(&channel, "__keyspace@0__:") ||
             may_read(channel);
    });
  }
  // Also of a write: in a script it would show what the key holds.
  return std::ranges::all_of(KeysOf(command, arguments), may_read);
}

}  // namespace

std::string DenialByScope(const ReadScope* scope,
                          const CommandArguments& arguments) {
  if (scope == nullptr) return "";
  const CommandEntry* const command =
      FindCommand(absl::AsciiStrToLower(arguments[0]));
  if (command == nullptr || IsInScope(scope->reader(), *command, arguments))
    return "";
  return absl::StrCat("NOPERM ", scope->refusal().message());
}

bool MayHearOf(const User& user, absl::string_view key) {
  return MayAccess(&user, kRightToRead, key);
}

std::string Denial(const User* user, const CommandArguments& arguments) {
  const std::string name = absl::AsciiStrToLower(arguments[0]);
  if (user == nullptr) {
    return IsAmong(name, kBefore) ? "" : std::string(kNoAuth);
  }
  const CommandEntry* const command = FindCommand(name);
  if (command == nullptr) return "";
  // The read barrier before a backup.
  if (name == "distdb.get" && arguments.size() > 1 &&
      arguments[1] == kRestoreMarkerKey &&
      HasUnrestricted(user, kRightToBackUp))
    return "";
  const uint8_t needed = RightsFor(*command, arguments);
  const bool is_script = name == "script" || name.starts_with("eval");
  if ((user->rights & needed) != needed ||
      (is_script && !user->may_run_scripts)) {
    return absl::StrCat("NOPERM User ", user->name,
                        " has no permissions to run the '", name, "' command");
  }
  if (MayTouchAll(*user, needed, *command, arguments)) return "";
  if (user->ranges.has_value()) {
    return absl::StrCat(
        "NOPERM No permissions to access a key: User ", user->name,
        " has no role that permits this; see `etcdctl role get`");
  }
  return absl::StrCat("NOPERM No permissions to access a key: User ",
                      user->name, " may access only the keys ",
                      absl::StrJoin(user->keys, ", "), ", and only by name");
}

}  // namespace distdb
