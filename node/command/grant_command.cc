#include "node/command/grant_command.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/etcd/apply.h"
#include "core/protocol/grants.h"
#include "core/store/history.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/look.h"
#include "node/command/member_list.h"
#include "node/command/members_command.h"
#include "node/command/operators_word.h"
#include "node/command/sign_in.h"
#include "node/config/client_users.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"

namespace distdb {

// --prefix may be empty, have commas, and be repeated.
struct PrefixFlag {
  std::optional<std::string> text;
};

bool AbslParseFlag(
    absl::string_view text, PrefixFlag* flag,
    std::string* error) {  // `--prefix` alone would take the next flag.
  *error = "for all keys, pass --prefix=";
  flag->text.emplace(text);
  return !absl::StartsWith(text, "--");
}

std::string AbslUnparseFlag(const PrefixFlag& flag) {
  return flag.text.value_or("");
}

std::set<std::string>& GivenPrefixes() {
  static auto& given = *new std::set<std::string>();
  return given;
}

}  // namespace distdb

ABSL_FLAG(distdb::PrefixFlag, prefix, {},
          "The key prefix. Empty matches all keys, as a grant for Kubernetes "
          "requires. Repeat the flag to give a grant several prefixes.")
    .OnUpdate([] {
      if (const auto text = absl::GetFlag(FLAGS_prefix).text) {
        distdb::GivenPrefixes().insert(*text);
      } else {
        distdb::GivenPrefixes().clear();
      }
    });
ABSL_DECLARE_FLAG(std::string, dir);
ABSL_DECLARE_FLAG(bool, yes);
ABSL_FLAG(bool, remove, false, "Remove the grant, and keep its keys.");

namespace distdb {
namespace {

// What the flags leave out stays as it is.
absl::StatusOr<Grant> GrantOfFlags(const std::string& name,
                                   const ClusterListing& listing) {
  Grant grant =
      FindGrant(listing.grants, name).value_or(Grant{.quota = kDefaultQuota});
  grant.quota = absl::GetFlag(FLAGS_quota).value_or(Size{grant.quota}).bytes;
  if (!GivenPrefixes().empty())
    grant.prefixes.assign(GivenPrefixes().begin(), GivenPrefixes().end());
  const std::vector<int> numbers = absl::GetFlag(FLAGS_nodes).numbers;
  if (!numbers.empty()) grant.nodes = NodeSet();
  for (const int id : numbers) {
    if (!listing.members.contains(id))
      return absl::InvalidArgumentError(absl::StrCat(
          "--nodes: node ", id, " is not a member; see `distdb members`"));
    grant.nodes.Insert(NodeId(id - 1));
  }
  if (grant.nodes.empty())
    return absl::InvalidArgumentError(
        "--nodes is missing; name the grant's endpoints, as in --nodes=5,6");
  if (grant.prefixes.empty())
    return absl::InvalidArgumentError(
        "--prefix is missing; pass for example --prefix=jobs:, or --prefix= "
        "for all keys");
  return grant;
}

// Memory of other members no longer refuses writes, so the quotas have to fit.
void WarnOfMemory(const DatabaseClient& client, const Grants& grants) {
  uint64_t needed = 0;
  uint64_t history = KeyHistory::kBytesMax;
  for (const auto& [name, grant] : grants) {
    needed += std::min(grant.quota, uint64_t{1} << 56);
    if (grant.CoversAll()) history = etcd::RetentionCeiling(&grant);
  }
  needed += history;
  uint64_t least = UINT64_MAX;
  for (const Endpoint& address : client.access().nodes) {
    absl::StatusOr<DatabaseClient> node = client.ConnectTo(address, kSecond);
    uint64_t memory = 0;
    if (node.ok() &&
        absl::SimpleAtoi(
            ValueInStatus(node->Status().value_or(""), "memory_max"),
            &memory) &&
        memory > 0)
      least = std::min(least, memory);
  }
  if (least >= needed) return;
  std::fputs(
      absl::StrCat("Warning: the quotas and the MVCC history can use ",
                   needed >> 20, " MiB, but a node has a memory_max of ",
                   least >> 20, " MiB. Lower --quota, or raise memory_max.\n")
          .c_str(),
      stderr);
}

// Of the nodes that are new to the grant. An observer that was added without --for has the users of
// the voters.
absl::Status CheckOwnUsers(const std::string& name, NodeSet nodes,
                           const ClusterListing& listing) {
  const Grant before = FindGrant(listing.grants, name).value_or(Grant());
  for (const NodeId node : nodes) {
    if (before.nodes.Contains(node)) continue;
    const uint32_t id = node.value() + 1;
    const auto member = listing.members.find(id);
    if (member == listing.members.end() || !member->second.is_observer)
      continue;
    const absl::StatusOr<NodeConfig> config =
        LoadNodeConfig(ConfigPath(ResolvePath(absl::GetFlag(FLAGS_dir)), id));
    if (!config.ok() || config->users().empty() ||
        !config->application().empty())
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", id,
        " was added without --for, so a voter may know its passwords and could "
        "write through it; add an observer with --for in its place, or give it "
        "users of its own and pass --yes"));
  }
  return absl::OkStatus();
}

