#include "node/command/members_command.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <iterator>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/node_set.h"
#include "core/membership/change_command.h"
#include "core/modes.h"
#include "core/protocol/entry_format.h"
#include "core/store/restore_state.h"
#include "net/event_loop.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/epoch_command.h"
#include "node/command/exit.h"
#include "node/command/how_to_start.h"
#include "node/command/look.h"
#include "node/command/member_list.h"
#include "node/command/new_node.h"
#include "node/command/operators_word.h"
#include "node/command/sign_in.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/roster.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"
#include "node/members/encoding.h"

ABSL_DECLARE_FLAG(std::string, dir);
ABSL_FLAG(std::string, host, "",
          "The new node's IP address or host name; by default this machine.");
ABSL_FLAG(bool, observer, false,
          "With add: add an observer, which replicates all data and serves "
          "reads, but never votes.");
ABSL_DECLARE_FLAG(std::string, for);
ABSL_DECLARE_FLAG(bool, json);
ABSL_FLAG(bool, yes, false,
          "Proceed even if fault tolerance drops during or after the change, "
          "or the nodes' keys or users differ. With upgrade and found: even if "
          "members are down. With lead: even if that node is Byzantine. With "
          "undo: write the keys.");

namespace distdb {
namespace {

constexpr absl::Duration kLook = absl::Milliseconds(200);
// A leader may have fallen silent with what it was asked.
constexpr Duration kAskAgain = 2 * kSecond;
// How long to wait for a removed node to end; a liar may never.
constexpr absl::Duration kEndWait = absl::Seconds(3);
constexpr absl::Duration kFirstConfigurationsWait = absl::Seconds(15);

using membership::ChangeCommand;
using membership::Listed;
using membership::Verb;

// The first answer of a command. A node that knows no leader may be far behind, so one of the
// others that does is asked in its place.
absl::StatusOr<std::string> FirstLook(DatabaseClient& client) {
  absl::StatusOr<std::string> text = client.Members({});
  if (!text.ok()) return text;
  const ClusterListing first = ReadListing(*text);
  if (first.HasLeader()) return text;
  for (const Endpoint& address : client.OtherNodes()) {
    absl::StatusOr<DatabaseClient> other =
        client.ConnectTo(address, kOtherNodeWait);
    if (!other.ok()) continue;
    absl::StatusOr<std::string> told = other->Members({});
    const ClusterListing listing = ReadListing(told.value_or(""));
    if (listing.cluster_id == first.cluster_id && listing.HasLeader()) {
      client.TurnTo(address);
      return told;
    }
  }
  return text;
}

// Where `dir` has configurations, they have to be of the cluster that has answered.
absl::Status CheckCluster(const std::string& dir,
                          const ClusterListing& listing) {
  if (dir.empty()) return absl::OkStatus();
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok() || config->cluster_id() == listing.cluster_id) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat(dir,
                   " belongs to a different cluster than the contacted node; "
                   "correct --dir or --addr"));
}

// The node that was asked may be the one that goes. Then the others tell the rest.
void AskOthersToo(DatabaseClient& client, const membership::Listing& listing) {
  for (const auto& [id, member] : listing.members) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(member.location.client_address);
    if (address.ok() && member.IsUp()) client.AddNode(*address);
  }
}

// What node `id` says of keys in `its`, and `asked` does not; empty: they agree.
std::string OtherKeys(const ClusterListing& asked, uint32_t id,
                      const ClusterListing& its) {
  // It would take a change for a lie of its leader.
  if (!its.admin_key.empty() && !asked.admin_key.empty() &&
      its.admin_key != asked.admin_key) {
    return absl::StrCat(
        "node ", id,
        " has a different admin_key than the contacted node; set the one that "
        "`distdb key DIR/admin.pem` prints on all nodes, and restart them");
  }
  // The first list names the keys that the asked node knows, and would shut this one out.
  if (asked.number == 0 && its.members.count(id) > 0 &&
      asked.Find(id, its.members.at(id).key) == nullptr) {
    return absl::StrCat(
        "node ", id,
        " has a different public key than the contacted node expects; set its "
        "current key in every configuration file, and reload all nodes");
  }
  return "";
}

