// Crashes and partitions just after rare steps (observe/rare_steps.h). The same seeds get requests
// to free space, which cause such steps: snapshots, compactions and state transfers.

#include <cstdint>
#include <utility>

#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

void DrawSpaceRequests(Drawer& draw) {
  uint64_t occurrence = 0;
  const auto choose = [&](int64_t n) {
    return draw.TimeBelow(Decision::kFreeSpace, occurrence++, n);
  };
  draw.plan.disk.sheds_when_full = true;
  for (int64_t count = choose(8); count > 0; --count) {
    const Duration at = choose(draw.active);
    const bool sheds = choose(3) > 0;
    const NodeId one = draw.AnyNode(Decision::kFreeSpace, occurrence++);
    // Disks of the same size fill up together.
    const NodeSet nodes = choose(2) == 0 ? NodeSet::Of(one) : draw.All();
    for (const NodeId node : nodes& draw.plan.Replicas())
      draw.Act(at, FreeSpace{node, sheds});
  }
}

// Asks fewer than 100 questions, from `occurrence` on.
void DrawAimedFault(Drawer& draw, uint64_t occurrence) {
  Plan& plan = draw.plan;
  const auto choose = [&](int64_t n) {
    return draw.TimeBelow(Decision::kAimedFault, occurrence++, n);
  };
  const auto aim = static_cast<uint32_t>(choose(1'000'000));
  // It strikes at once, or at about the time when the step's records become durable.
  const Duration sync_time = plan.disk.write_wait + plan.disk.fsync_wait +
                             plan.disk.fsync_time + plan.disk.fsync_jitter;
  const Duration delay = 1 + (choose(2) == 0 ? 0 : choose(2 * sync_time + 1));
  const Duration longest = draw.active / 4 >> (2 * choose(4));
  const Duration length = 2 + choose(longest + 1);
  const bool cuts = choose(3) == 2 && plan.nodes() > 1;
  const bool one_way = choose(3) == 2;
  const auto kind =
      choose(2) == 0 ? Crash::Kind::kPowerCut : Crash::Kind::kProcess;
  const auto strike = [&](NodeId stepping, NodeId victim) {
    if (plan.liars.Contains(stepping) || plan.liars.Contains(victim)) return;
    const Condition step{
        .node = stepping, .what = Condition::What::kRareStep, .aim = aim};
    const auto add = [&](ActionBody begin, ActionBody end) {
      plan.actions.push_back({{Time(delay), step}, std::move(begin)});
      plan.actions.push_back({{Time(delay + length), step}, std::move(end)});
    };
    if (!cuts) return add(Crash{.node = victim, .kind = kind}, Restart{victim});
    const NodeSet side = NodeSet::Of(victim);
    add(Partition{.side = side, .one_way = one_way},
        Partition{.side = side, .begins = false, .one_way = one_way});
  };
  const NodeId one = draw.AnyNode(Decision::kAimedFault, occurrence++);
  switch (choose(6)) {
    case 0:
      return strike(one, one);
    case 1:
      return strike(one, draw.AnyNode(Decision::kAimedFault, occurrence));
    case 2:
      for (const NodeId node : draw.All()) strike(one, node);
      return;
    default:
      for (const NodeId node : draw.All()) strike(node, node);
  }
}

}  // namespace

void DrawAimedFaults(Drawer& draw) {
  // Any number would do. This one spares the mutants' seeds that took longest to find.
  constexpr uint64_t kOccurrence = 97'968'858;
  if (draw.Choose(Decision::kAimedFault, 4, kOccurrence) < 3) return;
  if (CanFreeSpace(draw.plan.config.mode)) DrawSpaceRequests(draw);
  for (uint64_t i = draw.Choose(Decision::kAimedFault, 8); i > 0; --i)
    DrawAimedFault(draw, 100 * i);
}

}  // namespace distdb::sim