// The status that the node gives to a client without a password.
absl::StatusOr<std::string> StatusForStranger(DatabaseClient& node) {
  DatabaseClient::Access anonymous = node.access();
  anonymous.password.clear();
  absl::StatusOr<DatabaseClient> stranger =
      DatabaseClient::Connect(std::move(anonymous));
  if (!stranger.ok()) return stranger.status();
  // Without a linearizable read, a node that lags may not know of `auth enable`.
  const absl::Status read = stranger->KeyCount().status();
  if (!read.ok()) return read;
  return stranger->Status();
}

// Whether f + 1 voters show that the users of etcd's Auth API protect nothing.
bool IsOpenAlready(const DatabaseClient& client,
                   const ClusterListing& listing) {
  int open = 0;
  for (const auto& [id, status] :
       AskEach(client, listing, IsVoter, StatusForStranger)) {
    // A client certificate authenticates the stranger too.
    open += status.ok() && ValueInStatus(*status, "auth_enabled") != "yes";
  }
  return open >= VotersToBelieve(listing);
}

// The first grant deletes the users of etcd's Auth API. That must neither open a node, nor lock
// this command out before it has seen its change.
absl::Status CheckUsersAfterFirstGrant(const DatabaseClient& client,
                                       const ClusterListing& listing) {
  if (listing.grants.has_value() || IsOpenAlready(client, listing))
    return absl::OkStatus();
  constexpr absl::string_view kRule =
      "with grants, only the users in a node's configuration file apply, so "
      "node ";
  const DatabaseClient::Access& access = client.access();
  bool is_known = access.password.empty();
  uint32_t refuses = 0;
  for (const auto& [id, member] : listing.members) {
    const std::string path =
        ConfigPath(ResolvePath(absl::GetFlag(FLAGS_dir)), id);
    const absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
    if (!config.ok()) continue;
    if (config->users().empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat(kRule, id,
                       " would accept unauthenticated clients; add a user from "
                       "`distdb user NAME` to ",
                       path, ", and reload the node"));
    }
    if (is_known || !member.IsVoter()) continue;
    is_known =
        UsersOf(*config).SignInSlowly(access.user, access.password) != nullptr;
    refuses = id;
  }
  if (is_known || refuses == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(kRule, refuses,
                   " would refuse this command; pass the --user and password "
                   "of such a user"));
}

int SetGrant(DatabaseClient& client, const ClusterListing& listing,
             const std::string& name) {
  membership::ChangeRequest request{.verb = membership::Verb::kGrant,
                                    .name = name};
  Grants grants = listing.grants.value_or(Grants());
  grants.erase(name);
  if (!absl::GetFlag(FLAGS_remove)) {
    const absl::StatusOr<Grant> grant = GrantOfFlags(name, listing);
    if (!grant.ok()) return Fail(kExitBadUsage, grant.status());
    request.grant = grants[name] = *grant;
    if (const absl::Status valid =
            ValidateGrants(grants, NodeSet::FirstN(kNodesMax));
        !valid.ok())
      return Fail(kExitBadUsage, valid);
    if (const absl::Status safe = CheckUsersAfterFirstGrant(client, listing);
        !safe.ok())
      return Fail(kExitBadUsage, safe);
    if (const absl::Status own = CheckOwnUsers(name, grant->nodes, listing);
        !own.ok() && !absl::GetFlag(FLAGS_yes))
      return Fail(kExitBadUsage, own);
  }
  if (const absl::Status status = Reconfigure(client, listing, request);
      !status.ok())
    return Fail(kExitFailed, status);

  if (!listing.grants.has_value())
    std::fputs("From now on, only members with a grant serve clients.\n",
               stderr);
  for (const NodeId node : request.grant.value_or(Grant()).nodes) {
    const auto member = listing.members.find(node.value() + 1);
    if (member == listing.members.end() || member->second.is_observer) continue;
    std::fprintf(
        stderr,
        "Warning: node %u is a voter, and can now also write these keys.\n",
        member->first);
  }
  WarnOfMemory(client, grants);
  PrintGrants(grants);
  return kExitDone;
}

}  // namespace

std::vector<absl::string_view> GrantFlags() {
  return WithConnectFlags(
      {"dir", "nodes", "prefix", "quota", "remove", "yes", "json"});
}

int RunGrant(const std::vector<std::string>& arguments) {
  const bool sets = !GivenPrefixes().empty() ||
                    absl::GetFlag(FLAGS_quota).has_value() ||
                    !absl::GetFlag(FLAGS_nodes).numbers.empty();
  const bool removes = absl::GetFlag(FLAGS_remove);
  if (sets && removes)
    return Fail(
        kExitBadUsage,
        "--remove removes the whole grant; omit --nodes, --prefix and --quota");
  if (arguments.empty() && (sets || removes))
    return Fail(kExitBadUsage,
                "the grant's name is missing; pass it as in: distdb grant jobs "
                "--nodes=7 --prefix=jobs:");
  return WithAgreedListing(
      [&](DatabaseClient& client, const ClusterListing& listing) -> int {
        if (!arguments.empty()) return SetGrant(client, listing, arguments[0]);
        PrintGrants(listing.grants);
        return kExitDone;
      });
}

}  // namespace distdb
