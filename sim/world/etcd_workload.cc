#include "sim/world/etcd_workload.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "sim/checkers/claims.h"

namespace distdb::sim {

EtcdWorkload::EtcdWorkload(RunState* run, Nodes* nodes)
    : StateChecker({}, run->verdict),
      nodes_(*nodes),
      cluster_{*run, EtcdGuarantees(run->verdict,
                                    HasTrueClocks(run->plan, /*error_max=*/0))},
      clients_(MakeEtcdClients(&cluster_)) {}

void EtcdWorkload::Handle(const Agenda::Entry& entry) {
  if (entry.kind == Agenda::Kind::kEtcdClient)
    return clients_[entry.number]->Wake();
  if (AreClientsDone() || !cluster_.endpoints.contains(entry.node)) return;
  for (Request& command : cluster_.endpoints.at(entry.node).Turn()) {
    command.request = last_request_ = last_request_ + 1;
    nodes_.Step(entry.node, command);
  }
}

void EtcdWorkload::OnRecovered(Time at, NodeId node,
                               const Recovered& recovered) {
  for (const Delivery& delivery : recovered.delivered)
    cluster_.guarantees.Deliver(at, delivery);
  cluster_.endpoints.try_emplace(node, &cluster_.run, nodes_.replica(node));
  cluster_.running_since[node] = at;
}

void EtcdWorkload::OnState(Time at, NodeId node, const Event&,
                           const Effects& effects, const Replica&) {
  if (effects.delivered.empty() && !effects.restored.has_value()) return;
  for (const Delivery& delivery : effects.delivered)
    cluster_.guarantees.Deliver(at, delivery);
  cluster_.endpoints.at(node).OnStep(effects);
}

void EtcdWorkload::OnReply(Time, NodeId node, const Reply& reply) {
  if (!service::Service::Owns(reply.client)) return;
  Reply own = reply;
  own.request = RequestId(reply.client.value() - service::Steps::kFirstClient);
  cluster_.endpoints.at(node).OnReply(std::move(own));
}

void EtcdWorkload::OnCrash(Time, NodeId node, Token) {
  cluster_.endpoints.at(node).OnCrash();
  cluster_.endpoints.erase(node);
}

void EtcdWorkload::OnIncident(Time at, NodeId node, Incident incident,
                              Duration) {
  if (incident == Incident::kPause) cluster_.running_since[node] = kNever;
  if (incident == Incident::kGoesOn) cluster_.running_since[node] = at;
  if (incident != Incident::kMemoryFlips) return;
  // The node has another Replica object now.
  OnCrash(at, node, Token());
  OnRecovered(at, node, {});
}

// Behind slow disks and a backlog, an expiry takes seconds. The run waits for it, and
// TrueHistory reports one that never comes.
bool EtcdWorkload::IsSettled() const {
  return AreClientsDone() &&
         absl::c_none_of(cluster_.endpoints, [this](const auto& each) {
           return cluster_.run.plan.Correct().Contains(each.first) &&
                  each.second.LeadsWithOverdueLease() &&
                  nodes_.CanKnowTime(each.first);
         });
}

bool EtcdWorkload::AreClientsDone() const {
  return absl::c_all_of(clients_,
                        [](const auto& client) { return client->IsDone(); });
}

void EtcdWorkload::Finish(Time at) {
  if (AreClientsDone()) return;
  Report({.property = Property::kEtcdProgress,
          .at = at,
          .nodes = NodeSet(),
          .instance = std::nullopt,
          .what = "in the liveness phase, an etcd client never completed its "
                  "put or received its watch events"});
}

}  // namespace distdb::sim