// The node `but` goes. A liar can name any key, and so the operator may overrule this.
absl::Status CheckKeys(const DatabaseClient& client,
                       const ClusterListing& listing, uint32_t but) {
  if (listing.admin_key.empty() && listing.number > 0) return absl::OkStatus();
  const auto stays = [but](uint32_t id, const Listed&) { return id != but; };
  const auto list = [](DatabaseClient& node) { return node.Members({}); };
  for (const auto& [id, answer] : AskEach(client, listing, stays, list)) {
    if (!answer.ok() && !listing.members.at(id).is_observer) {
      std::fprintf(stderr,
                   "Warning: the keys of node %u were not checked: %s.\n", id,
                   std::string(answer.status().message()).c_str());
    }
    const std::string what =
        OtherKeys(listing, id, ReadListing(answer.value_or("")));
    if (what.empty()) continue;
    absl::Status status = RefuseUnlessSure(what);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Sends `words` to each voter that is up, and returns the answers. Fails unless there are f + 1.
absl::StatusOr<std::vector<std::string>> AskVoters(
    const DatabaseClient& client, const membership::Listing& listing,
    const std::vector<std::string>& words) {
  const auto say = [&](DatabaseClient& node) { return node.Members(words); };
  std::vector<std::string> answers;
  absl::Status why = absl::UnavailableError("their addresses are not known");
  for (const auto& [id, answer] : AskEach(client, listing, IsVoter, say)) {
    if (answer.ok()) answers.push_back(*answer);
    // A refusal explains more than an unreachable node.
    if (!answer.ok() && absl::IsUnavailable(why)) why = answer.status();
  }
  const int needed = VotersToBelieve(listing);
  if (std::ssize(answers) >= needed) return answers;
  return absl::FailedPreconditionError(
      absl::StrCat("the request reached ", answers.size(), " of the ", needed,
                   " voters that it needs: ", why.message()));
}

// Asks the voters for their views, and sends each the signed request.
absl::Status TransferLeadership(const DatabaseClient& client,
                                const std::string& dir,
                                const membership::Listing& listing,
                                const std::vector<std::string>& words) {
  const absl::StatusOr<std::vector<std::string>> views =
      AskVoters(client, listing, words);
  if (!views.ok()) return views.status();
  const absl::StatusOr<std::vector<std::string>> signed_words =
      SignLead(dir, words, *views, listing);
  if (!signed_words.ok()) return signed_words.status();
  return AskVoters(client, listing, *signed_words).status();
}

// Where members may be Byzantine, the operator signs a change or a leadership transfer.
absl::Status Ask(DatabaseClient& client, ChangeCommand& command) {
  const membership::Listing& listing = command.listing();
  const std::vector<std::string> words = WordsOf(command.request());
  const absl::StatusOr<std::string> answer = client.Members(words);
  if (!answer.ok()) return answer.status();
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  if (words[0] == "LEAD" && WantsEachTold(*answer))
    return TransferLeadership(client, dir, listing, words);
  if (!WantsSignature(*answer)) return absl::OkStatus();
  const absl::StatusOr<std::vector<std::string>> signed_words =
      SignProposal(dir, words, *answer, listing);
  if (!signed_words.ok()) return signed_words.status();
  command.NoteSigned();
  return client.Members(*signed_words).status();
}

// A refusal stands only once f + 1 nodes have made it, or one Byzantine node would have a veto.
absl::Status AskPastRefusals(DatabaseClient& client, ChangeCommand& command) {
  const int members = static_cast<int>(command.listing().members.size());
  for (int left = RowOf(Mode::kOrdered).Liars(members);; --left) {
    absl::Status status = Ask(client, command);
    const bool is_refusal = !status.ok() && !absl::IsUnavailable(status) &&
                            !absl::IsDeadlineExceeded(status);
    if (!is_refusal || left == 0 || !client.TurnToNext()) return status;
  }
}

// A node that was removed tells the others so before it ends. The next command would ask it.
void AwaitEnd(const Listed& gone) {
  const absl::StatusOr<Endpoint> address =
      ParseEndpoint(gone.location.client_address);
  if (!address.ok() || !gone.IsUp()) return;
  const absl::Time until = absl::Now() + kEndWait;
  while (absl::Now() < until) {
    // It gets no password any more.
    if (!DatabaseClient::Connect(
             {.nodes = {*address}, .wait_max = kOtherNodeWait})
             .ok())
      return;
    absl::SleepFor(kLook);
  }
}

absl::StatusOr<uint32_t> ReadNumber(const std::vector<std::string>& arguments,
                                    size_t place) {
  uint32_t id = 0;
  if (arguments.size() != place + 1 ||
      !absl::SimpleAtoi(arguments[place], &id) || id == 0 || id > kNodesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "expected a node ID, as in: distdb ",
        place == 0 ? "lead 2" : absl::StrCat("members ", arguments[0], " 4")));
  }
  return id;
}

