#include "sim/command/shrink.h"

#include <sys/resource.h>
#include <unistd.h>

#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "sim/choice/tape_text.h"
#include "sim/command/answers.h"
#include "sim/command/exec.h"
#include "sim/command/interrupt.h"
#include "sim/command/program.h"
#include "sim/external/external_mode.h"
#include "sim/mutants/registry.h"
#include "sim/narration/lanes.h"
#include "sim/narration/terminal.h"
#include "sim/plan/changes.h"
#include "sim/run/write_file.h"
#include "sim/scenario/load.h"
#include "sim/scenario/run.h"
#include "sim/scenario/words.h"
#include "sim/shrink/result.h"
#include "sim/shrink/shrink.h"
#include "sim/shrink/tape_shrinker.h"

namespace distdb::sim {
namespace {

constexpr int kBadInput = 2;

int Refuse(absl::string_view why) {
  std::fprintf(stderr, "sim: shrink: %s\n", std::string(why).c_str());
  return kBadInput;
}

// What is to be shrunk, and whence it comes.
struct Source {
  Scenario scenario;
  RunResult run;
  std::string flags;  // As `shrink` would be given it.
};

// Rewrites its line on a terminal; elsewhere it prints each gain, and a line now and then.
class Progress {
 public:
  void Tell(const std::string& part, size_t decisive) {
    const bool is_terminal = isatty(STDERR_FILENO) != 0;
    const std::time_t now = std::time(nullptr);
    if (!is_terminal && decisive == last_ && now < told_at_ + 30) return;
    last_ = decisive;
    told_at_ = now;
    std::fprintf(stderr,
                 is_terminal ? "\r\x1b[K%s%zu decisive events (%s)%s"
                             : "%s%zu decisive events (%s)%s",
                 is_terminal ? "" : "sim: shrink: ", decisive, part.c_str(),
                 is_terminal ? "" : "\n");
    is_open_ = is_terminal;
  }
  // Other lines may follow.
  void End() {
    if (is_open_) std::fprintf(stderr, "\r\x1b[K");
    is_open_ = false;
  }

