// What an operator asks of the members of a cluster, and what he is told: by DISTDB.MEMBERS.
//
//   DISTDB.MEMBERS                             a line about the list, and one per member
//   DISTDB.MEMBERS ADD node MACHINE            a new machine
//   DISTDB.MEMBERS OBSERVE node MACHINE        the same, and it will never count
//   DISTDB.MEMBERS REPLACE node MACHINE [YES]
//   DISTDB.MEMBERS REMOVE node [YES]
//   DISTDB.MEMBERS LEAD node
//   DISTDB.MEMBERS SIGNED list signature
//
// MACHINE is four words: its public key, its addresses for peers and for clients, and the time in
// seconds since 1970.
//
// Where the members may lie, a change is answered "SIGN " and the next list, in hexadecimal
// digits: the operator signs that (core/members.h), and sends it back.
// An address may be empty: then the machine is found. YES says that somebody knows what it
// costs. The answer OK means that the leader was asked; the list tells whether it is done.
//
// Pure functions.

#ifndef DISTDB_NODE_RUN_MEMBERSHIP_H_
#define DISTDB_NODE_RUN_MEMBERSHIP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/entry_format.h"
#include "core/event.h"
#include "core/members.h"
#include "core/node_set.h"
#include "core/signer.h"
#include "node/config/config.pb.h"

namespace distdb {

// What the asked node knows.
struct MembersView {
  const NodeConfig& config;
  const Members& applied;
  const Members& last;  // In its log.
  NodeSet up;           // This node included.
  NodeSet lacking;      // Up, and without data or a word that counts.
  NodeSet expected;     // A machine that is new, and has yet to come.
  NodeSet know;         // Up, and of a release whose members change.
  std::optional<NodeId> leader;
  uint32_t entry_format = kFirstEntryFormat;
  NodeSet know_latest_format;  // Of those that are up.
  bool has_history = false;
};

// Puts those that the log names into `config`. Those that go are there until they have gone.
// Where the log names none, the configuration is right.
void TakeMembers(const Members& applied, const Members& last,
                 NodeConfig& config);

// As the configuration of node `self` names them that starts without a log.
std::vector<Member> MembersForAStart(const Members& applied, NodeId self);

// Who was away does not know the machines that have come since, and would not talk to them. So
// nodes tell each other whom they know, by one record per machine.
struct ToldMembers {
  uint32_t list = 0;
  std::map<uint32_t, Member> members;  // By id.

  friend bool operator==(const ToldMembers& a, const ToldMembers& b);
};
std::vector<std::string> TellMembers(const Members& applied);
// Not set: these are other records.
std::optional<ToldMembers> ReadToldMembers(
    const std::vector<std::string>& records);
// The latest list behind list `own` that more nodes than `liars` have told; null: none. A node
// that has gone may still tell an earlier one, which lacks the leader.
const ToldMembers* LatestTold(const std::map<NodeId, ToldMembers>& by_node,
                              uint32_t own, int liars);
// Into `config`, beside those that are there.
void AddMembers(const ToldMembers& told, NodeConfig& config);

// The one that ADD, OBSERVE or REPLACE names.
absl::StatusOr<Machine> ReadMachine(const std::vector<std::string>& words);

// `words` stand behind the command's name, one or more of them. An error says why not, and
// what to do first.
absl::StatusOr<std::variant<ChangeMembers, LetLead>> ReadMembersRequest(
    const MembersView& view, const std::vector<std::string>& words);

// The same of what the operator has signed.
absl::StatusOr<ChangeMembers> ReadSignedMembers(
    const std::vector<std::string>& words, const Signer& signer, Epoch epoch);

// Where members may lie, a node answers "LEAD N" with kTellEach and its view. The operator signs
// LeadText, and says "LEAD N VIEW SIGNATURE" to each node.
inline constexpr absl::string_view kTellEach = "EACH ";
std::string LeadText(absl::string_view number, absl::string_view view);
// Whether the operator has signed these words. They hold until each of the `voters` has had its
// turn to lead, so that a liar cannot use them later. `view`: the one that this node is in.
absl::Status CheckSignedLead(const std::vector<std::string>& words,
                             const Signer& signer, uint64_t view, int voters);

// "none", or what it is.
std::string ChangeUnderWay(const MembersView& view);
std::string MembersText(const MembersView& view);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_MEMBERSHIP_H_