// Keeps the directory's members.current current. A change does not depend on it, so a failure
// is only reported, once.
class DirectoryKeeper {
 public:
  explicit DirectoryKeeper(std::string dir)
      : dir_(std::move(dir)),
        is_active_(!dir_.empty() && AnyConfigIn(dir_).ok() &&
                   !IsLeaderlessByFiles(dir_)) {}

  // `listing` is confirmed, or of a mode whose nodes are trusted.
  void Record(const ClusterListing& listing) {
    if (!is_active_) return;
    const absl::Status status =
        RecordListing(dir_, listing.cluster_id, listing);
    if (status.ok() || std::exchange(has_warned_, true)) return;
    std::fprintf(stderr,
                 "Warning: the cluster directory is out of date: %s. Then run "
                 "`distdb members --dir=DIR` to update it.\n",
                 std::string(status.message()).c_str());
  }

 private:
  const std::string dir_;
  const bool is_active_;
  bool has_warned_ = false;
};

// The listing that the nodes agree on. In mode ordered the directory's voters must confirm it.
// Only a command's first look may fail for what the node of `first` claims.
absl::StatusOr<ClusterListing> LookAtAll(const DatabaseClient& client,
                                         const ClusterListing& first,
                                         bool is_first_look) {
  if (!IsOrderedByFiles()) return AgreedListing(client, first.cluster_id);
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  absl::StatusOr<ClusterListing> listing = ConfirmedListing(client, dir, first);
  if (listing.ok() || !is_first_look) return listing;
  return ExplainUnconfirmed(listing.status(), dir, first);
}

// A new cluster commits the endpoints and the grant that `init` has signed. Another change would
// take the number of one of those configurations, and so void the rest.
absl::Status AwaitFirstConfigurations(const DatabaseClient& client,
                                      const ClusterListing& first) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  const auto count = static_cast<uint32_t>(
      AnyConfigIn(dir).value_or(NodeConfig()).first_configurations_size());
  if (dir.empty() || first.number >= count) return absl::OkStatus();
  absl::Status look;
  for (const absl::Time until = absl::Now() + kFirstConfigurationsWait;
       absl::Now() < until; absl::SleepFor(kLook)) {
    const absl::StatusOr<ClusterListing> seen =
        LookAtAll(client, first, /*is_first_look=*/false);
    if (seen.ok() && seen->number >= count) return absl::OkStatus();
    look = seen.status();
  }
  if (!look.ok()) return look;
  return absl::UnavailableError(absl::StrCat(
      "the cluster has not yet added the endpoints of `distdb init`; start its "
      "voters, and repeat the command. If they log that first_configurations "
      "does not match, delete those lines in ",
      dir));
}

// A leader that has restarted presumes an observer to be current until it hears from it. So the
// observer has the last word, if it can be reached.
void AskObserver(const DatabaseClient& client, uint32_t id,
                 ClusterListing& listing) {
  const auto is_it = [id](uint32_t each, const Listed& member) {
    return each == id && member.is_observer && member.IsUp();
  };
  const auto list = [](DatabaseClient& node) { return node.Members({}); };
  for (const auto& [each, answer] : AskEach(client, listing, is_it, list)) {
    if (answer.ok() && ReadListing(*answer).is_joining)
      listing.members.at(each).state = Listed::State::kFilling;
  }
}

