// Configuration of a node: a textproto file (config.proto), parsed and checked.
// What editors and hands do to such files is taken (net/codec/textproto.h).
//
// Every error is one line that names the file, the line and column where the
// file says so, what is wrong and the mend:
//
//   node-1.textproto:7:3: members[1].id is 2 twice; number the members from 1
//   to 4, each once
//
// Not thread-safe; holds no state.

#ifndef DISTDB_NODE_CONFIG_CONFIG_H_
#define DISTDB_NODE_CONFIG_CONFIG_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/config.h"
#include "net/tls/keys.h"
#include "node/config/config.pb.h"

namespace distdb {

// Reads, parses and checks the file. The data directory and the key's file in
// the result are absolute or relative to the working directory, no longer to
// the file.
// NotFound, PermissionDenied or InvalidArgument, naming file, line and mend.
absl::StatusOr<NodeConfig> LoadNodeConfig(const std::string& path);

// The same on text, with `file` as the name in errors.
absl::StatusOr<NodeConfig> ParseNodeConfig(absl::string_view text,
                                           const std::string& file);

// What core is told. `config` has passed the checks above; `digester` outlives
// the result.
Config CoreConfig(const NodeConfig& config, const Digester* digester);

// By what name the nodes of a cluster know each other when they connect: of the
// same cluster, in the same mode, and with the same largest value.
std::string PeersClusterId(const NodeConfig& config);

// By what number a log belongs to a cluster, and to its largest value.
uint64_t LogClusterId(const NodeConfig& config);

// Whether the members have keys.
bool HasKeys(const NodeConfig& config);

// Whether members may come and go, as the log says (core/protocol/members.h): in modes with one
// log, where they know each other by keys. Mode ordered has to know its operator, too.
bool MayMembersChange(const NodeConfig& config);
// Whether they change by epochs instead (core/epoch/README.md).
bool HasEpochs(const NodeConfig& config);
// The error for a change, if neither holds.
absl::Status WhyMembersStay(const NodeConfig& config);

// How many numbers there are for nodes: as many as members, or more where others may come.
int NumbersOf(const NodeConfig& config);
// Whose they are now.
NodeSet MembersOf(const NodeConfig& config);

// The members' public keys, by node; of a number that nobody has, one that nobody can show.
// Requires HasKeys.
std::vector<PublicKey> Pins(const NodeConfig& config);

// Null: there is no member with this id (from 1).
const Member* FindMemberOrNull(const NodeConfig& config, uint32_t id);
// Requires that there is.
const Member& FindMember(const NodeConfig& config, uint32_t id);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_CONFIG_H_
