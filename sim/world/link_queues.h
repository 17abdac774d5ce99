// LinkQueues: the send queues of a run with Plan::overload, modelled on net/peer over TCP.
//
// The links of a sender share its uplink, or all links share one, and take turns on it. Urgent
// messages overtake bulk ones, also between the parts of a large one. A link stalls while its
// receiver has a socket buffer of messages yet to handle, so a paused or busy node pushes back.
// A link drops a message if its queue is full, or if an identical bulk message is in transit
// (core/flow/in_transit.h). A closed channel drops its queue.

#ifndef DISTDB_SIM_WORLD_LINK_QUEUES_H_
#define DISTDB_SIM_WORLD_LINK_QUEUES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/types.h"
#include "core/flow/in_transit.h"
#include "sim/observe/observer.h"
#include "sim/world/channels.h"
#include "sim/world/message_slab.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class LinkQueues {
 public:
  using Slot = MessageSlab::Slot;
  // Hands a message to the network, and returns its Transmission::transit, or 0 if it is lost.
  using Depart = absl::FunctionRef<uint64_t(NodeId from, NodeId to, Slot slot)>;

  // The pointers are not owned, and outlive this.
  LinkQueues(RunState* run, const Channels* channels, MessageSlab* messages);

  // Returns false if the message is dropped.
  bool Add(NodeId from, NodeId to, Slot slot);
  // A kUplink has come up.
  void Serve(NodeId uplink, Depart depart);
  void NoteArrival(const Transmission& transmission);

  // See Transit in core/event.h. A kTransit comes up whenever this may have changed.
  bool HasBulkInTransit(NodeId from, NodeId to);
  int64_t bytes_sent() const { return bytes_sent_; }

 private:
  struct Item {
    Slot slot = 0;
    int64_t bytes = 0;
    int64_t unsent = 0;
    Time queued_at;
    bool is_bulk = false;
    uint64_t transit = 0;
  };
  struct Link {
    uint64_t channel = 0;
    std::deque<Item> urgent;
    std::deque<Item> bulk;
    std::deque<Item> departed;
    int64_t queued_bytes = 0;
    int64_t departed_bytes = 0;
    flow::InTransit in_transit;
    size_t bulk_bytes = 0;  // Queued or departed.
  };
  struct Uplink {
    bool is_busy = false;  // A kUplink is on the agenda.
    uint32_t turn = 0;
  };

  // Empties the link if its channel has changed.
  Link& LinkOf(NodeId from, NodeId to);
  void Wake(NodeId from);
  // Returns how many bytes the link has sent in its turn.
  int64_t SendPart(NodeId from, NodeId to, Depart depart);
  void Release(NodeId from, NodeId to, const Item& item);

  RunState& run_;
  const Channels& channels_;
  MessageSlab& messages_;
  const uint32_t nodes_;
  std::vector<Link> links_;
  std::vector<Uplink> uplinks_;
  int64_t bytes_sent_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_LINK_QUEUES_H_
