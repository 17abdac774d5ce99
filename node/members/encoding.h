// What an operator asks of the members of a cluster, and what he is told: by DISTDB.MEMBERS.
//
//   DISTDB.MEMBERS                             a line about the list, and one per member
//   DISTDB.MEMBERS ADD node MACHINE            a new machine
//   DISTDB.MEMBERS OBSERVE node MACHINE        the same, and it will never count
//   DISTDB.MEMBERS REPLACE node MACHINE [YES]
//   DISTDB.MEMBERS REMOVE node [YES]
//   DISTDB.MEMBERS LEAD node
//   DISTDB.MEMBERS GRANT name [nodes quota prefix…]   without these, it is removed
//   DISTDB.MEMBERS SIGNED list signature
//   DISTDB.MEMBERS EPOCH query                 in bracha and broadcast, instead of all changes
//
// MACHINE is four words: its public key, its addresses for peers and for clients, and the time in
// seconds since 1970.
//
// Where the members may lie, a change is answered "SIGN " and the next list, in hexadecimal
// digits: the operator signs that (core/protocol/members.h), and sends it back.
// An address may be empty: then the machine is found. YES says that somebody knows what it
// costs. The answer OK means that the leader was asked; the list tells whether it is done.
//
// This file has only the encoding. core/membership has the logic.

#ifndef DISTDB_NODE_MEMBERS_ENCODING_H_
#define DISTDB_NODE_MEMBERS_ENCODING_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/node_set.h"
#include "core/event.h"
#include "core/membership/planner.h"
#include "core/protocol/entry_format.h"
#include "core/protocol/members.h"
#include "core/protocol/signer.h"
#include "node/config/config.pb.h"

namespace distdb {

// Between peers, an announcement is one record per machine. Reading returns
// nothing for records of another kind.
std::vector<std::string> WriteAnnouncement(
    const membership::Announcement& announcement);
std::optional<membership::Announcement> ReadAnnouncement(
    const std::vector<std::string>& records);

// The one that ADD, OBSERVE or REPLACE names.
absl::StatusOr<Machine> ReadMachine(const std::vector<std::string>& words);

// `words` follow the command's name.
absl::StatusOr<membership::ChangeRequest> ReadChangeRequest(
    const std::vector<std::string>& words);
std::vector<std::string> WordsOf(const membership::ChangeRequest& request);

// The same of what the operator has signed.
absl::StatusOr<ChangeMembers> ReadSignedMembers(
    const std::vector<std::string>& words, const Signer& signer, Epoch epoch);

// Where members may lie, a node answers "LEAD N" with kTellEach and its view. The operator signs
// LeadText, and says "LEAD N VIEW SIGNATURE" to each node.
inline constexpr absl::string_view kTellEach = "EACH ";
std::string LeadText(absl::string_view number, absl::string_view view);
// Whether the operator has signed these words. They hold only until node N has had its turn to
// lead, so that a Byzantine node cannot replay them. `view`: the one that this node is in.
absl::Status CheckSignedLead(const std::vector<std::string>& words,
                             const Signer& signer, uint64_t view,
                             NodeSet voters);

// The answer to DISTDB.MEMBERS without arguments. It has no entry format.
struct ClusterListing : membership::Listing {
  std::string text;
  uint64_t cluster_id = 0;
  std::string admin_key;  // That of the node that was asked.
  std::string change;     // The pending reconfiguration, in words.
};
absl::string_view NameOf(membership::Listed::State state);
std::string MembersText(const NodeConfig& config,
                        const membership::MembersView& view);
// Its first line, and those of the members.
std::string MembersText(const NodeConfig& config,
                        const membership::Listing& listing,
                        absl::string_view change);
ClusterListing ReadListing(absl::string_view text);
// `text`, a node's listing, with the addresses that `located` has for its members.
std::string WithAddressesOf(const membership::Listing& located,
                            absl::string_view text);

// "5,6": the numbers that an operator sees.
std::string NumbersOf(NodeSet nodes);
// "node 5", or "nodes 5,6".
std::string NamedNumbers(NodeSet nodes);
// `nodes=5,6 quota=2147483648 prefix="jobs:"`. No word has a space.
std::string GrantText(const Grant& grant);
// From the words of that text, and any others.
Grant ReadGrantText(const std::vector<absl::string_view>& words);

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_ENCODING_H_
