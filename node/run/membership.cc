#include "node/run/membership.h"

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
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/modes.h"
#include "core/next_members.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/config/config.h"

namespace distdb {
namespace {

constexpr absl::string_view kWords =
    "give ADD, OBSERVE, REPLACE, REMOVE or LEAD, and the number of a node, "
    "from 1 to 64";

constexpr absl::string_view kToldMember = "member ";

Machine MachineOf(const Member& member) {
  return {.key = member.public_key(),
          .place = absl::StrCat(member.peer_address(), " ",
                                member.client_address())};
}

// The words of Machine::place. The machines that a cluster began with have no time.
struct Place {
  std::string peer_address;
  std::string client_address;
  std::optional<absl::Time> since;
};

Place PlaceOf(const Machine& machine) {
  std::vector<std::string> words = absl::StrSplit(machine.place, ' ');
  words.resize(3);
  Place place{words[0], words[1], std::nullopt};
  if (int64_t seconds = 0; absl::SimpleAtoi(words[2], &seconds)) {
    place.since = absl::FromUnixSeconds(seconds);
  }
  return place;
}

std::string SinceWhen(const Members& members, NodeId node) {
  const auto machine = members.machines.find(node);
  if (machine == members.machines.end()) return "init";
  const std::optional<absl::Time> since = PlaceOf(machine->second).since;
  if (!since.has_value()) return "init";
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", *since, absl::UTCTimeZone());
}

Member MemberOf(NodeId node, const Machine& machine) {
  Member member;
  member.set_id(node.value() + 1);
  member.set_public_key(machine.key);
  const Place place = PlaceOf(machine);
  if (!place.peer_address.empty()) member.set_peer_address(place.peer_address);
  if (!place.client_address.empty()) {
    member.set_client_address(place.client_address);
  }
  return member;
}

// "node 4", "nodes 3 and 4".
std::string Names(NodeSet nodes) {
  std::vector<uint32_t> numbers;
  for (const NodeId node : nodes) numbers.push_back(node.value() + 1);
  if (numbers.size() == 1) return absl::StrCat("node ", numbers[0]);
  const uint32_t last = numbers.back();
  numbers.pop_back();
  return absl::StrCat("nodes ", absl::StrJoin(numbers, ", "), " and ", last);
}

// "node 4 is", "nodes 3 and 4 are".
std::string NamesAre(NodeSet nodes) {
  return absl::StrCat(Names(nodes), nodes.size() == 1 ? " is" : " are");
}

NodeSet Minus(NodeSet all, NodeSet some) {
  return NodeSet(all.bits() & ~some.bits());
}

NodeSet VotersAway(const MembersView& view) {
  return Minus(view.applied.voters, view.up);
}

// So many of the present voters have to be up.
int VotersNeeded(const MembersView& view) {
  return RowOf(static_cast<Mode>(view.config.mode()))
      .nodes_needed(view.applied.voters.size());
}

bool AreTooFewUp(const MembersView& view) {
  return (view.applied.voters & view.up).size() < VotersNeeded(view);
}

// `old` are the nodes of an earlier release that would be needed.
absl::Status CheckNoneIsOld(NodeSet old, absl::string_view which_release) {
  if (old.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      Names(old), old.size() == 1 ? " runs" : " run", " a release ",
      which_release, ": upgrade ", old.size() == 1 ? "it" : "them", " first"));
}

// Whether all know that members may change. After the first change, with a history or
// with a later entry format, the handshake refuses a release that does not.
absl::Status CheckReleases(const MembersView& view, NodeId changed) {
  if (view.applied.number > 0 || view.config.mode() != RAFT ||
      view.has_history || view.entry_format > kFirstEntryFormat) {
    return absl::OkStatus();
  }
  const NodeSet others = view.applied.All().Without(changed);
  const NodeSet away = Minus(others, view.up);
  if (!away.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(Names(away),
                     " may run a release whose members do not "
                     "change: start it first, or if its machine is lost, "
                     "replace that: distdb members replace ",
                     (*away.begin()).value() + 1));
  }
  return CheckNoneIsOld(Minus(others, view.know),
                        "whose members do not change");
}

