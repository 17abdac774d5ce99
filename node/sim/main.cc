// The simulator of whole nodes. Its flags, results and last lines are those of //sim.

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"
#include "node/sim/world.h"
#include "sim/campaign/tier.h"
#include "sim/choice/tape_text.h"
#include "sim/command/answers.h"
#include "sim/command/flags.h"
#include "sim/command/fuzz.h"
#include "sim/command/interrupt.h"
#include "sim/command/merge.h"
#include "sim/command/program.h"
#include "sim/mutants/registry.h"
#include "sim/run/write_file.h"
#include "sim/shrink/tape_shrinker.h"

namespace distdb::node_sim {
namespace {

namespace fs = std::filesystem;

constexpr char kUsage[] =
    R"(Runs the unchanged program distdb, several times in one process, in virtual time.

fuzz --seeds=N|--time=60s [--first_seed=K] [--jobs=J] [--shard=I/N] [--json=FILE [--resume]]
     [--junit=FILE] [--report=FILE.html]
                       runs many seeds and reports the failures
replay --seed=N|--tape=FILE [--check]
                       tells what happens in one run; --check fails unless two runs are equal
shrink --seed=N|--tape=FILE [--out=FILE.tape]
                       reduces a failing run to the faults that the violation needs
merge FILE.json… [--json=FILE] [--junit=FILE] [--report=FILE.html]
                       merges a campaign's shards

The seed draws all that --mode=ordered|raft|bracha|broadcast and --nodes=N leave open.
--overload gives every seed slow machines and open-loop clients, which one in eight has anyway.
--mutant=NAME enables a deliberate bug, in a program that node/sim/mutants/build.py has built.
)";
constexpr absl::string_view kFlags[] = {
    "seed", "seeds",  "first_seed", "time",   "jobs", "shard",
    "json", "resume", "junit",      "report", "tape", "check",
    "out",  "mode",   "nodes",      "mutant", "help", "overload"};
constexpr uint64_t kRepeatedOneIn = 50;
constexpr uint64_t kShrinkEventsMax = 30'000'000;

int Refuse(absl::string_view why) {
  absl::FPrintF(stderr, "sim: %s\n", why);
  return 2;
}

// A directory that goes with this object. The names of all have the same length.
class Scratch {
 public:
  explicit Scratch(const fs::path& parent)
      : path_(parent / "distdb-sim-XXXXXX") {
    if (mkdtemp(path_.data()) == nullptr)
      std::exit(Refuse("cannot create " + path_ + "; set TMPDIR"));
  }
  ~Scratch() {
    std::error_code ignored;
    fs::remove_all(path_, ignored);
  }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// Removes `path` once this process and its children have ended, also by a signal or a crash.
void RemoveAfterExit(const std::string& path) {
  int ends[2];
  if (pipe(ends) != 0) return;
  std::fflush(nullptr);
  if (fork() == 0) {
    setsid();
    for (const int fd : {STDOUT_FILENO, STDERR_FILENO, ends[1]}) close(fd);
    for (char byte = 0; read(ends[0], &byte, 1) < 0 && errno == EINTR;)
      continue;
    std::error_code ignored;
    fs::remove_all(path, ignored);
    _exit(0);
  }
  close(ends[0]);
}

class Commands {
 public:
  explicit Commands(const sim::Flags& flags) : flags_(flags) {
    RemoveAfterExit(root_.path());
  }

  int Fuzz() const {
    return sim::Fuzz(
        flags_, [this](uint64_t seed, const sim::RunOptions& options) {
          sim::SeedDriver driver(seed);
          sim::Chooser chooser(&driver);
          const Plan plan = DrawPlan(chooser, options);
          sim::RunResult result = RunApart(plan);
          if (seed % kRepeatedOneIn == 0)
            CheckRepeats(result, RunApart(plan, /*shifts_addresses=*/true));
          return result;
        });
  }

