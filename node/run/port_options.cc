#include "node/run/port_options.h"

#include <algorithm>
#include <cstdint>
#include <random>

#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "core/types.h"
#include "net/codec/frame.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/log/open_files.h"
#include "node/members/finder.h"

namespace distdb {

PeerLinksOptions PeerPortOptions(const NodeParts& parts) {
  PeerLinksOptions options;
  // With the mode: nodes in different ones would take each other for liars.
  options.cluster_id = PeersClusterId(parts.config);
  options.epoch = Epoch(parts.config.epoch());
  options.self = NodeId(parts.config.node_id() - 1);
  options.peers = ConfiguredPeers(parts.config);
  if (MayMembersChange(parts.config)) {
    options.members = MembersOf(parts.config);
    options.have_members_changed = [&parts] {
      return parts.replica().replicator().LastMembers()->number > 0;
    };
  }
  // All nodes have to reach a leader. But a Byzantine relay could forge what it passes on.
  options.relays = parts.replica().replicator().Leads().has_value() &&
                   !RowOf(parts.replica().config().mode).survives_liars;
  options.has_history = [&parts] {
    return parts.replica().store().history() != nullptr;
  };
  options.entry_format = [&parts] { return parts.replica().EntryFormat(); };
  options.tls = parts.options.keys;
  // A message has a payload of the largest size, or an entry of a snapshot.
  options.frame_bytes_max =
      std::max(kUsualFrameBytesMax, parts.replica().config().payload_bytes_max +
                                        kUsualFrameBytesMax / 4);
  options.queue_bytes_max =
      std::min(parts.config.peer_queue_bytes_max(),
               std::max(parts.config.memory_max() / 8,
                        uint64_t{options.frame_bytes_max}));
  options.handshake_timeout =
      parts.config.handshake_timeout_ms() * kMillisecond;
  options.idle_timeout = parts.config.idle_timeout_ms() * kMillisecond;
  // Several pings may be lost before a peer is given up.
  options.ping_interval =
      std::min(options.ping_interval, options.idle_timeout / 5);
  options.seed = parts.config.cluster_id() + parts.config.node_id();
  std::random_device random;
  options.process = uint64_t{random()} << 32 | random() | 1;  // Not 0.
  return options;
}

RespServerOptions RedisPortOptions(NodeParts& parts) {
  RespServerOptions server;
  server.value_bytes_max = parts.config.value_bytes_max();
  // Some of the memory that is not for data; but a few large requests must fit.
  server.all_clients_bytes_max = std::clamp(
      parts.config.memory_max() / 4,
      4 * uint64_t{CoreConfig(parts.config, &parts.digester).payload_bytes_max},
      uint64_t{server.all_clients_bytes_max});
  server.client_bytes_max =
      std::min(server.client_bytes_max, server.all_clients_bytes_max);
  server.clients_max =
      ClientsMax(RaiseOpenFilesLimit(), !parts.config.http_address().empty());
  server.users = UsersOf(parts.config);
  server.user_source = parts.users.get();
  server.tls = parts.options.client_tls;
  if (parts.config.has_clients_per_address_max()) {
    server.per_address_max = parts.config.clients_per_address_max();
  }
  server.report = [&parts](absl::string_view what) {
    parts.narrator.Info("clients", what);
  };
  return server;
}

}  // namespace distdb
