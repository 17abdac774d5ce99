#include "sim/scenario/run.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "sim/choice/choice.h"
#include "sim/mutants/registry.h"
#include "sim/narration/phrases.h"
#include "sim/narration/transcript.h"
#include "sim/scenario/outcome.h"
#include "sim/world/rule_table.h"

namespace distdb::sim {
namespace {

std::string Cluster(const Scenario& scenario) {
  const Plan& plan = scenario.plan;
  std::string text = absl::StrCat(plan.nodes(), " nodes, ");
  const ModeRow& mode = RowOf(plan.config.mode);
  absl::StrAppend(&text, mode.name);
  if (mode.describe != nullptr) {
    absl::StrAppend(&text, " ", mode.describe(plan.config));
  }
  if (!scenario.mutant.empty()) {
    absl::StrAppend(&text, "; mutant: ", FindMutant(scenario.mutant)->what);
  }
  if (!plan.liars.empty()) {
    absl::StrAppend(
        &text, "; ", NodeNames(plan.liars),
        plan.liars.size() == 1 ? " is Byzantine" : " are Byzantine");
  }
  return text;
}

class UsedRules final : public Observer {
 public:
  explicit UsedRules(const std::vector<Rule>* rules) : table_(rules) {}

  void OnTransmission(Time at, const Transmission& transmission,
                      const Message& message) override {
    if (transmission.fate != Fate::kSent && transmission.fate != Fate::kLost)
      return;
    used_.insert(table_.Find(at, {.from = transmission.from,
                                  .to = transmission.to,
                                  .message = message.kind,
                                  .instance = message.instance}));
  }
  bool Has(const Rule& rule) const { return used_.contains(&rule); }

 private:
  RuleTable table_;
  std::set<const Rule*> used_;
};

}  // namespace

RunResult Simulate(const Scenario& scenario,
                   absl::Span<Observer* const> observers) {
  const PlantedScope planted(scenario.mutant);
  if (scenario.seed.has_value()) {
    SeedDriver driver(*scenario.seed);
    return RunPlan(scenario.plan, &driver, observers);
  }
  // A tape without an answer is calm.
  const Tape calm;
  TapeDriver driver(&calm);
  return RunPlan(scenario.plan, &driver, observers);
}

ScenarioResult RunScenario(const Scenario& scenario,
                           absl::Span<Observer* const> observers) {
  Outcome outcome(scenario.plan.nodes());
  std::vector<Observer*> all = {&outcome};
  all.insert(all.end(), observers.begin(), observers.end());
  ScenarioResult result;
  result.run = Simulate(scenario, all);
  result.missed = outcome.Missed(scenario, result.run.violation);
  return result;
}

std::vector<std::string> UnfiredActions(const Scenario& scenario,
                                        const RunResult& run) {
  std::vector<std::string> warnings;
  if (run.violation.has_value()) return warnings;
  const std::vector<Rule>& rules = scenario.plan.rules;
  if (DeclarationOf(scenario.plan.config.mode) != nullptr && !rules.empty()) {
    UsedRules used(&rules);
    Observer* const observers[] = {&used};
    Simulate(scenario, observers);
    for (size_t i = 0; i < rules.size(); ++i) {
      if (used.Has(rules[i])) continue;
      warnings.push_back(
          absl::StrCat("rule ", i + 1,
                       " matched no message; the nodes' timing may have "
                       "changed, so this run says little about the bug"));
    }
  }
  for (size_t i = 0; i < scenario.action_places.size(); ++i) {
    if (run.fired[i]) continue;
    const std::string warning =
        absl::StrCat(scenario.action_places[i], "this action never fired; ",
                     scenario.plan.actions[i].when.after.has_value()
                         ? "check with --transcript that its condition is met "
                           "before `heal_at`"
                         : "check that its time is before `heal_at`, and after "
                           "any proposal that it quotes");
    if (warnings.empty() || warnings.back() != warning)
      warnings.push_back(warning);
  }
  return warnings;
}

std::optional<ViolationMark> LocateViolation(const Scenario& scenario) {
  ViolationLocator locator;
  Observer* const observers[] = {&locator};
  return locator.Locate(Simulate(scenario, observers).violation);
}

std::string TellScenario(const Scenario& scenario, const Focus& focus) {
  Focus told = focus.Any() ? focus : scenario.told;
  told.disks = focus.disks || scenario.told.disks;
  Transcript transcript(&scenario.plan, ValueNames(scenario.values),
                        kTranscriptLinesMax, told);
  Observer* const observers[] = {&transcript};
  const ScenarioResult result = RunScenario(scenario, observers);
  std::string text =
      absl::StrCat(scenario.name, ": ", scenario.intent, "\n",
                   Cluster(scenario), "\n\n", transcript.Text(), "\n");
  if (result.run.violation.has_value()) {
    absl::StrAppend(&text, result.run.violation->what, "\n");
  }
  for (const std::string& missed : result.missed) {
    absl::StrAppend(&text, "MISSED: ", missed, "\n");
  }
  absl::StrAppend(&text, "result=", ResultWord(result.run),
                  " expected=", result.met() ? "met" : "missed", "\n");
  return text;
}

}  // namespace distdb::sim
