#include "core/flow/observer_mail.h"

#include <algorithm>

namespace distdb {
namespace {

// An observer says these by itself, as it follows the log.
bool OnlyTellsWhatItHas(MessageKind kind) {
  return kind == MessageKind::kAppended || kind == MessageKind::kHeard ||
         kind == MessageKind::kAccept;
}

}  // namespace

void ObserverMail::SetObservers(NodeSet observers,
                                Duration heartbeat_interval) {
  Release();
  observers_ = observers;
  interval_ = std::min(kIntervalMax, heartbeat_interval / 2);
}

void ObserverMail::Forget(NodeId node) {
  held_for_.Erase(node);
  for (Envelope& envelope : held_) envelope.to.Erase(node);
}

void ObserverMail::Hear(NodeId from, const Message& message, Time now) {
  if (!OnlyTellsWhatItHas(message.kind)) NoteAsking(from, now);
  // In mode ordered it hands its write to the leader alone, and waits for the votes of all.
  const NodeId origin = message.instance.origin;
  const bool orders = message.kind == MessageKind::kOrder ||
                      message.kind == MessageKind::kHeader;
  if (orders && origin.value() < kNodesMax) {
    NoteAsking(origin, now);
  }
}

void ObserverMail::NoteAsking(NodeId node, Time now) {
  if (!observers_.Contains(node)) return;
  asks_until_[node.value()] = now + interval_;
  if (!held_for_.Contains(node)) return;
  held_for_.Erase(node);
  for (Envelope& envelope : held_) {
    if (!envelope.to.Contains(node)) continue;
    envelope.to.Erase(node);
    links_(NodeSet::Of(node), envelope.message);
  }
}

void ObserverMail::Send(NodeSet to, const Message& message, Time now) {
  NodeSet later;
  for (const NodeId node : (to & observers_)) {
    if (now < asks_until_[node.value()]) continue;
    later.Insert(node);
    to.Erase(node);
  }
  if (!to.empty()) links_(to, message);
  if (later.empty()) return;
  held_.push_back({later, message});
  held_for_ = held_for_ | later;
  bytes_ += kMessageBytes + message.payload.size();
  releases_at_ = std::min(releases_at_, now + interval_);
  // An observer asks the leader for an entry whose slices are late.
  if (bytes_ >= kBytesMax || message.kind == MessageKind::kSlice) Release();
}

void ObserverMail::Release() {
  for (const Envelope& envelope : held_) {
    if (!envelope.to.empty()) links_(envelope.to, envelope.message);
  }
  held_.clear();
  held_for_ = NodeSet();
  bytes_ = 0;
  releases_at_ = kNever;
}

}  // namespace distdb
