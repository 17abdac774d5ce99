#include "node/run/ports.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/modes.h"
#include "net/discovery/address_record.h"
#include "net/discovery/interfaces.h"
#include "net/socket.h"
#include "net/unique_fd.h"
#include "node/config/address_file.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"

namespace distdb {
namespace {

// The ports of this node's last life, by its own record in the address file; 0
// where nothing is known. Nothing rests on their being true.
struct FormerPorts {
  uint16_t peer = 0;
  uint16_t client = 0;
};

FormerPorts RememberPorts(const NodeConfig& config) {
  const absl::StatusOr<std::vector<std::string>> records =
      ReadAddressFile(AddressFileOf(config));
  // What is wrong with the file, the finder tells.
  if (!records.ok()) return {};
  for (const std::string& bytes : *records) {
    const absl::StatusOr<SignedRecord> found = ReadRecord(bytes);
    if (!found.ok()) continue;
    const AddressRecord& record = found->record;
    if (record.node == NodeId(config.node_id() - 1) &&
        record.cluster_id == PeersClusterId(config)) {
      return {record.peer_addresses.front().port, record.client_address.port};
    }
  }
  return {};
}

// The node's own listener: its port, on the host where it is to listen. Without
// an address, where it listened before, or else a port that the system chooses:
// so nodes that all start again find each other by what they remember.
absl::StatusOr<UniqueFd> ListenAt(const std::string& host,
                                  const std::string& address, uint16_t former,
                                  absl::string_view field) {
  if (address.empty() && former != 0) {
    absl::StatusOr<UniqueFd> again = Listen({host, former});
    if (again.ok()) return again;
  }
  const uint16_t port = ParseEndpoint(address).value_or(Endpoint()).port;
  absl::StatusOr<UniqueFd> listener = Listen({host, port});
  if (listener.ok()) return listener;
  // Behind a router or in a container a node has another address than others
  // reach it at.
  const bool elsewhere =
      !absl::IsAlreadyExists(listener.status()) && !IsLoopback(host);
  return absl::Status(
      listener.status().code(),
      absl::StrCat(field, ": ", listener.status().message(),
                   elsewhere ? "; set listen_host to listen on another "
                               "address, or to 0.0.0.0 or :: for all interfaces"
                             : ""));
}

// Where others find what listens at `port` of `listen_host`.
std::vector<Endpoint> Reachable(const std::string& configured,
                                const std::string& listen_host, uint16_t port) {
  const absl::StatusOr<Endpoint> told = ParseEndpoint(configured);
  const bool is_anywhere =
      told.ok() && (told->host == "0.0.0.0" || told->host == "::");
  if (told.ok() && IsIpAddress(told->host) && !is_anywhere) return {*told};
  std::vector<Endpoint> found;
  for (const std::string& host :
       ReachableHosts(is_anywhere ? told->host : listen_host)) {
    found.push_back({host, port});
  }
  return found;
}

}  // namespace

absl::StatusOr<UniqueFd> OpenClientPort(const NodeConfig& config,
                                        OwnAddresses& own, UniqueFd inherited) {
  const std::string& address =
      FindMember(config, config.node_id()).client_address();
  absl::StatusOr<UniqueFd> listener =
      inherited.is_open()
          ? std::move(inherited)
          : ListenAt(config.listen_host(), address,
                     RememberPorts(config).client, "client_address");
  if (!listener.ok()) return listener;
  const absl::StatusOr<uint16_t> port = LocalPort(*listener);
  if (!port.ok()) return port.status();
  own.client = Reachable(address, config.listen_host(), *port).front();
  return listener;
}

absl::StatusOr<UniqueFd> OpenPeerPort(const NodeConfig& config,
                                      OwnAddresses& own) {
  const std::string& address =
      FindMember(config, config.node_id()).peer_address();
  absl::StatusOr<UniqueFd> listener =
      ListenAt(config.listen_host(), address, RememberPorts(config).peer,
               "peer_address");
  if (!listener.ok()) return listener;
  const absl::StatusOr<uint16_t> port = LocalPort(*listener);
  if (!port.ok()) return port.status();
  own.peer = Reachable(address, config.listen_host(), *port);
  return listener;
}

std::string Greeting(const NodeConfig& config, const OwnAddresses& own,
                     bool has_client_tls, bool has_peer_tls) {
  return absl::StrCat(
      "serving clients on ", ToString(own.client),
      has_client_tls ? " with TLS" : "", " and peers on ",
      ToString(own.peer.front()), " (",
      RowOf(static_cast<Mode>(config.mode())).name, ", node ", config.node_id(),
      config.application().empty()
          ? absl::StrCat(
                std::cmp_greater(config.node_id(), config.members_size())
                    ? ", one"
                    : "",
                " of ", config.members_size())
          : " for " + config.application(),
      has_peer_tls ? ", links with TLS 1.3)"
                   : ", unencrypted links: anyone on this machine can "
                     "impersonate a node)");
}

}  // namespace distdb
