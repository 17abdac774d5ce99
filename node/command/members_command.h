// `distdb members` and `distdb lead`: who belongs to a cluster, and who leads it.
//
// A command that is killed does no harm: the same one goes on.

#ifndef DISTDB_NODE_COMMAND_MEMBERS_COMMAND_H_
#define DISTDB_NODE_COMMAND_MEMBERS_COMMAND_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "node/command/database_client.h"
#include "node/members/encoding.h"

namespace distdb {

std::vector<absl::string_view> MembersFlags();
std::vector<absl::string_view> LeadFlags();

// Each takes its arguments and returns the exit code.
int RunMembers(const std::vector<std::string>& arguments);
int RunLead(const std::vector<std::string>& arguments);

// `distdb upgrade`: switches the cluster to the latest entry format.
std::vector<absl::string_view> UpgradeFlags();
int RunUpgrade(const std::vector<std::string>& arguments);

// For `distdb grant`. Connects as the flags say, and returns the exit code.
int WithAgreedListing(
    absl::FunctionRef<int(DatabaseClient&, const ClusterListing&)> run);
// Returns once the change is committed.
absl::Status Reconfigure(DatabaseClient& client, const ClusterListing& listing,
                         const membership::ChangeRequest& request);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_MEMBERS_COMMAND_H_