// Does the I/O for the steps of a ChangeCommand.
absl::Status Run(DatabaseClient& client, const ClusterListing& first,
                 membership::ChangeRequest request) {
  if (absl::Status begun = AwaitFirstConfigurations(client, first); !begun.ok())
    return begun;
  const Verb verb = request.verb;
  const bool trusts_none = verb == Verb::kUpgrade || IsOrderedByFiles();
  const bool retires_machine = verb == Verb::kRemove || verb == Verb::kReplace;
  request.is_sure = verb != Verb::kLead && absl::GetFlag(FLAGS_yes);
  bool has_requested = false;
  using Step = ChangeCommand::Step;
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  std::map<uint32_t, membership::UnfinishedNode> unfinished;
  if (BringsMachine(verb)) unfinished = UnfinishedNodes(dir);
  if (verb == Verb::kRemove && HasBegunLeaving(dir, request.number))
    unfinished.try_emplace(request.number);
  ChangeCommand command(std::move(request), absl::GetFlag(FLAGS_host),
                        std::move(unfinished), kAskAgain);
  DirectoryKeeper keeper(dir);
  std::string shown;
  while (true) {
    if (std::exchange(shown, command.progress()) != command.progress() &&
        !shown.empty()) {
      std::fprintf(stderr, "%s\n", shown.c_str());
    }
    const uint32_t id = command.request().number;
    const membership::Listing& listing = command.listing();
    switch (command.step()) {
      case Step::kLook: {
        if (command.is_polling()) absl::SleepFor(kLook);
        absl::StatusOr<ClusterListing> seen =
            trusts_none ? LookAtAll(client, first, listing.members.empty())
                        : Look(client, first.cluster_id);
        if (seen.ok()) keeper.Record(*seen);
        if (seen.ok() && !trusts_none && BringsMachine(verb))
          AskObserver(client, id, *seen);
        command.HandleListing(seen, EventLoop::ReadClock());
        break;
      }
      case Step::kDraft:
        command.HandleDraft(DraftNewNode(client, dir, id, listing));
        break;
      case Step::kRequest: {
        const bool is_only_request = retires_machine && BeginLeaving(dir, id);
        // The node that was asked may be ignoring it.
        if (trusts_none && std::exchange(has_requested, true))
          client.TurnToNext();
        const absl::Status answer = trusts_none
                                        ? AskPastRefusals(client, command)
                                        : Ask(client, command);
        if (is_only_request && membership::IsRefusal(answer))
          EndLeaving(dir, id);
        command.HandleResult(answer);
        break;
      }
      case Step::kDropDraft:
        DropDraft(dir, id);
        command.HandleResult(absl::OkStatus());
        break;
      case Step::kPlace:
        command.HandleResult(PlaceNewNode(dir, id, listing));
        break;
      case Step::kConfirm:
        // An operator who has not seen this repeats the command for the same node.
        std::fprintf(
            stderr, "Node %u has joined as %s.\n", id,
            listing.members.at(id).is_observer ? "an observer" : "a voter");
        if (verb == Verb::kObserve && listing.grants.has_value())
          std::fputs(
              "It serves clients once it holds a grant; see `distdb help "
              "grant`.\n",
              stderr);
        EndAwaiting(dir, id);
        command.HandleResult(absl::OkStatus());
        break;
      case Step::kDone:
        if (verb == Verb::kReplace && command.result().ok())
          EndLeaving(dir, id);
        return command.result();
    }
  }
}