// Why that member cannot be told to lead.
absl::Status CheckHeir(const MembersView& view, NodeId node) {
  const std::string name = Names(NodeSet::Of(node));
  if (view.applied.observers.Contains(node)) {
    return absl::FailedPreconditionError(name + " observes, and never leads");
  }
  if (!view.up.Contains(node) || view.lacking.Contains(node) ||
      !view.applied.voters.Contains(node)) {
    return absl::FailedPreconditionError(name +
                                         " is down or has yet to get its data");
  }
  if (AreTooFewUp(view)) {
    return absl::FailedPreconditionError(
        absl::StrCat("too few nodes are up for any node to lead: start ",
                     Names(VotersAway(view)), " first"));
  }
  if (view.leader == node) return absl::OkStatus();
  // The leader would hold writes back for an heir that never answers.
  const NodeSet both = NodeSet::Of(node).With(view.leader.value_or(node));
  return CheckNoneIsOld(Minus(both & view.up, view.know),
                        "without `distdb lead`");
}

// Why the members cannot change now, whatever is asked for.
absl::Status CheckMoment(const MembersView& view, NodeId changed) {
  if (!view.leader.has_value()) {
    const NodeSet away = VotersAway(view);
    return absl::UnavailableError(absl::StrCat(
        "no node leads", away.empty()
                             ? ""
                             : absl::StrCat(": ", NamesAre(away),
                                            " down, and most have to be up")));
  }
  if (absl::Status status = CheckReleases(view, changed); !status.ok()) {
    return status;
  }
  if (view.last.number != view.applied.number) {
    return absl::UnavailableError(
        absl::StrCat("another change is under way, of node ",
                     view.last.changed.value() + 1, ": wait a moment"));
  }
  const NodeSet listeners = view.applied.listeners.Without(changed);
  if (!listeners.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(Names(listeners),
                     " has yet to get its data: wait for it, "
                     "or remove it"));
  }
  return absl::OkStatus();
}

// Whether enough are left to go on with `next`, where the word of `out` does not count.
absl::Status CheckRest(const MembersView& view, const Members& next,
                       NodeSet out) {
  const ModeRow& mode = RowOf(static_cast<Mode>(view.config.mode()));
  const int voters = next.voters.size();
  const NodeSet there = Minus(next.voters & view.up, view.lacking | out);
  if (there.size() < mode.nodes_needed(voters)) {
    const NodeSet missing = Minus(Minus(next.voters, there), out);
    return absl::FailedPreconditionError(absl::StrCat(
        "too few would be left",
        missing.empty()
            ? std::string(" that have the data: add another node first")
            : absl::StrCat(": ", NamesAre(missing),
                           " down or without data, so start that first")));
  }
  if (AreTooFewUp(view)) {
    return absl::UnavailableError(absl::StrCat(
        NamesAre(VotersAway(view)), " down, and ", VotersNeeded(view), " of ",
        view.applied.voters.size(), " have to be up for any change"));
  }
  return absl::OkStatus();
}

// Why fewer nodes may fail during the change to `next`, or after it.
absl::Status CheckReserve(const MembersView& view, const Members& next) {
  const NodeId node = next.changed;
  const NodeSet before = view.applied.voters;
  if (next.is_new_machine && view.applied.All().Contains(node) &&
      view.up.Contains(node)) {
    if (!before.Contains(node)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "node ", node.value() + 1,
          " is up, and its clients would lose it; add --yes if that is meant"));
    }
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", node.value() + 1,
        " is up. Until the new machine has its data, one less may fail. "
        "Better: add one, then remove this one; or add --yes"));
  }
  const NodeSet away = VotersAway(view);
  if (!next.is_new_machine && (before & view.up).Contains(node) &&
      !away.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", node.value() + 1, " is up, and ", NamesAre(away),
        " down. Start or remove what is down first; or add --yes"));
  }
  const ModeRow& mode = RowOf(static_cast<Mode>(view.config.mode()));
  const int voters = next.voters.size();
  if (mode.faults_max(voters) == 0 && mode.faults_max(before.size()) > 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        "with ", voters, voters == 1 ? " node" : " nodes", ", mode ", mode.name,
        mode.survives_liars
            ? " survives no liar, and may stop where a node is down"
            : " survives no node that is down",
        "; add --yes if that is meant"));
  }
  return absl::OkStatus();
}

