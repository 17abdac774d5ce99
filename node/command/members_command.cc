#include "node/command/members_command.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <future>
#include <map>
#include <sstream>
#include <string>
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
#include "core/entry_format.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/how_to_start.h"
#include "node/command/operators_word.h"
#include "node/command/sign_in.h"
#include "node/config/added_node.h"
#include "node/config/client_tls.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"

ABSL_DECLARE_FLAG(std::string, dir);
ABSL_FLAG(std::string, host, "",
          "The machine of the new node, by its IP address or name; without it "
          "the node is on this machine.");
ABSL_FLAG(
    bool, observer, false,
    "With add: the node has all data and serves reads, and never counts.");
ABSL_FLAG(bool, yes, false,
          "Go on, though fewer nodes may fail during the change or after it, "
          "or though nodes differ in keys or users. With upgrade: though "
          "members are down.");

namespace distdb {
namespace {

constexpr absl::Duration kLook = absl::Milliseconds(200);
// A leader may have fallen silent with what it was asked.
constexpr absl::Duration kAskAgain = absl::Seconds(2);
// For a node that is asked beside the first one.
constexpr Duration kTellWait = 2 * kSecond;
// How long to wait for a removed node to end; a liar may never.
constexpr absl::Duration kEndWait = absl::Seconds(3);

// A line of DISTDB.MEMBERS.
struct Listed {
  std::string client_address;
  std::string state;  // "up", "down", "filling" or "expected".
  bool listens = false;
  bool observes = false;
  bool leads = false;
  std::string peer_address;
  std::string key;

  bool HasCome() const {
    return !listens && state != "filling" && state != "expected";
  }
};

struct Listing {
  uint64_t cluster_id = 0;
  uint32_t number = 0;                 // Of the list.
  std::string admin_key;               // Of the node that was asked.
  std::map<uint32_t, Listed> members;  // By number.

  bool HasLeader() const {
    return absl::c_any_of(members,
                          [](const auto& each) { return each.second.leads; });
  }
  // Null where another machine has that number, or none.
  const Listed* Find(uint32_t id, const std::string& key) const {
    const auto found = members.find(id);
    return found == members.end() || found->second.key != key ? nullptr
                                                              : &found->second;
  }
};

Listing ReadListing(absl::string_view text) {
  Listing listing;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    absl::string_view first = words[0];
    if (absl::ConsumePrefix(&first, "cluster=") &&
        !absl::SimpleHexAtoi(first, &listing.cluster_id)) {
      continue;
    }
    absl::string_view third = words.size() > 2 ? words[2] : "";
    if (absl::ConsumePrefix(&third, "admin_key=")) {
      listing.admin_key = std::string(third);
    }
    absl::string_view second = words.size() > 1 ? words[1] : "";
    if (absl::ConsumePrefix(&second, "list=") &&
        absl::SimpleAtoi(second, &listing.number)) {
      continue;
    }
    uint32_t id = 0;
    if (words.size() < 3 || !absl::SimpleAtoi(first, &id)) continue;
    Listed& member = listing.members[id];
    if (words[1] != "unknown") member.client_address = std::string(words[1]);
    member.state = std::string(words[2]);
    for (const absl::string_view word : words) {
      member.listens |= word == "listens";
      member.observes |= word == "observes";
      member.leads |= word == "leads";
      absl::string_view rest = word;
      if (absl::ConsumePrefix(&rest, "peer=")) {
        member.peer_address = std::string(rest);
      }
      if (absl::ConsumePrefix(&rest, "key=")) member.key = std::string(rest);
    }
  }
  return listing;
}

// The first answer of a command. A node that knows no leader may be far behind, so one of the
// others that does is asked in its place.
absl::StatusOr<std::string> FirstLook(DatabaseClient& client) {
  absl::StatusOr<std::string> text = client.Members({});
  if (!text.ok()) return text;
  const Listing first = ReadListing(*text);
  if (first.HasLeader()) return text;
  for (const Endpoint& address : client.OtherNodes()) {
    absl::StatusOr<DatabaseClient> other = client.ConnectTo(address, kTellWait);
    if (!other.ok()) continue;
    absl::StatusOr<std::string> told = other->Members({});
    const Listing listing = ReadListing(told.value_or(""));
    if (listing.cluster_id == first.cluster_id && listing.HasLeader()) {
      client.TurnTo(address);
      return told;
    }
  }
  return text;
}

// Where `dir` has configurations, they have to be of the cluster that has answered.
absl::Status CheckCluster(const std::string& dir, const Listing& listing) {
  if (dir.empty()) return absl::OkStatus();
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok() || config->cluster_id() == listing.cluster_id) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat(dir,
                   " has the files of another cluster than the one that was "
                   "asked; mend --dir or --addr"));
}

