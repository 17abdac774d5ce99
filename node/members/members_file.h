// Members, in two files of the data folder: `members` has those that the log has named last, for
// a start without a log. The configuration may name those with which the cluster began, and who
// is there no more. `members.first` has those with which such a log began: for each later start.

#ifndef DISTDB_NODE_MEMBERS_MEMBERS_FILE_H_
#define DISTDB_NODE_MEMBERS_MEMBERS_FILE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/config/config.pb.h"

namespace distdb {

inline constexpr char kLastMembers[] = "members";
inline constexpr char kFirstMembers[] = "members.first";
// A cache: as client_address, the URL of etcd's API that each peer has last reported.
inline constexpr char kMemberUrls[] = "members.urls";

// Of the cluster and the folder that `config` names. Replaces the file as a whole, and
// durably unless it is the cache. Without members it goes.
absl::Status WriteMembersFile(const NodeConfig& config, const std::string& name,
                              const std::vector<Member>& members);

// Empty where there is no file, or one of another cluster. An error names the file, and the
// mend.
absl::StatusOr<std::vector<Member>> ReadMembersFile(const NodeConfig& config,
                                                    const std::string& name);

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_MEMBERS_FILE_H_