  int Replay(const sim::Answers& answers) const {
    const Plan plan = PlanOf(answers.NewDriver(flags_.run).get());
    absl::PrintF("%s", Describe(plan));
    // This run shows which operations matter. Under load it is not worth its time.
    const sim::RunResult other =
        plan.has_load() && !flags_.check
            ? sim::RunResult()
            : RunApart(plan, /*shifts_addresses=*/true);
    sim::RunResult result =
        RunHere(plan, Scratch(root_.path()).path(),
                {stdout, other.violation.value_or(sim::Violation()).what});
    if (flags_.check) CheckRepeats(result, other);
    if (result.violation.has_value()) {
      absl::PrintF("violated: %s at %s\n%s\n",
                   sim::PropertyName(result.violation->property),
                   TimeText(result.violation->at), result.violation->what);
    } else if (result.gave_up) {
      absl::PrintF("given up: the search for a linearization took too long\n");
    }
    absl::PrintF("%s events=%d hash=%s result=%s\n", answers.name(),
                 result.events, result.hash, sim::ResultWord(result));
    return result.violation.has_value() ? 1 : 0;
  }

  int Shrink(const sim::Answers& answers) const {
    if (const absl::Status out = sim::CheckOut(flags_.out); !out.ok())
      return Refuse(out.message());
    const sim::RunResult first =
        RunApart(PlanOf(answers.NewDriver(flags_.run).get()));
    if (!first.violation.has_value())
      return Refuse(
          absl::StrCat("shrink: ", answers.name(),
                       " violates nothing; `fuzz` finds a run that does"));
    sim::CatchInterrupts();
    size_t told = 0;
    const sim::ShrunkTape shrunk = sim::ShrinkTape(
        answers.NewDriver(flags_.run).get(),
        [this](sim::Driver* driver, sim::Tape* record) {
          return RunApart(PlanOf(driver, record));
        },
        kShrinkEventsMax,
        [&](const sim::ShrunkTape& best) {
          if (std::exchange(told, best.tape.size()) != best.tape.size())
            absl::FPrintF(stderr, "%d decisions after %d runs\n", told,
                          best.runs);
          return !sim::IsInterrupted();
        });
    const std::string replay = sim::CommandLine(absl::StrCat(
        "replay --tape=", flags_.out.empty() ? "FILE.tape" : flags_.out,
        sim::PrintOptions(flags_.run)));
    const std::string text =
        absl::StrCat("# ", replay, "\n", sim::WriteTape(shrunk.tape));
    const absl::Status written = flags_.out.empty()
                                     ? absl::OkStatus()
                                     : sim::WriteFile(text, flags_.out);
    if (flags_.out.empty() || !written.ok()) absl::PrintF("%s\n", text);
    sim::TapeDriver driver(&shrunk.tape);
    absl::PrintF(
        "%s%s\n%d of %d decisions remain.%s\nproperty=%s events=%d decisive=%d "
        "runs=%d replay: %s\n",
        Describe(PlanOf(&driver)), shrunk.run.violation->what,
        shrunk.tape.size(), shrunk.decisions_before,
        shrunk.is_minimal ? "" : " `shrink --tape` may remove more.",
        sim::PropertyName(shrunk.run.violation->property), first.events,
        shrunk.run.events, shrunk.runs, replay);
    return written.ok() ? 0 : Refuse(written.message());
  }

 private:
  static fs::path TemporaryDirectory() {
    const char* const given = std::getenv("TMPDIR");
    if (given != nullptr && *given != '\0') return given;
    return access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
  }

  static void CheckRepeats(sim::RunResult& result,
                           const sim::RunResult& again) {
    result.checked.set(static_cast<size_t>(Property::kNondeterminism));
    if (again.hash != result.hash)
      result.violation = {.property = Property::kNondeterminism,
                          .what = "a second run of the same plan differs"};
  }

