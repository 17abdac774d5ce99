#include "node/members/encoding.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/ordered/quorums.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/config/config.h"

namespace distdb {
namespace {

constexpr absl::string_view kWords =
    "expected ADD, OBSERVE, REPLACE, REMOVE or LEAD with a node ID from 1 to "
    "64, or UPGRADE or GRANT";

constexpr absl::string_view kToldMember = "member ";
constexpr absl::string_view kUnderGrants = "writes need a grant";
constexpr absl::string_view kLacksViews = "view numbers run low";
constexpr absl::string_view kIsJoining = "this node is catching up";
constexpr absl::string_view kMayUpgrade = "nodes that support entry format ";
// By Verb, and by Listed::State.
constexpr absl::string_view kVerbs[] = {"ADD",  "OBSERVE", "REPLACE", "REMOVE",
                                        "LEAD", "UPGRADE", "GRANT"};
constexpr absl::string_view kStates[] = {"up", "down", "filling", "expected"};

using membership::Listed;

std::string FormatSince(const std::string& since) {
  int64_t seconds = 0;
  if (!absl::SimpleAtoi(since, &seconds)) return "init";
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixSeconds(seconds),
                          absl::UTCTimeZone());
}

bool ReadNodeNumbers(absl::string_view text, NodeSet& nodes) {
  for (const absl::string_view word :
       absl::StrSplit(text, ',', absl::SkipEmpty())) {
    uint32_t id = 0;
    if (!absl::SimpleAtoi(word, &id) || id == 0 || id > kNodesMax) return false;
    nodes.Insert(NodeId(id - 1));
  }
  return true;
}

absl::StatusOr<membership::ChangeRequest> ReadGrantRequest(
    const std::vector<std::string>& words) {
  membership::ChangeRequest request{.verb = membership::Verb::kGrant,
                                    .name = words[1]};
  if (words.size() == 2) return request;
  Grant& grant = request.grant.emplace();
  if (words.size() < 5 || !ReadNodeNumbers(words[2], grant.nodes) ||
      !absl::SimpleAtoi(words[3], &grant.quota)) {
    return absl::InvalidArgumentError(
        "expected the grant's name, its nodes as in 5,6, its quota in bytes, "
        "and its prefixes");
  }
  grant.prefixes.assign(words.begin() + 4, words.end());
  return request;
}

Listed ReadListed(const std::vector<absl::string_view>& words) {
  Listed member;
  membership::Location& at = member.location;
  if (words[1] != "unknown") at.client_address = std::string(words[1]);
  for (size_t i = 0; i < std::size(kStates); ++i) {
    if (words[2] == kStates[i]) member.state = static_cast<Listed::State>(i);
  }
  for (absl::string_view word : words) {
    member.is_learner |= word == "listens";
    member.is_observer |= word == "observes";
    member.leads |= word == "leads";
    if (absl::ConsumePrefix(&word, "peer=")) {
      at.peer_address = std::string(word);
    } else if (absl::ConsumePrefix(&word, "key=")) {
      member.key = std::string(word);
    }
  }
  member.host = ParseEndpoint(at.peer_address).value_or(Endpoint()).host;
  return member;
}

// "nodes that support entry format 4: 1,2,3", while the cluster has an earlier format.
std::string SupportText(const membership::Listing& listing, Mode mode) {
  const uint32_t latest = LatestEntryFormat(mode);
  NodeSet nodes;
  for (const auto& [id, member] : listing.members) {
    if (member.supported_format >= latest) nodes.Insert(NodeId(id - 1));
  }
  if (listing.entry_format >= latest || nodes.empty()) return "";
  return absl::StrCat(kMayUpgrade, latest, ": ", NumbersOf(nodes), "\n");
}

// `text` is what follows kMayUpgrade.
void ReadSupportText(absl::string_view text, membership::Listing& listing) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, ": ");
  uint32_t format = 0;
  NodeSet nodes;
  if (!absl::SimpleAtoi(parts.first, &format) ||
      !ReadNodeNumbers(parts.second, nodes))
    return;
  for (auto& [id, member] : listing.members) {
    if (nodes.Contains(NodeId(id - 1))) member.supported_format = format;
  }
}

