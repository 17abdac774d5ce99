// What a user may ask of the etcd service. A null user, on a node without users,
// may do everything.

#ifndef DISTDB_CORE_SERVICE_PERMISSIONS_H_
#define DISTDB_CORE_SERVICE_PERMISSIONS_H_

#include <string>

#include "absl/status/status.h"
#include "core/etcd/permissions.h"
#include "core/etcd/request.h"
#include "core/read/replica_status.h"
#include "core/service/messages.h"
#include "core/store/user.h"

namespace distdb::service {

// Checks the keys that the request names, in all branches.
bool Permits(const User* user, const Request& request,
             const ReplicaStatus& status);

// OK unless the request reads keys outside ReplicaStatus::Scope.
absl::Status CheckScope(const Request& request, const ReplicaStatus& status);

// Whether the account may make the request now.
absl::Status Authorize(const etcd::Account& account, const Request& request,
                       const ReplicaStatus& status);

// A request with leases, to be checked for a restricted user when it is applied.
etcd::Restricted Restrict(const etcd::Request& request, const User& user);

// The keys of those who own or wait for a lock or an election.
inline etcd::KeyRange QueueOf(const std::string& name) {
  return {name + "/", name + "0"};
}

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_PERMISSIONS_H_
