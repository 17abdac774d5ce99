// The files of a node that comes into a cluster: its configuration and its key, beside those
// that `distdb init` wrote.
//
//   DraftNode   DIR/node-4.coming/                   until the cluster has agreed
//   PlaceNode   DIR/node-4.textproto, DIR/node-4/    what an earlier machine had gets ".old"
//
// Whoever is interrupted goes on with the same key, unless another machine is named.

#ifndef DISTDB_NODE_CONFIG_ADDED_NODE_H_
#define DISTDB_NODE_CONFIG_ADDED_NODE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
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
absl::StatusOr<NodeConfig> DraftNode(const std::string& dir, uint32_t id,
                                     const std::string& host,
                                     std::vector<Member> members);
bool HasDraft(const std::string& dir, uint32_t id);
void DropDraft(const std::string& dir, uint32_t id);
// Of what has a draft, or has had one.
absl::Status PlaceNode(const std::string& dir, uint32_t id);

// The public half of the key that is there, in a draft where there is one; empty: none is.
std::string PublicKeyIn(const std::string& dir, uint32_t id);

// Whether a command has yet to say that it counts.
bool IsAwaited(const std::string& dir, uint32_t id);
void EndAwaiting(const std::string& dir, uint32_t id);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_ADDED_NODE_H_
