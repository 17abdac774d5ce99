#include "node/members/finder.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/discovery/address_record.h"
#include "net/discovery/discovery.h"
#include "net/discovery/interfaces.h"
#include "net/discovery/multicast.h"
#include "net/socket.h"
#include "node/config/address_file.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/logging/narrator.h"

namespace distdb {
namespace {

// Between two times of writing the file, however often records change.
constexpr Duration kSaveInterval = kSecond;

uint64_t WallMicroseconds() {
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(wall).count());
}

}  // namespace

Endpoint ConfiguredPeer(const NodeConfig& config, uint32_t id) {
  const Member* const member = FindMemberOrNull(config, id);
  if (member == nullptr) return Endpoint();
  return ParseEndpoint(member->peer_address()).value_or(Endpoint());
}

std::vector<Endpoint> ConfiguredPeers(const NodeConfig& config) {
  std::vector<Endpoint> peers;
  for (int id = 1; id <= NumbersOf(config); ++id) {
    peers.push_back(ConfiguredPeer(config, static_cast<uint32_t>(id)));
  }
  return peers;
}

absl::StatusOr<std::unique_ptr<Finder>> Finder::Create(
    const NodeConfig& config, const OwnAddresses& own,
    std::shared_ptr<const TlsContext> tls, EventLoop* loop, PeerLinks* links,
    Narrator* narrator, std::optional<std::string> fixed_digest) {
  std::unique_ptr<Finder> finder(new Finder(config, loop, narrator));
  DiscoveryOptions options;
  options.cluster_id = PeersClusterId(config);
  options.epoch = Epoch(config.epoch());
  options.self = NodeId(config.node_id() - 1);
  options.tls = std::move(tls);
  options.peer_addresses = own.peer;
  options.client_address = own.client;
  options.number = WallMicroseconds();
  options.configured = ConfiguredPeers(config);
  options.members = MembersOf(config);
  for (const std::string& seed : config.seed_addresses()) {
    const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(seed);
    if (!endpoint.ok()) return endpoint.status();
    options.seeds.push_back(*endpoint);
  }
  finder->fixed_digest_ = std::move(fixed_digest);
  finder->discovery_ =
      std::make_unique<Discovery>(std::move(options), loop, links,
                                  static_cast<DiscoveryHost*>(finder.get()));
  finder->Remember();
  if (config.discover() == MULTICAST) {
    absl::Status multicasts = finder->UseMulticast();
    if (!multicasts.ok()) return multicasts;
  }
  finder->TellIfLost();
  return finder;
}

Finder::Finder(const NodeConfig& config, EventLoop* loop, Narrator* narrator)
    : config_(config),
      loop_(loop),
      narrator_(narrator),
      path_(AddressFileOf(config)),
      saver_(
          loop, kSaveInterval, [this] { return PrepareSaving(); },
          [narrator](const absl::Status& why) {
            narrator->Error(
                "address_file",
                absl::StrCat("cannot save the peer addresses, so this "
                             "node must rediscover them after a restart: ",
                             why.message()));
          }) {}

std::string Finder::PeerAddress(NodeId node, const std::string& dialled) const {
  const AddressRecord* const record = book().Find(node);
  if (record == nullptr) return dialled;
  const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(dialled);
  const std::vector<Endpoint>& told = record->peer_addresses;
  const bool is_true =
      endpoint.ok() &&
      (!IsIpAddress(endpoint->host) ||  // A name goes with the machine.
       std::find(told.begin(), told.end(), *endpoint) != told.end());
  return is_true ? dialled : ToString(told.front());
}

void Finder::Remember() {
  const absl::StatusOr<std::vector<std::string>> records =
      ReadAddressFile(path_, fixed_digest_.value_or(AddressesDigest(config_)));
  if (records.ok()) return discovery_->Remember(*records);
  narrator_->Info(
      "address_file",
      absl::StrCat(records.status().message(),
                   "; it will be rewritten as peers are discovered"));
}

void Finder::TellIfLost() {
  if (config_.discover() != NONE || config_.seed_addresses_size() > 0) return;
  for (const Member& member : config_.members()) {
    if (member.id() == config_.node_id()) continue;
    if (book().Find(NodeId(member.id() - 1)) != nullptr) return;
    if (!ConfiguredPeer(config_, member.id()).host.empty()) return;
  }
  if (config_.members_size() == 1) return;
  narrator_->Info(
      "knows_nobody",
      "no peer address is known, so this node waits to be contacted; to "
      "discover peers, pass --join=HOST:PORT or --discover=multicast");
}

absl::Status Finder::UseMulticast() {
  const absl::StatusOr<Endpoint> group =
      ParseEndpoint(config_.multicast_group());
  if (!group.ok()) return group.status();
  absl::StatusOr<std::unique_ptr<Multicast>> multicast = Multicast::Create(
      *group, MulticastInterfaces(config_.listen_host()), loop_,
      [this](absl::string_view datagram) { discovery_->OnBeacon(datagram); });
  if (!multicast.ok()) {
    // An interface may come up yet, but groups have IPv4 addresses.
    const bool has_groups = !absl::StrContains(config_.listen_host(), ':');
    return absl::Status(
        has_groups ? multicast.status().code()
                   : absl::StatusCode::kInvalidArgument,
        absl::StrCat("--discover=multicast: ", multicast.status().message(),
                     "; instead, pass a peer's address with --join=HOST:PORT"));
  }
  discovery_->Use(*std::move(multicast));
  return absl::OkStatus();
}

void Finder::OnRecordChanged(NodeId node) {
  const uint32_t id = node.value() + 1;
  const AddressRecord* record = book().Find(node);
  if (id != config_.node_id() && record != nullptr) {
    const Endpoint& address = record->peer_addresses.front();
    if (address != ConfiguredPeer(config_, id)) {
      narrator_->Info(
          "peer_found",
          absl::StrCat("node ", id, " discovered at ", ToString(address)),
          {{"peer", uint64_t{id}}});
    }
  }
  saver_.NoteChange();
}

SyncThread::Work Finder::PrepareSaving() const {
  return [path = path_, records = book().All(),
          digest = fixed_digest_.value_or(AddressesDigest(config_))] {
    return WriteAddressFile(path, records, digest);
  };
}

}  // namespace distdb
