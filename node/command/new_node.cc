#include "node/command/new_node.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "net/socket.h"
#include "node/command/how_to_start.h"
#include "node/config/client_tls.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"
#include "node/config/roster.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"

ABSL_DECLARE_FLAG(std::string, for);
ABSL_DECLARE_FLAG(std::string, host);
ABSL_DECLARE_FLAG(bool, yes);

namespace distdb {
namespace {

// Without a CA, clients that talk TLS know the nodes by their certificates in DIR/ca.pem.
absl::Status TrustNode(const std::string& dir, uint32_t id) {
  if (!std::ifstream(dir + "/ca.pem")) return absl::OkStatus();
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
  if (!config.ok()) return config.status();
  if (config->has_issued_certificate() || config->has_client_certificate_file())
    return absl::OkStatus();
  const std::string path =
      CredentialsPath(dir, ApplicationOf(dir, id)) + "/ca.pem";
  if (!std::ifstream(path)) {
    if (absl::Status status = WriteOpenFile(path, ""); !status.ok())
      return status;
  }
  std::ifstream old(path);
  std::stringstream trusted;
  trusted << old.rdbuf();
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
               "%s now includes the certificate of node %u; distribute it to "
               "TLS clients.\n",
               path.c_str(), id);
  return absl::OkStatus();
}

// Users may have changed on the machines, and not in the folder. Then the new node would let in
// who may enter no more, or everybody.
absl::Status CheckUsers(const DatabaseClient& client, const std::string& dir,
                        const NodeConfig& draft) {
  DatabaseClient::Access access = client.access();
  // An application's endpoints authenticate clients by their own users or certificates.
  const bool has_own_clients =
      !draft.application().empty() &&
      (!draft.users().empty() || draft.client_certificate_required());
  if (access.password.empty() || has_own_clients ||
      UsersOf(draft).SignInSlowly(access.user, access.password) != nullptr) {
    return absl::OkStatus();
  }
  // The new node gets the users of etcd's Auth API from the log.
  absl::StatusOr<DatabaseClient> known = DatabaseClient::Connect(access);
  if (known.ok() &&
      ValueInStatus(known->Status().value_or(""), "auth_enabled") == "yes")
    return absl::OkStatus();
  // A node without users takes any password.
  access.password.clear();
  absl::StatusOr<DatabaseClient> stranger = DatabaseClient::Connect(access);
  if (stranger.ok() && stranger->Members({}).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the configuration files in ", dir, " lack the user ", access.user,
      " or its password. A new node inherits its users from these files; copy "
      "the running nodes' files there"));
}

// Users or the operator's key may have changed since an interrupted command wrote `config`.
absl::Status CheckUpToDate(const std::string& dir, const NodeConfig& config,
                           const membership::Listing& listing) {
  const absl::StatusOr<NodeConfig> like =
      ConfigOfMember(dir, MembersIn(listing.OthersThan(config.node_id())));
  if (!like.ok() ||
      ((UsersOf(*like) == UsersOf(config) || !config.application().empty()) &&
       like->admin_key() == config.admin_key())) {
    return absl::OkStatus();
  }
  return RefuseUnlessSure(absl::StrCat(
      ConfigPath(dir, config.node_id()),
      " has different users or a different admin_key than ",
      ConfigPath(dir, like->node_id()), "; copy them from that file"));
}

}  // namespace

absl::Status RefuseUnlessSure(const std::string& what) {
  if (!absl::GetFlag(FLAGS_yes)) {
    return absl::FailedPreconditionError(what +
                                         "; or pass --yes to proceed anyway");
  }
  std::fprintf(stderr, "Warning: proceeding because of --yes, although %s.\n",
               what.c_str());
  return absl::OkStatus();
}

absl::StatusOr<UniqueFd> LockForNewNode(const std::string& dir) {
  if (const std::string host = absl::GetFlag(FLAGS_host);
      !host.empty() && !NamesMachine(host)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--host: \"", host, "\" is not a valid IP address or host name"));
  }
  UniqueFd folder(open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.is_open()) {
    return absl::NotFoundError(
        absl::StrCat(dir, ": ", std::strerror(errno),
                     "; --dir must be the directory that `distdb init` wrote"));
  }
  if (flock(folder.get(), LOCK_EX | LOCK_NB) == 0) return folder;
  return absl::FailedPreconditionError(
      absl::StrCat("another `distdb members` is adding a node in ", dir,
                   "; wait for it, or stop it first"));
}

Machine NewMachineOf(const NodeConfig& config) {
  Machine machine = RosterOf(config).at(NodeId(config.node_id() - 1)).machine;
  absl::StrAppend(&machine.place, " ", absl::ToUnixSeconds(absl::Now()));
  return machine;
}

bool IsOnAskedHost(const Machine& machine) {
  const std::string host = absl::GetFlag(FLAGS_host);
  const absl::StatusOr<Endpoint> at =
      ParseEndpoint(membership::LocationOf(machine).peer_address);
  return host.empty() || !at.ok() || at->host == host;
}

absl::StatusOr<Machine> DraftNewNode(const DatabaseClient& client,
                                     const std::string& dir, uint32_t id,
                                     const membership::Listing& listing) {
  const bool had_draft = HasDraft(dir, id);
  const bool replaces = listing.members.contains(id);
  const absl::StatusOr<NodeConfig> draft = DraftNode(
      dir, id, absl::GetFlag(FLAGS_host),
      MembersIn(RelocateListing(dir, listing).OthersThan(id)),
      replaces ? ApplicationOf(dir, id) : absl::GetFlag(FLAGS_for), replaces);
  if (!draft.ok()) return draft.status();
  if (absl::Status status = CheckUsers(client, dir, *draft); !status.ok()) {
    if (!had_draft) DropDraft(dir, id);
    return status;
  }
  return NewMachineOf(*draft);
}

absl::Status PlaceNewNode(const std::string& dir, uint32_t id,
                          const membership::Listing& listing) {
  absl::Status status = PlaceNode(dir, id, listing.number);
  if (status.ok()) status = TrustNode(dir, id);
  if (!status.ok()) return status;
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(ConfigPath(dir, id));
  if (!config.ok()) return config.status();
  status = CheckUpToDate(dir, *config, listing);
  if (!status.ok()) return status;
  if (!config->application().empty() && !config->users().empty()) {
    std::fprintf(stderr,
                 "The new node's clients authenticate with %s/password. Do not "
                 "share it with any voter.\n",
                 CredentialsPath(dir, config->application()).c_str());
  }
  const Member& member = FindMember(*config, id);
  const absl::StatusOr<Endpoint> place = ParseEndpoint(member.peer_address());
  const bool is_here = !place.ok() || IsLoopback(place->host);
  if (!member.client_address().empty()) {
    std::fprintf(stderr, "Node %u will serve clients at %s.\n", id,
                 member.client_address().c_str());
  }
  std::fprintf(stderr,
               "Start node %u while this command waits. If you interrupt this "
               "command, repeat it to resume.\n",
               id);
  std::printf("%s\n", (is_here ? HowToServe(dir, id, !place.ok())
                               : HowToJoin(dir, id, place->host))
                          .c_str());
  std::fflush(stdout);
  return absl::OkStatus();
}

}  // namespace distdb
