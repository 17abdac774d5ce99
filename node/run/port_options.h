// The settings of the peer port and the Redis port, but for their listeners. They
// refer to `parts`, which must outlive the ports.

#ifndef DISTDB_NODE_RUN_PORT_OPTIONS_H_
#define DISTDB_NODE_RUN_PORT_OPTIONS_H_

#include "net/peer/peer_links_options.h"
#include "node/redis/server.h"
#include "node/run/node_parts.h"

namespace distdb {

PeerLinksOptions PeerPortOptions(const NodeParts& parts);
RespServerOptions RedisPortOptions(NodeParts& parts);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_PORT_OPTIONS_H_
