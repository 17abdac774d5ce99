// The files of a node that comes into a cluster: its configuration and its key, beside those
// that `distdb init` wrote.
//
//   DraftNode   DIR/node-4.coming/                   until the cluster has agreed
//   PlaceNode   DIR/node-4.textproto, DIR/node-4/    what an earlier machine had gets ".old"
//
// Whoever is interrupted goes on with the same key, unless another machine is named.

#ifndef DISTDB_NODE_MEMBERS_ADDED_NODE_H_
#define DISTDB_NODE_MEMBERS_ADDED_NODE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/membership/change_command.h"
#include "node/config/config.pb.h"

namespace distdb {

// What the file of a node that is there says, with its paths as they stand in it.
absl::StatusOr<NodeConfig> AnyConfigIn(const std::string& dir);
// The same of one of `members`, and of a voter if there is one. Nobody keeps the file of a
// machine that has gone up to date, so its users and its admin_key may be wrong.
absl::StatusOr<NodeConfig> ConfigOfMember(const std::string& dir,
                                          std::vector<Member> members);

// Node `id` on the machine `host`, or on this one where that is empty. `members`: all
// others. What ConfigOfMember says holds for it, too. Returns its configuration.
// An endpoint of an `application` gets the users of that instead: voters learn the others'
// passwords. If that file has an issued certificate, the new node gets one of its own, from the CA
// in CredentialsPath. Only a node that `replaces` a member inherits from the file of its number.
absl::StatusOr<NodeConfig> DraftNode(const std::string& dir, uint32_t id,
                                     const std::string& host,
                                     std::vector<Member> members,
                                     const std::string& application = "",
                                     bool replaces = false);
// The `application` in that node's file; empty if there is none.
std::string ApplicationOf(const std::string& dir, uint32_t id);
// The folder with the ca.pem and the password for that application's endpoints, or for the
// other nodes if it is empty.
std::string CredentialsPath(const std::string& dir,
                            const std::string& application);
// The path of the draft's configuration file.
std::string DraftedConfig(const std::string& dir, uint32_t id);
bool HasDraft(const std::string& dir, uint32_t id);
void DropDraft(const std::string& dir, uint32_t id);
// Moves the draft into place, if there is one. Configuration `listed_in` names the node.
absl::Status PlaceNode(const std::string& dir, uint32_t id, uint32_t listed_in);

// The nodes that no command has reported as members yet, by id.
std::map<uint32_t, membership::UnfinishedNode> UnfinishedNodes(
    const std::string& dir);
void EndAwaiting(const std::string& dir, uint32_t id);

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_ADDED_NODE_H_