// The members of that cluster. After a failure the next call has another connection.
absl::StatusOr<Listing> Look(DatabaseClient& client, uint64_t cluster_id) {
  const absl::StatusOr<std::string> text = client.Members({});
  if (!text.ok()) {
    client.Reconnect();
    return text.status();
  }
  Listing listing = ReadListing(*text);
  if (listing.cluster_id == cluster_id) return listing;
  return absl::FailedPreconditionError(
      "a node of another cluster has answered; give the command again, with "
      "--addr of a node that stays");
}

// The node that was asked may be the one that goes. Then the others tell the rest.
void AskOthersToo(DatabaseClient& client, const Listing& listing) {
  for (const auto& [id, member] : listing.members) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(member.client_address);
    if (address.ok() && member.state == "up") client.AddNode(*address);
  }
}

// Says `words` to each member that is up and `is_meant`, and returns the answers by number. All
// are asked at once, so one that hangs keeps no other waiting.
std::map<uint32_t, absl::StatusOr<std::string>> AskEach(
    const DatabaseClient& client, const Listing& listing,
    const std::vector<std::string>& words,
    absl::FunctionRef<bool(uint32_t id, const Listed&)> is_meant) {
  const auto ask = [&](const Endpoint& address) -> absl::StatusOr<std::string> {
    absl::StatusOr<DatabaseClient> node = client.ConnectTo(address, kTellWait);
    if (!node.ok()) return node.status();
    return node->Members(words);
  };
  std::map<uint32_t, std::future<absl::StatusOr<std::string>>> asked;
  for (const auto& [id, member] : listing.members) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(member.client_address);
    if (!address.ok() || member.state != "up" || !is_meant(id, member))
      continue;
    asked[id] = std::async(std::launch::async, ask, *address);
  }
  std::map<uint32_t, absl::StatusOr<std::string>> answers;
  for (auto& [id, answer] : asked) answers[id] = answer.get();
  return answers;
}

// `what` is wrong, or only looks so. The operator may overrule it.
absl::Status RefuseUnlessSure(const std::string& what) {
  if (!absl::GetFlag(FLAGS_yes)) {
    return absl::FailedPreconditionError(what + "; or add --yes");
  }
  std::fprintf(stderr, "Goes on, though %s.\n", what.c_str());
  return absl::OkStatus();
}

// What node `id` says of keys in `its`, and `asked` does not; empty: they agree.
std::string OtherKeys(const Listing& asked, uint32_t id, const Listing& its) {
  // It would take a change for a lie of its leader.
  if (!its.admin_key.empty() && !asked.admin_key.empty() &&
      its.admin_key != asked.admin_key) {
    return absl::StrCat(
        "node ", id,
        " has another admin_key than the node that was asked: give all nodes "
        "the one that `distdb key DIR/admin.pem` prints, and start them again");
  }
  // The first list names the keys that the asked node knows, and would shut this one out.
  if (asked.number == 0 && its.members.count(id) > 0 &&
      asked.Find(id, its.members.at(id).key) == nullptr) {
    return absl::StrCat(
        "node ", id,
        " has another key than the node that was asked knows: put that into "
        "each configuration, and reload all nodes");
  }
  return "";
}

