#include "sim/shrink/result.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "sim/mutants/registry.h"
#include "sim/narration/lanes.h"
#include "sim/plan/declaration.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"
#include "sim/scenario/write.h"
#include "sim/shrink/edit.h"
#include "sim/shrink/shrink.h"
#include "sim/shrink/trial.h"

namespace distdb::sim {
namespace {

// What it shows, in one line.
std::string IntentOf(const Scenario& scenario, const Violation& violation) {
  const MutantInfo* mutant = FindMutant(scenario.mutant);
  if (mutant == nullptr) return violation.Summary();
  return absl::StrCat("Bug: ", mutant->what, ". Then ", violation.Summary(),
                      ".");
}

// Replaces the seed's random faults by a list of those that matter, if that is short.
bool SpellOut(Scenario& scenario, Trial& trial, const ShrinkLimits& limits) {
  constexpr size_t kReadableMax = 25;
  // Its delays come from queues, which no list of faults can replace.
  if (scenario.plan.overload.IsOn()) return false;
  trial.LimitEvents(limits.events / 5);
  std::optional<Failure> listed = WriteDown(scenario);
  if (!listed.has_value() || !trial.Shows(listed->scenario)) return false;
  Shrink(listed->scenario, trial, limits.tell);
  if (CountDecisive(listed->scenario) >
      std::max(kReadableMax, CountDecisive(scenario)))
    return false;
  listed->scenario.name = scenario.name;
  scenario = std::move(listed->scenario);
  return true;
}

void ShrinkWithSeed(Scenario& scenario, Trial& trial,
                    const ShrinkLimits& limits) {
  for (const uint64_t other_seeds : {0, 3}) {
    trial.LimitEvents(limits.events * 3 / 10);
    trial.TryOtherSeeds(other_seeds);
    // The last run that showed it may have been another one.
    if (!trial.Begin(scenario)) return;
    Shrink(scenario, trial, limits.tell);
    if (SpellOut(scenario, trial, limits)) return;
  }
}

size_t DiagramLines(const Scenario& scenario) {
  Lanes lanes({.nodes = scenario.plan.nodes(),
               .liars = scenario.plan.liars,
               .mark = LocateViolation(scenario),
               .declared = DeclarationOf(scenario.plan.config.mode)},
              ValueNames(scenario.values));
  Observer* const observers[] = {&lanes};
  Simulate(scenario, observers);
  return static_cast<size_t>(std::ranges::count(lanes.Text(), '\n'));
}

bool DependsOnNodeSeed(Scenario scenario) {
  const std::string hash = Simulate(scenario).hash;
  for (int i = 0; i < 3; ++i) {
    ++scenario.plan.node_seed;
    if (Simulate(scenario).hash != hash) return true;
  }
  return false;
}

// The nodes of a declared mode make random choices of their own, such as election timeouts. No
// removal of a fault undoes a split vote, and the removal of a node changes all those choices. So
// this tries other node seeds, also with a node less, until the diagram fits on a screen.
void ShortenDiagram(Scenario& scenario, Trial& trial,
                    const ShrinkLimits& limits) {
  constexpr size_t kLinesWanted = 40;
  constexpr uint64_t kNodeSeedsMax = 500;
  size_t lines = DiagramLines(scenario);
  if (lines <= kLinesWanted || !DependsOnNodeSeed(scenario)) return;
  trial.LimitEvents(limits.events / 2);
  const auto adopt_if_shorter = [&](Scenario candidate) {
    Tidy(candidate);
    if (FaultBudget(candidate.plan.config) == 0 || !trial.Shows(candidate))
      return;
    const size_t fewer = DiagramLines(candidate);
    if (fewer >= lines) return;
    lines = fewer;
    scenario = std::move(candidate);
    limits.tell("node seed", CountDecisive(scenario));
  };
  const uint64_t first_seed = scenario.plan.node_seed;
  for (uint64_t seed = 1;
       seed <= kNodeSeedsMax && lines > kLinesWanted && !trial.is_exhausted();
       ++seed) {
    Scenario other = scenario;
    other.plan.node_seed = seed;
    for (const NodeId node : NodeSet::FirstN(other.plan.nodes()))
      adopt_if_shorter(WithoutNode(other, node));
    adopt_if_shorter(std::move(other));
  }
  if (scenario.plan.node_seed == first_seed) return;
  // The new run may need fewer faults.
  trial.LimitEvents(limits.events / 5);
  Scenario simpler = scenario;
  Shrink(simpler, trial, limits.tell);
  if (DiagramLines(simpler) <= std::max(lines, kLinesWanted))
    scenario = std::move(simpler);
}

}  // namespace

bool IsTooLong(const Scenario& scenario) {
  return scenario.plan.actions.size() > kScenarioActionsMax ||
         WriteScenario(scenario).size() > kScenarioBytesMax;
}

absl::StatusOr<Shrunk> ShrinkFailure(const Scenario& scenario,
                                     Property property,
                                     const std::string& comment,
                                     const ShrinkLimits& limits) {
  Shrunk shrunk{.scenario = scenario};
  Scenario& best = shrunk.scenario;
  best.expect = Expectations();
  best.expect.violated = property;
  Trial trial(property, limits.runs, limits.may_go_on);
  if (!trial.Begin(best)) {
    if (trial.is_exhausted()) {
      return absl::CancelledError("stopped before the first attempt");
    }
    return absl::FailedPreconditionError(absl::StrCat(
        PropertyName(property),
        " is no longer violated when the run is converted to a scenario; try "
        "another seed, or inspect the run with `replay --html=FILE`"));
  }
  if (best.seed.has_value()) {
    ShrinkWithSeed(best, trial, limits);
  } else {
    Shrink(best, trial, limits.tell);
  }
  if (DeclarationOf(best.plan.config.mode) != nullptr && !best.seed.has_value())
    ShortenDiagram(best, trial, limits);
  if (IsTooLong(best)) {
    return absl::ResourceExhaustedError(
        "stopped too early: the remaining run is too long for a scenario file, "
        "so nothing was written; allow more time");
  }
  const RunResult run = Simulate(best);
  if (scenario.intent.empty()) best.intent = IntentOf(best, *run.violation);
  shrunk.text = absl::StrCat(comment, WriteScenario(best));
  shrunk.decisive = CountDecisive(best);
  shrunk.runs = trial.runs();
  const absl::StatusOr<Scenario> again = ParseScenario("shrunk", shrunk.text);
  if (!again.ok()) return again.status();
  if (Simulate(*again).hash != run.hash) {
    return absl::InternalError(
        "the scenario file does not reproduce the shrunk run");
  }
  return shrunk;
}

}  // namespace distdb::sim
