#include "node/run/port_options.h"

#include <algorithm>
#include <cstdint>
#include <random>

#include "core/base/types.h"
#include "core/modes.h"
#include "net/codec/frame.h"
#include "net/codec/sha256.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/members/finder.h"

namespace distdb {

size_t RequestMemory(const NodeConfig& config) {
  return std::max<size_t>(config.memory_max() / 8, size_t{64} * 1024 * 1024);
}

PeerLinksOptions PeerPortOptions(const NodeConfig& config,
                                 const Replica& replica) {
  PeerLinksOptions options;
  // With the mode: nodes in different ones would take each other for liars.
  options.cluster_id = PeersClusterId(config);
  options.epoch = replica.config().epoch;
  options.self = NodeId(config.node_id() - 1);
  options.peers = ConfiguredPeers(config);
  // Their numbers may have gaps.
  if (replica.config().start > Seq(0)) options.members = MembersOf(config);
  if (MayMembersChange(config)) {
    options.members = MembersOf(config);
    options.have_members_changed = [&replica] {
      return replica.replicator().LastMembers()->number > 0;
    };
  }
  // All nodes have to reach a leader. But a Byzantine relay could forge what it passes on.
  options.relays = replica.replicator().Leads().has_value() &&
                   !RowOf(replica.config().mode).survives_liars;
  options.entry_format = [&replica] { return replica.EntryFormat(); };
  // A message has a payload of the largest size, or an entry of a snapshot.
  options.frame_bytes_max =
      std::max(kUsualFrameBytesMax,
               replica.config().payload_bytes_max + kUsualFrameBytesMax / 4);
  options.queue_bytes_max = std::min(
      config.peer_queue_bytes_max(),
      std::max(config.memory_max() / 8, uint64_t{options.frame_bytes_max}));
  options.handshake_timeout = config.handshake_timeout_ms() * kMillisecond;
  options.idle_timeout = config.idle_timeout_ms() * kMillisecond;
  // Several pings may be lost before a peer is given up.
  options.ping_interval =
      std::min(options.ping_interval, options.idle_timeout / 5);
  options.seed = config.cluster_id() + config.node_id();
  std::random_device random;
  options.process = uint64_t{random()} << 32 | random() | 1;  // Not 0.
  return options;
}

RespServerOptions RedisPortOptions(const NodeConfig& config,
                                   DescriptorBudget* descriptors) {
  Sha256Digester digester;
  RespServerOptions server;
  server.value_bytes_max = config.value_bytes_max();
  // Some of the memory that is not for data; but a few large requests must fit.
  server.all_clients_bytes_max =
      std::clamp(config.memory_max() / 4,
                 4 * uint64_t{CoreConfig(config, &digester).payload_bytes_max},
                 uint64_t{server.all_clients_bytes_max});
  server.client_bytes_max =
      std::min(server.client_bytes_max, server.all_clients_bytes_max);
  size_t available = descriptors->total();
  if (!config.http_address().empty()) {
    server.descriptors = descriptors;
    // Idle Redis clients are never closed, so they leave the full reserves even under a low limit.
    available = std::max(
        available - std::min(available, DescriptorBudget::kOtherReservesMax),
        descriptors->ReserveOf(DescriptorUse::kRedis));
  }
  server.clients_max = std::min(server.clients_max, available);
  server.users = UsersOf(config);
  if (config.has_clients_per_address_max()) {
    server.per_address_max = config.clients_per_address_max();
  }
  return server;
}

}  // namespace distdb
