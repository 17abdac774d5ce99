// The settings of the ports, as far as the configuration decides them.

#ifndef DISTDB_NODE_RUN_PORT_OPTIONS_H_
#define DISTDB_NODE_RUN_PORT_OPTIONS_H_

#include <cstddef>

#include "core/replica.h"
#include "net/descriptor_budget.h"
#include "net/peer/peer_links_options.h"
#include "node/config/config.h"
#include "node/redis/server.h"

namespace distdb {

// For etcd requests that are being received, and again for writes that wait for admission.
size_t RequestMemory(const NodeConfig& config);

// `replica` outlives the port.
PeerLinksOptions PeerPortOptions(const NodeConfig& config,
                                 const Replica& replica);
// `descriptors` outlives the port.
RespServerOptions RedisPortOptions(const NodeConfig& config,
                                   DescriptorBudget* descriptors);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_PORT_OPTIONS_H_