  Plan PlanOf(sim::Driver* driver, sim::Tape* record = nullptr) const {
    sim::Chooser chooser(driver, record);
    return DrawPlan(chooser, flags_.run);
  }

  sim::RunResult RunApart(const Plan& plan,
                          bool shifts_addresses = false) const {
    return RunInChild(plan, Scratch(root_.path()).path(), shifts_addresses);
  }

  const sim::Flags& flags_;
  const Scratch root_{fs::absolute(TemporaryDirectory())};
};

int Main(const std::vector<std::string>& arguments) {
  for (absl::string_view word : arguments) {
    if (absl::ConsumePrefix(&word, "--") &&
        std::ranges::find(kFlags, word.substr(0, word.find('='))) ==
            std::end(kFlags))
      return Refuse(absl::StrCat(
          "--", word, ": this simulator has no such flag; see `help`"));
  }
  const auto has_word = [&](std::initializer_list<absl::string_view> starts) {
    return std::ranges::any_of(arguments, [&](const std::string& word) {
      return std::ranges::any_of(starts, [&](absl::string_view start) {
        return absl::StartsWith(word, start);
      });
    });
  };
  // The parser's own errors would offer what only //sim has.
  if (!has_word({"fuzz", "replay", "shrink", "merge", "help", "--help"}))
    return Refuse(
        "no such command: expected fuzz, replay, shrink, merge or help");
  const bool names_file = std::ranges::any_of(arguments, [](const auto& word) {
    return absl::EndsWith(word, ".textproto") && word[0] != '-';
  });
  if (has_word({"replay", "shrink"}) && !has_word({"--help"}) &&
      (names_file || has_word({"--seed"}) == has_word({"--tape"})))
    return Refuse("pass either --seed=N or --tape=FILE");
  if (has_word({"--mutant"}) && sim::AllMutants().empty())
    return Refuse(
        "--mutant: this build has no mutants; use node/sim/mutants/build.py");
  absl::StatusOr<sim::Flags> flags = sim::ParseFlags(arguments);
  if (!flags.ok()) return Refuse(flags.status().message());
  flags->all_modes = false;  // That is what a seed does anyway.
  sim::PlantMutant(flags->run.mutant);
  if (flags->command == "help") return absl::PrintF("%s", kUsage) < 0 ? 2 : 0;
  if (flags->command == "merge") return sim::MergeShards(*flags);
  if (flags->command == "fuzz") return Commands(*flags).Fuzz();
  if ((flags->command != "replay" && flags->command != "shrink") ||
      !flags->files.empty())
    return Refuse(
        "this simulator has no such command, and runs no scenario; see `help`");
  sim::Answers answers;
  if (const absl::Status loaded = answers.Load(*flags); !loaded.ok())
    return Refuse(loaded.message());
  for (const auto& [about, answer] : answers.tape()) {
    using enum sim::Decision;
    if (about.decision != kClusterSetting && about.decision != kClusterClient &&
        about.decision != kClusterAction)
      return Refuse(answers.name() +
                    " holds decisions of //sim; run it with that simulator");
  }
  return flags->command == "replay" ? Commands(*flags).Replay(answers)
                                    : Commands(*flags).Shrink(answers);
}

}  // namespace
}  // namespace distdb::node_sim

int main(int argc, char** argv) {
  using namespace distdb;
  sim::NoteProgram(argv[0]);
  sim::SetTier({"//node/sim", node_sim::ActNames(), node_sim::AllChecked()});
  // Paths are relative to where the command was typed, also under `bazel run`.
  const char* const typed_in = std::getenv("BUILD_WORKING_DIRECTORY");
  if (typed_in != nullptr && chdir(typed_in) != 0)
    return node_sim::Refuse(
        absl::StrCat(typed_in, ": cannot change to this directory"));
  const int code = node_sim::Main({argv + 1, argv + argc});
  return std::fflush(stdout) == 0
             ? code
             : node_sim::Refuse("standard output: write failed");
}
