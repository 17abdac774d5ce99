#include "sim/run/run.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "sim/observe/run_hash.h"
#include "sim/plan/draw_plan.h"
#include "sim/run/suite.h"
#include "sim/schedules/driver_of_seed.h"
#include "sim/world/world.h"

namespace distdb::sim {
namespace {

class ReplicasOf final : public Replicas {
 public:
  explicit ReplicasOf(const World* world) : world_(*world) {}
  const Replica* replica(NodeId node) const override {
    return world_.replica(node);
  }

 private:
  const World& world_;
};

RunResult RunWorld(const Plan& plan, Chooser* chooser,
                   absl::Span<Observer* const> observers) {
  const Declaration* const declared = DeclarationOf(plan.config.mode);
  if (declared != nullptr && declared->begin_run != nullptr)
    declared->begin_run({plan.node_seed, plan.liars});
  Verdict verdict;
  World world(plan, chooser, &verdict);
  RunHash hash;
  world.AddObserver(&hash);
  CheckerSuite checkers(plan, &world, &verdict);
  const ReplicasOf replicas(&world);
  for (Observer* observer : observers) {
    world.AddObserver(observer);
    observer->OnBegin(replicas);
  }
  world.Run();
  for (Observer* observer : observers) observer->OnEnd();
  std::optional<Outputs> outputs;
  if (const Decisions* const counted = checkers.decisions())
    outputs = Outputs{counted->decisions(), counted->replies()};
  return {.mode = plan.config.mode,
          .nodes = plan.nodes(),
          .events = world.events(),
          .hash = hash.Hex(),
          .end = world.now(),
          .violation = verdict.violation(),
          .faults = world.faults(),
          .excused = checkers.excused(),
          .gave_up = verdict.gave_up(),
          .checked = CheckedProperties(plan),
          .fired = world.fired(),
          .outputs = outputs};
}

}  // namespace

std::string ResultWord(const RunResult& run) {
  if (!run.violation.has_value()) return "held";
  return absl::StrCat("violated:", PropertyName(run.violation->property));
}

RunResult RunPlan(const Plan& plan, Driver* driver,
                  absl::Span<Observer* const> observers, Tape* record) {
  Chooser chooser(driver, record);
  return RunWorld(plan, &chooser, observers);
}

Plan PlanOfDriver(Driver* driver, const RunOptions& options) {
  Chooser chooser(driver);
  return DrawPlan(chooser, options);
}

RunResult RunDriver(Driver* driver, const RunOptions& options,
                    absl::Span<Observer* const> observers, Tape* record) {
  Chooser chooser(driver, record);
  const Plan plan = DrawPlan(chooser, options);
  return RunWorld(plan, &chooser, observers);
}

Plan PlanOfSeed(uint64_t seed, const RunOptions& options) {
  return PlanOfDriver(DriverOfSeed(seed, options).get(), options);
}

RunResult RunSeed(uint64_t seed, const RunOptions& options,
                  absl::Span<Observer* const> observers) {
  return RunDriver(DriverOfSeed(seed, options).get(), options, observers);
}

}  // namespace distdb::sim