// The node `but` goes. A liar can name any key, and so the operator may overrule this.
absl::Status CheckKeys(const DatabaseClient& client, const Listing& listing,
                       uint32_t but) {
  if (listing.admin_key.empty() && listing.number > 0) return absl::OkStatus();
  const auto stays = [but](uint32_t id, const Listed&) { return id != but; };
  for (const auto& [id, answer] : AskEach(client, listing, {}, stays)) {
    const std::string what =
        OtherKeys(listing, id, ReadListing(answer.value_or("")));
    if (what.empty()) continue;
    absl::Status status = RefuseUnlessSure(what);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Says each thing once.
class Teller {
 public:
  void Tell(const std::string& what) {
    if (what != told_) std::fprintf(stderr, "%s\n", what.c_str());
    told_ = what;
  }

 private:
  std::string told_;
};

// Says `words` to each node that votes and is up. More than f have to hear them.
absl::Status TellEach(const DatabaseClient& client, const Listing& listing,
                      const std::vector<std::string>& words) {
  const auto votes = [](uint32_t, const Listed& member) {
    return !member.listens && !member.observes;
  };
  int told = 0;
  absl::Status why = absl::UnavailableError("their addresses are not known");
  for (const auto& [id, answer] : AskEach(client, listing, words, votes)) {
    told += answer.ok();
    if (!answer.ok()) why = answer.status();
  }
  int voters = 0;
  for (const auto& [id, member] : listing.members) voters += votes(id, member);
  const int needed = RowOf(Mode::kOrdered).Liars(voters) + 1;
  if (told >= needed) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(needed, " nodes have to be told, and ", told,
                   " could be: ", why.message()));
}

// Where the members may lie, the operator signs a change, and tells each node who is to lead.
absl::Status Ask(DatabaseClient& client, const Listing& listing,
                 const std::vector<std::string>& words) {
  const absl::StatusOr<std::string> answer = client.Members(words);
  if (!answer.ok()) return answer.status();
  const bool tells_each = words[0] == "LEAD" && WantsEachTold(*answer);
  if (!tells_each && !WantsSignature(*answer)) return absl::OkStatus();
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  const absl::StatusOr<std::vector<std::string>> signed_words =
      tells_each ? SignLead(dir, words, *answer)
                 : SignProposal(dir, words, *answer);
  if (!signed_words.ok()) return signed_words.status();
  if (tells_each) return TellEach(client, listing, *signed_words);
  return client.Members(*signed_words).status();
}

// Asks for a change, and again while it has come to nothing, until `is_done`.
template <typename IsDone>
absl::Status Change(DatabaseClient& client, uint64_t cluster_id,
                    const std::vector<std::string>& words, IsDone is_done) {
  Teller teller;
  absl::Time ask_at = absl::InfinitePast();
  while (true) {
    absl::Status status;
    const absl::StatusOr<Listing> listing = Look(client, cluster_id);
    if (listing.ok()) {
      if (is_done(*listing)) return absl::OkStatus();
      if (absl::Now() >= ask_at) {
        const bool is_again = ask_at != absl::InfinitePast();
        status = Ask(client, *listing, words);
        if (status.ok() && is_again)
          teller.Tell("Waits: the nodes have not done it yet.");
        ask_at = absl::Now() + kAskAgain;
      }
    } else {
      status = listing.status();
    }
    if (!status.ok() && !absl::IsUnavailable(status) &&
        !absl::IsDeadlineExceeded(status)) {
      // What was asked for earlier may have come about since the last look.
      const absl::StatusOr<Listing> now = Look(client, cluster_id);
      return now.ok() && is_done(*now) ? absl::OkStatus() : status;
    }
    if (!status.ok()) teller.Tell(absl::StrCat("Waits: ", status.message()));
    absl::SleepFor(kLook);
  }
}

// Until the machine with that key has its data. No list before `named_by` says anything of it.
absl::StatusOr<Listed> AwaitNode(DatabaseClient& client, uint64_t cluster_id,
                                 uint32_t id, const std::string& key,
                                 uint32_t named_by) {
  Teller teller;
  while (true) {
    const absl::StatusOr<Listing> listing = Look(client, cluster_id);
    if (listing.ok() && listing->number < named_by) {
      // A node that starts has an earlier list, until it knows what is committed.
      teller.Tell("Waits: the node that is asked is behind.");
    } else if (listing.ok()) {
      const Listed* const listed = listing->Find(id, key);
      if (listed == nullptr) {
        return absl::AbortedError(
            absl::StrCat("somebody has removed node ", id, " again"));
      }
      if (listed->state == "up" && listed->HasCome()) return *listed;
      teller.Tell(listed->state == "filling" || listed->state == "up"
                      ? absl::StrCat("Node ", id, " gets its data.")
                      : absl::StrCat("Node ", id, " is expected."));
    } else if (absl::IsUnavailable(listing.status()) ||
               absl::IsDeadlineExceeded(listing.status())) {
      teller.Tell(absl::StrCat("Waits: ", listing.status().message()));
    } else {
      return listing.status();
    }
    absl::SleepFor(kLook);
  }
}

std::vector<std::string> Sure(std::vector<std::string> words) {
  if (absl::GetFlag(FLAGS_yes)) words.emplace_back("YES");
  return words;
}

// How the files of a new node name the others.
std::vector<Member> OthersIn(const Listing& listing, uint32_t but) {
  std::vector<Member> members;
  for (const auto& [number, listed] : listing.members) {
    if (number == but) continue;
    Member member;
    member.set_id(number);
    member.set_public_key(listed.key);
    if (listed.listens || listed.observes) member.set_joins(true);
    if (!listed.peer_address.empty()) {
      member.set_peer_address(listed.peer_address);
    }
    if (!listed.client_address.empty()) {
      member.set_client_address(listed.client_address);
    }
    members.push_back(std::move(member));
  }
  return members;
}

// Clients that talk TLS know the nodes by their certificates in DIR/ca.pem.
absl::Status TrustNode(const std::string& dir, uint32_t id) {
  const std::string path = dir + "/ca.pem";
  std::ifstream old(path);
  if (!old) return absl::OkStatus();
  std::stringstream trusted;
  trusted << old.rdbuf();
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
  if (!config.ok()) return config.status();
  const absl::StatusOr<std::string> certificate = CertificateFor(*config);
  if (!certificate.ok()) return certificate.status();
  // Only the last of a node's certificates is the same each time.
  const std::string last =
      certificate->substr(certificate->rfind("-----BEGIN"));
  if (!absl::StrContains(trusted.str(), last)) {
    std::ofstream file(path, std::ios::app);
    file << *certificate << std::flush;
    if (!file) return absl::UnavailableError("cannot write " + path);
  }
  std::fprintf(stderr,
               "%s has the certificate of node %u, too: give it to clients "
               "that talk TLS.\n",
               path.c_str(), id);
  return absl::OkStatus();
}

// Users may have changed on the machines, and not in the folder. Then the new node would let in
// who may enter no more, or everybody.
absl::Status CheckUsers(const DatabaseClient& client, const std::string& dir,
                        const NodeConfig& draft) {
  DatabaseClient::Access access = client.access();
  if (access.password.empty() ||
      UsersOf(draft).SignIn(access.user, access.password) != nullptr) {
    return absl::OkStatus();
  }
  // A node without users takes any password.
  access.password.clear();
  absl::StatusOr<DatabaseClient> stranger = DatabaseClient::Connect(access);
  if (stranger.ok() && stranger->Members({}).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the configurations in ", dir, " lack the user ", access.user,
      " or its password. A new node gets its users from them: put those of the "
      "running nodes there"));
}

