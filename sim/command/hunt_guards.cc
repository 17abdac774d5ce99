#include "sim/command/hunt_guards.h"

#include <sys/resource.h>
#include <sys/time.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <iterator>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "net/codec/text_file.h"
#include "sim/mutants/registry.h"
#include "sim/run/run.h"
#include "sim/run/workers.h"
#include "sim/run/write_file.h"

namespace distdb::sim {
namespace {

constexpr Duration kDefaultTime = 25 * kSecond;
// Without its guard a loop may never end, and take all memory meanwhile.
constexpr int kRunSecondsMax = 10;
constexpr rlim_t kMemoryMax = rlim_t{4} << 30;

Duration CpuTime() { return std::clock() * (kSecond / CLOCKS_PER_SEC); }

// Which runs reach a guard.
enum class Subject : uint8_t {
  kOrdered,
  kRaft,
  kMembership,
  kBracha,
  kStore,
  kService
};
constexpr Subject kSubjects[] = {Subject::kOrdered,    Subject::kRaft,
                                 Subject::kMembership, Subject::kBracha,
                                 Subject::kStore,      Subject::kService};

Subject SubjectOf(const MutantInfo& guard) {
  static constexpr std::pair<absl::string_view, Subject> kFolders[] = {
      {"core/ordered/", Subject::kOrdered},
      {"core/raft/", Subject::kRaft},
      {"core/bracha/", Subject::kBracha},
      {"core/transfer/", Subject::kBracha},
      {"core/apply/", Subject::kStore},
      {"core/store/", Subject::kStore},
      {"core/service/", Subject::kService}};
  for (const auto& [folder, subject] : kFolders) {
    if (absl::StartsWith(guard.name, folder)) return subject;
  }
  return Subject::kMembership;
}

// Code that several modes share runs in each by turns.
RunOptions OptionsOf(Subject subject, uint64_t seed, RunOptions options) {
  static constexpr Mode kOfStore[] = {Mode::kRaft, Mode::kOrdered, Mode::kRaft,
                                      Mode::kBracha};
  const bool is_odd = seed % 2 == 1;
  switch (subject) {
    case Subject::kOrdered:
    case Subject::kRaft:
      options.mode = subject == Subject::kRaft ? Mode::kRaft : Mode::kOrdered;
      options.changes = is_odd;
      break;
    case Subject::kMembership:
      options.mode = is_odd ? Mode::kRaft : Mode::kOrdered;
      options.changes = true;
      break;
    case Subject::kBracha:
      options.mode = Mode::kBracha;
      break;
    case Subject::kStore:
      options.mode = kOfStore[seed % std::size(kOfStore)];
      options.grants = options.mode == Mode::kOrdered;
      break;
    case Subject::kService:
      options.mode = seed % 4 == 3 ? Mode::kOrdered : Mode::kRaft;
      options.etcd = true;
      break;
  }
  return options;
}

// By description: whether the guard is left out, or else known to be missed.
using Survivors = std::map<std::string, bool>;

absl::StatusOr<Survivors> ReadSurvivors(const std::string& path) {
  Survivors survivors;
  if (path.empty()) return survivors;
  const absl::StatusOr<std::string> bytes = ReadWholeFile(path);
  if (!bytes.ok()) return bytes.status();
  const absl::StatusOr<std::string> text = DecodeText(path, *bytes);
  if (!text.ok()) return text.status();
  bool is_left_out = false;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(*text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    const auto is_it = [&](const MutantInfo& guard) {
      return guard.what == line;
    };
    if (absl::StartsWith(line, "harmless: ") ||
        absl::StartsWith(line, "unsimulated: ") ||
        absl::StartsWith(line, "tested: ") ||
        absl::StartsWith(line, "missed: ")) {
      is_left_out = line[0] != 'm';
    } else if (absl::c_any_of(GuardMutants(), is_it)) {
      survivors[std::string(line)] |= is_left_out;
    } else if (!line.empty() && line[0] != '#') {
      return absl::InvalidArgumentError(
          absl::StrCat(path, ":", number,
                       ": core has no such guard; update or delete the line"));
    }
  }
  return survivors;
}

class GuardHunt {
 public:
  GuardHunt(const Flags& flags, std::vector<const MutantInfo*> guards)
      : flags_(flags), guards_(std::move(guards)), runs_(guards_.size()) {}

