// The ports on which a node listens, and where others reach them.

#ifndef DISTDB_NODE_RUN_PORTS_H_
#define DISTDB_NODE_RUN_PORTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/config/config.pb.h"
#include "node/members/own_addresses.h"

namespace distdb {

// The clients' listening sockets, which one epoch leaves to the next. Meanwhile new connections
// wait in their backlogs. A port whose socket is not open here is opened anew.
struct ClientListeners {
  UniqueFd redis;
  UniqueFd http;
};

// Each listens at the port that the configuration gives; where it gives none, at
// that of the node's last life (address_file.h), if it is free, or at one that
// the system chooses. AlreadyExists when a configured one is in use; names the
// field at fault. Notes in `own` where others reach it: as the node's member
// entry says, and without that, at the addresses of the machine.
absl::StatusOr<UniqueFd> OpenClientPort(const NodeConfig& config,
                                        OwnAddresses& own,
                                        UniqueFd inherited = {});
absl::StatusOr<UniqueFd> OpenPeerPort(const NodeConfig& config,
                                      OwnAddresses& own);

// The log line that names the open ports, and how they are secured.
std::string Greeting(const NodeConfig& config, const OwnAddresses& own,
                     bool has_client_tls, bool has_peer_tls);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_PORTS_H_