// The machine that is to be node `id` becomes a member, and gets a draft of its files. Where it
// is refused, nothing has changed.
absl::Status Enlist(DatabaseClient& client, const std::string& dir, uint32_t id,
                    const std::string& verb, const Listing& listing) {
  const std::string host = absl::GetFlag(FLAGS_host);
  const absl::StatusOr<NodeConfig> draft =
      DraftNode(dir, id, host, OthersIn(listing, id));
  if (!draft.ok()) return draft.status();
  const Member& added = FindMember(*draft, id);
  const std::string& key = added.public_key();
  absl::Status status = CheckUsers(client, dir, *draft);
  if (status.ok()) {
    status = Change(
        client, listing.cluster_id,
        Sure({verb, absl::StrCat(id), key, added.peer_address(),
              added.client_address(),
              absl::StrCat(absl::ToUnixSeconds(absl::Now()))}),
        [&](const Listing& now) { return now.Find(id, key) != nullptr; });
  }
  if (!status.ok()) DropDraft(dir, id);
  return status;
}

// Whether --host names another machine.
bool IsElsewhere(const Listed& listed) {
  const std::string host = absl::GetFlag(FLAGS_host);
  return !host.empty() &&
         ParseEndpoint(listed.peer_address).value_or(Endpoint()).host != host;
}

