// The files that name a cluster's members after reconfigurations, which a node's configuration
// file does not follow (core/membership/roster.h). All have the same format.
//
//   members             In the data directory: the last configuration that the node has applied.
//   members.first       There too: the one with which its present log began, if not the founders'.
//   members.current     Beside the configuration file: the last one that a command has confirmed.
//
// The configuration's number and the member count are in comments, because earlier releases reject
// unknown fields. The count precedes the members, so a truncated file contradicts it.
//
// Modes bracha and broadcast use only members.current. A further comment holds its signed SWITCH.

#ifndef DISTDB_NODE_MEMBERS_MEMBERS_FILE_H_
#define DISTDB_NODE_MEMBERS_MEMBERS_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/epoch/messages.h"
#include "core/membership/roster.h"
#include "node/config/config.pb.h"

namespace distdb {

inline constexpr char kLastMembers[] = "members";
inline constexpr char kFirstMembers[] = "members.first";
inline constexpr char kConfirmedMembers[] = "members.current";
// A cache: as client_address, the URL of etcd's API that each peer has last reported.
inline constexpr char kMemberUrls[] = "members.urls";

struct SavedRoster {
  uint32_t number =
      0;  // Of the configuration; 0 in files of releases without it.
  membership::Roster roster;
  std::optional<epoch::Directive> last_switch;

  friend bool operator==(const SavedRoster&, const SavedRoster&) = default;
};

// Replaces the file atomically and durably. An empty roster removes it.
absl::Status WriteRoster(const std::string& path, uint64_t cluster_id,
                         const SavedRoster& saved);
// The roster is empty if there is no file, or if another cluster has left it in the data directory.
// Another cluster's members.current is an error. An error names the file and the remedy.
absl::StatusOr<SavedRoster> ReadRoster(const std::string& path,
                                       uint64_t cluster_id);
// That of a members.current in mode bracha or broadcast. Its signature is not checked.
absl::StatusOr<std::optional<epoch::Directive>> ReadLastSwitch(
    const std::string& path, uint64_t cluster_id);
// Whether a members.current is a node's `members`, which does not say whether that node votes.
bool IsCopyOfNodesFile(const std::string& path);

// The path of one of the files in the node's data directory.
std::string InDataDir(const NodeConfig& config, const std::string& name);
// The path of the members.current that belongs to this configuration file.
std::string ConfirmedMembersBeside(const std::string& config_path);

// The roster with which the node starts; empty for that of `config`. With a log it is
// members.first. Without one it is the later of `members` and `confirmed_path`, among those that
// name the node's key, and is saved as members.first. A sole founder that `confirmed_path` no
// longer names gets an error.
absl::StatusOr<SavedRoster> SettleFirstRoster(const NodeConfig& config,
                                              const std::string& confirmed_path,
                                              bool has_log);

// The cache is replaced atomically, but not durably, and reads as empty after any error.
absl::Status WriteMemberUrls(const NodeConfig& config,
                             const std::vector<Member>& members);
std::vector<Member> ReadMemberUrls(const NodeConfig& config);

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_MEMBERS_FILE_H_