// With its machines, which the first list takes from the configuration.
Members NamedMembers(const MembersView& view) {
  Members named = view.applied;
  if (named.number > 0) return named;
  for (const Member& member : view.config.members())
    named.machines[NodeId(member.id() - 1)] = MachineOf(member);
  return named;
}

absl::StatusOr<ChangeMembers> DraftUpgrade(const MembersView& view,
                                           uint32_t format, bool is_sure) {
  if (format != kLatestEntryFormat || format <= view.entry_format) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster has entry format ", view.entry_format,
                     ", and this node's latest is ", kLatestEntryFormat,
                     "; run the command with the same release as the nodes"));
  }
  const NodeId any = view.leader.value_or(NodeId());
  absl::Status status = CheckMoment(view, any);
  const NodeSet down = Minus(view.applied.All(), view.up);
  const NodeSet old =
      Minus(view.applied.All() & view.up, view.know_latest_format);
  // A Byzantine member can claim any release, and must have no veto.
  if (!is_sure || view.config.mode() == RAFT)
    status.Update(
        CheckNoneIsOld(old, absl::StrCat("without entry format ", format)));
  if (!is_sure && !down.empty()) {
    status.Update(absl::FailedPreconditionError(
        absl::StrCat(NamesAre(down),
                     " down, and could only come back with this release: start "
                     "or remove what is down first; or add --yes")));
  }
  if ((view.applied.voters & view.know_latest_format).size() <
      VotersNeeded(view)) {
    status.Update(absl::FailedPreconditionError(absl::StrCat(
        VotersNeeded(view), " voters have to be up with this release")));
  }
  if (!status.ok()) return status;
  return ChangeMembers{ListWithFormat(NamedMembers(view), any, format)};
}

// Whether the operator has signed `text`. Requires kSignatureBytes in `bytes`.
absl::Status CheckSignature(const Signer& signer, absl::string_view text,
                            absl::string_view bytes) {
  Signature signature;
  absl::c_copy(bytes, signature.bytes.begin());
  if (signer.Verify(kOperator, text, signature)) return absl::OkStatus();
  return absl::PermissionDeniedError(
      "that was signed by another key than the admin_key of this cluster: give "
      "the --dir that has its admin.pem");
}

}  // namespace

void TakeMembers(const Members& applied, const Members& last,
                 NodeConfig& config) {
  if (last.number == 0) return;
  std::vector<Member> members;
  for (const NodeId node : applied.All() | last.All()) {
    auto found = last.machines.find(node);
    if (found == last.machines.end()) found = applied.machines.find(node);
    if (found == applied.machines.end()) {
      // It goes, by the first change that there is.
      for (const Member& member : config.members()) {
        if (member.id() == node.value() + 1) members.push_back(member);
      }
      continue;
    }
    members.push_back(MemberOf(node, found->second));
  }
  config.clear_members();
  for (Member& member : members) *config.add_members() = std::move(member);
}

std::vector<Member> MembersForAStart(const Members& applied, NodeId self) {
  std::vector<Member> members;
  for (const auto& [node, machine] : applied.machines) {
    Member member = MemberOf(node, machine);
    if (node == self || !applied.voters.Contains(node)) member.set_joins(true);
    members.push_back(std::move(member));
  }
  return members;
}

bool operator==(const ToldMembers& a, const ToldMembers& b) {
  return a.list == b.list &&
         absl::c_equal(a.members, b.members, [](const auto& x, const auto& y) {
           return x.first == y.first &&
                  x.second.public_key() == y.second.public_key();
         });
}

