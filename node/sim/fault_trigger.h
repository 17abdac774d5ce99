// FaultTrigger: lets a fault wait for a rare step of a replica (sim/observe/rare_steps.h).

#ifndef DISTDB_NODE_SIM_FAULT_TRIGGER_H_
#define DISTDB_NODE_SIM_FAULT_TRIGGER_H_

#include <cstdint>
#include <list>

#include "node/sim/cluster.h"
#include "node/sim/steps.h"
#include "node/sim/story.h"
#include "sim/host/host.h"
#include "sim/observe/rare_steps.h"

namespace distdb::node_sim {

class FaultTrigger : private StepObserver {
 public:
  // All arguments outlive it.
  FaultTrigger(Cluster* cluster, host::Host* host, Story* story)
      : cluster_(*cluster), host_(*host), story_(*story) {}

  // Returns the next node to take a rare step that `aim` selects, as soon as its thread waits.
  // Returns null at the deadline, or if that node is leaving.
  Node* Await(uint64_t aim, Time deadline);

 private:
  struct Waiter {
    uint64_t aim = 0;
    const Node* node = nullptr;
  };

  void AfterStep(const Replica& replica, const Event& event,
                 const Effects& effects) override;

  Cluster& cluster_;
  host::Host& host_;
  Story& story_;
  sim::RareSteps rare_steps_;
  std::list<Waiter> waiters_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_FAULT_TRIGGER_H_
