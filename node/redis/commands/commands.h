// From a request's arguments to the task that answers it, and the one
// table of the commands that there are.
//
// README.md lists them. A request that is wrong becomes a task that
// answers with an error, and touches nothing.

#ifndef DISTDB_NODE_REDIS_COMMANDS_COMMANDS_H_
#define DISTDB_NODE_REDIS_COMMANDS_COMMANDS_H_

#include <cstddef>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/api/command_needs.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"

namespace distdb {

inline constexpr size_t kAnyNumber = std::numeric_limits<size_t>::max();

// Which arguments are keys: `first`, then each `step`-th up to `last`, where -1
// is the last argument. The name has the place 0; without keys all are 0.
struct KeyPlaces {
  int first = 0;
  int last = 0;
  int step = 0;
};

// Makes the task that answers a request. Most parsers need only its arguments.
class Parser {
 public:
  using OfArguments = TaskPtr(CommandArguments& arguments);
  using OfContext = TaskPtr(CommandArguments& arguments,
                            const CommandContext& context);

  constexpr Parser(std::nullptr_t) {}  // NOLINT: tables name functions.
  constexpr Parser(OfArguments* parse) : of_arguments_(parse) {}  // NOLINT
  constexpr Parser(OfContext* parse) : of_context_(parse) {}      // NOLINT

  TaskPtr operator()(CommandArguments& arguments,
                     const CommandContext& context) const {
    return of_arguments_ != nullptr ? of_arguments_(arguments)
                                    : of_context_(arguments, context);
  }
  friend constexpr bool operator==(const Parser& parser, std::nullptr_t) {
    return parser.of_arguments_ == nullptr && parser.of_context_ == nullptr;
  }

 private:
  OfArguments* of_arguments_ = nullptr;
  OfContext* of_context_ = nullptr;
};

// The needs of most commands do not depend on their arguments.
class NeedsRule {
 public:
  using OfArguments = CommandNeeds(const CommandArguments& arguments);

  constexpr NeedsRule() = default;
  constexpr NeedsRule(CommandNeeds fixed)
      : fixed_(fixed) {}  // NOLINT: for tables.
  constexpr NeedsRule(OfArguments* rule) : rule_(rule) {}  // NOLINT

  CommandNeeds operator()(const CommandArguments& arguments) const {
    return rule_ == nullptr ? fixed_ : rule_(arguments);
  }

 private:
  CommandNeeds fixed_;
  OfArguments* rule_ = nullptr;
};

struct CommandEntry {
  // In lower case.
  absl::string_view name;
  // With the name.
  size_t arguments_min = 1;
  size_t arguments_max = 1;
  // As COMMAND tells them, with spaces between them.
  absl::string_view flags;
  KeyPlaces keys;
  // Null: the connection carries it out itself (connection_commands.h).
  Parser parse = nullptr;
  NeedsRule needs = {};
  // It is only in modes with transactions.
  bool transacts = false;

  bool IsIn(const CommandContext& context) const {
    return context.transacts || !transacts;
  }
};

// Those of `words`, which begin with the command's name.
std::vector<absl::string_view> KeysOf(const CommandEntry& command,
                                      absl::Span<const std::string> words);

// By name, those of all modes.
absl::Span<const CommandEntry> Commands();
// Null where there is none. `name` in lower case.
const CommandEntry* FindCommand(absl::string_view name);
// See RequestParser::IsOneWrite.
bool WritesAllArguments(absl::string_view name);
// Takes any request.
CommandNeeds NeedsOf(const CommandArguments& arguments);

// What is not in this mode is refused, with what to do instead (refusals.h).
// Requires at least one argument, the command's name, and none that the
// connection carries out.
TaskPtr ParseCommand(CommandArguments arguments, const CommandContext& context);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_COMMANDS_H_
