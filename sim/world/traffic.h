// Traffic: the messages under way, from their sending to their arrival.
//
//   const Traffic::Slot slot = traffic.messages().Add(message);
//   traffic.Send(from, to, slot);     // a copy to each of these
//   traffic.messages().Drop(slot);
//   …                                 // a kArrival comes up on the agenda
//   const NodeId who = traffic.Arrive(entry.number, received);
//
// A copy gets under way if its sender has a channel to the receiver, no
// partition cuts the link, and the network does not lose it. It is received if
// the channel is still the same when it arrives, and no partition has swallowed
// it. Partitions may also hold what is under way until they end.
//
// Observers are told what becomes of each copy. With Plan::wire each message is
// also encoded and decoded as real nodes do it, also where its bytes were
// altered.

#ifndef DISTDB_SIM_WORLD_TRAFFIC_H_
#define DISTDB_SIM_WORLD_TRAFFIC_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/protocol/message.h"
#include "sim/adversary/delay_picker.h"
#include "sim/choice/choice.h"
#include "sim/observe/observer.h"
#include "sim/plan/action.h"
#include "sim/world/arrival_order.h"
#include "sim/world/channels.h"
#include "sim/world/link_queues.h"
#include "sim/world/message_slab.h"
#include "sim/world/network.h"
#include "sim/world/partitions.h"
#include "sim/world/run_state.h"
#include "sim/world/transits.h"

namespace distdb::sim {

class Traffic {
 public:
  using Slot = MessageSlab::Slot;

  // None of the pointers is owned; all outlive the traffic. `picker` says when
  // messages arrive; null: the network does.
  Traffic(RunState* run, const Channels* channels, DelayPicker* picker);

  // It is shown each message that is no lie, as that is sent.
  using Eavesdropper = std::function<void(NodeSet to, const Message&)>;
  void SetEavesdropper(Eavesdropper eavesdropper) {
    eavesdropper_ = std::move(eavesdropper);
  }

  Transits& transits() { return transits_; }
  // Null without Plan::overload. With it, what replicas send waits there first.
  LinkQueues* queues() { return queues_.get(); }
  // A kUplink has come up.
  void ServeUplink(NodeId uplink);

  // What is under way lies here, and what waits to be sent.
  MessageSlab& messages() { return messages_; }
  // What the message in `slot` is, for decisions about it.
  About Identify(Decision decision, NodeId from, NodeId to, Slot slot);

  // `lie`: a liar says it.
  void Send(NodeId from, NodeSet to, Slot slot, bool lie = false);

  // `place` is the number of a kArrival that has come up. Returns who receives
  // the message, and what; or kNobody.
  NodeId Arrive(uint64_t place, Receive& received);
  NodeId ReceiverAt(uint64_t place) const {
    return under_way_[place].transmission.to;
  }
  // Where priorities decide what arrives, that changes places with what lies at
  // `place`, whose time has come.
  void LetFirstArrive(uint64_t place);

  // Begins or ends a partition.
  void SetPartition(const Partition& partition);
  // From now on nothing is lost, repeated or cut.
  void Heal();
  // Messages that arrive at a suspended machine are lost.
  void SetSuspended(NodeId node, bool is_suspended) {
    suspended_ =
        is_suspended ? suspended_.With(node) : suspended_.Without(node);
  }
  bool IsSuspended(NodeId node) const { return suspended_.Contains(node); }
  bool IsCut(NodeId from, NodeId to) const {
    return partitions_.IsCut(from, to);
  }
  // What partitions hold arrives now, unless another one holds it.
  void ReleaseHeld();
  // The same places, in order, for a caller that lets them arrive itself.
  std::vector<uint64_t> TakeHeld() { return std::exchange(held_, {}); }
  // These two have a new channel, on which what outlived the last one arrives.
  void ReleaseStale(NodeId a, NodeId b);

 private:
  // `channel`: the number of the sender's channel.
  struct Copy {
    Transmission transmission;
    uint64_t channel = 0;
    Slot message = 0;
  };

  // `sending` is new, or what this function made of it for the same message to
  // another receiver.
  void SendTo(NodeId from, NodeId to, Slot slot, bool lie, Occasion& sending);
  // The same for all that the network may do to the message of `transmission`.
  void SendWithFaults(Transmission& transmission, uint64_t channel, Slot slot,
                      Occasion& sending);
  // Returns the place where the copy lies.
  uint64_t Enqueue(const Transmission& transmission, uint64_t channel,
                   Slot slot);
  // The bytes change under way: its receiver's decoder must stand that.
  void Corrupt(const Transmission& transmission, Slot slot);
  bool MustHold(uint64_t place);
  bool Outlives(uint64_t place);
  Fate FateOf(const Copy& copy);
  void Tell(const Transmission& transmission, const Message& message) const;
  uint32_t DigestClass(const Message& message);
  bool HasPriorities() const {
    return run_.plan.network.by_priority && !run_.healed;
  }

  RunState& run_;
  const Channels& channels_;
  Network network_;
  Eavesdropper eavesdropper_;
  Transits transits_;
  Partitions partitions_;
  NodeSet suspended_;
  bool partitions_only_delay_ = false;
  MessageSlab messages_;
  std::unique_ptr<LinkQueues> queues_;
  std::vector<Copy> under_way_;
  std::vector<uint64_t> free_places_;
  std::vector<uint64_t> stale_;  // Places that wait for a new channel.
  std::vector<uint64_t> held_;   // Places held by partitions, as they came.
  ArrivalOrder arrival_order_;   // Empty without priorities.
  uint64_t last_transit_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_TRAFFIC_H_
