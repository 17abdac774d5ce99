// One link holds its messages while all others work and the leader changes twice. Then they arrive
// in order, so no protocol can rule this fault out. Responses thus reach a node that leads again,
// and requests of a former leader reach a follower that has served two others.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

class HeldLinkDrawer {
 public:
  HeldLinkDrawer(Drawer& draw, Duration timeout)
      : draw_(draw), plan_(draw.plan), tenth_(timeout / 10) {}

  std::optional<Rule> Draw() {
    const NodeSet stable = plan_.Correct().Where(
        [&](NodeId node) { return !plan_.joiners.Contains(node); });
    if (stable.size() < 2) return std::nullopt;
    RemoveOtherFaults();
    const NodeId from = AnyOf(stable);
    const NodeId to = AnyOf(stable.Without(from));
    // Only the messages of a leader, and those to it, can become stale.
    const NodeId first = Below(3) == 2 ? from : to;
    const bool can_transfer =
        plan_.config.mode == Mode::kRaft || plan_.config.mode == Mode::kOrdered;
    // A protocol that decides once does so at the start.
    if (can_transfer || Below(4) > 0) at_ = Tenths(30, 50);
    if (can_transfer) TransferTo(first);
    const Time begin(at_);
    at_ += Tenths(2, 10);
    if (can_transfer && Below(3) > 0) {
      TransferTo(AnyOf(stable.size() > 2 ? stable.Without(from).Without(to)
                                         : stable.Without(first)));
      TransferTo(Below(4) == 3 ? AnyOf(stable) : first);
    } else {
      PauseInTurn(first);
    }
    // The rule outlasts the release, so that no later message overtakes the held ones.
    plan_.rules.push_back({.from = from,
                           .to = to,
                           .from_time = begin,
                           .to_time = plan_.heal_at,
                           .arrives = Time(at_ + Tenths(0, 10))});
    return plan_.rules.back();
  }

 private:
  int64_t Below(int64_t n) {
    return draw_.TimeBelow(Decision::kHeldLink, occurrence_++, n);
  }
  // Of the timeout.
  Duration Tenths(int64_t least, int64_t most) {
    return tenth_ * (least + Below(most - least + 1));
  }
  NodeId AnyOf(NodeSet nodes) {
    auto node = nodes.begin();
    for (int64_t i = Below(nodes.size()); i > 0; --i) ++node;
    return *node;
  }

  // A crash or a partition would drop the held messages. Only the machines that the
  // operator removes or replaces still fail.
  void RemoveOtherFaults() {
    std::erase_if(plan_.actions, [&](const Action& action) {
      if (const auto* const crash = std::get_if<Crash>(&action.body))
        return !crash->for_good;
      if (const auto* const restart = std::get_if<Restart>(&action.body))
        return !plan_.amnesiacs.Contains(restart->node);
      return std::holds_alternative<Partition>(action.body) ||
             std::holds_alternative<Pause>(action.body);
    });
    plan_.rules.clear();
    plan_.network.loss_per_mille = 0;
    plan_.network.slow_by.clear();
    plan_.crash = CrashPlan();
    plan_.disk.fsync_fails_per_mille = 0;
    plan_.disk.hung.clear();
  }

  void TransferTo(NodeId leader) {
    for (const NodeId node : plan_.Replicas())
      draw_.Act(at_, HandOver{leader, node});
    at_ += Tenths(20, 40);
  }

  // Whichever node leads, it is paused for longer than an election takes, and so is its successor.
  void PauseInTurn(NodeId first) {
    const int at_once = std::max(FaultBudget(plan_.config), 1);
    NodeSet paused = NodeSet::Of(first);
    NodeSet waiting = plan_.Replicas();
    // Leaves time for the longest round, the release, and two timeouts after it.
    for (int64_t rounds = 3 + Below(5);
         rounds > 0 && at_ + 80 * tenth_ < draw_.active; --rounds) {
      while (paused.size() < at_once && paused != plan_.Replicas()) {
        const auto is_next = [&](NodeId node) {
          return waiting.Contains(node) && !paused.Contains(node);
        };
        if (waiting.Where(is_next).empty()) waiting = plan_.Replicas();
        paused.Insert(AnyOf(waiting.Where(is_next)));
      }
      const Duration end = at_ + Tenths(20, 35);
      for (const NodeId node : std::exchange(paused, NodeSet())) {
        draw_.Act(at_, Pause{node});
        draw_.Act(end, Pause{node, /*begins=*/false});
        waiting.Erase(node);
      }
      at_ = end + Tenths(5, 15);
    }
  }

  Drawer& draw_;
  Plan& plan_;
  const Duration tenth_;
  Duration at_ = 0;
  uint64_t occurrence_ = 0;
};

}  // namespace

bool DrawWhetherLinkIsHeld(Drawer& draw, uint64_t one_in) {
  // Any number above those of HeldLinkDrawer would do. This one spares the recorded seeds.
  constexpr uint64_t kOccurrence = 1'677;
  return draw.Choose(Decision::kHeldLink, one_in, kOccurrence) + 1 == one_in;
}

std::optional<Rule> DrawHeldLink(Drawer& draw, Duration timeout) {
  return HeldLinkDrawer(draw,
                        std::min(timeout, draw.active / kHeldLinkTimeouts))
      .Draw();
}

}  // namespace distdb::sim
