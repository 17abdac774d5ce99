#include "sim/command/flags.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/command/check_flags.h"
#include "sim/command/flags_table.h"
#include "sim/command/usage.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kExecSeeds = 100;

// A flag that the command would not look at promises what does not happen.
absl::Status CheckTaken(const FlagRow<Flags>& flag, absl::string_view command) {
  if (flag.takers.Have(command)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--", flag.name, ": applies to ",
                   absl::StrReplaceAll(flag.takers.commands, {{" ", ", "}}),
                   ", not to ", command));
}

absl::Status CheckCommand(absl::string_view command) {
  std::vector<absl::string_view> names = CommandNames();
  if (std::find(names.begin(), names.end(), command) != names.end()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      command.empty() ? "no command" : command, ": expected one of ",
      absl::StrJoin(names, ", "), ", explore"));
}

}  // namespace

absl::StatusOr<Flags> ParseFlags(absl::Span<const std::string> arguments) {
  Flags flags;
  std::vector<absl::string_view> given;
  for (const std::string& argument : arguments) {
    if (absl::StartsWith(argument, "--")) {
      given.push_back(argument);
    } else if (flags.command.empty()) {
      flags.command = argument;
    } else {
      flags.files.push_back(argument);
    }
  }
  std::vector<const FlagRow<Flags>*> rows;
  for (const absl::string_view argument : given) {
    if (argument == "--help" || argument == "--version") {
      Flags alone;
      alone.command = std::string(argument.substr(2));
      return alone;
    }
    const auto row = ParseFlag(FlagTable(), flags.command, argument, flags);
    if (!row.ok()) return row.status();
    rows.push_back(*row);
  }
  if (flags.command == "fuzz" && !flags.exec.empty() && !flags.time)
    flags.seeds = flags.seeds.value_or(kExecSeeds);
  absl::Status status = CheckCommand(flags.command);
  for (const FlagRow<Flags>* row : rows) {
    if (status.ok()) status = CheckTaken(*row, flags.command);
  }
  if (status.ok()) status = CheckTogether(flags);
  if (!status.ok()) return status;
  return flags;
}

}  // namespace distdb::sim
