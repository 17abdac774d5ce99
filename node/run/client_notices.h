// What an operator should know of the client port, as lines for the node's log.

#ifndef DISTDB_NODE_RUN_CLIENT_NOTICES_H_
#define DISTDB_NODE_RUN_CLIENT_NOTICES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "node/config/config.pb.h"

namespace distdb {

// Warns if strangers may get at the data over the network, or at passwords; else empty.
// Clients are served at `port` of listen_host, and with TLS at http_address, too.
// Whether there are users may have changed since the node began.
std::string TellWhatIsOpen(const NodeConfig& config, uint16_t port,
                           bool has_users);

// Of plain HTTP beyond loopback, and of addresses that the issued certificate lacks.
std::vector<std::string> TransportWarnings(const NodeConfig& config);

// Empty while the certificate is good for some days.
std::string TellCertificateIsDue(absl::Time ends, absl::Time now);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_CLIENT_NOTICES_H_