// The member whose command was interrupted after the cluster had agreed; else null.
const Listed* Interrupted(const std::string& dir, uint32_t id,
                          const Listing& listing) {
  return IsAwaited(dir, id) ? listing.Find(id, PublicKeyIn(dir, id)) : nullptr;
}

// Users or the operator's key may have changed since an interrupted command wrote `config`.
absl::Status CheckUpToDate(const std::string& dir, const NodeConfig& config,
                           const Listing& listing) {
  const absl::StatusOr<NodeConfig> like =
      ConfigOfMember(dir, OthersIn(listing, config.node_id()));
  if (!like.ok() || (UsersOf(*like) == UsersOf(config) &&
                     like->admin_key() == config.admin_key())) {
    return absl::OkStatus();
  }
  return RefuseUnlessSure(
      absl::StrCat(ConfigPath(dir, config.node_id()),
                   " has other users, or another admin_key, than ",
                   ConfigPath(dir, like->node_id()), ": copy them there"));
}

// `verb`: of DISTDB.MEMBERS.
absl::Status BringIn(DatabaseClient& client, const std::string& dir,
                     uint32_t id, const std::string& verb,
                     const Listing& listing) {
  // One that was interrupted goes on.
  const Listed* listed = Interrupted(dir, id, listing);
  // A machine that never came may be replaced like any other.
  if (listed != nullptr && verb == "REPLACE" && IsElsewhere(*listed)) {
    listed = nullptr;
  }
  if (listed != nullptr && verb != "REPLACE" &&
      listed->observes != (verb == "OBSERVE")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", id, " is expected ",
        listed->observes ? "as an observer: add --observer"
                         : "as one that counts: leave --observer out",
        ", or take it back: distdb members remove ", id));
  }
  if (listed != nullptr && IsElsewhere(*listed)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", id, " is expected at ", listed->peer_address,
        "; leave --host out, or take it back: distdb members remove ", id));
  }
  absl::Status status;
  if (listed == nullptr) status = Enlist(client, dir, id, verb, listing);
  if (status.ok()) status = PlaceNode(dir, id);
  if (status.ok()) status = TrustNode(dir, id);
  if (!status.ok()) return status;
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
  if (!config.ok()) return config.status();
  status = CheckUpToDate(dir, *config, listing);
  if (!status.ok()) return status;
  const Member& member = FindMember(*config, id);
  const absl::StatusOr<Endpoint> place = ParseEndpoint(member.peer_address());
  const bool is_here = !place.ok() || IsLoopback(place->host);
  std::fprintf(
      stderr,
      "Start node %u, while this command waits. It may be stopped, and "
      "goes on where it is given again.\n",
      id);
  std::printf("%s\n", (is_here ? HowToServe(dir, id, !place.ok())
                               : HowToInstall(dir, id, place->host))
                          .c_str());
  std::fflush(stdout);
  const absl::StatusOr<Listed> come =
      AwaitNode(client, listing.cluster_id, id, member.public_key(),
                listing.number + (listed == nullptr ? 1 : 0));
  if (!come.ok()) return come.status();
  std::fprintf(stderr, "Node %u is a member, and %s.\n", id,
               come->observes ? "observes" : "counts");
  // Whoever has not read that gives the command again, and means no further node.
  EndAwaiting(dir, id);
  return absl::OkStatus();
}

// A node that was removed tells the others so before it ends. The next command would ask it.
void AwaitEnd(const DatabaseClient& client, const Listed& gone) {
  const absl::StatusOr<Endpoint> address = ParseEndpoint(gone.client_address);
  if (!address.ok() || gone.state != "up") return;
  const absl::Time until = absl::Now() + kEndWait;
  while (absl::Now() < until) {
    if (!client.ConnectTo(*address, kTellWait).ok()) return;
    absl::SleepFor(kLook);
  }
}

