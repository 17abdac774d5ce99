// The parts of DrawPlan by theme, and what they share. Included by draw_*.cc
// only.

#ifndef DISTDB_SIM_PLAN_DRAW_FAULTS_H_
#define DISTDB_SIM_PLAN_DRAW_FAULTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/modes.h"
#include "sim/choice/choice.h"
#include "sim/plan/plan.h"
#include "sim/plan/run_options.h"

namespace distdb::sim {

// A plan that is being drawn, and ways to ask for its parts.
struct Drawer {
  uint64_t Choose(Decision decision, uint64_t n, uint64_t occurrence = 0) {
    return chooser.Choose({.decision = decision, .occurrence = occurrence}, n);
  }
  uint64_t ChooseFor(Decision decision, NodeId node, uint64_t n,
                     uint64_t occurrence = 0) {
    return chooser.Choose(
        {.decision = decision, .from = node, .occurrence = occurrence}, n);
  }
  // One of the values; the first is the calm one.
  template <size_t N>
  int64_t OneOf(Decision decision, const int64_t (&values)[N]) {
    return values[Choose(decision, N)];
  }
  Duration TimeBelow(Decision decision, uint64_t occurrence, Duration end) {
    return static_cast<Duration>(
        Choose(decision, static_cast<uint64_t>(end), occurrence));
  }
  NodeId AnyNode(Decision decision, uint64_t occurrence) {
    return NodeId(static_cast<uint32_t>(
        Choose(decision, static_cast<uint64_t>(plan.nodes()), occurrence)));
  }
  void Act(Duration at, ActionBody body) {
    plan.actions.push_back({{.at = Time(at), .after = {}}, std::move(body)});
  }
  // What befalls a node for a while, at most twice; off in half of the seeds.
  template <typename Fault>
  void ActForAWhile(Decision how_often, Decision which, Decision when,
                    Decision how_long) {
    const uint64_t count = Choose(how_often, 4);
    for (uint64_t i = 0; i + 1 < count; ++i) {
      const NodeId node = AnyNode(which, i);
      const Duration at = TimeBelow(when, i, active);
      const Duration length = TimeBelow(how_long, i, active);
      if (plan.liars.Contains(node)) continue;
      Act(at, Fault{.node = node, .begins = true});
      Act(at + length, Fault{.node = node, .begins = false});
    }
  }
  // Whether the mode has a leader. What befalls only those is drawn only then.
  bool HasLeader() const {
    return (RowOf(plan.config.mode).commands & kMayTransact) != 0;
  }
  NodeSet All() const { return NodeSet::FirstN(plan.nodes()); }
  // `count` different members of `from`.
  NodeSet Pick(Decision decision, NodeSet from, uint64_t count);

  Chooser& chooser;
  Plan plan = {};
  // When the faults end.
  Duration active = 0;
  // Little fails but what befalls leaders.
  bool is_quiet = false;
  // The run has a held link in place of most other faults.
  bool holds_link = false;
  // False where --liars fixes how many nodes are Byzantine.
  bool may_add_byzantine = false;
};

// In some seeds, replaces the plan by a complete one of the same mode with Plan::overload.
// Returns whether it has.
bool DrawOverload(Drawer& draw, const RunOptions& options);
// The same with Attack::kPatient.
bool DrawPatient(Drawer& draw, const RunOptions& options);
// The same with suspensions, outages and wrong clocks.
bool DrawTimeFaults(Drawer& draw, const RunOptions& options);
// The whole plan of a mode with a Declaration.
void DrawDeclared(Drawer& draw, const RunOptions& options);
// Isolates `node` from `at` on. What it was sent during the two timeouts before then reaches it
// at `again`, before the partition ends: once more, or with `copies` false for the first time.
struct LateMessages {
  NodeId node;
  Duration timeout = 0;
  Duration at = 0;
  Duration again = 0;
  Duration end = 0;
  bool copies = true;
};
void IsolateWithLateMessages(Drawer& draw, const LateMessages& late);
// That, in some seeds of the other modes. Returns the node.
std::optional<NodeId> DrawLateDuplicates(Drawer& draw);
// Sets no part of the plan. A run with a held link needs so many timeouts of faults.
bool DrawWhetherLinkIsHeld(Drawer& draw, uint64_t one_in);
inline constexpr int64_t kHeldLinkTimeouts = 32;
// Replaces the faults of the network and the crashes by a held link (held_link.h) and by leader
// changes, so it comes after them. Returns the link's rule, if two nodes are correct.
std::optional<Rule> DrawHeldLink(Drawer& draw, Duration timeout);
// Which adversaries the liars play.
void DrawAdversaries(Drawer& draw);
// How much memory a node may use. Before all that depends on it.
void DrawBudgets(Drawer& draw);
// Who comes and goes. It adds numbers, so it comes after who fails and before all that is drawn
// for each node. `may_bring_liars`: nobody has said how many liars there are.
void DrawChanges(Drawer& draw, bool may_bring_liars);
// The same for modes with epochs. It may also lengthen the fault phase.
void DrawEpochChanges(Drawer& draw, bool may_bring_liars);
// When the machines of these changes start, who is cut off meanwhile, and who is asked to lead.
void DrawAroundChanges(Drawer& draw);
// Each needs what the ones before it have drawn, and `active`.
void DrawNetwork(Drawer& draw);
void DrawDisk(Drawer& draw);
void DrawCrashes(Drawer& draw);
void DrawPartitions(Drawer& draw);
void DrawFullDisks(Drawer& draw);
void DrawClocks(Drawer& draw);
void DrawClockJumps(Drawer& draw);
void DrawFalseClocks(Drawer& draw);
void DrawJoins(Drawer& draw);
void DrawLeaders(Drawer& draw);
// Returns the node that they strike, if there are any.
std::optional<NodeId> DrawPhaseFaults(Drawer& draw);
// Returns the node that falls behind again and again, if there is one.
std::optional<NodeId> DrawLaggard(Drawer& draw);
void DrawPauses(Drawer& draw);
// Of modes with a leader: the smallest limits, and faults that aim at their protocols.
void DrawCorners(Drawer& draw);
// Crashes and partitions after rare steps, and requests to free space.
void DrawAimedFaults(Drawer& draw);
// When requests run out of time; needs to know how slow all else is.
void DrawTimeOut(Drawer& draw);
void DrawKnobs(Drawer& draw);
void DrawRequests(Drawer& draw, const RunOptions& options);
// What changes in the configuration as a node starts again; after all that draws a
// part of it.
void DrawLaterLimits(Drawer& draw);

// After DrawChanges, among whose changes it puts its own.
void DrawGrants(Drawer& draw);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_DRAW_FAULTS_H_
