// NotSlow: a Byzantine leader that delays the writes of more than f correct voters is deposed
// (core/ordered/pace.h). A violation is one of Liveness.
//
// After the healing it times each write that a voter gets while it waits for no other. What a write
// takes beyond twice the pace's allowance adds up, for as long as the view lasts. At three
// timeouts, the voter has had ample cause to suspect the leader.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_NOT_SLOW_H_
#define DISTDB_SIM_CHECKERS_ORDERED_NOT_SLOW_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/ordered/inspector.h"
#include "sim/checkers/checker.h"

namespace distdb::sim {

class NotSlow final : public StateChecker {
 public:
  // `usual`: the most that a round trip and an fsync take between correct nodes.
  NotSlow(const Population& population, Verdict* verdict, NodeSet byzantine,
          Duration usual)
      : StateChecker(population, verdict),
        byzantine_(byzantine),
        usual_(usual),
        nodes_(static_cast<size_t>(population.nodes)) {}

  void OnHeal(Time /*at*/) override { has_healed_ = true; }
  void OnState(Time at, NodeId id, const Event& event, const Effects& effects,
               const Replica& replica) override;

 private:
  struct Node {
    ordered::View view = 0;
    uint64_t applied_in_view = 0;
    // Each earlier view with a few entries may have doubled the allowance.
    int doublings = 0;
    std::optional<RequestId> timed;
    Time sent_at;
    Duration excess = 0;
    bool has_cause = false;
  };

  void NoteReply(Time at, Node& node, Duration timeout) const;

  const NodeSet byzantine_;
  const Duration usual_;
  std::vector<Node> nodes_;
  bool has_healed_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_NOT_SLOW_H_
