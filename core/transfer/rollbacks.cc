#include "core/transfer/rollbacks.h"

namespace distdb::transfer {

Rollbacks::Rollbacks(const Config& config, const Streams& streams, int faults)
    : config_(config),
      streams_(streams),
      faults_(faults),
      members_(MembersOf(config)),
      reported_(config.mode == Mode::kBracha ? config.nodes : 0),
      implied_(reported_) {}

void Rollbacks::Start() {
  for (Floor& least : implied_.least) {
    for (const NodeId origin : members_) {
      const Seq own = streams_.Watermark(origin);
      if (own > Seq(config_.window))
        least[origin.value()] = own - config_.window;
    }
  }
}

void Rollbacks::HandlePeerUp(NodeId peer) {
  if (config_.mode != Mode::kBracha) return;
  reported_.least[peer.value()] = streams_.View(peer).watermarks;
}

void Rollbacks::HandleWatermark(NodeId from, const InstanceId& id) {
  if (id.epoch != config_.epoch || id.origin.value() >= reported_.least.size())
    return;
  reported_.Compare(from, id);
  implied_.Compare(from, id);
}

void Rollbacks::Expectations::Compare(NodeId peer, const InstanceId& id) {
  Seq& expected = least[peer.value()][id.origin.value()];
  NodeSet& origins = short_in[peer.value()];
  if (id.seq < expected) {
    origins.Insert(id.origin);
    short_peers.Insert(peer);
    return;
  }
  expected = Seq(0);  // An earlier report may still arrive.
  origins.Erase(id.origin);
  if (origins.empty()) short_peers.Erase(peer);
}

NodeSet Rollbacks::Peers() const {
  return reported_.short_peers |
         (AreAllButF(implied_.short_peers) ? implied_.short_peers : NodeSet());
}

}  // namespace distdb::transfer
