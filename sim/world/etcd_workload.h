// EtcdWorkload: the part of a world that runs the etcd service beside each replica,
// and its clients. It listens as a checker does, and acts only in Handle.

#ifndef DISTDB_SIM_WORLD_ETCD_WORKLOAD_H_
#define DISTDB_SIM_WORLD_ETCD_WORKLOAD_H_

#include <memory>
#include <vector>

#include "sim/checkers/checker.h"
#include "sim/world/etcd_clients.h"
#include "sim/world/nodes.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class EtcdWorkload final : public StateChecker {
 public:
  // Both outlive it.
  EtcdWorkload(RunState* run, Nodes* nodes);

  // A kEtcdClient or a kEtcdService has come up.
  void Handle(const Agenda::Entry& entry);

  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void OnState(Time at, NodeId node, const Event& event, const Effects& effects,
               const Replica& replica) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  void OnCrash(Time at, NodeId node, Token lost_from) override;
  void OnIncident(Time at, NodeId node, Incident incident,
                  Duration by) override;
  bool IsSettled() const override;
  void Finish(Time at) override;

 private:
  bool AreClientsDone() const;

  Nodes& nodes_;
  EtcdCluster cluster_;
  std::vector<std::unique_ptr<EtcdClient>> clients_;
  // Checkers need request ids that are unique in the run. These lie above all others.
  RequestId last_request_{2'000'000'000};
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ETCD_WORKLOAD_H_