  // Returns false if a seed fails with all guards on.
  bool RunBaseline(Subject subject) {
    if (absl::c_none_of(guards_, [&](const MutantInfo* each) {
          return SubjectOf(*each) == subject;
        }))
      return true;
    absl::FPrintF(stderr, "running %.1f s of seeds with all guards enabled\n",
                  static_cast<double>(budget_) / kSecond);
    const Duration start = CpuTime();
    for (uint64_t seed = flags_.first_seed; CpuTime() - start < budget_;
         ++seed) {
      for (const MutantInfo* guard : guards_)
        guard->guard->Set(GuardSite::State::kWatched);
      RunOptions options = OptionsOf(subject, seed, flags_.run);
      options.mutant.clear();
      const Duration before = CpuTime();
      if (RunSeed(seed, options).violation.has_value()) {
        absl::FPrintF(stderr,
                      "sim: mutants: --seed=%d%s fails with all guards "
                      "enabled, and is skipped\n",
                      seed, PrintOptions(options));
        is_clean_ = false;
        continue;
      }
      const Run run{seed, before - start, CpuTime() - before};
      for (size_t i = 0; i < guards_.size(); ++i) {
        if (SubjectOf(*guards_[i]) == subject &&
            guards_[i]->guard->state() == GuardSite::State::kHasRefused)
          runs_[i].push_back(run);
      }
    }
    return is_clean_;
  }

  // Runs in a worker. The report's cause says what became of the guard.
  SeedReport Hunt(uint64_t index) const {
    const rlimit memory{kMemoryMax, kMemoryMax};
    setrlimit(RLIMIT_DATA, &memory);
    const MutantInfo& guard = *guards_[index];
    PlantMutant(guard.name);
    SeedReport report{.seed = index};
    std::string outcome;
    Duration extra = 0;  // What the runs take longer without the guard.
    uint64_t tried = 0;
    for (const Run& run : runs_[index]) {
      if (run.begins + extra >= budget_ || tried == flags_.seeds) break;
      ++tried;
      const itimerval limit{.it_value = {.tv_sec = kRunSecondsMax}};
      setitimer(ITIMER_VIRTUAL, &limit, nullptr);
      RunOptions options = OptionsOf(SubjectOf(guard), run.seed, flags_.run);
      options.mutant.clear();
      const Duration before = CpuTime();
      const RunResult result = RunSeed(run.seed, options);
      extra += CpuTime() - before - run.takes;
      if (!result.violation.has_value()) continue;
      report.failed = true;
      report.property = result.violation->property;
      outcome = absl::StrFormat(
          " core_seconds=%.2f --seed=%d%s",
          static_cast<double>(run.begins + run.takes + extra) / kSecond,
          run.seed, PrintOptions(options));
      break;
    }
    if (!report.failed)
      outcome =
          absl::StrCat(" refused_in=", runs_[index].size(), " tried=", tried);
    outcome.copy(report.cause.data(), report.cause.size() - 1);
    return report;
  }

 private:
  struct Run {
    uint64_t seed = 0;
    Duration begins = 0;
    Duration takes = 0;
  };

  const Flags& flags_;
  const Duration budget_ = flags_.time.value_or(kDefaultTime);
  const std::vector<const MutantInfo*> guards_;
  std::vector<std::vector<Run>> runs_;  // By guard: those in which it refuses.
  bool is_clean_ = true;
};

}  // namespace

int HuntGuards(const Flags& flags) {
  const absl::StatusOr<Survivors> survivors = ReadSurvivors(flags.survivors);
  if (!survivors.ok()) {
    absl::FPrintF(stderr, "sim: --survivors: %s\n",
                  survivors.status().message());
    return 2;
  }
  std::vector<const MutantInfo*> guards;
  for (const MutantInfo& guard : GuardMutants()) {
    const auto listed = survivors->find(std::string(guard.what));
    const bool is_left_out = listed != survivors->end() && listed->second;
    if (flags.run.mutant.empty() ? !is_left_out
                                 : flags.run.mutant == guard.name)
      guards.push_back(&guard);
  }
  if (guards.empty()) {
    absl::FPrintF(stderr,
                  "sim: --guards: no guard is left to disable; omit --mutant, "
                  "or set it to a guard's FILE:LINE:COLUMN\n");
    return 2;
  }
  PlantMutant("");
  GuardHunt hunt(flags, guards);
  bool is_expected = true;
  for (const Subject subject : kSubjects)
    is_expected &= hunt.RunBaseline(subject);
  const int jobs = flags.jobs.value_or(
      static_cast<int>(std::max(std::thread::hardware_concurrency(), 1u)));
  Workers workers(0, guards.size(), jobs,
                  [&](uint64_t index) { return hunt.Hunt(index); });
  size_t found = 0;
  while (!workers.done()) {
    std::vector<SeedReport> reports;
    workers.Collect(/*milliseconds=*/1000, reports);
    for (const SeedReport& report : reports) {
      const MutantInfo& guard = *guards[report.seed];
      if (report.failed) ++found;
      is_expected &=
          report.failed || survivors->contains(std::string(guard.what));
      absl::PrintF("mutant=%s found=%s%s\n  %s\n", guard.name,
                   report.failed ? PropertyName(report.property) : "no",
                   report.cause.data(), guard.what);
    }
    std::fflush(stdout);
  }
  absl::PrintF("guards=%d left_out=%d found=%d survived=%d\n",
               GuardMutants().size(), GuardMutants().size() - guards.size(),
               found, guards.size() - found);
  return is_expected ? 0 : 1;
}

}  // namespace distdb::sim
