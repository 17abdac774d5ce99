#include "node/redis/command_stats.h"

#include <string>

#include "absl/strings/ascii.h"
#include "core/base/types.h"
#include "node/redis/commands/commands.h"

namespace distdb {

void CommandStats::Note(absl::string_view name, End end, Duration took) {
  const std::string lower = absl::AsciiStrToLower(name);
  auto found = uses_.find(lower);
  if (found == uses_.end()) {
    const CommandEntry* const command = FindCommand(lower);
    if (command == nullptr) return;
    found = uses_.emplace(command->name, Use{.name = command->name}).first;
  }
  Use& use = found->second;
  if (end == End::kRejected) {
    ++use.rejected;
    return;
  }
  ++use.calls;
  use.took += took;
  if (end == End::kFailed) ++use.failed;
}

std::vector<CommandStats::Use> CommandStats::uses() const {
  std::vector<Use> uses;
  uses.reserve(uses_.size());
  for (const auto& [name, use] : uses_) uses.push_back(use);
  return uses;
}

}  // namespace distdb
