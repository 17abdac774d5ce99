#include "sim/command/exec.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "sim/command/answers.h"
#include "sim/command/flags_row.h"
#include "sim/external/external_mode.h"
#include "sim/external/spec_command.h"
#include "sim/run/write_file.h"
#include "sim/scenario/load.h"
#include "sim/scenario/run.h"

namespace distdb::sim {
namespace {

// They are read before the other flags, whose values depend on what the programs declare.
struct ExecArguments {
  std::string exec;
  std::string check;
  std::string spec;
  std::optional<std::string> spec_steps;
};

ExecArguments& TheExecArguments() {
  static auto& arguments = *new ExecArguments();
  return arguments;
}

absl::StatusOr<std::optional<CheckerCommand>> CheckerOf(
    const ExecArguments& given) {
  if (given.spec.empty() && given.spec_steps.has_value())
    return absl::InvalidArgumentError("--spec_steps: requires --spec=FILE.tla");
  if (given.check.empty() && given.spec.empty()) return std::nullopt;
  if (given.exec.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(given.spec.empty() ? "--check=COMMAND" : "--spec",
                     ": checks the nodes of --exec=COMMAND; pass that too"));
  }
  if (given.spec.empty()) return CheckerCommand{.command = given.check};
  if (!given.check.empty()) {
    return absl::InvalidArgumentError(
        "--spec: is itself a checker; omit either it or --check=COMMAND");
  }
  return SpecCommand(given.spec, given.spec_steps.value_or("all"));
}

std::string PrintExecArguments(std::string (*print)(absl::string_view)) {
  const ExecArguments& given = TheExecArguments();
  if (given.exec.empty()) return "";
  std::string text = " --exec=" + print(given.exec);
  if (!given.check.empty()) text += " --check=" + print(given.check);
  if (!given.spec.empty()) {
    const bool is_plain = std::ranges::all_of(given.spec, [](char each) {
      return absl::ascii_isalnum(each) || absl::StrContains("_-./", each);
    });
    text += PrintFlag("spec", is_plain ? given.spec : ShellQuote(given.spec));
  }
  if (given.spec_steps) text += PrintFlag("spec_steps", *given.spec_steps);
  return text;
}

// What the checker has not judged in the last run does not count as checked.
void NoteCheckerCoverage(RunResult& result) {
  const CheckerProgram* const checker = ExternalChecker();
  if (checker == nullptr) return;
  const uint64_t states = checker->judged_states();
  result.outputs->checked_states = states;
  for (const Property property : AllProperties()) {
    if (!IsOwn(property)) continue;
    result.checked[static_cast<size_t>(property)] =
        states > 0 &&
        std::ranges::contains(checker->properties(), PropertyName(property));
  }
}

void WarnOfUnchecked() {
  const CheckerProgram* const checker = ExternalChecker();
  if (checker == nullptr) return;
  std::vector<std::string> names = checker->not_checked();
  if (checker->has_skipped()) {
    names.insert(names.end(), checker->properties().begin(),
                 checker->properties().end());
  }
  if (names.empty()) return;
  absl::FPrintF(stderr, "not checked: %s\n", absl::StrJoin(names, ", "));
}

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
  ExecArguments& given = TheExecArguments();
  for (absl::string_view argument : arguments) {
    if (absl::ConsumePrefix(&argument, "--exec=")) {
      given.exec = std::string(argument);
    } else if (absl::ConsumePrefix(&argument, "--check=")) {
      given.check = std::string(IsCheckCommand(argument) ? argument : "");
    } else if (absl::ConsumePrefix(&argument, "--spec=")) {
      given.spec = std::string(argument);
    } else if (absl::ConsumePrefix(&argument, "--spec_steps=")) {
      given.spec_steps = std::string(argument);
    }
  }
  absl::StatusOr<std::optional<CheckerCommand>> checker = CheckerOf(given);
  if (!checker.ok() || given.exec.empty()) return checker.status();
  return AddExternalMode(given.exec, *std::move(checker));
}

bool IsCheckCommand(absl::string_view value) {
  return !value.empty() && value != "true" && value != "false";
}

std::string ExecFlag() { return PrintExecArguments(&ShellQuote); }

std::string ExecFlagWithoutCommands() {
  return PrintExecArguments(
      [](absl::string_view) { return std::string("COMMAND"); });
}

RunResult RunExecSeed(uint64_t seed, const RunOptions& options) {
  constexpr uint64_t kFirstSeeds = 3;
  constexpr uint64_t kSeedsPerSample = 100;
  // Of this worker. Its second seed is the first that meets used processes.
  static uint64_t count = 0;
  RunResult result = RunSeed(seed, options);
  NoteCheckerCoverage(result);
  if (++count <= kFirstSeeds || count % kSeedsPerSample == 0 ||
      result.violation.has_value()) {
    ExternalProgram()->StopChildren();
    // Our own checker is deterministic, and a new JVM would take seconds to warm up.
    if (!TheExecArguments().check.empty()) ExternalChecker()->Stop();
    ExternalProgram()->CheckRepeats([&] { RunSeed(seed, options); });
    result.checked[static_cast<size_t>(Property::kNondeterminism)] = true;
  }
  return result;
}

void StopExternalProcesses() {
  if (ExternalProgram() != nullptr) ExternalProgram()->StopChildren();
  if (ExternalChecker() != nullptr) ExternalChecker()->Stop();
}

absl::StatusOr<int> RunExec(const Flags& flags, int (*command)(const Flags&)) {
  // Workers are forked, and each needs processes of its own.
  if (flags.command == "fuzz") StopExternalProcesses();
  absl::StatusOr<int> code;
  try {
    const bool has_one_run =
        flags.command == "replay" || flags.command == "shrink";
    const absl::Status tried =
        has_one_run ? TryRunTwice(flags) : absl::OkStatus();
    if (has_one_run && tried.ok()) WarnOfUnchecked();
    code = tried.ok() ? absl::StatusOr<int>(command(flags)) : tried;
  } catch (const ProgramError& error) {
    code = absl::InvalidArgumentError(error.what());
  }
  StopExternalProcesses();
  return code;
}

}  // namespace distdb::sim
