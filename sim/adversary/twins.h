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
// The liars of Plan::Twins are played this way, and say nothing else. Their first twins
// also talk to each other, and so do their second ones.
//
// Source: S. Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021.

#ifndef DISTDB_SIM_ADVERSARY_TWINS_H_
#define DISTDB_SIM_ADVERSARY_TWINS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/protocol/digest_signer.h"
#include "sim/adversary/players.h"
#include "sim/adversary/puppet.h"
#include "sim/adversary/stage.h"

namespace distdb::sim {

class Twins final : public Players {
 public:
  static constexpr uint64_t kRoundsMax = 8;

  // `stage` is not owned and outlives the twins.
  Twins(Stage* stage, NodeSet liars);

  void HandleTurn(Time now, NodeId liar) override;
  void HandleMessage(Time now, NodeId liar, NodeId from,
                     const Message& message) override;
  void HandlePeerUp(Time now, NodeId liar, NodeId peer) override;
  void HandlePeerDown(Time now, NodeId liar, NodeId peer) override;
  void HandleWake(Time now) override;
  Time wake_at() const override;

 private:
  struct Identity {
    Identity(const Stage& stage, NodeId self);

    const DigestSigner signer;
    std::array<Puppet, 2> twins;
    NodeSet channels;  // To replicas.
  };
  // A message from one liar to another.
  struct Whisper {
    Time arrives;
    NodeId to;
    size_t twin = 0;
    Receive receive;
  };

  size_t TwinOf(NodeId peer) const { return sides_[1].Contains(peer) ? 1 : 0; }
  void Step(NodeId liar, size_t twin, Time now, Event event);
  // What the twin has said reaches its side.
  void Say(NodeId liar, size_t twin, Time now);
  void DrawSides();

  Stage& stage_;
  const NodeSet liars_;
  std::map<NodeId, Identity> identities_;
  std::deque<Whisper> whispers_;
  std::array<NodeSet, 2> sides_;
  Duration round_length_ = 0;
  uint64_t rounds_ = 0;
  Time round_ends_;
  uint64_t requests_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_TWINS_H_
