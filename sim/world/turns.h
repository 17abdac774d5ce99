// Turns: what comes up for a node that cannot take it yet waits here.
//
// A node may be paused; or it is busy, where the plan says that its steps take
// time. What comes meanwhile waits in the order in which it came. When the node
// goes on, a kTurn comes up, and the caller handles what Next returns.

#ifndef DISTDB_SIM_WORLD_TURNS_H_
#define DISTDB_SIM_WORLD_TURNS_H_

#include <deque>
#include <optional>
#include <vector>

#include "core/base/types.h"
#include "sim/world/agenda.h"
#include "sim/world/run_state.h"
#include "sim/world/traffic.h"

namespace distdb::sim {

class Turns {
 public:
  // The pointers are not owned and outlive this.
  Turns(RunState* run, const Traffic* traffic);

  // Whether anything may have to wait in this run at all.
  bool MayWait() const { return may_wait_; }
  // `entry` has come up. Returns whether it must wait; then it is kept here.
  bool MakeWait(const Agenda::Entry& entry);
  // This message arrives before all that waits at its receiver.
  void PutFirst(uint64_t place);
  // The next entry that `node` can take now, if any. Nothing more comes up once
  // a property is broken.
  std::optional<Agenda::Entry> Next(NodeId node);

  bool IsPaused(NodeId node) const { return lines_[node.value()].paused; }
  bool IsBusy(NodeId node) const { return lines_[node.value()].busy; }
  void Pause(NodeId node) { lines_[node.value()].paused = true; }
  void EndPause(NodeId node) { lines_[node.value()].paused = false; }
  // `node` has begun a step, which may keep it busy.
  void BeginStep(NodeId node) {
    if (may_wait_ && !run_.healed)
      MakeBusy(node, run_.plan.step_time[node.value()]);
  }
  // With Plan::overload, so do the bytes that the step receives or proposes.
  void Charge(NodeId node, const Event& event, const Effects& effects);
  void EndStep(NodeId node) { lines_[node.value()].busy = false; }
  // `node` goes on with what waits, unless it is busy and so will anyway.
  void GoOn(NodeId node);

 private:
  struct Line {
    bool paused = false;
    bool busy = false;  // Until a kTurn comes up.
    std::deque<Agenda::Entry> waiting;

    bool IsStopped() const { return paused || busy; }
  };

  void MakeBusy(NodeId node, Duration time);
  // Whose handling of it takes time; nobody's if nothing must wait for it.
  NodeId HandlerOf(const Agenda::Entry& entry) const;

  RunState& run_;
  const Traffic& traffic_;
  const bool may_wait_;
  std::vector<Line> lines_;  // By node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_TURNS_H_
