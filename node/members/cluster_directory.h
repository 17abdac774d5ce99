// What the cluster directory knows of the members, and how commands keep that current.
//
// The record is DIR/members.current (members_file.h). `init` writes none,
// and no command rewrites a node's configuration file. DIR/kubernetes.yaml gets
// a copy of the record.
//
// A member's addresses are those in its own configuration file. If the directory lacks that, they
// are those in the record, and else those in the log.

#ifndef DISTDB_NODE_MEMBERS_CLUSTER_DIRECTORY_H_
#define DISTDB_NODE_MEMBERS_CLUSTER_DIRECTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/membership/agreed_listing.h"
#include "core/membership/listing.h"
#include "node/config/config.pb.h"
#include "node/members/members_file.h"

namespace distdb {

std::string ConfirmedMembersIn(const std::string& dir);

// The record, with the current addresses.
absl::StatusOr<SavedRoster> ReadConfirmedMembers(const std::string& dir,
                                                 uint64_t cluster_id);
// `listing` with the current addresses, to reach its members. Voters confirm, and the operator
// signs, those in the log. `dir` may be empty.
membership::Listing RelocateListing(const std::string& dir,
                                    membership::Listing listing);

// Without a record, as after `init` or the commands of an earlier release, the members are those
// that the configuration files name.
absl::StatusOr<membership::KnownMembers> KnownMembersIn(const std::string& dir,
                                                        uint64_t cluster_id);

// The configuration files of the directory, by node. A machine counts as removed from when a
// command asks for its removal or replacement, since that command may be killed before it records
// the result.
struct DirectoryNodes {
  std::map<uint32_t, NodeConfig> current;
  std::map<uint32_t, NodeConfig> removed;
  // The ".old" files, of machines whose number another one has taken.
  std::vector<NodeConfig> replaced;
  // Those of `removed` that the record still lists.
  std::set<uint32_t> leaving;
};
absl::StatusOr<DirectoryNodes> NodesIn(const std::string& dir);

// Before each request to remove or replace this node's machine. Returns false if an earlier request
// may still take effect.
bool BeginLeaving(const std::string& dir, uint32_t id);
// Whether a command has begun that, and has not finished.
bool HasBegunLeaving(const std::string& dir, uint32_t id);
// Requires that every such request has been refused, or that its effect is in the record.
void EndLeaving(const std::string& dir, uint32_t id);
// For an error about a node that is `leaving`: the cause and the remedy.
std::string WhyLeaving(const std::string& dir, uint32_t id);

// Configuration 0, by the files that `init` wrote. It is empty if none of them is left.
Members FoundersIn(const std::string& dir, uint64_t cluster_id);

// Requires a listing that is to be believed. Does nothing if it shows no reconfiguration, or is
// older than the record.
absl::Status RecordListing(
    const std::string& dir, uint64_t cluster_id,
    const membership::Listing& listing,
    const std::optional<epoch::Directive>& last_switch = {});

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_CLUSTER_DIRECTORY_H_
