#include "node/command/look.h"

#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/membership/agreed_listing.h"
#include "core/membership/listing.h"
#include "core/membership/roster.h"
#include "node/command/command_line.h"
#include "node/members/cluster_directory.h"

ABSL_DECLARE_FLAG(std::vector<std::string>, addr);
ABSL_DECLARE_FLAG(std::string, dir);

namespace distdb {
namespace {

// Returns 0 if the node's status has no such number.
uint32_t NumberInStatus(DatabaseClient& client, const char* name) {
  uint32_t number = 0;
  const std::string status = client.Status().value_or("");
  return absl::SimpleAtoi(ValueInStatus(status, name), &number) ? number : 0;
}

// By the number that the node there claims, or 0. The first claim to a number counts.
std::map<uint32_t, Endpoint> ByClaimedNumber(
    const DatabaseClient& client, const std::vector<Endpoint>& addresses) {
  const auto numbers = InParallel(addresses, [&](const Endpoint& address) {
    absl::StatusOr<DatabaseClient> node =
        client.ConnectTo(address, kOtherNodeWait);
    return node.ok() ? NumberInStatus(*node, "node") : 0;
  });
  std::map<uint32_t, Endpoint> nodes;
  for (size_t i = 0; i < addresses.size(); ++i)
    nodes.emplace(numbers[i], addresses[i]);
  return nodes;
}

// The addresses of --addr that `listing` does not have, such as forwarded ports, by the number that
// the node there claims.
std::map<uint32_t, Endpoint> UnlistedAddresses(
    const DatabaseClient& client, const membership::Listing& listing) {
  std::vector<Endpoint> unlisted = client.access().nodes;
  for (const auto& [id, member] : listing.members) {
    if (const auto address = ParseEndpoint(member.location.client_address);
        address.ok())
      std::erase(unlisted, *address);
  }
  return ByClaimedNumber(client, unlisted);
}

std::vector<absl::StatusOr<ClusterListing>> LookAtEach(
    const DatabaseClient& client, const std::vector<Endpoint>& addresses,
    uint64_t cluster_id) {
  const auto look =
      [&](const Endpoint& address) -> absl::StatusOr<ClusterListing> {
    absl::StatusOr<DatabaseClient> node =
        client.ConnectTo(address, kOtherNodeWait);
    if (!node.ok()) return node.status();
    absl::StatusOr<ClusterListing> listing = Look(*node, cluster_id);
    if (listing.ok()) listing->entry_format = EntryFormatAt(*node);
    return listing;
  };
  return InParallel(addresses, look);
}

// Client addresses by node number.
using NodeAddresses = std::map<uint32_t, Endpoint>;

NodeAddresses KnownAddresses(const membership::KnownMembers& known) {
  NodeAddresses addresses;
  for (const auto& [node, entry] : known.roster) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(membership::LocationOf(entry.machine).client_address);
    if (address.ok()) addresses.emplace(node.value() + 1, *address);
  }
  return addresses;
}

// The addresses of --addr. At one that the directory lacks, such as a forwarded port, the node may
// claim any number, but only one.
NodeAddresses GivenAddresses(const DatabaseClient& client,
                             const NodeAddresses& known) {
  NodeAddresses given;
  std::vector<Endpoint> unknown;
  for (const std::string& text : absl::GetFlag(FLAGS_addr)) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(absl::StripAsciiWhitespace(text));
    if (!address.ok()) continue;
    const auto listed = absl::c_find_if(
        known, [&](const auto& each) { return each.second == *address; });
    if (listed != known.end()) {
      given.insert(*listed);
    } else if (absl::c_find(unknown, *address) == unknown.end()) {
      unknown.push_back(*address);
    }
  }
  given.merge(ByClaimedNumber(client, unknown));
  return given;
}

absl::StatusOr<membership::Listing> ConfirmAt(
    const DatabaseClient& client, const membership::KnownMembers& known,
    const NodeAddresses& nodes, uint64_t cluster_id) {
  std::vector<uint32_t> ids;
  std::vector<Endpoint> addresses;
  for (const NodeId witness : known.Witnesses()) {
    const auto node = nodes.find(witness.value() + 1);
    if (node == nodes.end()) continue;
    ids.push_back(node->first);
    addresses.push_back(node->second);
  }
  const auto listings = LookAtEach(client, addresses, cluster_id);
  std::map<uint32_t, membership::Listing> answers;
  std::string refusal;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (listings[i].ok()) answers[ids[i]] = *listings[i];
    if (absl::IsAborted(listings[i].status()))
      refusal = absl::StrCat("node ", ids[i],
                             " refuses: ", listings[i].status().message());
  }
  absl::StatusOr<membership::Listing> listing = ConfirmListing(known, answers);
  if (listing.ok() || refusal.empty()) return listing;
  return absl::UnavailableError(absl::StrCat(
      "too few voters confirm the membership configuration; ", refusal));
}

}  // namespace

