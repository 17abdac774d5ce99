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
#include "core/grants.h"
#include "core/store/history.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/look.h"
#include "node/command/members_command.h"
#include "node/command/operators_word.h"
#include "node/command/sign_in.h"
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
      if (const auto text = absl::GetFlag(FLAGS_prefix).text)
        distdb::GivenPrefixes().insert(*text);
    });
ABSL_DECLARE_FLAG(std::string, dir);
ABSL_FLAG(bool, remove, false, "Remove the grant, and keep its keys.");

namespace distdb {
namespace {

void PrintGrants(const std::optional<Grants>& grants) {
  if (!grants.has_value()) {
    std::fputs("There are no grants: every member may write all keys.\n",
               stderr);
    return;
  }
  if (grants->empty())
    std::fputs(
        "Writes require a grant, and there is none: no member may write.\n",
        stderr);
  for (const auto& [name, grant] : *grants)
    std::printf("%s %s\n", name.c_str(), GrantText(grant).c_str());
}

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

void WarnOfSharedUsers(uint32_t id) {
  const absl::StatusOr<NodeConfig> config =
      LoadNodeConfig(ConfigPath(ResolvePath(absl::GetFlag(FLAGS_dir)), id));
  if (!config.ok() || config->users().empty() || !config->application().empty())
    return;
  std::fprintf(stderr,
               "Warning: node %u was added without --for, so a voter may know "
               "its passwords and could write through it. Configure separate "
               "users for it.\n",
               id);
}

// How many of `nodes` already accept unauthenticated clients.
int64_t CountOpen(const DatabaseClient& client,
                  const std::vector<Endpoint>& nodes) {
  return absl::c_count_if(nodes, [&](const Endpoint& node) {
    DatabaseClient::Access anonymous = client.access();
    anonymous.password.clear();
    anonymous.nodes = {node};
    anonymous.wait_max = kOtherNodeWait;
    absl::StatusOr<DatabaseClient> stranger =
        DatabaseClient::Connect(std::move(anonymous));
    if (!stranger.ok()) return false;
    // A client certificate authenticates the stranger too.
    const absl::StatusOr<std::string> status = stranger->Status();
    return status.ok() && ValueInStatus(*status, "auth_enabled") != "yes";
  });
}

// The first grant deletes the users of etcd's Auth API. It takes f + 1 nodes to show that these
// protect nothing.
absl::Status CheckNoNodeOpens(const DatabaseClient& client,
                              const ClusterListing& listing) {
  if (listing.grants.has_value()) return absl::OkStatus();
  std::vector<Endpoint> voters;
  for (const auto& [id, member] : listing.members) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(member.location.client_address);
    if (address.ok() && member.IsUp() && !member.is_observer &&
        !member.is_learner)
      voters.push_back(*address);
  }
  // The listed addresses may be reachable only inside the cluster.
  const int needed = VotersToBelieve(listing);
  if (CountOpen(client, client.access().nodes) >= needed ||
      CountOpen(client, voters) >= needed)
    return absl::OkStatus();
  for (const auto& [id, member] : listing.members) {
    const std::string path =
        ConfigPath(ResolvePath(absl::GetFlag(FLAGS_dir)), id);
    const absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
    if (!config.ok() || !config->users().empty()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("with grants, only the users in a node's configuration "
                     "file apply, so node ",
                     id,
                     " would accept unauthenticated clients; add a user from "
                     "`distdb user NAME` to ",
                     path, ", and reload the node"));
  }
  return absl::OkStatus();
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
    if (const absl::Status safe = CheckNoNodeOpens(client, listing); !safe.ok())
      return Fail(kExitBadUsage, safe);
  }
  if (const absl::Status status = Reconfigure(client, listing, request);
      !status.ok())
    return Fail(kExitFailed, status);

  if (!listing.grants.has_value())
    std::fputs("From now on, only members with a grant serve clients.\n",
               stderr);
  for (const NodeId node : request.grant.value_or(Grant()).nodes) {
    const auto member = listing.members.find(node.value() + 1);
    if (member == listing.members.end()) continue;
    if (member->second.is_observer) {
      WarnOfSharedUsers(member->first);
      continue;
    }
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
  return WithConnectFlags({"dir", "nodes", "prefix", "quota", "remove", "yes"});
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