// Whether the operator has signed `text`. Requires kSignatureBytes in `bytes`.
absl::Status CheckSignature(const Signer& signer, absl::string_view text,
                            absl::string_view bytes) {
  Signature signature;
  absl::c_copy(bytes, signature.bytes.begin());
  if (signer.Verify(kOperator, text, signature)) return absl::OkStatus();
  return absl::PermissionDeniedError(
      "the request was not signed with this cluster's admin_key; pass the "
      "--dir that contains its admin.pem");
}

}  // namespace

absl::StatusOr<Machine> ReadMachine(const std::vector<std::string>& words) {
  uint64_t since = 0;
  if (words.size() < 6 || !absl::SimpleAtoi(words[5], &since)) {
    return absl::InvalidArgumentError(
        "expected the node's public key, its peer and client addresses, and "
        "the time in seconds since 1970");
  }
  const absl::StatusOr<PublicKey> key = ParsePublicKey(words[2]);
  if (!key.ok()) return key.status();
  for (size_t i = 3; i < 5; ++i) {
    const absl::StatusOr<Endpoint> address = ParseEndpoint(words[i]);
    if (!words[i].empty() && (!address.ok() || address->port == 0)) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", words[i], "\" is not HOST:PORT"));
    }
  }
  return Machine{.key = words[2],
                 .place = absl::StrCat(words[3], " ", words[4], " ", since)};
}

absl::StatusOr<ChangeMembers> ReadSignedMembers(
    const std::vector<std::string>& words, const Signer& signer, Epoch epoch) {
  const std::optional<Members> next =
      words.size() == 3 ? ReadMembers(absl::HexStringToBytes(words[1]))
                        : std::nullopt;
  const std::string signature =
      next.has_value() ? absl::HexStringToBytes(words[2]) : "";
  if (signature.size() != kSignatureBytes) {
    return absl::InvalidArgumentError(
        "expected a membership configuration and its signature, in "
        "hexadecimal");
  }
  absl::Status status = CheckSignature(
      signer, OperatorsText(epoch, WriteMembers(*next)), signature);
  if (!status.ok()) return status;
  return ChangeMembers{*next, signature};
}

std::string LeadText(absl::string_view number, absl::string_view view) {
  return absl::StrCat("distdb lead ", number, " after view ", view);
}

absl::Status CheckSignedLead(const std::vector<std::string>& words,
                             const Signer& signer, uint64_t view,
                             NodeSet voters) {
  uint32_t number = 0;
  uint64_t asked_in = 0;
  const std::string bytes =
      words.size() == 4 ? absl::HexStringToBytes(words[3]) : "";
  if (bytes.size() != kSignatureBytes || !absl::SimpleAtoi(words[1], &number) ||
      !absl::SimpleAtoi(words[2], &asked_in)) {
    return absl::InvalidArgumentError(
        "expected a view and a signature, as `distdb lead` sends them");
  }
  absl::Status status =
      CheckSignature(signer, LeadText(words[1], words[2]), bytes);
  if (!status.ok()) return status;
  bool is_valid = view >= asked_in &&
                  view - asked_in < static_cast<uint64_t>(voters.size());
  for (uint64_t past = asked_in; is_valid && past < view; ++past)
    is_valid = ordered::Quorums(voters).LeaderOf(past).value() + 1 != number;
  if (!is_valid) {
    return absl::UnavailableError(
        absl::StrCat("the request was signed for view ", asked_in,
                     ", but this node is in view ", view));
  }
  return absl::OkStatus();
}

