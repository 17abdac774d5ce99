// How the members change, in runs that ask for it.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

#include "core/config.h"
#include "core/modes.h"
#include "sim/plan/changes.h"
#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

using What = Change::What;

constexpr uint64_t kChangesMax = 5;

// The plan keeps it if an operator could make it, and the cluster survives it.
bool Try(Drawer& draw, Duration at, const Change& change, bool brings_liar) {
  Plan plan = draw.plan;
  if (brings_liar) plan.liars.Insert(change.node);
  plan.config.nodes =
      std::max(plan.nodes(), static_cast<int>(change.node.value()) + 1);
  plan.actions.push_back({{.at = Time(at), .after = {}}, change});
  FindRolesOfChanges(plan);
  if (FindWrongChange(plan) || FindTooFaulty(plan)) return false;
  draw.plan = std::move(plan);
  return true;
}

// `occurrence`: of the decisions.
Change DrawChange(Drawer& draw, uint64_t occurrence) {
  static constexpr What kWhats[] = {
      What::kAdd,     What::kAdd,    What::kAdd,    What::kObserve,
      What::kRemove,  What::kRemove, What::kRemove, What::kRemove,
      What::kReplace, What::kReplace};
  const What what =
      kWhats[draw.Choose(Decision::kChange, std::size(kWhats), occurrence)];
  NodeId node = draw.AnyNode(Decision::kChangedNode, occurrence);
  // Who comes takes a number that has become free, or else the next one.
  const bool comes = what == What::kAdd || what == What::kObserve;
  if (comes && !draw.plan.outsiders.Contains(node) &&
      draw.plan.nodes() < kNodesMax) {
    node = NodeId(static_cast<uint32_t>(draw.plan.nodes()));
  }
  return {.what = what,
          .node = node,
          .at_once = draw.Choose(Decision::kChangeAtOnce, 2, occurrence) == 1};
}

// One in three of the machines that take a new number lies, where the cluster survives that.
bool MayLie(Drawer& draw, const Change& change, uint64_t occurrence) {
  return RowOf(draw.plan.config.mode).survives_liars &&
         static_cast<int>(change.node.value()) == draw.plan.nodes() &&
         ((draw.plan.tampers && draw.plan.liars.empty()) ||
          draw.ChooseFor(Decision::kWhoLies, change.node, 3, occurrence) == 2);
}

// In half of the changes some nodes are cut off just before, for a few elections. If the leader
// is among them, it has a list that the next one lacks.
void DrawCut(Drawer& draw, Duration at, uint64_t occurrence) {
  const NodeSet first = MembersOf(draw.plan.config);
  const uint64_t sides = (uint64_t{1} << std::min(first.size(), 8)) - 1;
  const NodeSet side(draw.Choose(Decision::kChangeCut, 2 * sides, occurrence));
  if (side.empty() || side.bits() >= sides) return;
  const Duration length =
      draw.TimeBelow(Decision::kChangeCutLength, occurrence,
                     8 * draw.plan.config.raft.election_timeout);
  draw.Act(at, Partition{.side = side});
  draw.Act(at + length, Partition{.side = side, .begins = false});
}

// An old machine counts against f anyway, so it may as well be Byzantine.
void DrawByzantineRoles(Drawer& draw) {
  constexpr uint64_t kSeeds = 1'000'000;
  Plan& plan = draw.plan;
  if (!plan.corners || plan.config.mode != Mode::kOrdered) return;
  bool has_byzantine = !plan.liars.empty();
  for (Action& action : plan.actions) {
    LoseDisk* const lost = std::get_if<LoseDisk>(&action.body);
    if (lost == nullptr || lost->how != LoseDisk::How::kNewMachine ||
        !draw.may_add_byzantine)
      continue;
    if (!plan.tampers &&
        draw.ChooseFor(Decision::kIntruder, lost->node, 3, 1) < 2)
      continue;
    lost->tamper_seed = static_cast<uint32_t>(
        draw.ChooseFor(Decision::kIntruder, lost->node, kSeeds));
    if (lost->tamper_seed != 0)
      has_byzantine = lost->old_machine_returns = true;
  }
  uint64_t number = 0;
  for (Action& action : plan.actions) {
    Change* const change = std::get_if<Change>(&action.body);
    if (change == nullptr || !has_byzantine ||
        change->how == Change::How::kDirect)
      continue;
    change->lie_seed = static_cast<uint32_t>(
        draw.Choose(Decision::kCommandLie, kSeeds, number++));
    if (change->lie_seed != 0) change->lie = Change::Lie::kRandom;
  }
}

}  // namespace

