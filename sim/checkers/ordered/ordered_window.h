// InitialLogBound in protocol 2 of mode ordered, as the invariants that imply it. W is the window.
//
//   Accept  Beyond what is committed or starts its view, a voter accepts index i only if 2f + 1
//           voters are faulty or have had a commit index of i - W on disk.
//   Vouch   Before a view is installed, some node has committed all but W entries of its log.
//   Begin   So has each node that installs it.
//
// And no node enters a view beyond the last of its configuration.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_ORDERED_WINDOW_H_
#define DISTDB_SIM_CHECKERS_ORDERED_ORDERED_WINDOW_H_

#include <array>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class OrderedWindow final : public StateChecker {
 public:
  using StateChecker::StateChecker;

  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;

 private:
  ordered::Index committed_ = 0;  // At any node.
  std::array<ordered::Index, kNodesMax> durable_ = {};
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_ORDERED_WINDOW_H_
