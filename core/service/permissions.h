// What a user may ask of the etcd service. A null user, on a node without users,
// may do everything.

#ifndef DISTDB_CORE_SERVICE_PERMISSIONS_H_
#define DISTDB_CORE_SERVICE_PERMISSIONS_H_

#include <cstdint>
#include <set>
#include <string>

#include "core/etcd/request.h"
#include "core/service/messages.h"
#include "core/service/user.h"
#include "core/store/store.h"

namespace distdb::service {

// A range is permitted if one of the user's patterns covers all of it:
// "sales:*" covers the keys from "sales:" up to "sales;".
bool MayAccess(const User* user, Right right, const etcd::KeyRange& range);
// Whether the user has all these rights, for all keys.
bool HasUnrestricted(const User* user, uint8_t rights);

// Checks the keys that the request names, in all branches.
bool Permits(const User* user, const Request& request);

// The leases that the request revokes or attaches a key to, in any branch.
std::set<int64_t> LeasesOf(const etcd::Request& request);
// Whether the user has the right to every key of these leases.
bool MayAccessKeysOf(const User* user, Right right,
                     const std::set<int64_t>& leases, const Store& store);

// A request with such leases, to be checked for a restricted user when it is applied.
etcd::Restricted Restrict(const etcd::Request& request, const User& user);

// The keys of those who own or wait for a lock or an election.
inline etcd::KeyRange QueueOf(const std::string& name) {
  return {name + "/", name + "0"};
}

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PERMISSIONS_H_
