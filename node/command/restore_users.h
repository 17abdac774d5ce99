// The users and roles of a restore: whether the cluster can take them, and in which requests.

#ifndef DISTDB_NODE_COMMAND_RESTORE_USERS_H_
#define DISTDB_NODE_COMMAND_RESTORE_USERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/store/auth_table.h"
#include "node/backup/report.h"

namespace distdb {

// Whether a cluster with this status (`distdb status`) has a total order of writes.
bool HasOrderedLog(absl::string_view status);

bool HasGrants(absl::string_view status);

struct RestoreTarget {
  std::string status;
  bool is_open = false;  // It serves clients that have not authenticated.
  int closed_nodes = 0;  // Those that were seen not to.
  bool has_keys = false;
  // What the operator has accepted.
  bool may_be_open = false;
  bool may_activate_users = false;
};

// Before anything is written. If the cluster cannot have replicated users, this reports it and
// clears `users`. Unless the operator has accepted that, it fails if the data would then lose its
// protection, or if users would get access that the source may never have authenticated.
absl::Status AdmitUsers(const RestoreTarget& target, AuthTable& users,
                        const ReportLine& report);

// Each string is the argument of one DISTDB.RESTORE AUTH. All of them can be repeated.
struct UserRequests {
  // Only of more users than fit into one request.
  std::vector<std::string> first;
  // The last write of all, since it may end the client's session: it sets the password of the
  // client's own user, and enables authentication. Empty if there are no users.
  std::string last;
};
// A request that only tests the permission.
std::string NoUserChanges();
UserRequests PlanUserRequests(const AuthTable& users,
                              absl::string_view own_user);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_RESTORE_USERS_H_
