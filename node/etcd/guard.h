// Keeps pages of other sites, which a browser may show, from a node that the browser
// reaches and they do not.
//
// A page may post to any address without asking, as long as it sends no JSON by its
// name: so JSON it must be. And a page may have its own host name point to the node
// (DNS rebinding); then the request names that host.

#ifndef DISTDB_NODE_ETCD_GUARD_H_
#define DISTDB_NODE_ETCD_GUARD_H_

#include "absl/status/status.h"
#include "net/http/http_server.h"

namespace distdb {

// PermissionDenied with the mend. `has_users`: a request needs a token, which no such
// page has. `allows_plain_http`: programs on other machines may use any name of the node; a
// browser is told from them by the Origin header, which it adds to every POST.
absl::Status CheckSite(const HttpPost& post, bool has_users,
                       bool allows_plain_http);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_GUARD_H_
