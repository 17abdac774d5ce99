#include "core/flow/vote_pacer.h"

#include <utility>

#include "core/numbers.h"

namespace distdb {

void VotePacer::NoteOrder(const Message& order) {
  const NodeId origin = order.instance.origin;
  if (origin.value() >= kNodesMax) return;
  if (order.kind == MessageKind::kOrder) {
    peers_[origin.value()].last_write =
        ReadNumbers<ordered::Order>(order.digest).index;
  } else if (order.kind == MessageKind::kHeader) {
    peers_[origin.value()].last_write =
        ReadNumbers<ordered::Header>(order.digest).index;
  }
}

void VotePacer::Hear(NodeId from, const Message& message, Time now) {
  switch (message.kind) {
    case MessageKind::kOrder:
    case MessageKind::kHeader:
      return NoteOrder(message);
    case MessageKind::kAccept: {
      Peer& peer = peers_[from.value()];
      const auto vote = ReadNumbers<ordered::Accept>(message.digest);
      if (std::exchange(peer.last_vote, vote.index) < vote.index)
        peer.keeps_up_until = now + 4 * kInterval;
      return;
    }
    case MessageKind::kLook:
    case MessageKind::kAsk:
      peers_[from.value()].asks_until = now + kInterval;
      return SendHeld(NodeSet::Of(from));
    default:
      return;
  }
}

void VotePacer::Send(NodeSet to, const Message& message, Time now) {
  if (message.kind != MessageKind::kAccept) {
    NoteOrder(message);
    SendHeld(to);  // It costs no further system call.
    return links_(to, message);
  }
  const auto vote = ReadNumbers<ordered::Accept>(message.digest);
  // A report that one node has asked for is not this node's latest vote.
  if (vote.unrecorded == ordered::Accept::kUnrecordedMax)
    return links_(to, message);
  const ordered::Accept last = std::exchange(numbers_, vote);
  latest_ = message;
  held_for_ = held_for_ | to;
  if (now >= quiet_until_ || numbers_.view != last.view ||
      numbers_.locked != last.locked)
    return Release(now);
  SendHeld(to.Where([&](NodeId node) {
    const Peer& peer = peers_[node.value()];
    return !voters_.Contains(node) || peer.last_write > last.index ||
           now < peer.asks_until || now >= peer.keeps_up_until;
  }));
}

void VotePacer::Release(Time now) {
  quiet_until_ = now + kInterval;
  SendHeld(held_for_);
}

void VotePacer::SendHeld(NodeSet to) {
  to = to & held_for_;
  if (to.empty()) return;
  held_for_ = held_for_.Where([to](NodeId node) { return !to.Contains(node); });
  links_(to, latest_);
}

}  // namespace distdb
