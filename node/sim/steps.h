// Shows a checker each step of each replica in the program. The linker's --wrap puts it between
// the node and Replica::Step.

#ifndef DISTDB_NODE_SIM_STEPS_H_
#define DISTDB_NODE_SIM_STEPS_H_

#include "core/effects.h"
#include "core/event.h"
#include "core/replica.h"

namespace distdb::node_sim {

// Both are called in the process that owns the replica.
class StepObserver {
 public:
  virtual ~StepObserver() = default;
  virtual void BeforeStep(const Replica& replica, const Event& event) = 0;
  virtual void AfterStep(const Effects& effects) = 0;
};

// It replaces the one before. Null: none.
void ObserveSteps(StepObserver* observer);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_STEPS_H_
