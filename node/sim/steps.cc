#include "node/sim/steps.h"

namespace distdb::node_sim {
namespace {

StepObserver* step_observer = nullptr;

}  // namespace

void ObserveSteps(StepObserver* observer) { step_observer = observer; }

// A member function takes its object as the first argument.
void RealStep(Replica* replica, const Event& event,
              Effects& effects) asm("__real_" DISTDB_STEP_SYMBOL);
void WrappedStep(Replica* replica, const Event& event,
                 Effects& effects) asm("__wrap_" DISTDB_STEP_SYMBOL);

void WrappedStep(Replica* replica, const Event& event, Effects& effects) {
  if (step_observer != nullptr) step_observer->BeforeStep(*replica, event);
  RealStep(replica, event, effects);
  if (step_observer != nullptr) step_observer->AfterStep(effects);
}

}  // namespace distdb::node_sim
