// What befalls leaders and those who vote for them.

#include <algorithm>
#include <cstdint>

#include "core/protocol/message.h"
#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

// Off in half of the seeds.
void DrawHungDisks(Drawer& draw) {
  const uint64_t count = draw.Choose(Decision::kHungDiskCount, 4);
  for (uint64_t i = 0; i + 1 < count; ++i) {
    const Duration from =
        draw.TimeBelow(Decision::kHungDiskTime, i, draw.active);
    const Duration length =
        draw.TimeBelow(Decision::kHungDiskLength, i, draw.active);
    draw.plan.disk.hung.push_back(
        {.node = draw.AnyNode(Decision::kHungDiskNode, i),
         .from = Time(from),
         .until = Time(std::min(from + length, draw.active))});
  }
}

// Whether something is drawn: in a quarter of the seeds, and in half of the quiet
// ones.
bool Happens(Drawer& draw, Decision decision) {
  return draw.Choose(decision, 4) >= (draw.is_quiet ? 2u : 3u);
}

// A node keeps one link only, for a while.
void DrawBridge(Drawer& draw) {
  const auto nodes = static_cast<uint64_t>(draw.plan.nodes());
  if (nodes < 3 || !Happens(draw, Decision::kBridge)) return;
  const uint64_t pair = draw.Choose(Decision::kBridge, nodes * (nodes - 1), 1);
  const uint64_t node = pair / (nodes - 1);
  const uint64_t bridge = (node + 1 + pair % (nodes - 1)) % nodes;
  Partition partition{
      .side = NodeSet::Of(NodeId(static_cast<uint32_t>(node))),
      .bridges = NodeSet::Of(NodeId(static_cast<uint32_t>(bridge)))};
  const Duration at =
      draw.is_quiet ? 0 : draw.TimeBelow(Decision::kBridgeTime, 0, draw.active);
  const Duration length =
      draw.TimeBelow(Decision::kBridgeLength, 0, draw.active);
  draw.Act(at, partition);
  partition.begins = false;
  draw.Act(at + length, partition);
}

// Nodes lose power as they have voted, and are back soon enough to be asked again.
void DrawVoterCrashes(Drawer& draw) {
  if (!Happens(draw, Decision::kVoterCrashes)) return;
  for (const NodeId node : draw.plan.Replicas()) {
    const Condition votes{.node = node,
                          .what = Condition::What::kSent,
                          .message = MessageKind::kVoted,
                          .instance = {}};
    const auto at = static_cast<Duration>(
        draw.ChooseFor(Decision::kVoterCrashTime, node, kMillisecond));
    draw.plan.actions.push_back(
        {{.at = Time(at), .after = votes}, Crash{.node = node}});
    draw.plan.actions.push_back(
        {{.at = Time(at + 100 * kMicrosecond), .after = votes}, Restart{node}});
  }
}

// The processes of leaders are killed, and start again at once: they are there to
// vote for the next one.
void DrawKilledLeaders(Drawer& draw) {
  if (!Happens(draw, Decision::kKilledLeaders)) return;
  for (const NodeId node : draw.plan.Replicas()) {
    const Condition leads{
        .node = node, .what = Condition::What::kLeads, .instance = {}};
    const auto at = static_cast<Duration>(
        draw.ChooseFor(Decision::kKilledLeaderTime, node,
                       static_cast<uint64_t>(draw.active / 4)));
    draw.plan.actions.push_back(
        {{.at = Time(at), .after = leads},
         Crash{.node = node, .kind = Crash::Kind::kProcess}});
    draw.plan.actions.push_back(
        {{.at = Time(at + kMillisecond), .after = leads}, Restart{node}});
  }
}

}  // namespace

void DrawLeaders(Drawer& draw) {
  if (!draw.HasLeader()) return;
  DrawHungDisks(draw);
  DrawBridge(draw);
  DrawVoterCrashes(draw);
  DrawKilledLeaders(draw);
}

}  // namespace distdb::sim