absl::Status Remove(DatabaseClient& client, const Listing& before,
                    uint32_t id) {
  absl::Status status = Change(
      client, before.cluster_id, Sure({"REMOVE", absl::StrCat(id)}),
      [id](const Listing& listing) {
        return !listing.members.empty() && listing.members.count(id) == 0;
      });
  if (!status.ok()) return status;
  AwaitEnd(client, before.members.at(id));
  std::fprintf(stderr, "Node %u has gone.\n", id);
  return absl::OkStatus();
}

absl::StatusOr<uint32_t> ReadNumber(const std::vector<std::string>& arguments,
                                    size_t place) {
  uint32_t id = 0;
  if (arguments.size() != place + 1 ||
      !absl::SimpleAtoi(arguments[place], &id) || id == 0 || id > kNodesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "give the number of a node, as in: distdb ",
        place == 0 ? "lead 2" : absl::StrCat("members ", arguments[0], " 4")));
  }
  return id;
}

// The one that was interrupted, or else the smallest that nobody has.
uint32_t NumberToAdd(const std::string& dir, const Listing& listing) {
  uint32_t free = 0;
  for (uint32_t id = kNodesMax; id > 0; --id) {
    if (listing.members.count(id) == 0) {
      if (HasDraft(dir, id)) return id;
      free = id;
    }
    const Listed* const listed = Interrupted(dir, id, listing);
    if (listed == nullptr) continue;
    // It may have come while no command waited, and now another node is meant.
    const bool is_meant = !IsElsewhere(*listed) &&
                          listed->observes == absl::GetFlag(FLAGS_observer);
    if (is_meant || !listed->HasCome()) return id;
  }
  return free;
}

// Two of these commands would draw a key each for the same node.
absl::StatusOr<UniqueFd> LockFolder(const std::string& dir) {
  UniqueFd folder(open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.is_open()) {
    return absl::NotFoundError(
        absl::StrCat(dir, ": ", std::strerror(errno),
                     "; --dir is the folder that `distdb init` wrote"));
  }
  if (flock(folder.get(), LOCK_EX | LOCK_NB) == 0) return folder;
  return absl::FailedPreconditionError(
      absl::StrCat("another `distdb members` brings a node into ", dir,
                   ": wait for it, or stop it first"));
}

int ReplaceOrAdd(DatabaseClient& client, const std::string& dir, uint32_t id,
                 const Listing& listing) {
  const std::string host = absl::GetFlag(FLAGS_host);
  if (dir.empty()) {
    return Fail(kExitBadUsage,
                "--dir is missing; give the folder that `distdb init` wrote");
  }
  if (!host.empty() && !NamesMachine(host)) {
    return Fail(
        kExitBadUsage,
        absl::StrCat("--host: \"", host, "\" is no machine's address or name"));
  }
  const absl::StatusOr<UniqueFd> lock = LockFolder(dir);
  if (!lock.ok()) return Fail(kExitBadUsage, lock.status());
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok()) return Fail(kExitBadUsage, config.status());
  const bool observes = absl::GetFlag(FLAGS_observer);
  const absl::Status status =
      id != 0 ? BringIn(client, dir, id, "REPLACE", listing)
              : BringIn(client, dir, NumberToAdd(dir, listing),
                        observes ? "OBSERVE" : "ADD", listing);
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

absl::Status Upgrade(DatabaseClient& client, const Listing& listing) {
  const auto format = [&] {
    uint32_t number = 0;
    return absl::SimpleAtoi(
               ValueInStatus(client.Status().value_or(""), "entry_format"),
               &number)
               ? number
               : 0;
  };
  if (format() == 0) {
    return absl::FailedPreconditionError(
        "the node that was asked runs an earlier release: restart each node "
        "with this one first");
  }
  absl::Status status = CheckKeys(client, listing, /*but=*/0);
  if (!status.ok()) return status;
  status =
      Change(client, listing.cluster_id,
             Sure({"UPGRADE", absl::StrCat(kLatestEntryFormat)}),
             [&](const Listing&) { return format() >= kLatestEntryFormat; });
  if (status.ok())
    std::fprintf(stderr, "The cluster has entry format %u.\n", format());
  return status;
}

