// CheckerSuite: the checkers of one run, chosen by what its mode claims.
//
// Their order decides what a run is convicted of that breaks several properties
// in the end: Totality before Validity before Convergence before Liveness, and
// PayloadsKept only where nothing else does.

#ifndef DISTDB_SIM_RUN_SUITE_H_
#define DISTDB_SIM_RUN_SUITE_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "sim/checkers/checker.h"
#include "sim/checkers/decisions.h"
#include "sim/checkers/liveness.h"
#include "sim/observe/verdict.h"
#include "sim/plan/plan.h"
#include "sim/world/world.h"

namespace distdb::sim {

class CheckerSuite {
 public:
  // Makes the checkers and hands them to `world`, before World::Run. The plan,
  // `world` and `verdict` are not owned; the suite outlives the run.
  CheckerSuite(const Plan& plan, World* world, Verdict* verdict);

  // Writes that the correct nodes had a reason to refuse for good.
  uint64_t excused() const {
    return liveness_ == nullptr ? 0 : liveness_->excused();
  }
  // Null unless the mode is declared.
  const Decisions* decisions() const { return decisions_; }

 private:
  void AddStateCheckers(const Plan& plan, World* world, Verdict* verdict);

  std::vector<std::unique_ptr<Checker>> checkers_;
  const Liveness* liveness_ = nullptr;  // Of checkers_, where it is claimed.
  const Decisions* decisions_ = nullptr;
  std::vector<std::unique_ptr<StateChecker>> state_checkers_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_RUN_SUITE_H_
