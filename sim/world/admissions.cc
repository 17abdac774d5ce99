#include "sim/world/admissions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/replica.h"
#include "sim/plan/overload.h"

namespace distdb::sim {

void Admissions::OnRecovered(Time, NodeId node, const Recovered&) {
  processes_.erase(node);
  processes_.emplace(node, nodes_.replica(node)->config());
}

void Admissions::Receive(NodeId node, uint64_t number) {
  if (nodes_.replica(node) == nullptr) return;
  flow::Admission& admission = processes_.at(node).admission;
  if (std::optional<Request> write = clients_.Take(number)) {
    admission.Add(*std::move(write), {.has_deadline = true}, run_.now());
  } else {
    admission.Cancel({kOpenLoopClient, kFirstOpenLoopRequest + number});
  }
  Schedule(node, run_.now());
}

void Admissions::Admit(NodeId node) {
  const Replica* const replica = nodes_.replica(node);
  auto& [admission, baseline, gate, admit_at] = processes_.at(node);
  if (replica == nullptr || run_.now() < admit_at) return;
  admit_at = kNever;
  const auto has_writes = [&] {
    const Replica* const running =
        nodes_.replica(node);  // A step may crash it.
    return running != nullptr && running->Memory().waiting_writes > 0;
  };
  for (Request& write : admission.TakeAdmitted(
           run_.now(),
           {.has_writes = has_writes(),
           .members = replica->Members().size(),
           .baseline = baseline.Latency(
               replica->Voters(),
               replica->replicator().Leads().value_or(Leadership()).leader,
               FixedFsyncTime(run_.plan, node))}))
    gate.Add(std::move(write), run_.now());
  for (Request& write : gate.Open(run_.now(), has_writes()))
    nodes_.Step(node, std::move(write));
  for (const Reply& refusal : admission.TakeRefused())
    clients_.OnReply(run_.now(), node, refusal);
  Schedule(node,
           std::min(admission.NextDeadline(), gate.OpensAt(has_writes())));
}

void Admissions::Ping(NodeId node, NodeId peer) {
  const Plan& plan = run_.plan;
  const auto delay = [&](NodeId from, NodeId to) {
    return plan.network
        .link_delay[from.value() * static_cast<size_t>(plan.nodes()) +
                    to.value()];
  };
  const Duration round_trip = delay(node, peer) + delay(peer, node);
  flow::Baseline& baseline = processes_.at(node).baseline;
  baseline.NoteRoundTrip(peer, round_trip);
  baseline.NoteSyncTime(peer, FixedFsyncTime(plan, peer));
  nodes_.Step(node, RoundTrip{peer, round_trip});
  Schedule(node, run_.now());
}

void Admissions::OnReply(Time at, NodeId node, const Reply& reply) {
  processes_.at(node).admission.NoteAnswered(reply, at);
  Schedule(node, at);
}

void Admissions::OnStep(Time at, NodeId node, const Event&,
                        const Effects& effects) {
  flow::Admission& admission = processes_.at(node).admission;
  effects.ForEachNew(
      [&](const Delivery& delivery) { admission.NoteApplied(delivery); });
  Schedule(node, at);
}

void Admissions::Schedule(NodeId node, Time at) {
  Time& admit_at = processes_.at(node).admit_at;
  if (at >= admit_at) return;
  admit_at = at;
  run_.agenda.Push(at, Agenda::Kind::kAdmit, node);
}

}  // namespace distdb::sim
