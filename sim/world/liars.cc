#include "sim/world/liars.h"

#include <utility>

#include "core/node_set.h"

namespace distdb::sim {

Liars::Liars(RunState* run, Traffic* traffic)
    : run_(*run),
      traffic_(*traffic),
      coalition_(&run->plan, run->chooser, run->digester, &run->faults) {}

void Liars::MaybeEavesdrop() {
  const Plan& plan = run_.plan;
  if (!plan.corners || !plan.tampers || !plan.liars_improvise ||
      plan.liars.empty() ||
      run_.chooser->Choose({.decision = Decision::kRushes}, 3) != 1)
    return;
  traffic_.SetEavesdropper([this](NodeSet to, const Message& message) {
    coalition_.Overhear(run_.now(), to, message);
    Schedule();
  });
}

void Liars::HandleTurn(NodeId liar) {
  coalition_.HandleTurn(run_.now(), liar);
  Schedule();
}

void Liars::HandleMessage(NodeId liar, NodeId from, const Message& message) {
  if (!run_.plan.liars_improvise) return;
  coalition_.HandleMessage(run_.now(), liar, from, message);
  Schedule();
}

void Liars::HandlePeerUp(NodeId liar, NodeId peer, uint64_t channel) {
  coalition_.HandlePeerUp(run_.now(), liar, peer, channel);
  Schedule();
}

void Liars::HandlePeerDown(NodeId liar, NodeId peer) {
  coalition_.HandlePeerDown(run_.now(), liar, peer);
  Schedule();
}

void Liars::HandleWake() {
  wake_queued_ = kNever;
  coalition_.HandleWake(run_.now());
  Schedule();
}

void Liars::Say(NodeId liar, NodeId to, Traffic::Slot slot) {
  traffic_.Send(liar, NodeSet::Of(to), slot, true);
  traffic_.messages().Drop(slot);
}

void Liars::Schedule() {
  for (Lie& lie : coalition_.said()) {
    for (Observer* observer : run_.audience.watchers()) {
      if (lie.original.has_value())
        observer->OnTampered(*lie.original, lie.message);
    }
    const Traffic::Slot slot = traffic_.messages().Add(std::move(lie.message));
    run_.agenda.Push(run_.now() + lie.after, Agenda::Kind::kLie, lie.liar,
                     lie.to, slot);
  }
  coalition_.said().clear();
  if (coalition_.wake_at() >= wake_queued_) return;
  wake_queued_ = coalition_.wake_at();
  run_.agenda.Push(wake_queued_, Agenda::Kind::kWakeLiars);
}

}  // namespace distdb::sim
