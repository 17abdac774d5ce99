// What a user may do with keys, as the client port has it (net/resp/users.h).

#ifndef DISTDB_NODE_ETCD_RIGHTS_H_
#define DISTDB_NODE_ETCD_RIGHTS_H_

#include <cstdint>
#include <set>

#include "absl/status/status.h"
#include "core/etcd/request.h"
#include "core/store/store.h"
#include "net/resp/users.h"
#include "node/etcd/requests.h"

namespace distdb {

// PermissionDenied that says why not. Null may do everything. A range is allowed where
// one pattern of the user has all of its keys: "sales:*" those from "sales:" up to
// "sales;".
absl::Status MayTouch(const User* user, Right right, const KeyRange& range);

// The leases that the request revokes or attaches a key to, in any branch.
std::set<int64_t> LeasesOf(const etcd::Request& request);
// Whether the user may write every key of these leases, as etcd requires for such a request.
bool MayWriteKeysOf(const User& user, const std::set<int64_t>& leases,
                    const Store& store);

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_RIGHTS_H_
