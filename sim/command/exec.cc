#include "sim/command/exec.h"

#include <filesystem>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "sim/command/answers.h"
#include "sim/external/external_mode.h"
#include "sim/run/write_file.h"
#include "sim/scenario/load.h"
#include "sim/scenario/run.h"

namespace distdb::sim {
namespace {

absl::Status WriteInputs(const std::string& folder) {
  if (folder.empty()) return absl::OkStatus();
  std::map<std::string, std::string> inputs;
  for (const NodeProgram::Exchange& each : ExternalProgram()->exchanges())
    inputs.try_emplace(each.node, NodeProgram::HelloEvent()).first->second +=
        each.event;
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  absl::Status status;
  for (const auto& [node, lines] : inputs)
    status.Update(WriteFile(lines, absl::StrCat(folder, "/", node, ".jsonl")));
  return status;
}

// Input that cannot be loaded is left to the command, which says why.
absl::Status TryRunTwice(const Flags& flags) {
  Answers answers;
  absl::StatusOr<Scenario> scenario;
  if (flags.files.empty()) {
    if (!answers.Load(flags).ok()) return absl::OkStatus();
  } else if (scenario = LoadScenario(flags.files[0]); !scenario.ok()) {
    return absl::OkStatus();
  } else if (scenario->plan.config.mode != kExternalMode) {
    return absl::InvalidArgumentError(
        absl::StrCat("--exec: ", flags.files[0],
                     " is a scenario of a built-in mode; omit --exec"));
  }
  const auto run = [&] {
    scenario.ok() ? Simulate(*scenario) : answers.Run(flags.run, {});
  };
  try {
    run();
  } catch (const ProgramError&) {
    WriteInputs(flags.inputs).IgnoreError();
    throw;
  }
  absl::Status written = WriteInputs(flags.inputs);
  ExternalProgram()->CheckRepeats(run);
  return written;
}

}  // namespace

absl::Status AttachExec(absl::Span<const std::string> arguments) {
  absl::string_view command;
  for (absl::string_view argument : arguments) {
    if (absl::ConsumePrefix(&argument, "--exec=")) command = argument;
  }
  return command.empty() ? absl::OkStatus()
                         : AddExternalMode(std::string(command));
}

std::string ExecFlag() {
  if (ExternalProgram() == nullptr) return "";
  return absl::StrCat(
      " --exec='",
      absl::StrReplaceAll(ExternalProgram()->command(), {{"'", R"('\'')"}}),
      "'");
}

RunResult RunExecSeed(uint64_t seed, const RunOptions& options) {
  constexpr uint64_t kFirstSeeds = 3;
  constexpr uint64_t kSeedsPerSample = 100;
  // Of this worker. Its second seed is the first that meets used processes.
  static uint64_t count = 0;
  RunResult result = RunSeed(seed, options);
  if (++count <= kFirstSeeds || count % kSeedsPerSample == 0 ||
      result.violation.has_value()) {
    ExternalProgram()->StopChildren();
    ExternalProgram()->CheckRepeats([&] { RunSeed(seed, options); });
    result.checked[static_cast<size_t>(Property::kNondeterminism)] = true;
  }
  return result;
}

absl::StatusOr<int> RunExec(const Flags& flags, int (*command)(const Flags&)) {
  absl::StatusOr<int> code;
  try {
    const bool has_one_run =
        flags.command == "replay" || flags.command == "shrink";
    const absl::Status tried =
        has_one_run ? TryRunTwice(flags) : absl::OkStatus();
    code = tried.ok() ? absl::StatusOr<int>(command(flags)) : tried;
  } catch (const ProgramError& error) {
    code = absl::InvalidArgumentError(error.what());
  }
  ExternalProgram()->StopChildren();
  return code;
}

}  // namespace distdb::sim
