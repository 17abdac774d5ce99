// Sends //sim's etcd requests over a real connection, and returns the responses in //sim's types.
// It shares no conversion with node/etcd.

#ifndef DISTDB_NODE_SIM_ETCD_WIRE_H_
#define DISTDB_NODE_SIM_ETCD_WIRE_H_

#include "absl/status/statusor.h"
#include "core/service/messages.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"

namespace distdb::node_sim {

// Requires a call of the KV or Lease service, or HashKV. It sets `header`, if that is given.
absl::StatusOr<service::Response> CallEtcd(
    EtcdConnection& etcd, const service::Request& request,
    etcdserverpb::ResponseHeader* header = nullptr);

etcdserverpb::WatchRequest ToWire(const service::CreateWatch& watch);
service::Response FromWire(const etcdserverpb::WatchResponse& response);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_ETCD_WIRE_H_