absl::StatusOr<membership::ChangeRequest> ReadChangeRequest(
    const std::vector<std::string>& words) {
  if (words.size() >= 2 && absl::EqualsIgnoreCase(words[0], "grant"))
    return ReadGrantRequest(words);
  membership::ChangeRequest request;
  if (words.size() < 2 || !absl::SimpleAtoi(words[1], &request.number) ||
      request.number == 0 || request.number > kNodesMax) {
    return absl::InvalidArgumentError(kWords);
  }
  const auto* const verb =
      absl::c_find(kVerbs, absl::AsciiStrToUpper(words[0]));
  if (verb == std::end(kVerbs)) return absl::InvalidArgumentError(kWords);
  request.verb = static_cast<membership::Verb>(verb - kVerbs);
  request.is_sure = absl::EqualsIgnoreCase(words.back(), "yes");
  if (!BringsMachine(request.verb)) return request;
  absl::StatusOr<Machine> machine = ReadMachine(words);
  if (!machine.ok()) return machine.status();
  request.machine = *std::move(machine);
  return request;
}

std::vector<std::string> WordsOf(const membership::ChangeRequest& request) {
  std::vector<std::string> words = {
      std::string(kVerbs[static_cast<size_t>(request.verb)]),
      absl::StrCat(request.number)};
  if (request.verb == membership::Verb::kGrant) {
    words[1] = request.name;
    if (!request.grant.has_value()) return words;
    words.insert(words.end(), {NumbersOf(request.grant->nodes),
                               absl::StrCat(request.grant->quota)});
    words.insert(words.end(), request.grant->prefixes.begin(),
                 request.grant->prefixes.end());
    return words;
  }
  if (BringsMachine(request.verb)) {
    const membership::Location at = membership::LocationOf(request.machine);
    words.insert(words.end(), {request.machine.key, at.peer_address,
                               at.client_address, at.since});
  }
  if (request.is_sure) words.emplace_back("YES");
  return words;
}

std::string MembersText(const NodeConfig& config,
                        const membership::Listing& listing,
                        absl::string_view change) {
  std::string text = absl::StrCat(
      "cluster=", absl::Hex(config.cluster_id(), absl::kZeroPad16),
      " list=", listing.number, config.has_admin_key() ? " admin_key=" : "",
      config.admin_key(), " change: ", change, "\n");
  for (const auto& [id, member] : listing.members) {
    const membership::Location& at = member.location;
    absl::StrAppend(
        &text, id, " ",
        at.client_address.empty() ? "unknown" : at.client_address, " ",
        NameOf(member.state), member.is_learner ? " listens" : "",
        member.is_observer ? " observes" : "", member.leads ? " leads" : "",
        " since=", FormatSince(at.since), " peer=", at.peer_address,
        " key=", member.key, "\n");
  }
  return text;
}

std::string MembersText(const NodeConfig& config,
                        const membership::MembersView& view) {
  const membership::Listing listing = ListingOf(view);
  std::string text = MembersText(config, listing, ChangeUnderWay(view));
  if (view.applied.grants.has_value()) {
    absl::StrAppend(&text, kUnderGrants, "\n");
    for (const auto& [name, grant] : *view.applied.grants)
      absl::StrAppend(&text, "grant ", name, " ", GrantText(grant), "\n");
  }
  text += SupportText(listing, view.mode);
  if (view.lacks_views) absl::StrAppend(&text, kLacksViews, "\n");
  if (!view.tracker.was_member()) absl::StrAppend(&text, kIsJoining, "\n");
  return text;
}

absl::string_view NameOf(Listed::State state) {
  return kStates[static_cast<size_t>(state)];
}

ClusterListing ReadListing(absl::string_view text) {
  ClusterListing listing;
  listing.text = std::string(text);
  const std::pair<absl::string_view, std::string> first =
      absl::StrSplit(text.substr(0, text.find('\n')), " change: ");
  listing.change = first.second;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    if (words.size() < 3) continue;
    listing.lacks_views |= line == kLacksViews;
    listing.is_joining |= line == kIsJoining;
    if (absl::StartsWith(line, kMayUpgrade))
      ReadSupportText(line.substr(kMayUpgrade.size()), listing);
    if (line == kUnderGrants) listing.grants.emplace();
    if (words[0] == "grant" && listing.grants.has_value())
      (*listing.grants)[std::string(words[1])] = ReadGrantText(words);
    uint32_t id = 0;
    if (absl::SimpleAtoi(words[0], &id) && id >= 1 && id <= kNodesMax) {
      listing.members[id] = ReadListed(words);
    } else if (absl::ConsumePrefix(&words[0], "cluster=") &&
               absl::SimpleHexAtoi(words[0], &listing.cluster_id) &&
               absl::ConsumePrefix(&words[1], "list=") &&
               absl::SimpleAtoi(words[1], &listing.number) &&
               absl::ConsumePrefix(&words[2], "admin_key=")) {
      listing.admin_key = std::string(words[2]);
    }
  }
  return listing;
}