std::vector<std::string> TellMembers(const Members& applied) {
  std::vector<std::string> records;
  for (const auto& [node, machine] : applied.machines) {
    records.push_back(absl::StrCat(kToldMember, applied.number, " ",
                                   node.value() + 1, " ", machine.key, " ",
                                   machine.place));
  }
  return records;
}

const ToldMembers* LatestTold(const std::map<NodeId, ToldMembers>& by_node,
                              uint32_t own, int liars) {
  const ToldMembers* latest = nullptr;
  for (const auto& [node, told] : by_node) {
    const auto agree = absl::c_count_if(
        by_node,
        [&, &told = told](const auto& each) { return each.second == told; });
    if (agree > liars && told.list > (latest == nullptr ? own : latest->list)) {
      latest = &told;
    }
  }
  return latest;
}

void AddMembers(const ToldMembers& told, NodeConfig& config) {
  for (const auto& [id, member] : told.members) {
    const auto known = absl::c_find_if(
        *config.mutable_members(),
        [&, id = id](const Member& each) { return each.id() == id; });
    if (known == config.mutable_members()->end()) {
      *config.add_members() = member;
    } else {
      const bool joins = known->joins();
      *known = member;
      if (joins) known->set_joins(true);
    }
  }
}

std::optional<ToldMembers> ReadToldMembers(
    const std::vector<std::string>& records) {
  ToldMembers told;
  for (absl::string_view record : records) {
    if (!absl::ConsumePrefix(&record, kToldMember)) return std::nullopt;
    const std::vector<std::string> words =
        absl::StrSplit(record, absl::MaxSplits(' ', 3));
    uint32_t id = 0;
    if (words.size() != 4 || !absl::SimpleAtoi(words[0], &told.list) ||
        !absl::SimpleAtoi(words[1], &id) || id == 0 || id > kNodesMax ||
        !ParsePublicKey(words[2]).ok()) {
      return std::nullopt;
    }
    told.members[id] = MemberOf(NodeId(id - 1), {words[2], words[3]});
  }
  if (told.members.empty()) return std::nullopt;
  return told;
}

absl::StatusOr<Machine> ReadMachine(const std::vector<std::string>& words) {
  uint64_t since = 0;
  if (words.size() < 6 || !absl::SimpleAtoi(words[5], &since)) {
    return absl::InvalidArgumentError(
        "give the machine's public key, where peers and clients reach it, and "
        "the time in seconds since 1970");
  }
  const absl::StatusOr<PublicKey> key = ParsePublicKey(words[2]);
  if (!key.ok()) return key.status();
  for (size_t i = 3; i < 5; ++i) {
    const absl::StatusOr<Endpoint> address = ParseEndpoint(words[i]);
    if (!words[i].empty() && (!address.ok() || address->port == 0)) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", words[i], "\" is no HOST:PORT"));
    }
  }
  return Machine{.key = words[2],
                 .place = absl::StrCat(words[3], " ", words[4], " ", since)};
}

