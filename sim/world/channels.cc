#include "sim/world/channels.h"

#include <algorithm>

#include "core/base/node_set.h"

namespace distdb::sim {

Channels::Channels(RunState* run)
    : run_(*run),
      nodes_(static_cast<size_t>(run->plan.nodes())),
      open_(nodes_ * nodes_),
      latest_(nodes_ * nodes_),
      old_(nodes_) {}

uint64_t Channels::Latest(NodeId a, NodeId b) const {
  return latest_[At(std::min(a, b), std::max(a, b))];
}

bool Channels::IsOpen(NodeId a, NodeId b) const {
  const uint64_t latest = Latest(a, b);
  return latest != 0 && Of(a, b) == latest && Of(b, a) == latest;
}

void Channels::Dial(NodeId a, NodeId b) {
  if (b < a) std::swap(a, b);
  const uint64_t channel = ++latest_[At(a, b)];
  const Duration delay = TimeFor(Decision::kConnectDelay, a, b, channel);
  run_.agenda.Push(run_.now() + delay, Agenda::Kind::kConnect, a, b);
}

void Channels::Open(NodeId a, NodeId b) {
  open_[At(a, b)] = open_[At(b, a)] = Latest(a, b);
}

bool Channels::Close(NodeId node, NodeId peer, uint64_t channel) {
  uint64_t& open = open_[At(node, peer)];
  if (open == 0 || open != channel) return false;
  open = 0;
  return true;
}

bool Channels::HangUp(NodeId node, NodeId peer) {
  const uint64_t channel = Of(node, peer);
  if (channel == 0) return false;
  open_[At(node, peer)] = 0;
  const Duration delay =
      TimeFor(Decision::kDisconnectDelay, peer, node, channel);
  run_.agenda.Push(run_.now() + delay, Agenda::Kind::kDisconnect, peer, node,
                   channel);
  return true;
}

void Channels::CloseAll(NodeId node) {
  for (const NodeId peer : NodeSet::FirstN(run_.plan.nodes())) {
    if (!OfOldMachine(node).Contains(peer)) HangUp(node, peer);
  }
}

Duration Channels::TimeFor(Decision decision, NodeId node, NodeId peer,
                           uint64_t channel) {
  const bool opens = decision == Decision::kConnectDelay;
  for (const ChannelDelay& delay : run_.plan.channel_delays) {
    if (delay.opens == opens && delay.node == node && delay.peer == peer &&
        delay.channel == channel) {
      return delay.after;
    }
  }
  return run_.Draw(
      {.decision = decision, .from = node, .to = peer, .occurrence = channel},
      run_.plan.network.connect_time);
}

}  // namespace distdb::sim
