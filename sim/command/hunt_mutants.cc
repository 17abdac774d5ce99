#include "sim/command/hunt_mutants.h"

#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/modes.h"
#include "sim/command/interrupt.h"
#include "sim/command/program.h"
#include "sim/mutants/registry.h"
#include "sim/observe/verdict.h"
#include "sim/run/run.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kSeedsDefault = 10'000;

// The first property that the seed violates with the mutant. A seed that also fails without the
// mutant says nothing about it.
std::optional<Property> KillingProperty(uint64_t seed, const MutantInfo& mutant,
                                        RunOptions options) {
  PlantMutant(mutant.name);
  const std::optional<Violation> violation = RunSeed(seed, options).violation;
  if (!violation.has_value()) return std::nullopt;
  PlantMutant("");
  options.mutant.clear();
  if (!RunSeed(seed, options).violation.has_value()) return violation->property;
  absl::FPrintF(
      stderr,
      "sim: mutants: --seed=%d%s fails without a mutant, and is skipped\n",
      seed, PrintOptions(options));
  return std::nullopt;
}

// Returns whether it was found. Interrupted, it tells how far it came.
bool Hunt(const MutantInfo& mutant, const Flags& flags) {
  DISTDB_CHECK(FindProperty(mutant.property).has_value(),
               "a mutant declares a property that is checked");
  const RunOptions options = OptionsFor(mutant, flags.run);
  const uint64_t seeds_max = flags.seeds.value_or(kSeedsDefault);
  if (!mutant.elusive.empty()) {
    absl::FPrintF(stderr, "sim: mutants: generated runs seldom expose %s: %s\n",
                  mutant.name, mutant.elusive);
  }
  const std::clock_t start = std::clock();
  uint64_t seeds = 0;
  uint64_t seed = 0;
  std::optional<Property> killer;
  // Its own seed comes first, if it is one of them, and then all in turn.
  const uint64_t own = mutant.seed - flags.first_seed;
  const bool has_own = mutant.seed >= flags.first_seed && own < seeds_max;
  for (uint64_t next = 0;
       !killer.has_value() && next < seeds_max && !IsInterrupted();) {
    const bool is_own = has_own && seeds == 0;
    seed = flags.first_seed + (is_own ? own : next++);
    killer = KillingProperty(seed, mutant, options);
    ++seeds;
  }
  const double seconds =
      static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  const bool found = killer.has_value();
  absl::PrintF("mutant=%s property=%s seeds=%d core_seconds=%.2f found=%s\n",
               mutant.name, mutant.property, seeds, seconds,
               found ? absl::StrCat("yes seed=", seed,
                                    " killed_by=", PropertyName(*killer))
                     : "no");
  std::fflush(stdout);
  if (found && !flags.run.mutant.empty()) {
    absl::FPrintF(stderr, "To shrink the run that killed it:\n  %s\n",
                  CommandLine(absl::StrCat("shrink --seed=", seed,
                                           PrintOptions(options))));
  }
  if (found && has_own && seed != mutant.seed) {
    std::fprintf(stderr,
                 "sim: mutants: the seed of %s is stale; seed %" PRIu64
                 " kills the mutant\n",
                 std::string(mutant.name).c_str(), seed);
  }
  return found;
}

}  // namespace

RunOptions OptionsFor(const MutantInfo& mutant, RunOptions options) {
  const ModeRow* mode = FindMode(mutant.mode);
  if (mode != nullptr && !options.mode.has_value()) options.mode = mode->mode;
  const auto needs = [&](absl::string_view word) {
    return absl::StrContains(mutant.needs, word);
  };
  options.changes |= needs("changes");
  options.etcd |= needs("etcd");
  options.grants |= needs("grants");
  options.overload |= needs("overload");
  options.patient |= needs("patient");
  return options;
}

int HuntMutants(const Flags& flags) {
  if (AllMutants().empty()) {
    std::fprintf(stderr, "sim: mutants: %s\n", MutantNames().c_str());
    return 2;
  }
  CatchInterrupts();
  int hunted = 0;
  int found = 0;
  for (const MutantInfo& mutant : AllMutants()) {
    if (IsInterrupted()) break;
    if (!flags.run.mutant.empty() && flags.run.mutant != mutant.name) {
      continue;
    }
    if (flags.run.mutant.empty() && !mutant.elusive.empty()) {
      std::printf(
          "mutant=%s property=%s skipped: generated runs seldom expose it\n",
          std::string(mutant.name).c_str(),
          std::string(mutant.property).c_str());
      continue;
    }
    ++hunted;
    if (Hunt(mutant, flags)) ++found;
  }
  if (IsInterrupted()) {
    std::fprintf(stderr,
                 "sim: mutants: interrupted: the search for the last mutant is "
                 "incomplete\n");
  }
  std::printf("mutants=%d found=%d\n", hunted, found);
  return found == hunted ? 0 : 1;
}

}  // namespace distdb::sim