absl::StatusOr<std::variant<ChangeMembers, LetLead>> ReadMembersRequest(
    const MembersView& view, const std::vector<std::string>& words) {
  uint32_t number = 0;
  if (words.size() < 2 || !absl::SimpleAtoi(words[1], &number) || number == 0 ||
      number > kNodesMax) {
    return absl::InvalidArgumentError(kWords);
  }
  const NodeId node(number - 1);
  const std::string verb = absl::AsciiStrToLower(words[0]);
  const bool is_sure = absl::EqualsIgnoreCase(words.back(), "yes");
  if (verb == "upgrade") return DraftUpgrade(view, number, is_sure);
  const bool adds = verb == "add" || verb == "observe";
  if (!adds && verb != "replace" && verb != "remove" && verb != "lead") {
    return absl::InvalidArgumentError(kWords);
  }
  const bool is_member = view.applied.All().Contains(node);
  if (adds && is_member) {
    return absl::AlreadyExistsError(
        absl::StrCat("node ", number, " is a member already"));
  }
  if (!adds && !is_member) {
    return absl::NotFoundError(absl::StrCat("node ", number, " is no member"));
  }
  if (verb == "lead") {
    if (absl::Status status = CheckHeir(view, node); !status.ok())
      return status;
    return LetLead{node};
  }
  if (absl::Status status = CheckMoment(view, node); !status.ok()) {
    return status;
  }
  Members next = NamedMembers(view);
  NodeSet out;
  if (verb == "remove") {
    next = ListWithout(std::move(next), node);
    if (next.voters.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("node ", number,
                       " is the only one that counts: add another one first"));
    }
  } else {
    absl::StatusOr<Machine> machine = ReadMachine(words);
    if (!machine.ok()) return machine.status();
    for (const auto& [other, known] : next.machines) {
      if (known.key == machine->key) {
        return absl::AlreadyExistsError(absl::StrCat(
            "node ", other.value() + 1, " has that key; draw another one"));
      }
    }
    if (absl::c_linear_search(view.applied.gone, machine->key)) {
      return absl::AlreadyExistsError(
          "that key is of a node that has gone; draw another one");
    }
    if (verb == "replace") out = NodeSet::Of(node);
    next = ListWith(std::move(next), node, *std::move(machine),
                    verb == "add"       ? Arrival::kListens
                    : verb == "observe" ? Arrival::kObserves
                                        : Arrival::kReplaces);
  }
  absl::Status status = CheckRest(view, next, out);
  if (status.ok() && !is_sure) status = CheckReserve(view, next);
  if (!status.ok()) return status;
  return ChangeMembers{std::move(next)};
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
        "give a list and its signature, in hexadecimal digits");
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
                             const Signer& signer, uint64_t view, int voters) {
  uint64_t asked_in = 0;
  const std::string bytes =
      words.size() == 4 ? absl::HexStringToBytes(words[3]) : "";
  if (bytes.size() != kSignatureBytes ||
      !absl::SimpleAtoi(words[2], &asked_in)) {
    return absl::InvalidArgumentError(
        "give a view and a signature, as `distdb lead` does");
  }
  absl::Status status =
      CheckSignature(signer, LeadText(words[1], words[2]), bytes);
  if (!status.ok()) return status;
  if (view < asked_in || view - asked_in >= static_cast<uint64_t>(voters)) {
    return absl::UnavailableError(
        absl::StrCat("that was asked in view ", asked_in,
                     ", and this node is in view ", view));
  }
  return absl::OkStatus();
}

std::string ChangeUnderWay(const MembersView& view) {
  if (view.last.number != view.applied.number) {
    return absl::StrCat("node ", view.last.changed.value() + 1,
                        " is about to change");
  }
  const NodeSet waits =
      (view.last.listeners | view.expected | view.lacking) & view.last.All();
  if (waits.empty()) return "none";
  return absl::StrCat(Names(waits), waits.size() == 1 ? " has" : " have",
                      " yet to get all data");
}

std::string MembersText(const MembersView& view) {
  std::string text = absl::StrCat(
      "cluster=", absl::Hex(view.config.cluster_id(), absl::kZeroPad16),
      " list=", view.applied.number,
      view.config.has_admin_key() ? " admin_key=" : "", view.config.admin_key(),
      " change: ", ChangeUnderWay(view), "\n");
  for (const NodeId node : view.applied.All()) {
    const Member* const member =
        FindMemberOrNull(view.config, node.value() + 1);
    if (member == nullptr) continue;  // It has only just come.
    const absl::string_view state = view.expected.Contains(node)  ? "expected"
                                    : !view.up.Contains(node)     ? "down"
                                    : view.lacking.Contains(node) ? "filling"
                                                                  : "up";
    absl::StrAppend(
        &text, member->id(), " ",
        member->client_address().empty() ? "unknown" : member->client_address(),
        " ", state,
        view.applied.listeners.Contains(node)   ? " listens"
        : view.applied.observers.Contains(node) ? " observes"
                                                : "",
        view.leader == node && view.up.Contains(node) ? " leads" : "",
        " since=", SinceWhen(view.applied, node),
        " peer=", member->peer_address(), " key=", member->public_key(), "\n");
  }
  return text;
}

}  // namespace distdb
