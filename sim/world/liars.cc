#include "sim/world/liars.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/node_set.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

// The coalitions of two epochs ask the same questions, which the run's chooser must tell apart.
class DriverOfEpoch final : public Driver {
 public:
  DriverOfEpoch(Chooser* chooser, Epoch number)
      : chooser_(*chooser), offset_(uint64_t{number.value()} << 40) {}

  uint64_t Answer(const About& about, uint64_t n) override {
    return chooser_.Choose(Shift(about), n);
  }
  size_t AnswerNamed(const About& about,
                     absl::Span<const Option> options) override {
    const uint32_t id = chooser_.ChooseNamed(Shift(about), options);
    return static_cast<size_t>(std::ranges::find(options, id, &Option::id) -
                               options.begin());
  }

 private:
  About Shift(About about) const {
    about.occurrence += offset_;
    return about;
  }

  Chooser& chooser_;
  const uint64_t offset_;
};

}  // namespace

Liars::Liars(RunState* run, Traffic* traffic)
    : run_(*run),
      traffic_(*traffic),
      coalition_(&run->plan, run->chooser, run->digester, &run->faults) {}

void Liars::MaybeEavesdrop() {
  const Plan& plan = run_.plan;
  if (!plan.corners || !plan.tampers || !plan.liars_improvise ||
      plan.liars.empty() || HasEpochChanges(plan) ||
      run_.chooser->Choose({.decision = Decision::kRushes}, 3) != 1)
    return;
  traffic_.SetEavesdropper([this](NodeSet to, const Message& message) {
    coalition_.Overhear(run_.now(), to, message);
    Schedule(coalition_);
  });
}

void Liars::SetEpoch(NodeId liar, NodeId peer, const Config& config) {
  auto& [plan, driver, chooser, coalition] = epochs_[config.epoch];
  if (coalition == nullptr) {
    plan = run_.plan;
    plan.config = config;
    plan.liars = plan.liars & MembersOf(config);
    driver = std::make_unique<DriverOfEpoch>(run_.chooser, config.epoch);
    chooser = std::make_unique<Chooser>(driver.get());
    coalition = std::make_unique<Coalition>(&plan, chooser.get(), run_.digester,
                                            &run_.faults);
  }
  by_channel_[{liar, peer}] = coalition.get();
}

void Liars::HandleTurn(NodeId liar) {
  for (const auto& [number, each] : epochs_) {
    each.coalition->HandleTurn(run_.now(), liar);
    Schedule(*each.coalition);
  }
  if (HasEpochChanges(run_.plan)) return;
  coalition_.HandleTurn(run_.now(), liar);
  Schedule(coalition_);
}

void Liars::HandleMessage(NodeId liar, NodeId from, const Message& message) {
  if (!run_.plan.liars_improvise) return;
  Coalition& coalition = CoalitionOf(liar, from);
  coalition.HandleMessage(run_.now(), liar, from, message);
  Schedule(coalition);
}

void Liars::HandlePeerUp(NodeId liar, NodeId peer, uint64_t channel) {
  Coalition& coalition = CoalitionOf(liar, peer);
  coalition.HandlePeerUp(run_.now(), liar, peer, channel);
  Schedule(coalition);
}

void Liars::HandlePeerDown(NodeId liar, NodeId peer) {
  Coalition& coalition = CoalitionOf(liar, peer);
  coalition.HandlePeerDown(run_.now(), liar, peer);
  Schedule(coalition);
}

void Liars::HandleWake() {
  // With several coalitions, outdated wakes would multiply.
  if (!epochs_.empty() && run_.now() < wake_queued_) return;
  wake_queued_ = kNever;
  for (const auto& [number, each] : epochs_) {
    each.coalition->HandleWake(run_.now());
    Schedule(*each.coalition);
  }
  if (HasEpochChanges(run_.plan)) return;
  coalition_.HandleWake(run_.now());
  Schedule(coalition_);
}

void Liars::Say(NodeId liar, NodeId to, Traffic::Slot slot) {
  traffic_.Send(liar, NodeSet::Of(to), slot, true);
  traffic_.messages().Drop(slot);
}

void Liars::Schedule(Coalition& coalition) {
  for (Lie& lie : coalition.said()) {
    for (Observer* observer : run_.audience.watchers()) {
      if (lie.original.has_value())
        observer->OnTampered(*lie.original, lie.message);
    }
    const Traffic::Slot slot = traffic_.messages().Add(std::move(lie.message));
    run_.agenda.Push(run_.now() + lie.after, Agenda::Kind::kLie, lie.liar,
                     lie.to, slot);
  }
  coalition.said().clear();
  if (coalition.wake_at() >= wake_queued_) return;
  wake_queued_ = coalition.wake_at();
  run_.agenda.Push(wake_queued_, Agenda::Kind::kWakeLiars);
}

}  // namespace distdb::sim
