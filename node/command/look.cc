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
#include "core/membership/agreed_listing.h"
#include "core/membership/listing.h"
#include "core/membership/roster.h"
#include "node/members/cluster_directory.h"

ABSL_DECLARE_FLAG(std::vector<std::string>, addr);

namespace distdb {
namespace {

// Returns 0 if the node's status has no such number.
uint32_t NumberInStatus(DatabaseClient& client, const char* name) {
  uint32_t number = 0;
  const std::string status = client.Status().value_or("");
  return absl::SimpleAtoi(ValueInStatus(status, name), &number) ? number : 0;
}

// All are asked at once, so one that hangs keeps no other waiting.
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
  std::vector<std::future<absl::StatusOr<ClusterListing>>> asked;
  asked.reserve(addresses.size());
  for (const Endpoint& address : addresses)
    asked.push_back(std::async(std::launch::async, look, address));
  std::vector<absl::StatusOr<ClusterListing>> answers;
  answers.reserve(asked.size());
  for (auto& answer : asked) answers.push_back(answer.get());
  return answers;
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
  std::map<std::string, std::pair<Endpoint, std::future<uint32_t>>> claims;
  for (const std::string& text : absl::GetFlag(FLAGS_addr)) {
    const absl::StatusOr<Endpoint> address =
        ParseEndpoint(absl::StripAsciiWhitespace(text));
    if (!address.ok()) continue;
    const auto listed = absl::c_find_if(
        known, [&](const auto& each) { return each.second == *address; });
    if (listed != known.end()) {
      given.insert(*listed);
    } else {
      claims[ToString(*address)] = {
          *address, std::async(std::launch::async, [&client, at = *address] {
            return NumberClaimedAt(client, at);
          })};
    }
  }
  for (auto& [text, claim] : claims)
    given.emplace(claim.second.get(), claim.first);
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
  for (size_t i = 0; i < ids.size(); ++i) {
    if (listings[i].ok()) answers[ids[i]] = *listings[i];
  }
  return ConfirmListing(known, answers);
}

}  // namespace

uint32_t EntryFormatAt(DatabaseClient& client) {
  return NumberInStatus(client, "entry_format");
}

uint32_t NumberClaimedAt(const DatabaseClient& client,
                         const Endpoint& address) {
  absl::StatusOr<DatabaseClient> node =
      client.ConnectTo(address, kOtherNodeWait);
  return node.ok() ? NumberInStatus(*node, "node") : 0;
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
