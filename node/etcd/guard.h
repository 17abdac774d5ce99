// Protects a node from the web pages that a browser near it shows.
//
// A browser adds an Origin header to every POST, so a request without one is from a program or its
// proxy, and may name any host. A page may post to any address without a preflight, unless the
// content type is JSON, so a cross-origin request must have that type. A page may also point its
// own host name at the node (DNS rebinding), and its requests then name that host.

#ifndef DISTDB_NODE_ETCD_GUARD_H_
#define DISTDB_NODE_ETCD_GUARD_H_

#include "absl/status/status.h"
#include "net/http/http_server.h"

namespace distdb {

// PermissionDenied with the remedy. `has_users`: a request needs a token, which no such page has.
absl::Status CheckSite(const HttpPost& post, bool has_users);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GUARD_H_