int ExitCode(const absl::Status& status) {
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

// Prints one node's listing, and brings the directory up to date.
int ListMembers(DatabaseClient& client, const std::string& dir,
                const ClusterListing& listing) {
  PrintMembers(WithAddressesOf(RelocateListing(dir, listing), listing.text),
               FindFaulty(client, dir));
  const absl::StatusOr<ClusterListing> believed =
      IsOrderedByFiles() ? LookAtAll(client, listing, /*is_first_look=*/true)
                         : listing;
  if (!believed.ok()) {
    std::fprintf(stderr, "Warning: %s.\n",
                 std::string(believed.status().message()).c_str());
    return kExitDone;
  }
  if (believed->OthersThan(0) != listing.OthersThan(0)) {
    std::fprintf(stderr,
                 "Warning: the voters confirm configuration %u, whose members "
                 "differ from these; choose another node with --addr.\n",
                 believed->number);
  }
  DirectoryKeeper(dir).Record(*believed);
  return kExitDone;
}

int Remove(DatabaseClient& client, const std::string& dir, uint32_t id,
           const ClusterListing& listing) {
  const absl::Status status = Run(client, listing, {Verb::kRemove, id});
  if (!status.ok()) return ExitCode(status);
  if (listing.members.contains(id))
    AwaitEnd(RelocateListing(dir, listing).members.at(id));
  std::fprintf(stderr, "Node %u was removed.\n", id);
  // Its machine may never have come.
  DropDraft(dir, id);
  EndAwaiting(dir, id);
  // Last, so that a command killed before this point can be repeated.
  EndLeaving(dir, id);
  return kExitDone;
}

int Upgrade(DatabaseClient& client, const ClusterListing& listing) {
  if (const auto marker = client.Get(kRestoreMarkerKey, {.stale = true});
      marker.ok() && marker->has_value() &&
      EntryFormatAt(client) < kEntryFormat4) {
    std::fprintf(stderr,
                 "Warning: a restore has not finished, so the data is "
                 "incomplete; the nodes stay unready until you repeat it "
                 "with --force.\n");
  }
  // The operator's own files are believed before the node.
  const absl::StatusOr<NodeConfig> config =
      AnyConfigIn(ResolvePath(absl::GetFlag(FLAGS_dir)));
  const bool is_ordered =
      config.ok()
          ? config->mode() == ORDERED
          : ValueInStatus(client.Status().value_or(""), "mode") == "ordered";
  const uint32_t format =
      LatestEntryFormat(is_ordered ? Mode::kOrdered : Mode::kRaft);
  const absl::Status status =
      Reconfigure(client, listing, {Verb::kUpgrade, format});
  if (status.ok())
    std::fprintf(stderr, "The cluster has entry format %u.\n", format);
  return ExitCode(status);
}

int ReplaceOrAdd(DatabaseClient& client, const std::string& dir, uint32_t id,
                 const ClusterListing& listing) {
  const absl::StatusOr<UniqueFd> lock = LockForNewNode(dir);
  if (!lock.ok()) return Fail(kExitBadUsage, lock.status());
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok()) return Fail(kExitBadUsage, config.status());
  const Verb add = absl::GetFlag(FLAGS_observer) ? Verb::kObserve : Verb::kAdd;
  return ExitCode(Run(client, listing, {id != 0 ? Verb::kReplace : add, id}));
}

// Connects as the flags say, and returns the exit code.
// It prefers another node than `leaving`, unless that is 0.
int WithCluster(
    uint32_t leaving,
    absl::FunctionRef<int(DatabaseClient&, const ClusterListing&)> run) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked(dir, leaving);
  if (!client.ok()) return FailToConnect(client.status());
  const absl::StatusOr<std::string> text = FirstLook(*client);
  if (!text.ok()) return Fail(kExitFailed, text.status());
  const ClusterListing listing = ReadListing(*text);
  if (const absl::Status same = CheckCluster(dir, listing); !same.ok()) {
    return Fail(kExitBadUsage, same);
  }
  return run(*client, listing);
}

// `distdb members` in modes raft and ordered.
int RunLogCommand(const std::string& dir, const std::string& verb,
                  uint32_t id) {
  return WithCluster(
      id, [&](DatabaseClient& client, const ClusterListing& listing) -> int {
        if (verb.empty()) return ListMembers(client, dir, listing);
        if (const absl::Status same = CheckKeys(client, listing, id);
            !same.ok()) {
          return Fail(kExitFailed, same);
        }
        // Addresses from a Byzantine node would only delay requests, if there are others.
        if (id != 0 &&
            (!IsOrderedByFiles() || client.access().nodes.size() == 1))
          AskOthersToo(client, RelocateListing(dir, listing));
        if (verb != "remove") return ReplaceOrAdd(client, dir, id, listing);
        return Remove(client, dir, id, listing);
      });
}

}  // namespace

std::vector<absl::string_view> MembersFlags() {
  return WithConnectFlags({"dir", "host", "observer", "for", "yes", "json"});
}

std::vector<absl::string_view> LeadFlags() {
  return WithConnectFlags({"dir", "yes"});
}

