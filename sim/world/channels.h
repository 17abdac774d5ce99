// Channels: who is connected to whom.
//
// Two nodes that are up have one channel. It is numbered, from 1 for each pair:
// what was sent on one that is gone does not arrive on the next. Each of its
// ends is open or closed for itself, because a node that crashes closes its own
// end at once, and its peer notices a little later.
//
// This decides when a channel opens and when the end of one is noticed, and puts
// that on the agenda. The world then calls Open or Close, and tells the nodes.

#ifndef DISTDB_SIM_WORLD_CHANNELS_H_
#define DISTDB_SIM_WORLD_CHANNELS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/types.h"
#include "sim/choice/decision.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class Channels {
 public:
  // `run` is not owned and outlives the channels.
  explicit Channels(RunState* run);

  // The number of the channel to which `node` has an open end and `peer` the
  // other one, whether that is open or not; 0 if there is none.
  uint64_t Of(NodeId node, NodeId peer) const { return open_[At(node, peer)]; }
  // Whether both ends of the latest channel of the two are open.
  bool IsOpen(NodeId a, NodeId b) const;

  // Both nodes have come up: they get another channel, after a time.
  void Dial(NodeId a, NodeId b);
  // That time has come: opens both ends. Requires that both are closed.
  void Open(NodeId a, NodeId b);
  // `node` notices that `channel` is gone. Returns false if it has noticed
  // already, or never had it.
  bool Close(NodeId node, NodeId peer, uint64_t channel);
  // Closes the end of `node`, and its peer is to notice. False: it was closed.
  bool HangUp(NodeId node, NodeId peer);
  // `node` has crashed: the same with all its peers.
  void CloseAll(NodeId node);

  // The peers whose latest channel to `node` leads to its old machine.
  NodeSet OfOldMachine(NodeId node) const { return old_[node.value()]; }
  void SetEnd(NodeId node, NodeId peer, bool is_old) {
    NodeSet& old = old_[node.value()];
    old = is_old ? old.With(peer) : old.Without(peer);
  }

 private:
  size_t At(NodeId node, NodeId peer) const {
    return node.value() * nodes_ + peer.value();
  }
  // The number of the latest channel of a pair.
  uint64_t Latest(NodeId a, NodeId b) const;
  // How long a channel takes to open, or its end to be noticed by `node`.
  Duration TimeFor(Decision decision, NodeId node, NodeId peer,
                   uint64_t channel);

  RunState& run_;
  size_t nodes_;
  std::vector<uint64_t> open_;    // Of each node to each other.
  std::vector<uint64_t> latest_;  // Of each pair, by its lower node first.
  std::vector<NodeSet> old_;      // By node.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_CHANNELS_H_