uint32_t EntryFormatAt(DatabaseClient& client) {
  return NumberInStatus(client, "entry_format");
}

std::map<uint32_t, absl::StatusOr<std::string>> AskEach(
    const DatabaseClient& client, const membership::Listing& listing,
    absl::FunctionRef<bool(uint32_t id, const membership::Listed&)> is_meant,
    absl::FunctionRef<absl::StatusOr<std::string>(DatabaseClient&)> ask) {
  const membership::Listing located =
      RelocateListing(ResolvePath(absl::GetFlag(FLAGS_dir)), listing);
  std::vector<std::pair<uint32_t, Endpoint>> nodes;
  for (const auto& [id, member] : located.members) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(member.location.client_address);
    if (address.ok() && member.IsUp() && is_meant(id, member))
      nodes.emplace_back(id, *address);
  }
  const std::shared_future unlisted =
      std::async(std::launch::deferred, [&] {
        return UnlistedAddresses(client, located);
      }).share();
  auto answers =
      InParallel(nodes, [&](const auto& each) -> absl::StatusOr<std::string> {
        const auto& [id, address] = each;
        absl::StatusOr<DatabaseClient> node =
            client.ConnectTo(address, kOtherNodeWait);
        if (!node.ok() && unlisted.get().contains(id))
          node = client.ConnectTo(unlisted.get().at(id), kOtherNodeWait);
        if (!node.ok()) return node.status();
        return ask(*node);
      });
  std::map<uint32_t, absl::StatusOr<std::string>> by_number;
  for (size_t i = 0; i < nodes.size(); ++i)
    by_number.emplace(nodes[i].first, std::move(answers[i]));
  return by_number;
}

absl::StatusOr<ClusterListing> Look(DatabaseClient& client,
                                    uint64_t cluster_id) {
  const absl::StatusOr<std::string> text = client.Members({});
  if (!text.ok()) {
    client.Reconnect();
    return text.status();
  }
  ClusterListing listing = ReadListing(*text);
  if (listing.cluster_id == cluster_id) return listing;
  return absl::FailedPreconditionError(
      "a node of a different cluster responded; repeat the command with the "
      "--addr of a node that remains a member");
}

absl::StatusOr<ClusterListing> AgreedListing(const DatabaseClient& client,
                                             uint64_t cluster_id) {
  std::vector<ClusterListing> seen;
  for (auto& listing : LookAtEach(client, client.access().nodes, cluster_id)) {
    if (listing.ok()) seen.push_back(*std::move(listing));
  }
  if (const auto agreed =
          membership::FindAgreedListing({seen.begin(), seen.end()}))
    return seen[*agreed];
  return absl::UnavailableError(
      "too few nodes report the same configuration; to trust a single node, "
      "pass its --addr");
}

absl::StatusOr<ClusterListing> ConfirmedListing(const DatabaseClient& client,
                                                const std::string& dir,
                                                const ClusterListing& first) {
  const absl::StatusOr<membership::KnownMembers> known =
      KnownMembersIn(dir, first.cluster_id);
  if (!known.ok()) return known.status();
  const NodeAddresses addresses = KnownAddresses(*known);
  // The two sets are not mixed, or a node that is in both could count twice.
  absl::StatusOr<membership::Listing> listing = ConfirmAt(
      client, *known, GivenAddresses(client, addresses), first.cluster_id);
  if (!listing.ok())
    listing = ConfirmAt(client, *known, addresses, first.cluster_id);
  if (!listing.ok()) return listing.status();
  return ClusterListing{*std::move(listing), /*text=*/"", first.cluster_id,
                        first.admin_key};
}

absl::Status ExplainUnconfirmed(const absl::Status& why, const std::string& dir,
                                const ClusterListing& first) {
  const absl::StatusOr<membership::KnownMembers> known =
      KnownMembersIn(dir, first.cluster_id);
  absl::Status status =
      known.ok() ? CheckConfirmable(*known, first) : known.status();
  status.Update(why);
  return status;
}

}  // namespace distdb
