// RepairWatch: says what one process may do because it waits for the repair of a stored value.
//
// A node that gives up on the repair sets Effects::differs, as it does when its state has diverged.
// The simulator excuses that only where the node cannot go on otherwise, and the cluster can do
// without its log. All times are by the node's own clock.

#ifndef DISTDB_SIM_WORLD_REPAIR_WATCH_H_
#define DISTDB_SIM_WORLD_REPAIR_WATCH_H_

#include <algorithm>
#include <array>
#include <cstdint>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/replica/apply_loop.h"

namespace distdb::sim {

class RepairWatch {
 public:
  void NoteStep(Time now, const Effects& effects, bool awaits_repair) {
    if (effects.restored.has_value()) applied_ = effects.restored->position;
    if (!effects.delivered.empty())
      applied_ = effects.delivered.back().position;
    since_ = awaits_repair ? std::min(since_, now) : kNever;
  }
  void NoteMarks(const PeerClock& told) {
    if (told.states.empty()) return;
    uint64_t& applied = applied_by_[told.peer.value()];
    applied = std::max(applied, told.states.front().position);
  }

  // Every copy of the value may be damaged.
  bool MayExit(Time now) const {
    return since_ <= now - ApplyLoop::kRepairPatience;
  }
  // Whether it may discard its log, and recover by state transfer. `up` has the node itself and
  // those to which it has a link.
  bool MayDiscardLog(Time now, NodeSet voters, NodeSet up) const {
    const NodeSet ahead = voters.Where(
        [this](NodeId voter) { return applied_by_[voter.value()] > applied_; });
    return since_ <= now - ApplyLoop::kRepairOverdue &&
           (voters & up) == voters && ahead.size() > voters.size() / 2;
  }

 private:
  Time since_ = kNever;
  uint64_t applied_ = 0;  // The index of the last entry that it has applied.
  std::array<uint64_t, kNodesMax> applied_by_{};  // The same of each peer.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_REPAIR_WATCH_H_
