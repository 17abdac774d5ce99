// Simulated clients that behave like etcd's clientv3. Each knows all endpoints, and
// moves to another one after an error.
//
// * Writers send what plan/etcd_requests.h draws, at times as users with some permissions.
// * A scanner reads its responses slowly, so that compactions overtake its ranges.
// * Sessions keep a lease alive and take a lock under it. An intruder tries to
//   revoke the lease.
// * A tenant gets and loses the permission for a key, or its token, through the Auth API.
// * Watchers of any range resume where they were, request progress, and at times stop reading.
//
// Their choices follow from Plan::etcd_clients, so a scenario replays them.

#ifndef DISTDB_SIM_WORLD_ETCD_CLIENTS_H_
#define DISTDB_SIM_WORLD_ETCD_CLIENTS_H_

#include <map>
#include <memory>
#include <vector>

#include "core/base/types.h"
#include "sim/checkers/etcd_guarantees.h"
#include "sim/world/etcd_endpoint.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

// What all clients of a run share.
struct EtcdCluster {
  RunState& run;
  EtcdGuarantees guarantees;
  std::map<NodeId, EtcdEndpoint> endpoints;  // Of the nodes that are up.
  std::map<NodeId, Time> running_since;      // kNever during a pause.
  service::StreamId last_stream = 0;
};

class EtcdClient {
 public:
  virtual ~EtcdClient() = default;
  // A kEtcdClient with its number has come up.
  virtual void Wake() = 0;
  // Whether it has had its last success, after the healing.
  virtual bool IsDone() const = 0;
};

// Each one's number is its place. `cluster` outlives them.
std::vector<std::unique_ptr<EtcdClient>> MakeEtcdClients(EtcdCluster* cluster);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ETCD_CLIENTS_H_
