#include "node/command/operators_word.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/largest.h"
#include "core/base/types.h"
#include "core/membership/draft_check.h"
#include "core/modes.h"
#include "core/protocol/members.h"
#include "net/tls/keys.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/members/added_node.h"
#include "node/members/encoding.h"

namespace distdb {
namespace {

constexpr absl::string_view kWantsSignature = "SIGN ";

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
  return absl::FailedPreconditionError(absl::StrCat(
      ConfigPath(dir, config->node_id()),
      " has an admin_key that does not match ", AdminKeyPath(dir),
      "; set admin_key to the output of `distdb key ", AdminKeyPath(dir),
      "` in every configuration file in that directory"));
}

}  // namespace

absl::StatusOr<PrivateKey> ReadAdminKey(const std::string& dir) {
  if (dir.empty()) {
    return absl::InvalidArgumentError(
        "--dir is missing; in this mode, membership changes and leadership "
        "transfers must be signed with the admin.pem in that directory");
  }
  absl::StatusOr<PrivateKey> key = ReadKeyFile(AdminKeyPath(dir));
  if (absl::IsNotFound(key.status())) {
    return absl::NotFoundError(
        absl::StrCat(AdminKeyPath(dir),
                     " is missing, and membership changes must be signed with "
                     "that key; pass the --dir that contains it"));
  }
  if (absl::IsInvalidArgument(key.status())) {
    // Another one would change nothing.
    return absl::InvalidArgumentError(absl::StrCat(
        AdminKeyPath(dir), " is corrupted; restore it from a backup"));
  }
  return key;
}

bool WantsSignature(absl::string_view answer) {
  return absl::StartsWith(answer, kWantsSignature);
}

absl::StatusOr<std::vector<std::string>> SignProposal(
    const std::string& dir, const std::vector<std::string>& asked,
    absl::string_view answer, const membership::Listing& agreed) {
  const absl::StatusOr<PrivateKey> key = ReadAdminKey(dir);
  if (!key.ok()) return key.status();
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok()) return config.status();
  absl::ConsumePrefix(&answer, kWantsSignature);
  const std::string list = absl::HexStringToBytes(answer);
  const std::optional<Members> next = ReadMembers(list);
  const absl::StatusOr<membership::ChangeRequest> request =
      ReadChangeRequest(asked);
  if (!request.ok()) return request.status();
  if (!next.has_value() ||
      (next->number == 1 &&
       !HasKeysOfFiles(*next, *config,
                       request->verb <= membership::Verb::kRemove)))
    return membership::DraftsSomethingElse();
  if (absl::Status status = CheckDraft(*request, *next, agreed); !status.ok())
    return status;
  if (next->is_new_machine) {
    const absl::Status trusted = CheckTrusted(dir, *next, *key);
    if (!trusted.ok()) return trusted;
  }
  const std::string signature =
      key->Sign(OperatorsText(Epoch(config->epoch()), list));
  return std::vector<std::string>{"SIGNED", std::string(answer),
                                  absl::BytesToHexString(signature)};
}

int VotersToBelieve(const membership::Listing& agreed) {
  const auto voters = absl::c_count_if(
      agreed.members, [](const auto& each) { return each.second.IsVoter(); });
  return RowOf(Mode::kOrdered).Liars(static_cast<int>(voters)) + 1;
}

bool WantsEachTold(absl::string_view answer) {
  return absl::StartsWith(answer, kTellEach);
}

absl::StatusOr<std::vector<std::string>> SignLead(
    const std::string& dir, std::vector<std::string> asked,
    const std::vector<std::string>& answers,
    const membership::Listing& agreed) {
  const absl::StatusOr<PrivateKey> key = ReadAdminKey(dir);
  if (!key.ok()) return key.status();
  // Without a readable configuration, no voters have confirmed `agreed`.
  if (const auto config = AnyConfigIn(dir); !config.ok())
    return config.status();
  std::vector<uint64_t> views;
  for (absl::string_view answer : answers) {
    uint64_t view = 0;
    if (absl::ConsumePrefix(&answer, kTellEach) &&
        absl::SimpleAtoi(answer, &view))
      views.push_back(view);
  }
  const std::string view =
      absl::StrCat(Largest(std::move(views), VotersToBelieve(agreed)));
  const std::string signature = key->Sign(LeadText(asked[1], view));
  asked.push_back(view);
  asked.push_back(absl::BytesToHexString(signature));
  return asked;
}

}  // namespace distdb
