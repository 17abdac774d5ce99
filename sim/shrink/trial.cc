#include "sim/shrink/trial.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "sim/checkers/claims.h"
#include "sim/observe/observer.h"
#include "sim/plan/changes.h"
#include "sim/plan/latency.h"
#include "sim/scenario/run.h"
#include "sim/shrink/edit.h"
#include "sim/shrink/tolerance.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kUnlimited = UINT64_MAX;

bool HasBlame(const Scenario& scenario) {
  return !scenario.mutant.empty() ||
         scenario.plan.config.bracha.quorum_policy !=
             bracha::QuorumPolicy::kSafe;
}

// Measures the longest fsync, from the healing on.
class LateFsyncs final : public Observer {
 public:
  explicit LateFsyncs(Time heal_at) : heal_at_(heal_at) {}

  bool WatchesTransmissions() const override { return false; }
  void OnFsync(Time at, NodeId node, Token /*token*/) override {
    running_since_.emplace(node, std::max(at, heal_at_));
  }
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& /*effects*/) override {
    if (std::holds_alternative<Persisted>(event) ||
        std::holds_alternative<PersistFailed>(event))
      End(at, node);
  }
  void OnCrash(Time at, NodeId node, Token /*lost_from*/) override {
    End(at, node);
  }
  Duration LongestUntil(Time end) {
    while (!running_since_.empty()) End(end, running_since_.begin()->first);
    return longest_;
  }

 private:
  void End(Time at, NodeId node) {
    if (const auto since = running_since_.extract(node))
      longest_ = std::max(longest_, at - since.mapped());
  }

  const Time heal_at_;
  std::map<NodeId, Time> running_since_;
  Duration longest_ = 0;
};

}  // namespace

Trial::Trial(Property property, uint64_t runs_max,
             std::function<bool()> may_go_on)
    : property_(property),
      runs_max_(runs_max),
      may_go_on_(std::move(may_go_on)) {}

void Trial::LimitEvents(uint64_t events) {
  events_left_ = events;
  exhausted_ = false;
}

bool Trial::Run(const Scenario& scenario, uint64_t events_max,
                RunResult& result) {
  constexpr uint64_t kEventsOfStart = 100;  // What it costs to set a run up.
  exhausted_ =
      exhausted_ || runs_ >= runs_max_ || events_left_ == 0 || !may_go_on_();
  if (exhausted_) return false;
  ++runs_;
  LateFsyncs fsyncs(scenario.plan.heal_at);
  std::vector<Observer*> observers;
  if (IsLiveness(scenario.plan, property_)) observers.push_back(&fsyncs);
  std::optional<Tolerance> tolerance;
  if (DeclarationOf(scenario.plan.config.mode) != nullptr)
    observers.push_back(&tolerance.emplace(&scenario.plan));
  if (events_max < scenario.plan.events_max) {
    Scenario shorter = scenario;
    shorter.plan.events_max = events_max;
    result = Simulate(shorter, observers);
  } else {
    result = Simulate(scenario, observers);
  }
  if (tolerance.has_value())
    last_kept_ = tolerance->Kept(IsLiveness(scenario.plan, property_));
  late_fsync_ = fsyncs.LongestUntil(result.end);
  events_left_ -= std::min(events_left_, result.events + kEventsOfStart);
  return true;
}

bool Trial::Breaks(const Scenario& scenario, uint64_t events_max,
                   RunResult& result) {
  return Run(scenario, events_max, result) && result.violation.has_value() &&
         result.violation->property == property_;
}

bool Trial::HoldsWithoutBlame(Scenario scenario, uint64_t events_max) {
  scenario.mutant.clear();
  scenario.plan.config.bracha.quorum_policy = bracha::QuorumPolicy::kSafe;
  RunResult result;
  return Run(scenario, events_max, result) &&
         (!result.violation.has_value() || result.events > events_max);
}

bool Trial::Begin(const Scenario& scenario) {
  keeps_budget_ = IsWithinBudget(scenario.plan);
  RunResult run;
  if (!Breaks(scenario, kUnlimited, run)) return false;
  shown_events_ = run.events;
  must_keep_ = last_kept_;
  if (DeclarationOf(scenario.plan.config.mode) != nullptr)
    cause_ = run.violation->where;
  if (!late_fsync_max_.has_value())
    late_fsync_max_ = std::max(late_fsync_, WriteLatency(scenario.plan));
  has_control_ = HasBlame(scenario) && HoldsWithoutBlame(scenario, kUnlimited);
  return true;
}

bool Trial::ShowsWithItsSeed(const Scenario& scenario) {
  const uint64_t events_max =
      scenario.seed.has_value() && property_ != Property::kHang
          ? shown_events_ + shown_events_ / 4 + 500
          : kUnlimited;
  RunResult run;
  if (!Breaks(scenario, events_max, run)) return false;
  if ((must_keep_ & ~last_kept_).any() ||
      cause_.value_or(run.violation->where) != run.violation->where)
    return false;
  if (IsLiveness(scenario.plan, property_) && late_fsync_ > late_fsync_max_)
    return false;
  // Only the end of a run shows whether it is live.
  if (has_control_ &&
      !HoldsWithoutBlame(scenario, IsLiveness(scenario.plan, property_)
                                       ? kUnlimited
                                       : events_max))
    return false;
  shown_events_ = run.events;
  return true;
}

bool Trial::Shows(Scenario& scenario) {
  if (FindWrongChange(scenario.plan).has_value()) return false;
  if (keeps_budget_ && !IsWithinBudget(scenario.plan)) return false;
  if (ShowsWithItsSeed(scenario)) return true;
  for (uint64_t i = 0; scenario.seed.has_value() && i < other_seeds_; ++i) {
    scenario.seed = ++last_seed_;
    if (ShowsWithItsSeed(scenario)) return true;
  }
  return false;
}

}  // namespace distdb::sim
