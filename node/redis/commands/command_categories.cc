#include "node/redis/commands/command_categories.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "node/redis/commands/commands.h"

namespace distdb {
namespace {

// What a command's flags do not say. Commands with keys that stand nowhere here are about
// strings.
struct Category {
  absl::string_view name;
  std::vector<absl::string_view> commands;
};

const std::vector<Category>& Categories() {
  static const auto& categories = *new std::vector<Category>{
      {"keyspace",
       {"dbsize",     "del",       "exists",      "expire", "expireat",
        "expiretime", "flushall",  "flushdb",     "keys",   "persist",
        "pexpire",    "pexpireat", "pexpiretime", "pttl",   "randomkey",
        "rename",     "renamenx",  "scan",        "touch",  "ttl",
        "type",       "unlink"}},
      {"connection",
       {"auth", "command", "echo", "hello", "ping", "quit", "reset", "select"}},
      {"transaction", {"discard", "exec", "multi", "unwatch", "watch"}},
      {"scripting", {"eval", "eval_ro", "evalsha", "evalsha_ro", "script"}},
      {"dangerous", {"flushall", "flushdb", "info", "keys", "role"}},
      {"admin", {"role"}}};
  return categories;
}

// They read no data, whatever their flags say.
constexpr absl::string_view kOfNoData[] = {"distdb.nodes", "distdb.status",
                                           "info"};
constexpr absl::string_view kOfNoString[] = {"memory", "object"};

template <typename Names>
bool IsAmong(absl::string_view name, const Names& names) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

}  // namespace

std::vector<absl::string_view> CategoriesOf(const CommandEntry& command) {
  const std::vector<absl::string_view> flags =
      absl::StrSplit(command.flags, ' ');
  std::vector<absl::string_view> found;
  if (IsAmong("write", flags)) found.push_back("write");
  if (IsAmong("readonly", flags) && !IsAmong(command.name, kOfNoData)) {
    found.push_back("read");
  }
  if (IsAmong("admin", flags)) {
    found.insert(found.end(), {"admin", "dangerous"});
  }
  if (IsAmong("pubsub", flags)) found.push_back("pubsub");
  found.push_back(IsAmong("fast", flags) ? "fast" : "slow");
  const size_t by_flags = found.size();
  for (const Category& category : Categories()) {
    if (IsAmong(command.name, category.commands)) {
      found.push_back(category.name);
    }
  }
  if (found.size() == by_flags && command.keys.first > 0 &&
      !IsAmong(command.name, kOfNoString)) {
    found.push_back("string");
  }
  return found;
}

}  // namespace distdb
