// Clients that send administrative requests, and extreme arguments for keys that begin with x.
//
// Their replies are not judged. But no node may crash or diverge, and no other client may notice.

#ifndef DISTDB_NODE_SIM_EXPLORERS_H_
#define DISTDB_NODE_SIM_EXPLORERS_H_

#include "absl/status/status.h"
#include "node/sim/connections.h"
#include "node/sim/plan.h"

namespace distdb::node_sim {

// Each sends a few requests, and fails only if they get no reply.
absl::Status ExploreRedis(Dice& dice, RedisConnection& redis);
absl::Status ExploreEtcd(Dice& dice, EtcdConnection& etcd);
// Sends one read, mostly a local one. The store aborts if that sees a half-applied write.
void ReadLocally(Dice dice, const Access& access);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_EXPLORERS_H_