// Connects as the flags say, and returns the exit code.
int WithCluster(
    absl::FunctionRef<absl::Status(DatabaseClient&, const Listing&)> run) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked(dir);
  if (!client.ok()) return FailToConnect(client.status());
  const absl::StatusOr<std::string> text = FirstLook(*client);
  if (!text.ok()) return Fail(kExitFailed, text.status());
  const Listing listing = ReadListing(*text);
  if (const absl::Status same = CheckCluster(dir, listing); !same.ok()) {
    return Fail(kExitBadUsage, same);
  }
  const absl::Status status = run(*client, listing);
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

}  // namespace

std::vector<absl::string_view> MembersFlags() {
  return WithConnectFlags({"dir", "host", "observer", "yes"});
}

std::vector<absl::string_view> LeadFlags() { return WithConnectFlags({"dir"}); }

int RunMembers(const std::vector<std::string>& arguments) {
  const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
  const std::string verb = arguments.empty() ? "" : arguments[0];
  if (!verb.empty() && verb != "add" && verb != "replace" && verb != "remove") {
    return Fail(kExitBadUsage,
                absl::StrCat("members ", verb,
                             " is unknown; use add, replace or remove"));
  }
  if (absl::GetFlag(FLAGS_observer) && verb != "add") {
    return Fail(kExitBadUsage, "--observer is for members add");
  }
  if (!absl::GetFlag(FLAGS_host).empty() && verb != "add" &&
      verb != "replace") {
    return Fail(kExitBadUsage, "--host is for members add and replace");
  }
  if (absl::GetFlag(FLAGS_yes) && verb.empty()) {
    return Fail(kExitBadUsage, "--yes is for members add, replace and remove");
  }
  if (verb == "add" && arguments.size() > 1) {
    return Fail(kExitBadUsage, "members add takes no number: it finds one");
  }
  uint32_t id = 0;
  if (verb == "replace" || verb == "remove") {
    const absl::StatusOr<uint32_t> number = ReadNumber(arguments, 1);
    if (!number.ok()) return Fail(kExitBadUsage, number.status());
    id = *number;
  }
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked(dir, id);
  if (!client.ok()) return FailToConnect(client.status());
  const absl::StatusOr<std::string> text = FirstLook(*client);
  if (!text.ok()) return Fail(kExitFailed, text.status());
  const Listing listing = ReadListing(*text);
  if (const absl::Status same = CheckCluster(dir, listing); !same.ok()) {
    return Fail(kExitBadUsage, same);
  }
  if (verb.empty()) {
    std::fwrite(text->data(), 1, text->size(), stdout);
    return kExitDone;
  }
  if (id != 0 && listing.members.count(id) == 0) {
    return Fail(kExitFailed, absl::StrCat("node ", id, " is no member"));
  }
  if (const absl::Status same = CheckKeys(*client, listing, id); !same.ok()) {
    return Fail(kExitFailed, same);
  }
  if (id != 0) AskOthersToo(*client, listing);
  if (verb != "remove") return ReplaceOrAdd(*client, dir, id, listing);
  const absl::Status status = Remove(*client, listing, id);
  if (status.ok() && !dir.empty()) DropDraft(dir, id);  // It never came.
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

int RunLead(const std::vector<std::string>& arguments) {
  const absl::StatusOr<uint32_t> id = ReadNumber(arguments, 0);
  if (!id.ok()) return Fail(kExitBadUsage, id.status());
  return WithCluster([&](DatabaseClient& client, const Listing& listing) {
    return Change(client, listing.cluster_id, {"LEAD", absl::StrCat(*id)},
                  [&](const Listing& now) {
                    const auto found = now.members.find(*id);
                    return found != now.members.end() && found->second.leads;
                  });
  });
}

std::vector<absl::string_view> UpgradeFlags() {
  return WithConnectFlags({"dir", "yes"});
}

int RunUpgrade(const std::vector<std::string>& /*arguments*/) {
  return WithCluster(Upgrade);
}

}  // namespace distdb
