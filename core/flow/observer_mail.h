// ObserverMail: holds what a node has for observers, and lets it go in bundles.
//
//   mail.Hear(from, message, now);       // each one that comes
//   mail.Send(to, message, now);         // each one that goes
//   if (now >= mail.ReleasesAt()) mail.Release();
//
// Most of what a message costs is the call that writes it, and the wake-up for its answer. No
// write waits for an observer. So it gets the messages of many writes together, and answers them
// together.
//
// An observer that asks for something has a client that waits. It gets all that was held, and
// nothing is held for it for the next interval. The links get its messages in their order.

#ifndef DISTDB_CORE_FLOW_OBSERVER_MAIL_H_
#define DISTDB_CORE_FLOW_OBSERVER_MAIL_H_

#include <array>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/protocol/message.h"

namespace distdb {

class ObserverMail {
 public:
  static constexpr Duration kIntervalMax = 20 * kMillisecond;
  // A bundle of this size leaves at once: in a larger one the link would let heartbeats overtake
  // entries (net/peer/outbox.h). Each message counts kMessageBytes beside its payload.
  static constexpr size_t kBytesMax = 8 * 1024;
  static constexpr size_t kMessageBytes = 64;

  using Links = std::function<void(NodeSet to, const Message&)>;

  explicit ObserverMail(Links links) : links_(std::move(links)) {}

  // Releases what is held first. The interval stays below the time between two heartbeats.
  void SetObservers(NodeSet observers, Duration heartbeat_interval);
  // Drops what is held for it: its link has come or gone, and the next may be to another process.
  void Forget(NodeId node);

  void Hear(NodeId from, const Message& message, Time now);
  void Send(NodeSet to, const Message& message, Time now);

  // kNever: nothing is held.
  Time ReleasesAt() const { return releases_at_; }
  void Release();

 private:
  void NoteAsking(NodeId node, Time now);

  Links links_;
  NodeSet observers_;
  Duration interval_ = 0;
  std::array<Time, kNodesMax> asks_until_{};
  std::vector<Envelope> held_;
  NodeSet held_for_;
  size_t bytes_ = 0;
  Time releases_at_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_CORE_FLOW_OBSERVER_MAIL_H_