std::string WithAddressesOf(const membership::Listing& located,
                            absl::string_view text) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) {
    std::vector<std::string> words = absl::StrSplit(line, ' ');
    uint32_t id = 0;
    if (words.size() < 3 || !absl::SimpleAtoi(words[0], &id) ||
        !located.members.contains(id))
      continue;
    const membership::Location& at = located.members.at(id).location;
    if (!at.client_address.empty()) words[1] = at.client_address;
    for (std::string& word : words) {
      if (absl::StartsWith(word, "peer=")) word = "peer=" + at.peer_address;
    }
    line = absl::StrJoin(words, " ");
  }
  return absl::StrJoin(lines, "\n");
}

std::vector<std::string> WriteAnnouncement(
    const membership::Announcement& announcement) {
  std::vector<std::string> records;
  for (const auto& [node, machine] : announcement.machines) {
    records.push_back(absl::StrCat(kToldMember, announcement.number, " ",
                                   node.value() + 1, " ", machine.key, " ",
                                   machine.place));
  }
  return records;
}

std::optional<membership::Announcement> ReadAnnouncement(
    const std::vector<std::string>& records) {
  membership::Announcement announcement;
  for (absl::string_view record : records) {
    if (!absl::ConsumePrefix(&record, kToldMember)) return std::nullopt;
    const std::vector<std::string> words =
        absl::StrSplit(record, absl::MaxSplits(' ', 3));
    uint32_t id = 0;
    if (words.size() != 4 ||
        !absl::SimpleAtoi(words[0], &announcement.number) ||
        !absl::SimpleAtoi(words[1], &id) || id == 0 || id > kNodesMax ||
        !ParsePublicKey(words[2]).ok()) {
      return std::nullopt;
    }
    announcement.machines[NodeId(id - 1)] = {words[2], words[3]};
  }
  if (announcement.machines.empty()) return std::nullopt;
  return announcement;
}

std::string NumbersOf(NodeSet nodes) {
  std::string text;
  for (const NodeId node : nodes)
    absl::StrAppend(&text, text.empty() ? "" : ",", node.value() + 1);
  return text;
}

std::string NamedNumbers(NodeSet nodes) {
  return absl::StrCat(nodes.size() == 1 ? "node " : "nodes ", NumbersOf(nodes));
}

Grant ReadGrantText(const std::vector<absl::string_view>& words) {
  Grant grant;
  for (absl::string_view word : words) {
    if (absl::ConsumePrefix(&word, "nodes=")) {
      ReadNodeNumbers(word, grant.nodes);
    } else if (absl::ConsumePrefix(&word, "quota=")) {
      if (!absl::SimpleAtoi(word, &grant.quota)) grant.quota = 0;
    } else if (absl::ConsumePrefix(&word, "prefix=\"") &&
               absl::ConsumeSuffix(&word, "\"")) {
      absl::CUnescape(word, &grant.prefixes.emplace_back());
    }
  }
  return grant;
}

std::string GrantText(const Grant& grant) {
  std::string text =
      absl::StrCat("nodes=", NumbersOf(grant.nodes), " quota=", grant.quota);
  for (const std::string& prefix : grant.prefixes) {
    absl::StrAppend(
        &text, " prefix=\"",
        absl::StrReplaceAll(absl::Utf8SafeCEscape(prefix), {{" ", "\\040"}}),
        "\"");
  }
  return text;
}

}  // namespace distdb
