#include "sim/command/compare_mutants.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/base/types.h"
#include "sim/command/hunt_mutants.h"
#include "sim/command/interrupt.h"
#include "sim/mutants/registry.h"
#include "sim/plan/run_options.h"
#include "sim/run/run.h"

namespace distdb::sim {
namespace {

constexpr int kTries = 5;
// A seed is in one search only.
constexpr uint64_t kSeedsOfTry = 1'000'000;
constexpr char kCorpus[] = "testdata/fuzz";

struct Search {
  // Endless: it was not found.
  double core_seconds = std::numeric_limits<double>::infinity();
  uint64_t runs = 0;

  bool found() const {
    return core_seconds < std::numeric_limits<double>::infinity();
  }
};

Search SearchSeeds(const RunOptions& options, uint64_t first_seed,
                   double seconds_max) {
  const std::clock_t start = std::clock();
  double seconds = 0;
  for (uint64_t runs = 1; seconds < seconds_max && !IsInterrupted(); ++runs) {
    const bool found =
        RunSeed(first_seed + runs - 1, options).violation.has_value();
    seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    if (found) return {seconds, runs};
  }
  return {};
}

// From the target's line about what broke.
Search ReadFailure(const std::string& line) {
  Search search;
  for (const absl::string_view word : absl::StrSplit(line, ' ')) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(word, absl::MaxSplits('=', 1));
    if (parts.first == "runs") {
      (void)absl::SimpleAtoi(parts.second, &search.runs);
    } else if (parts.first == "core_seconds") {
      (void)absl::SimpleAtod(parts.second, &search.core_seconds);
    }
  }
  return search;
}

// libFuzzer begins with the corpus, and keeps what it finds in a folder of its
// own.
Search SearchBytes(const std::string& fuzzer, const RunOptions& options,
                   int number, double seconds_max) {
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() /
      absl::StrCat("distdb-compare-", getpid());
  std::filesystem::create_directory(folder);
  const std::string command = absl::StrFormat(
      "ulimit -t %.0f; exec '%s'%s -seed=%d -len_control=0 "
      "-artifact_prefix='%s/' '%s' %s 2>&1",
      std::ceil(seconds_max), fuzzer, PrintOptions(options), number,
      folder.string(), folder.string(), kCorpus);
  Search search;
  std::FILE* output = popen(command.c_str(), "r");
  std::array<char, 4096> line;
  while (output != nullptr &&
         std::fgets(line.data(), line.size(), output) != nullptr) {
    if (std::string(line.data()).starts_with("FAIL ")) {
      search = ReadFailure(line.data());
    }
  }
  if (output != nullptr) pclose(output);
  std::filesystem::remove_all(folder);
  return search.core_seconds <= seconds_max ? search : Search();
}

// One column of the table.
struct Way {
  std::string name;
  Schedule schedule = Schedule::kSwarm;
  bool is_fuzzer = false;
  int found = 0;
  double core_seconds = 0;  // Of all medians; of what was not found, the limit.
};

Search Median(const Way& way, const Flags& flags, const RunOptions& options,
              double seconds_max) {
  std::vector<Search> searches;
  int missed = 0;
  for (int i = 0; i < kTries && !IsInterrupted(); ++i) {
    // What most searches miss, the median does.
    if (missed > kTries / 2) return {};
    const uint64_t first_seed =
        flags.first_seed + static_cast<uint64_t>(i) * kSeedsOfTry;
    searches.push_back(
        way.is_fuzzer ? SearchBytes(flags.fuzzer, options, i + 1, seconds_max)
                      : SearchSeeds(options, first_seed, seconds_max));
    if (!searches.back().found()) ++missed;
  }
  if (IsInterrupted()) return {};
  std::sort(searches.begin(), searches.end(),
            [](const Search& a, const Search& b) {
              return a.core_seconds < b.core_seconds;
            });
  return searches[kTries / 2];
}

void PrintRow(const std::string& first, const std::vector<std::string>& cells) {
  std::string row = absl::StrCat("| ", first, " |");
  for (const std::string& cell : cells) absl::StrAppend(&row, " ", cell, " |");
  std::printf("%s\n", row.c_str());
  std::fflush(stdout);
}

void CompareFor(const MutantInfo& mutant, const Flags& flags,
                double seconds_max, std::vector<Way>& ways) {
  std::vector<std::string> cells;
  for (Way& way : ways) {
    RunOptions options = OptionsFor(mutant, flags.run);
    options.mutant = std::string(mutant.name);
    options.schedule = way.schedule;
    PlantMutant(mutant.name);
    const Search median = Median(way, flags, options, seconds_max);
    way.core_seconds += std::min(median.core_seconds, seconds_max);
    if (median.found()) ++way.found;
    cells.push_back(
        median.found()
            ? absl::StrFormat("%.3f s, %d", median.core_seconds, median.runs)
            : "–");
  }
  PrintRow(std::string(mutant.name), cells);
}

int Refuse(const std::string& why) {
  std::fprintf(stderr, "sim: mutants: %s\n", why.c_str());
  return 2;
}

}  // namespace

int CompareSchedules(const Flags& flags) {
  if (AllMutants().empty()) return Refuse(MutantNames());
  std::vector<Way> ways = {{.name = "random", .schedule = Schedule::kRandom},
                           {.name = "swarm", .schedule = Schedule::kSwarm},
                           {.name = "PCT", .schedule = Schedule::kPct}};
  if (!flags.fuzzer.empty()) {
    if (access(flags.fuzzer.c_str(), X_OK) != 0) {
      return Refuse(absl::StrCat("--fuzzer=", flags.fuzzer,
                                 ": not found, or not executable"));
    }
    if (!std::filesystem::is_directory(kCorpus)) {
      return Refuse(absl::StrCat(
          "--fuzzer: the corpus ", kCorpus,
          " was not found; run this from the root of the repository"));
    }
    ways.push_back({.name = "libFuzzer", .is_fuzzer = true});
  }
  const double seconds_max =
      static_cast<double>(flags.time.value_or(2 * kSecond)) / kSecond;
  CatchInterrupts();
  std::vector<std::string> names;
  for (const Way& way : ways) names.push_back(way.name);
  PrintRow("mutant", names);
  PrintRow("---", std::vector<std::string>(ways.size(), "---"));
  for (const MutantInfo& mutant : AllMutants()) {
    if (IsInterrupted()) break;
    if (flags.run.mutant.empty() || flags.run.mutant == mutant.name) {
      CompareFor(mutant, flags, seconds_max, ways);
    }
  }
  std::vector<std::string> found;
  std::vector<std::string> seconds;
  for (const Way& way : ways) {
    found.push_back(absl::StrCat(way.found));
    seconds.push_back(absl::StrFormat("%.1f s", way.core_seconds));
  }
  PrintRow("found", found);
  PrintRow("total time", seconds);
  return IsInterrupted() ? 1 : 0;
}

}  // namespace distdb::sim