 private:
  bool is_open_ = false;
  size_t last_ = 0;
  std::time_t told_at_ = 0;
};

// From a seed, a tape or bytes. Returns 0, or an exit code.
int LoadDrawn(const Flags& flags, Source& source) {
  Answers answers;
  if (const absl::Status loaded = answers.Load(flags); !loaded.ok()) {
    return Refuse(loaded.message());
  }
  std::optional<Failure> failure =
      FindFailure(answers.NewDriver(flags.run).get(), flags.run);
  PlantMutant("");
  if (!failure.has_value()) {
    std::fprintf(
        stderr,
        "sim: shrink: %s violates no property, so there is nothing to shrink\n",
        answers.name().c_str());
    return 1;
  }
  source.scenario = std::move(failure->scenario);
  source.scenario.name = !flags.run.mutant.empty() ? flags.run.mutant
                         : flags.seed.has_value()
                             ? absl::StrCat("seed_", *flags.seed)
                             : "shrunk";
  source.run = failure->run;
  source.flags = absl::StrCat("--", answers.name(), PrintOptions(flags.run));
  return 0;
}

// 0, or an exit code.
int LoadSource(const Flags& flags, Source& source) {
  if (flags.files.empty()) {
    return LoadDrawn(flags, source);
  }
  PlantMutant("");
  absl::StatusOr<Scenario> scenario = LoadScenario(flags.files[0]);
  if (!scenario.ok()) {
    std::fprintf(stderr, "%s\n",
                 std::string(scenario.status().message()).c_str());
    return kBadInput;
  }
  source.scenario = *std::move(scenario);
  source.scenario.told = Focus();
  if (!flags.run.mutant.empty()) {
    // From now on it is about that.
    source.scenario.mutant = flags.run.mutant;
    source.scenario.intent.clear();
  }
  source.run = Simulate(source.scenario);
  source.flags = absl::StrCat(
      flags.files[0], ExecFlag(),
      flags.run.mutant.empty() ? ""
                               : absl::StrCat(" --mutant=", flags.run.mutant));
  if (!source.run.violation.has_value()) {
    std::fprintf(
        stderr,
        "sim: shrink: %s violates no property, so there is nothing to shrink\n",
        flags.files[0].c_str());
    return 1;
  }
  return 0;
}

// What to look for: what the scenario breaks. In a few runs that is something
// else than in the drawn one, of the same cause.
Property PropertyOf(const Source& source) {
  const Property drawn = source.run.violation->property;
  // Once a scenario diverges, the signed messages that Byzantine nodes replay are forgeries.
  if (source.scenario.plan.config.mode == Mode::kOrdered) return drawn;
  const RunResult run = Simulate(source.scenario);
  if (!run.violation.has_value() || run.violation->property == drawn) {
    return drawn;
  }
  const Property property = run.violation->property;
  std::fprintf(stderr,
               "sim: shrink: as a scenario, the run violates %s instead of %s; "
               "shrinking that violation\n",
               std::string(PropertyName(property)).c_str(),
               std::string(PropertyName(drawn)).c_str());
  return property;
}

// With those of external nodes, which count once they have ended.
double CoreSecondsSince(std::clock_t start) {
  StopExternalProcesses();
  rusage children = {};
  getrusage(RUSAGE_CHILDREN, &children);
  double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  for (const timeval& time : {children.ru_utime, children.ru_stime})
    seconds += static_cast<double>(time.tv_sec) +
               static_cast<double>(time.tv_usec) / 1e6;
  return seconds;
}

// An event of an external node costs tens of times as much.
uint64_t EventBudget() {
  return ShrinkLimits().events / (ExternalProgram() != nullptr ? 5 : 1);
}

std::string CommentOf(const Source& source) {
  constexpr size_t kColumns = 100;
  std::string command =
      absl::StrCat("#   ", CommandLine(absl::StrCat("shrink ", source.flags)));
  // Nobody who gets the file should be led to run a command of its author's.
  if (!ExecFlag().empty())
    absl::StrReplaceAll({{ExecFlag(), ExecFlagWithoutCommands()}}, &command);
  if (command.size() > kColumns) {
    absl::StrReplaceAll({{" --mutant=", " \\\n#     --mutant="}}, &command);
  }
  return absl::StrCat("# Shrunk by\n", command, "\n# from a run of ",
                      source.run.events, " events.\n");
}

std::string DrawLanes(const Scenario& scenario) {
  const Terminal terminal = LookAtTerminal();
  Lanes lanes({.nodes = scenario.plan.nodes(),
               .liars = scenario.plan.liars,
               .width = terminal.width,
               .color = terminal.color,
               .mark = LocateViolation(scenario),
               .declared = DeclarationOf(scenario.plan.config.mode)},
              ValueNames(scenario.values));
  Observer* const observers[] = {&lanes};
  Simulate(scenario, observers);
  return lanes.Text();
}

// For a drawn run that no scenario reproduces. Returns the exit code.
int ShrinkByTape(const Flags& flags, const Source& source) {
  const std::clock_t start = std::clock();
  std::fprintf(
      stderr,
      "sim: shrink: no scenario reproduces this run, so its tape is shrunk\n");
  Answers answers;
  if (const absl::Status loaded = answers.Load(flags); !loaded.ok()) {
    return Refuse(loaded.message());
  }
  PlantMutant(flags.run.mutant);
  Progress progress;
  const ShrunkTape shrunk = ShrinkTape(
      answers.NewDriver(flags.run).get(),
      [&](Driver* driver, Tape* record) {
        return RunDriver(driver, flags.run, {}, record);
      },
      EventBudget(),
      [&](const ShrunkTape& best) {
        progress.Tell("tape", best.tape.size());
        return !IsInterrupted();
      });
  progress.End();
  const std::string path = flags.out.empty() ? "FILE.tape"
                                             : std::filesystem::path(flags.out)
                                                   .replace_extension(".tape")
                                                   .string();
  const std::string replay = CommandLine(
      absl::StrCat("replay --tape=", path, PrintOptions(flags.run)));
  const std::string text = absl::StrCat(CommentOf(source), "# ", replay, "\n",
                                        WriteTape(shrunk.tape));
  const absl::Status written =
      flags.out.empty() ? absl::OkStatus() : WriteFile(text, path);
  if (flags.out.empty() || !written.ok()) absl::PrintF("%s\n", text);
  absl::PrintF(
      "%s\n"
      "%d of %d decisions and %d events remain.%s\n"
      "property=%s events=%d decisive=%d runs=%d core_seconds=%.2f replay: "
      "%s\n",
      shrunk.run.violation->what, shrunk.tape.size(), shrunk.decisions_before,
      shrunk.run.events,
      shrunk.is_minimal ? "" : " `shrink --tape` may remove more.",
      PropertyName(shrunk.run.violation->property), source.run.events,
      shrunk.tape.size(), shrunk.runs, CoreSecondsSince(start), replay);
  return written.ok() ? 0 : Refuse(written.message());
}

}  // namespace

int ShrinkCommand(const Flags& flags) {
  CatchInterrupts();
  const std::clock_t start = std::clock();
  Source source;
  if (const int code = LoadSource(flags, source); code != 0) return code;
  // That takes up to minutes, and what it finds would be lost.
  if (const absl::Status out = CheckOut(flags.out); !out.ok()) {
    return Refuse(out.message());
  }
  if (HasEpochChanges(source.scenario.plan)) {
    std::fputs("sim: shrink: scenarios cannot express epoch changes\n", stderr);
    return ShrinkByTape(flags, source);
  }
  if (!flags.out.empty()) {
    source.scenario.name = NameOfFile(flags.out);
  }
  if (IsTooLong(source.scenario)) {
    std::fprintf(stderr,
                 "sim: shrink: this run is still too long for a scenario file; "
                 "if you interrupt now, nothing is saved\n");
  }
  const Property property = PropertyOf(source);
  Progress progress;
  ShrinkLimits limits{.events = EventBudget()};
  limits.may_go_on = [] { return !IsInterrupted(); };
  limits.tell = [&](const std::string& part, size_t decisive) {
    progress.Tell(part, decisive);
  };
  const absl::StatusOr<Shrunk> shrunk =
      ShrinkFailure(source.scenario, property, CommentOf(source), limits);
  progress.End();
  if (!shrunk.ok() && flags.files.empty() && !IsInterrupted()) {
    if (!absl::IsFailedPrecondition(shrunk.status()))
      absl::FPrintF(stderr, "sim: shrink: %s\n", shrunk.status().message());
    return ShrinkByTape(flags, source);
  }
  if (!shrunk.ok()) {
    std::fprintf(stderr, "sim: shrink: %s\n",
                 std::string(shrunk.status().message()).c_str());
    return 1;
  }
  absl::Status written;
  if (!flags.out.empty()) written = WriteFile(shrunk->text, flags.out);
  if (IsInterrupted()) {
    std::fprintf(stderr,
                 "sim: shrink: interrupted: this scenario violates the "
                 "property, but may not be minimal\n");
  }
  const std::string lanes = DrawLanes(shrunk->scenario);
  const std::string what = Simulate(shrunk->scenario).violation->what;
  std::printf(
      "%s\n%s\n%s\nproperty=%s events=%" PRIu64 " decisive=%" PRIu64
      " runs=%" PRIu64 " core_seconds=%.2f replay: %s\n",
      shrunk->text.c_str(), lanes.c_str(), what.c_str(),
      std::string(PropertyName(property)).c_str(), source.run.events,
      shrunk->decisive, shrunk->runs, CoreSecondsSince(start),
      flags.out.empty() || !written.ok()
          ? absl::StrCat(CommandLine(absl::StrCat("shrink ", source.flags)),
                         " --out=FILE.textproto && ",
                         CommandLine("replay FILE.textproto" + ExecFlag()))
                .c_str()
          : CommandLine(absl::StrCat("replay ", flags.out, ExecFlag()))
                .c_str());
  return written.ok() ? 0 : Refuse(written.message());
}

}  // namespace distdb::sim