int RunMembers(const std::vector<std::string>& arguments) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  const std::string verb = arguments.empty() ? "" : arguments[0];
  if (!verb.empty() && verb != "add" && verb != "replace" && verb != "remove" &&
      verb != "cancel") {
    return Fail(kExitBadUsage,
                absl::StrCat("members ", verb,
                             " is unknown; use add, replace, remove or cancel; "
                             "`members` alone lists them"));
  }
  if (absl::GetFlag(FLAGS_observer) && verb != "add") {
    return Fail(kExitBadUsage, "--observer is for members add");
  }
  if (!absl::GetFlag(FLAGS_host).empty() && verb != "add" &&
      verb != "replace") {
    return Fail(kExitBadUsage, "--host is for members add and replace");
  }
  if (const std::string name = absl::GetFlag(FLAGS_for); !name.empty()) {
    if (!absl::GetFlag(FLAGS_observer))
      return Fail(kExitBadUsage, "--for is for members add --observer");
    if (const absl::Status valid = ValidateGrantName(name); !valid.ok())
      return Fail(kExitBadUsage, absl::StrCat("--for: ", valid.message()));
  }
  if (absl::GetFlag(FLAGS_yes) && verb.empty()) {
    return Fail(kExitBadUsage, "--yes is for members add, replace and remove");
  }
  if (absl::GetFlag(FLAGS_json) && !verb.empty())
    return Fail(kExitBadUsage,
                "--json is for `members` alone, which lists them");
  if (verb == "add" && arguments.size() > 1) {
    return Fail(kExitBadUsage,
                "members add takes no node ID; it assigns a free one");
  }
  uint32_t id = 0;
  if (verb == "replace" || verb == "remove") {
    const absl::StatusOr<uint32_t> number = ReadNumber(arguments, 1);
    if (!number.ok()) return Fail(kExitBadUsage, number.status());
    id = *number;
  }
  // A directory that misses a removal would let later commands ask the removed machine.
  if (!verb.empty() && dir.empty()) {
    return Fail(kExitBadUsage,
                "--dir is missing; pass the directory that `distdb init` "
                "wrote, or one with the nodes' configuration files");
  }
  if (verb == "cancel" && (arguments.size() > 1 || !IsLeaderlessByFiles(dir))) {
    return Fail(kExitBadUsage,
                "members cancel takes no node ID, and needs the --dir of a "
                "cluster in mode bracha or broadcast; the other modes pause no "
                "writes for a change");
  }
  if (IsLeaderlessByFiles(dir) && absl::GetFlag(FLAGS_observer)) {
    return Fail(kExitBadUsage,
                "--observer needs mode raft or ordered; in this mode every "
                "member votes");
  }
  const int code = IsLeaderlessByFiles(dir) ? RunEpochCommand(dir, verb, id)
                                            : RunLogCommand(dir, verb, id);
  if (code == kExitDone && !verb.empty())
    std::fputs(HowToCopyMembers(dir).c_str(), stderr);
  return code;
}

int RunLead(const std::vector<std::string>& arguments) {
  const absl::StatusOr<uint32_t> id = ReadNumber(arguments, 0);
  if (!id.ok()) return Fail(kExitBadUsage, id.status());
  return WithCluster(/*leaving=*/0, [&](DatabaseClient& client,
                                        const ClusterListing& listing) {
    if (!absl::GetFlag(FLAGS_yes) &&
        FindFaulty(client, ResolvePath(absl::GetFlag(FLAGS_dir)))
            .Contains(NodeId(*id - 1))) {
      return Fail(kExitFailed,
                  absl::StrCat("node ", *id,
                               " is proven to be Byzantine, and must not lead; "
                               "choose another node"));
    }
    return ExitCode(Run(client, listing, {Verb::kLead, *id}));
  });
}

std::vector<absl::string_view> UpgradeFlags() {
  return WithConnectFlags({"dir", "yes"});
}

int RunUpgrade(const std::vector<std::string>& /*arguments*/) {
  return WithCluster(/*leaving=*/0, Upgrade);
}

int WithAgreedListing(
    absl::FunctionRef<int(DatabaseClient&, const ClusterListing&)> run) {
  return WithCluster(
      /*leaving=*/0, [&](DatabaseClient& client, const ClusterListing& first) {
        const absl::Status begun = AwaitFirstConfigurations(client, first);
        if (!begun.ok()) return ExitCode(begun);
        const absl::StatusOr<ClusterListing> agreed =
            LookAtAll(client, first, /*is_first_look=*/true);
        if (!agreed.ok()) return ExitCode(agreed.status());
        DirectoryKeeper(ResolvePath(absl::GetFlag(FLAGS_dir))).Record(*agreed);
        return run(client, *agreed);
      });
}

absl::Status Reconfigure(DatabaseClient& client, const ClusterListing& listing,
                         const membership::ChangeRequest& request) {
  const absl::Status keys = CheckKeys(client, listing, /*but=*/0);
  return keys.ok() ? Run(client, listing, request) : keys;
}

}  // namespace distdb
