// Faults in the middle of a short phase of the protocol, such as a read or a state
// transfer. Faults at random times seldom hit one, so these wait for its first message.
// And a node that needs one state transfer after the other.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

struct ProtocolPhase {
  MessageKind request;  // Of the victim.
  MessageKind answer;
  bool needs_lag = false;
};

absl::Span<const ProtocolPhase> PhasesOf(Mode mode) {
  using enum MessageKind;
  static constexpr ProtocolPhase kOfOrdered[] = {
      {kLook, kLooked},     {kLeft, kChoice},     {kSafe, kSeal},
      {kAsk, kOrder, true}, {kGet, kPiece, true}, {kGet, kSeal, true}};
  if (mode == Mode::kOrdered) return kOfOrdered;
  return {};
}

}  // namespace

std::optional<NodeId> DrawPhaseFaults(Drawer& draw) {
  Plan& plan = draw.plan;
  const absl::Span<const ProtocolPhase> phases = PhasesOf(plan.config.mode);
  uint64_t occurrence = 1;  // 0 picks the victim.
  const auto choose = [&](int64_t n) {
    return draw.TimeBelow(Decision::kPhaseFault, occurrence++, n);
  };
  if (!plan.corners || phases.empty() || plan.Correct().empty() ||
      plan.nodes() < 3 || !draw.is_quiet || choose(3) < 2)
    return std::nullopt;
  const NodeId victim =
      *draw.Pick(Decision::kPhaseFault, plan.Correct(), 1).begin();
  const ProtocolPhase& phase = phases[choose(std::ssize(phases))];
  const Duration timeout = plan.config.raft.election_timeout;
  const auto short_time = [&] {
    const Duration longest = 2 * timeout >> choose(6);
    return 1 + choose(longest);
  };
  if (phase.needs_lag) {
    const Duration from = choose(draw.active / 4);
    draw.Act(from, Partition{.side = NodeSet::Of(victim)});
    draw.Act(from + draw.active / 3,
             Partition{.side = NodeSet::Of(victim), .begins = false});
  }
  // Late answers reach a node that has moved on.
  if (choose(2) == 1) {
    plan.rules.push_back({.to = victim,
                          .message = phase.answer,
                          .to_time = plan.heal_at,
                          .delay = 2 * short_time()});
  }
  const Condition begins{.node = victim,
                         .what = Condition::What::kSent,
                         .message = phase.request,
                         .instance = {}};
  for (int64_t count = 1 + choose(2); count > 0; --count) {
    const Duration at = short_time();
    const Duration length = short_time();
    const auto strike = [&](ActionBody first, ActionBody last) {
      plan.actions.push_back({{Time(at), begins}, std::move(first)});
      plan.actions.push_back({{Time(at + length), begins}, std::move(last)});
    };
    const NodeId other = draw.AnyNode(Decision::kPhaseFault, occurrence++);
    const NodeId node =
        choose(3) < 2 || plan.liars.Contains(other) ? victim : other;
    switch (choose(4)) {
      case 0:
        strike(FullDisk{node}, FullDisk{node, /*begins=*/false});
        break;
      case 1:
        strike(Pause{node}, Pause{node, /*begins=*/false});
        break;
      default:
        strike(Crash{.node = node}, Restart{node});
    }
  }
  return victim;
}

std::optional<NodeId> DrawLaggard(Drawer& draw) {
  constexpr Duration kRounds = 4;
  Plan& plan = draw.plan;
  Config& config = plan.config;
  uint64_t occurrence = 1'000;  // Above those of DrawPhaseFaults.
  const auto choose = [&](int64_t n) {
    return draw.TimeBelow(Decision::kPhaseFault, occurrence++, n);
  };
  const bool may_transfer = draw.HasLeader() ? draw.is_quiet
                                             : config.mode == Mode::kBracha &&
                                                   config.bracha.transfers;
  if (!plan.corners || !may_transfer || plan.nodes() < 3 || plan.nodes() > 5 ||
      choose(4) < 3)
    return std::nullopt;
  const NodeId victim = draw.AnyNode(Decision::kPhaseFault, occurrence++);
  if (!plan.Correct().Contains(victim)) return std::nullopt;
  config.snapshot_log_bytes = 100;
  config.retained_memory_bytes_max = 0;
  config.snapshot_chunk_bytes =
      std::min<size_t>(config.snapshot_chunk_bytes, 2'000 >> (4 * choose(3)));
  if (!draw.HasLeader()) {
    config.window = 1;
    config.retained_bytes_max = 1'600 * static_cast<size_t>(plan.nodes());
  }
  const Duration round = draw.active / kRounds;
  for (Duration from = 0; from + round <= draw.active; from += round) {
    const Duration back = from + round / 4 + choose(round / 2);
    draw.Act(from + choose(round / 8), Partition{.side = NodeSet::Of(victim)});
    draw.Act(back, Partition{.side = NodeSet::Of(victim), .begins = false});
    // Its peer may fail in the middle of the transfer, or the node itself after it.
    const NodeId node = draw.AnyNode(Decision::kPhaseFault, occurrence++);
    const Duration at = back + choose(round / 8);
    if (plan.liars.Contains(node) || choose(2) == 0) continue;
    draw.Act(at, Crash{.node = node, .kind = Crash::Kind::kProcess});
    draw.Act(at + round / 16, Restart{node});
  }
  draw.Act(draw.active - 2, Crash{.node = victim});
  return victim;
}

}  // namespace distdb::sim
