// Twins: one identity, played by two correct copies that know nothing of each
// other.
//
// Powers: each twin is a Replica of the planted core (puppet.h). The other
// replicas are split into two sides: one talks to the first twin, one to the
// second, on the one identity's channels; what a twin says to the other side is
// lost. After each round the split is drawn anew, for at most kRoundsMax rounds.
// Clients write different values to both, so that they contradict each other
// without a single invented message.
// Splits are canonical: the lowest replica is always with the first twin, since
// the twins' names mean nothing.
//
// The first liar is played this way, and says nothing else.
//
// Source: S. Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021.

#ifndef DISTDB_SIM_ADVERSARY_TWINS_H_
#define DISTDB_SIM_ADVERSARY_TWINS_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/digest_signer.h"
#include "core/event.h"
#include "core/node_set.h"
#include "core/types.h"
#include "sim/adversary/players.h"
#include "sim/adversary/puppet.h"
#include "sim/adversary/stage.h"

namespace distdb::sim {

class Twins final : public Players {
 public:
  static constexpr uint64_t kRoundsMax = 8;

  // `stage` is not owned and outlives the twins.
  Twins(Stage* stage, NodeId self);

  void HandleTurn(Time now, NodeId) override;
  void HandleMessage(Time now, NodeId, NodeId from,
                     const Message& message) override;
  void HandlePeerUp(Time now, NodeId, NodeId peer) override;
  void HandlePeerDown(Time now, NodeId, NodeId peer) override;
  void HandleWake(Time now) override;
  Time wake_at() const override;

 private:
  size_t TwinOf(NodeId peer) const { return sides_[1].Contains(peer) ? 1 : 0; }
  void Step(size_t twin, Time now, Event event);
  // What the twin has said reaches its side.
  void Say(size_t twin);
  void DrawSides();

  Stage& stage_;
  const NodeId self_;
  const DigestSigner signer_;
  std::array<Puppet, 2> twins_;
  std::array<NodeSet, 2> sides_;
  NodeSet channels_;
  Duration round_length_ = 0;
  uint64_t rounds_ = 0;
  Time round_ends_;
  uint64_t requests_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_TWINS_H_