void DrawChanges(Drawer& draw, bool may_bring_liars) {
  Plan& plan = draw.plan;
  draw.may_add_byzantine = may_bring_liars;
  plan.config.members = draw.All();
  // That one link would have to end at a node that stays.
  for (LeftOut& out : plan.left_out) {
    if (out.how == LeftOut::How::kOneLink) out.how = LeftOut::How::kCutOff;
  }
  const uint64_t count = 1 + draw.Choose(Decision::kChangeCount, kChangesMax);
  const Duration share = draw.active / static_cast<Duration>(count);
  Duration at = 0;
  bool is_alone = false;  // The last one.
  for (uint64_t i = 0, made = 0; made < count && i < 4 * count; ++i) {
    Change change = DrawChange(draw, i);
    // Two commands may run at a time. More could take away all whom a new machine knows.
    change.at_once = change.at_once && is_alone;
    const Duration later = draw.TimeBelow(
        Decision::kChangeTime, i,
        change.at_once ? std::min(share, plan.config.raft.election_timeout)
                       : share);
    const bool brings_liar =
        may_bring_liars && MayLie(draw, change, i) &&
        Try(draw, at + later, change, /*brings_liar=*/true);
    if (!brings_liar && !Try(draw, at + later, change, brings_liar)) continue;
    at += later;
    is_alone = !change.at_once;
    ++made;
  }
  // Any number of observers may be faulty.
  const Roster last = LastRoster(plan);
  const NodeSet observers = last.observers & plan.Replicas();
  for (const NodeId observer : observers) {
    if (draw.ChooseFor(Decision::kWhoseClockIsFalse, observer, 2) == 1 &&
        !MembersOf(plan.config).Contains(observer)) {
      plan.false_clocks.Insert(observer);
    }
  }
  // Else the cluster would wait for all its first machines.
  if (!plan.amnesiacs.empty()) plan.config.raft.has_its_disk = true;
}

void DrawAroundChanges(Drawer& draw) {
  Plan& plan = draw.plan;
  const NodeSet first = MembersOf(plan.config);
  // The real command would wait for ever for a Byzantine learner to catch up.
  static constexpr Change::How kHows[] = {
      Change::How::kDirect, Change::How::kDirect, Change::How::kCommand,
      Change::How::kInterrupted};
  const Change::How how =
      kHows[draw.Choose(Decision::kChangeHow, std::size(kHows))];
  for (Action& action : plan.actions) {
    Change* const change = std::get_if<Change>(&action.body);
    if (change != nullptr && NewLiars(plan).empty()) change->how = how;
  }
  uint64_t number = 0;
  for (const Action& action : std::vector<Action>(plan.actions)) {
    const Change* change = std::get_if<Change>(&action.body);
    if (change == nullptr) continue;
    if (!change->at_once) DrawCut(draw, action.when.at.value(), number++);
    const NodeId node = change->node;
    if (!change->BringsMachine() || plan.liars.Contains(node)) continue;
    // An old machine ends before its command, or runs on for a while.
    const Duration spread = draw.active / 4;
    const Duration at =
        std::clamp<Duration>(action.when.at.value() - spread +
                                 static_cast<Duration>(draw.ChooseFor(
                                     Decision::kNewMachineTime, node,
                                     static_cast<uint64_t>(2 * spread))),
                             1, draw.active - 2);
    if (first.Contains(node)) {
      draw.Act(at, LoseDisk{.node = node,
                            .how = LoseDisk::How::kNewMachine,
                            .old_machine_returns =
                                draw.ChooseFor(Decision::kOldMachineReturns,
                                               node, 2) == 1});
      draw.Act(at + 1, Restart{node});
    } else {
      plan.joiners.Insert(node);
      draw.Act(at, Join{node});
    }
  }
  DrawByzantineRoles(draw);
  // The limit was set for the founders, and each write takes n^2 messages.
  const auto founders = static_cast<uint64_t>(first.size());
  const auto all = static_cast<uint64_t>((first | plan.joiners).size());
  plan.events_max = plan.events_max * all * all / (founders * founders);
  const uint64_t count = draw.Choose(Decision::kHandOverCount, 4);
  for (uint64_t i = 0; i < count; ++i) {
    const auto at = draw.TimeBelow(Decision::kHandOverTime, i, draw.active);
    const NodeId heir = draw.AnyNode(Decision::kHandOverNode, i);
    // Where nodes may lie, the operator tells each one. Some of them are down just then.
    const NodeSet asked = plan.config.mode == Mode::kRaft
                              ? NodeSet::Of(heir)
                              : NodeSet::FirstN(plan.nodes());
    for (const NodeId node : asked) {
      if (!plan.liars.Contains(node)) draw.Act(at, HandOver{heir, node});
    }
  }
}

}  // namespace distdb::sim
