#include "sim/shrink/needed.h"

#include <cstddef>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/mutants/registry.h"
#include "sim/narration/value_names.h"
#include "sim/plan/settings.h"
#include "sim/scenario/run.h"
#include "sim/shrink/action_phrases.h"
#include "sim/shrink/departures.h"
#include "sim/shrink/edit.h"

namespace distdb::sim {
namespace {

constexpr size_t kDecisiveMax = 100;

class Search {
 public:
  Search(const Scenario& scenario, Property property)
      : scenario_(scenario), property_(property), names_(scenario.values) {}

  std::string Tell() {
    LookAtBlame();
    LookAtActions();
    const Plan& plan = scenario_.plan;
    LookAtAll(&Plan::rules);
    LookAtAll(&Plan::slow_fsyncs);
    LookAtAll(&Plan::read_failures);
    LookAtAll(&Plan::channel_delays);
    LookAtAll(&Plan::rare_strikes);
    for (size_t i = 0; i < plan.left_out.size(); ++i) {
      Scenario without = scenario_;
      without.plan.left_out.erase(without.plan.left_out.begin() +
                                  static_cast<ptrdiff_t>(i));
      if (!Breaks(without)) {
        needed_.push_back(Phrase(plan.left_out[i]));
      }
    }
    for (const NodeSetting& setting : kNodeSettings) LookAtNodes(setting);
    for (const Departure& departure :
         DeparturesOf(plan, scenario_.seed.has_value())) {
      Scenario without = scenario_;
      departure.undo(without.plan);
      if (!Breaks(without)) needed_.push_back(departure.phrase);
    }
    LookAtAttack();
    LookAtMemory();
    std::string text = blame_;
    if (needed_.empty()) {
      text += "The violation depends on no single Byzantine message or fault";
    } else {
      text += "The violation requires each of these:";
      for (const std::string& one : needed_) {
        absl::StrAppend(&text, "\n  ", one);
      }
    }
    if (operations_ > 0) {
      absl::StrAppend(
          &text, needed_.empty() ? "; it requires " : "\n  and ", operations_,
          operations_ == 1 ? " client operation" : " client operations");
    }
    return text + ".\n";
  }

 private:
  bool Breaks(const Scenario& scenario) const {
    const RunResult run = Simulate(scenario);
    return run.violation.has_value() && run.violation->property == property_;
  }

  void LookAtBlame() {
    Scenario without = scenario_;
    without.mutant.clear();
    without.plan.config.bracha.quorum_policy = bracha::QuorumPolicy::kSafe;
    const bool is_unsafe = scenario_.plan.config.bracha.quorum_policy !=
                           bracha::QuorumPolicy::kSafe;
    if (scenario_.mutant.empty() && !is_unsafe) return;
    if (Simulate(without).violation.has_value()) return;
    const MutantInfo* mutant = FindMutant(scenario_.mutant);
    blame_ = absl::StrCat(
        "All properties hold ",
        mutant != nullptr ? absl::StrCat("without the mutant ", mutant->name,
                                         " (", mutant->what, ")")
                          : "with safe quorums",
        ".\n");
  }

  void LookAtActions() {
    const std::vector<Action>& actions = scenario_.plan.actions;
    for (const std::vector<size_t>& group : GroupActions(scenario_.plan)) {
      Scenario without = scenario_;
      without.plan.actions.clear();
      for (size_t i = 0, next = 0; i < actions.size(); ++i) {
        if (next < group.size() && group[next] == i) {
          ++next;
        } else {
          without.plan.actions.push_back(actions[i]);
        }
      }
      Tidy(without);
      if (Breaks(without)) continue;
      const Action& first = actions[group[0]];
      if (std::holds_alternative<Ask>(first.body)) {
        ++operations_;
      } else {
        needed_.push_back(Phrase(first, names_));
      }
    }
  }

  template <typename T>
  void LookAtAll(std::vector<T> Plan::*part) {
    const std::vector<T>& all = scenario_.plan.*part;
    for (size_t i = 0; i < all.size(); ++i) {
      Scenario without = scenario_;
      (without.plan.*part)
          .erase((without.plan.*part).begin() + static_cast<ptrdiff_t>(i));
      if (!Breaks(without)) needed_.push_back(Phrase(all[i]));
    }
  }

  void LookAtNodes(const NodeSetting& setting) {
    const std::vector<int64_t>& all = scenario_.plan.*setting.values;
    for (size_t i = 0; i < all.size(); ++i) {
      if (all[i] == 0) continue;
      Scenario without = scenario_;
      (without.plan.*setting.values)[i] = 0;
      if (!Breaks(without)) {
        needed_.push_back(absl::StrCat(setting.phrase, "p", i));
      }
    }
  }

  void LookAtAttack() {
    if (scenario_.plan.attack == Attack::kNone) return;
    Scenario without = scenario_;
    without.plan.attack = Attack::kNone;
    if (!Breaks(without)) needed_.push_back("the scenario's `attack`");
  }

  void LookAtMemory() {
    if (!scenario_.plan.flips_memory) return;
    Scenario without = scenario_;
    without.plan.flips_memory = false;
    if (!Breaks(without)) needed_.push_back("the bit flip in memory");
  }

  const Scenario& scenario_;
  const Property property_;
  ValueNames names_;
  std::string blame_;
  std::vector<std::string> needed_;
  int operations_ = 0;
};

}  // namespace

std::string TellNeeded(const Scenario& scenario, Property property,
                       const std::string& shrink_command) {
  if (CountDecisive(scenario) > kDecisiveMax) {
    return absl::StrCat("To find the events that cause it:\n  ", shrink_command,
                        "\n");
  }
  return Search(scenario, property).Tell();
}

}  // namespace distdb::sim
