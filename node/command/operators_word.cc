#include "node/command/operators_word.h"

#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/entry_format.h"
#include "core/members.h"
#include "core/types.h"
#include "net/tls/keys.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/members/added_node.h"
#include "node/members/encoding.h"

namespace distdb {
namespace {

constexpr absl::string_view kWantsSignature = "SIGN ";

// Whether the list does that, and nothing else to the node.
bool DoesWhatWasAsked(const std::vector<std::string>& asked,
                      const Members& next) {
  if (asked[0] == "GRANT") {
    // Voters take a list that names a grant only if it changes nothing else.
    const absl::StatusOr<membership::ChangeRequest> request =
        ReadChangeRequest(asked);
    return request.ok() && !request->name.empty() &&
           next.changed_grant == request->name &&
           FindGrant(next.grants, request->name) == request->grant;
  }
  if (!next.changed_grant.empty()) return false;
  if (asked[0] == "UPGRADE") {
    // Voters take a list that switches the format only if it changes nothing else.
    const auto format = next.formats.find(kLatestEntryFormat);
    return format != next.formats.end() && format->second == 0;
  }
  uint32_t id = 0;
  if (asked.size() < 2 || !absl::SimpleAtoi(asked[1], &id) ||
      next.changed != NodeId(id - 1)) {
    return false;
  }
  if (asked[0] == "REMOVE") return !next.All().Contains(next.changed);
  const auto machine = next.machines.find(next.changed);
  const absl::StatusOr<Machine> meant = ReadMachine(asked);
  const bool is_that_machine =
      meant.ok() && machine != next.machines.end() && machine->second == *meant;
  const NodeSet role = asked[0] == "ADD"       ? next.listeners
                       : asked[0] == "OBSERVE" ? next.observers
                                               : next.All();
  return is_that_machine && next.is_new_machine && role.Contains(next.changed);
}

// The first list names all keys. Later ones are compared with it by all members.
bool HasKeysOfFiles(const Members& next, const NodeConfig& config,
                    bool is_of_a_node) {
  return absl::c_all_of(config.members(), [&](const Member& member) {
    const NodeId node(member.id() - 1);
    if (node == next.changed && is_of_a_node) return true;
    const auto machine = next.machines.find(node);
    return machine != next.machines.end() &&
           machine->second.key == member.public_key();
  });
}

// Whether the node keeps its key, its addresses and its role.
bool IsAsListed(NodeId node, const Members& next,
                const membership::Listing& listing) {
  const auto machine = next.machines.find(node);
  if (machine == next.machines.end()) return false;
  const membership::Listed* const listed =
      listing.Find(node.value() + 1, machine->second.key);
  const membership::Location at = membership::LocationOf(machine->second);
  return listed != nullptr &&
         listed->is_learner == next.listeners.Contains(node) &&
         at.peer_address == listed->location.peer_address &&
         at.client_address == listed->location.client_address;
}

// Voters check that only the changed node can differ.
bool ChangesNothing(const Members& next, const membership::Listing& listing) {
  return !next.is_new_machine && next.changed_grant.empty() &&
         IsAsListed(next.changed, next, listing);
}

// Voters cannot compare the addresses in the first list with an earlier one.
bool KeepsAddresses(const Members& next, const membership::Listing& listing) {
  return next.number > 1 ||
         absl::c_all_of(next.machines, [&](const auto& each) {
           return (next.is_new_machine && each.first == next.changed) ||
                  IsAsListed(each.first, next, listing);
         });
}

absl::StatusOr<PrivateKey> ReadAdminKey(const std::string& dir) {
  if (dir.empty()) {
    return absl::InvalidArgumentError(
        "--dir is missing: in this mode only the key in its admin.pem changes "
        "the members, or who leads");
  }
  absl::StatusOr<PrivateKey> key = ReadKeyFile(AdminKeyPath(dir));
  if (absl::IsNotFound(key.status())) {
    return absl::NotFoundError(
        absl::StrCat(AdminKeyPath(dir),
                     " is missing, and only that key changes the members; give "
                     "the --dir that has it"));
  }
  if (absl::IsInvalidArgument(key.status())) {
    // Another one would change nothing.
    return absl::InvalidArgumentError(
        absl::StrCat(AdminKeyPath(dir), " is damaged: put its copy back"));
  }
  return key;
}

// A new machine gets its admin_key from the configuration of another node.
absl::Status CheckTrusted(const std::string& dir, const Members& next,
                          const PrivateKey& key) {
  std::vector<Member> others;
  for (const auto& [node, machine] : next.machines) {
    if (node == next.changed) continue;
    Member& other = others.emplace_back();
    other.set_id(node.value() + 1);
    other.set_public_key(machine.key);
    other.set_joins(!next.voters.Contains(node));
  }
  const absl::StatusOr<NodeConfig> config = ConfigOfMember(dir, others);
  if (!config.ok()) return config.status();
  if (config->admin_key() == ToString(key.public_key()))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(ConfigPath(dir, config->node_id()),
                   " has another admin_key than that of ", AdminKeyPath(dir),
                   ": put what `distdb key ", AdminKeyPath(dir),
                   "` prints into each configuration there"));
}

}  // namespace

