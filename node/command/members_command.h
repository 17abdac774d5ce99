// `distdb members` and `distdb lead`: who belongs to a cluster, and who leads it.
//
// A command that is killed does no harm: the same one goes on.

#ifndef DISTDB_NODE_COMMAND_MEMBERS_COMMAND_H_
#define DISTDB_NODE_COMMAND_MEMBERS_COMMAND_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

std::vector<absl::string_view> MembersFlags();
std::vector<absl::string_view> LeadFlags();

// Each takes its arguments and returns the exit code.
int RunMembers(const std::vector<std::string>& arguments);
int RunLead(const std::vector<std::string>& arguments);

// `distdb upgrade`: switches the cluster to the latest entry format.
std::vector<absl::string_view> UpgradeFlags();
int RunUpgrade(const std::vector<std::string>& arguments);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_MEMBERS_COMMAND_H_
