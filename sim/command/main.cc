#include "sim/command/main.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <iterator>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/check.h"
#include "core/base/version.h"
#include "sim/checkers/claims.h"
#include "sim/command/compare_mutants.h"
#include "sim/command/exec.h"
#include "sim/command/explore.h"
#include "sim/command/explore_options.h"
#include "sim/command/flags.h"
#include "sim/command/fuzz.h"
#include "sim/command/fuzz_schedules.h"
#include "sim/command/hunt_guards.h"
#include "sim/command/hunt_mutants.h"
#include "sim/command/merge.h"
#include "sim/command/print_hashes.h"
#include "sim/command/program.h"
#include "sim/command/recording.h"
#include "sim/command/replay.h"
#include "sim/command/replay_scenario.h"
#include "sim/command/shrink.h"
#include "sim/command/usage.h"
#include "sim/mutants/registry.h"
#include "sim/narration/terminal.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

constexpr int kBadUsage = 2;

int Refuse(absl::string_view why) {
  std::fprintf(stderr, "sim: %s\n", std::string(why).c_str());
  return kBadUsage;
}

int ReplayFile(const Flags& flags) {
  const ReplayOutput output = ReplayScenario({.path = flags.files[0],
                                              .views = flags.views,
                                              .terminal = LookAtTerminal(),
                                              .check = flags.check,
                                              .trace = flags.trace});
  std::fwrite(output.err.data(), 1, output.err.size(), stderr);
  std::fwrite(output.out.data(), 1, output.out.size(), stdout);
  return output.exit_code;
}

int Replay(const Flags& flags) {
  if (!flags.files.empty()) return ReplayFile(flags);
  if (!flags.recording.empty()) return ReplayRecording(flags);
  return ReplaySeed(flags);
}

int FuzzEither(const Flags& flags) {
  if (!flags.exec.empty()) return Fuzz(flags, &RunExecSeed);
  return flags.guide.empty() ? Fuzz(flags) : explore::FuzzSchedules(flags);
}

int Mutants(const Flags& flags) {
  const MutantInfo* const named = FindMutant(flags.run.mutant);
  if (flags.guards || (named != nullptr && named->guard != nullptr))
    return HuntGuards(flags);
  if (flags.compare) return CompareSchedules(flags);
  return flags.shrink ? ShrinkMutants(flags) : HuntMutants(flags);
}

int Help(const Flags&) {
  std::printf("%s%s", Usage().c_str(), explore::OptionsUsage().c_str());
  return 0;
}

int PrintVersion(const Flags&) {
  std::printf("distdb-sim %s\n", Release().c_str());
  return 0;
}

struct Command {
  absl::string_view name;
  int (*run)(const Flags& flags);  // Returns the exit code.
};
// How they are used stands in usage.cc.
constexpr Command kCommands[] = {
    {"replay", &Replay},        {"fuzz", &FuzzEither},
    {"hashes", &PrintHashes},   {"mutants", &Mutants},
    {"shrink", &ShrinkCommand}, {"help", &Help},
    {"version", &PrintVersion}, {"merge", &MergeShards},
};

// Paths are relative to where the command was typed, also under `bazel run`.
void GoToWorkingDirectory() {
  const char* directory = std::getenv("BUILD_WORKING_DIRECTORY");
  if (directory != nullptr && chdir(directory) != 0) {
    std::fprintf(stderr, "sim: %s: cannot change to this directory\n",
                 directory);
  }
}

int RunCommand(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  GoToWorkingDirectory();
  absl::Status status = AttachExec(arguments);
  if (status.ok()) status = CheckClaims();
  if (!status.ok()) return Refuse(status.message());
  // It has flags of its own.
  if (!arguments.empty() && arguments[0] == "explore") {
    return explore::ExploreCommand(absl::MakeConstSpan(arguments).subspan(1));
  }
  const absl::StatusOr<Flags> flags = ParseFlags(arguments);
  if (!flags.ok()) return Refuse(flags.status().message());
  InstallThrowingCheckHandler();
  PlantMutant(flags->run.mutant);
  const auto command = std::find_if(
      std::begin(kCommands), std::end(kCommands),
      [&](const Command& row) { return row.name == flags->command; });
  DISTDB_CHECK(command != std::end(kCommands), "all of usage.cc are here");
  if (flags->exec.empty()) return command->run(*flags);
  const absl::StatusOr<int> code = RunExec(*flags, command->run);
  return code.ok() ? *code : Refuse(code.status().message());
}

}  // namespace

int Main(int argc, char** argv) {
  if (argc > 0) NoteProgram(argv[0]);
  const int code = RunCommand(argc, argv);
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  return Refuse("standard output: write failed; is the disk full?");
}

}  // namespace distdb::sim