bool WantsSignature(absl::string_view answer) {
  return absl::StartsWith(answer, kWantsSignature);
}

absl::StatusOr<std::vector<std::string>> SignProposal(
    const std::string& dir, const std::vector<std::string>& asked,
    absl::string_view answer, const membership::Listing* agreed) {
  const absl::StatusOr<PrivateKey> key = ReadAdminKey(dir);
  if (!key.ok()) return key.status();
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok()) return config.status();
  absl::ConsumePrefix(&answer, kWantsSignature);
  const std::string list = absl::HexStringToBytes(answer);
  const std::optional<Members> next = ReadMembers(list);
  if (next.has_value() && agreed != nullptr &&
      next->number != agreed->number + 1) {
    // A signature for a later number could be used to undo a later change.
    return absl::UnavailableError(
        "the node that was asked has another configuration than the others");
  }
  const bool renews = next.has_value() && agreed != nullptr &&
                      asked[0] == "UPGRADE" && agreed->lacks_views &&
                      ChangesNothing(*next, *agreed);
  if (!next.has_value() || !(renews || DoesWhatWasAsked(asked, *next)) ||
      (next->number == 1 &&
       !HasKeysOfFiles(*next, *config,
                       asked[0] != "UPGRADE" && asked[0] != "GRANT"))) {
    return absl::DataLossError(
        "the node that was asked proposes something else than that; ask "
        "another one with --addr");
  }
  if (agreed != nullptr && !KeepsAddresses(*next, *agreed))
    return absl::UnavailableError(
        "the node that was asked has other addresses than the others");
  if (next->is_new_machine) {
    const absl::Status trusted = CheckTrusted(dir, *next, *key);
    if (!trusted.ok()) return trusted;
  }
  const std::string signature =
      key->Sign(OperatorsText(Epoch(config->epoch()), list));
  return std::vector<std::string>{"SIGNED", std::string(answer),
                                  absl::BytesToHexString(signature)};
}

bool WantsEachTold(absl::string_view answer) {
  return absl::StartsWith(answer, kTellEach);
}

absl::StatusOr<std::vector<std::string>> SignLead(
    const std::string& dir, std::vector<std::string> asked,
    absl::string_view answer) {
  const absl::StatusOr<PrivateKey> key = ReadAdminKey(dir);
  if (!key.ok()) return key.status();
  absl::ConsumePrefix(&answer, kTellEach);
  const std::string signature = key->Sign(LeadText(asked[1], answer));
  asked.emplace_back(answer);
  asked.push_back(absl::BytesToHexString(signature));
  return asked;
}

}  // namespace distdb
