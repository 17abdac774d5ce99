// Membership changes in modes bracha and broadcast. Each is possible once the faults have ended.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>

#include "core/modes.h"
#include "sim/plan/changes.h"
#include "sim/plan/draw_faults.h"

namespace distdb::sim {
namespace {

class EpochDrawer {
 public:
  EpochDrawer(Drawer* draw, bool may_bring_liars)
      : draw_(*draw),
        plan_(draw->plan),
        mode_(RowOf(draw->plan.config.mode)),
        may_bring_liars_(may_bring_liars),
        members_(draw->All()) {}

  void Draw() {
    // The longest outlasts Store::kBuriedAfter.
    static constexpr Duration kFaultPhases[] = {500,   500,   500,   1'000,
                                                1'000, 3'000, 3'000, 14'000};
    draw_.active =
        std::max(draw_.active,
                 kFaultPhases[Choose(std::size(kFaultPhases))] * kMillisecond);
    plan_.heal_at = Time(draw_.active);
    // A command that fails all its attempts takes over a minute.
    plan_.settle_time = 180 * kSecond;
    plan_.events_max *= 3;
    plan_.flips_memory = false;
    Config& config = plan_.config;
    config.members = members_;
    config.retained_bytes_max /= static_cast<size_t>(config.nodes);
    if (mode_.Liars(members_.size()) == 0) DrawDeadMember();
    constexpr int kTriesMax = 40;
    uint64_t wanted = 1 + Choose(5);
    for (int tries = 0; wanted > 0 && tries < kTriesMax; ++tries) {
      if (TryChange()) --wanted;
    }
    config.retained_bytes_max *= static_cast<size_t>(config.nodes);
    plan_.outsiders = NodeSet(draw_.All().bits() & ~members_.bits());
  }

 private:
  uint64_t Choose(uint64_t n) {
    return draw_.Choose(Decision::kEpochPlan, n, occurrence_++);
  }
  NodeId AnyOf(NodeSet nodes) {
    auto node = nodes.begin();
    for (uint64_t i = Choose(static_cast<uint64_t>(nodes.size())); i > 0; --i)
      ++node;
    return *node;
  }
  NodeSet Faulty() const {
    return NodeSet(FaultyOf(plan_).bits() & ~buried_.bits());
  }

  // With f = 0, one member may die, if the first change removes or replaces it.
  void DrawDeadMember() {
    plan_.dead = plan_.false_clocks = NodeSet();
    plan_.left_out.clear();
    if (members_.size() < 2 || !plan_.liars.empty() || Choose(3) < 2) return;
    const NodeId node = AnyOf(members_);
    plan_.dead.Insert(node);
    // Or the other founders could wait for it for ever.
    plan_.config.raft.has_its_disk = true;
    Append({.what =
                Choose(2) == 0 ? Change::What::kReplace : Change::What::kRemove,
            .node = node});
  }

  bool TryChange() {
    using enum Change::What;
    static constexpr Change::What kKinds[] = {kAdd, kReplace, kRemove};
    constexpr int kNumbers = 7;
    const Change::What what = kKinds[Choose(std::size(kKinds))];
    NodeSet candidates = members_;
    if (what == kAdd) {
      const NodeSet numbers =
          NodeSet::FirstN(std::min(plan_.nodes() + 1, kNumbers));
      candidates = NodeSet(numbers.bits() & ~members_.bits());
    } else if (!(members_ & Faulty()).empty() && Choose(2) == 1) {
      candidates = members_ & Faulty();
    }
    if (candidates.empty()) return false;
    const NodeId node = AnyOf(candidates);
    const NodeSet remaining = members_.Without(node);
    const NodeSet next = what == kRemove ? remaining : remaining.With(node);
    if (remaining.empty()) return false;
    // Only a death ends with the machine. Other faults stay with its number.
    const NodeSet faulty =
        next & (plan_.dead.Contains(node) ? Faulty().Without(node) : Faulty());
    const int f = mode_.Liars(next.size());
    const NodeSet available = remaining.Where([&](NodeId member) {
      return !faulty.Contains(member) ||
             (plan_.amnesiacs | plan_.false_clocks).Contains(member);
    });
    if (faulty.size() > f || available.size() < 2 * f + 1) return false;
    if (!draw_.All().Contains(node)) {
      ++plan_.config.nodes;
      if (may_bring_liars_ && faulty.size() < f && Choose(3) == 2)
        plan_.liars.Insert(node);
    }
    Append({.what = what, .node = node});
    return true;
  }

  void Append(const Change& change) {
    members_ = change.what == Change::What::kRemove
                   ? members_.Without(change.node)
                   : members_.With(change.node);
    if (plan_.dead.Contains(change.node)) buried_.Insert(change.node);
    at_ += static_cast<Duration>(
        Choose(static_cast<uint64_t>(draw_.active - at_) / 2 + 1));
    draw_.Act(at_, change);
  }

  Drawer& draw_;
  Plan& plan_;
  const ModeRow& mode_;
  const bool may_bring_liars_;
  NodeSet members_;
  NodeSet buried_;  // Their dead machine has been removed or replaced.
  Duration at_ = 0;
  uint64_t occurrence_ = 0;
};

}  // namespace

void DrawEpochChanges(Drawer& draw, bool may_bring_liars) {
  EpochDrawer(&draw, may_bring_liars).Draw();
}

}  // namespace distdb::sim
