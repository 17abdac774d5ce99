// RareSteps: finds the steps of replicas at which both simulators aim their faults.
//
// The shape of a step consists of the kinds of its event, records and messages, and of whether it
// transfers state or discards a part of the log. A node's first three steps of each shape are
// rare. So a step of a view change gets as many faults as the thousands that commit writes, and no
// protocol has to list its phases.

#ifndef DISTDB_SIM_OBSERVE_RARE_STEPS_H_
#define DISTDB_SIM_OBSERVE_RARE_STEPS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"

namespace distdb::sim {

struct RareStep {
  // Each aim selects about `weight` in `among` steps, and the same ones at all nodes.
  bool IsSelectedBy(uint64_t aim, uint64_t among = 256) const;

  uint64_t id =
      0;  // A hash of its shape, and of how often the node has had that.
  uint64_t weight =
      1;  // It is higher if the step changes what a restart finds.
};

class RareSteps {
 public:
  // To be called after each step. One that neither sends nor stores anything is never rare.
  std::optional<RareStep> Note(NodeId node, const Event& event,
                               const Effects& effects);

 private:
  std::map<std::pair<NodeId, uint64_t>, uint64_t>
      counts_;  // By node and shape.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_RARE_STEPS_H_
