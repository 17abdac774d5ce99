// Liars: what the coalition of liars says gets under way when it is due.
//
// The world tells a liar what a node would be told. The coalition answers with
// lies, each of which may wait for a while, and may ask to be woken. Both go on
// the agenda: as a kLie and a kWakeLiars.

#ifndef DISTDB_SIM_WORLD_LIARS_H_
#define DISTDB_SIM_WORLD_LIARS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "core/base/types.h"
#include "core/protocol/message.h"
#include "sim/adversary/coalition.h"
#include "sim/adversary/delay_picker.h"
#include "sim/world/run_state.h"
#include "sim/world/traffic.h"

namespace distdb::sim {

class Liars {
 public:
  // The pointers are not owned and outlive this. `traffic` may be built after
  // it, with its delay picker.
  Liars(RunState* run, Traffic* traffic);

  // Who orders the traffic; null: the network.
  DelayPicker* delay_picker() { return coalition_.delay_picker(); }

  // Call once `traffic` is built. In some runs the coalition then sees all messages.
  void MaybeEavesdrop();

  // With epoch changes, each epoch has a coalition of its own. The next channel of `liar` to
  // `peer` belongs to that of `config`.
  void SetEpoch(NodeId liar, NodeId peer, const Config& config);

  // The next instance of `liar`'s own stream is to begin.
  void HandleTurn(NodeId liar);
  // A message of `from` has reached `liar`.
  void HandleMessage(NodeId liar, NodeId from, const Message& message);
  // The `channel`-th channel of `liar` to `peer` has opened; it has closed.
  void HandlePeerUp(NodeId liar, NodeId peer, uint64_t channel);
  void HandlePeerDown(NodeId liar, NodeId peer);
  // A kWakeLiars has come up.
  void HandleWake();

  // `liar` says the message in `slot`, which it holds, and drops it then.
  void Say(NodeId liar, NodeId to, Traffic::Slot slot);

 private:
  struct OfEpoch {
    Plan plan;
    std::unique_ptr<Driver> driver;
    std::unique_ptr<Chooser> chooser;
    std::unique_ptr<Coalition> coalition;
  };

  Coalition& CoalitionOf(NodeId liar, NodeId peer) {
    return by_channel_.empty() ? coalition_ : *by_channel_.at({liar, peer});
  }
  // Puts on the agenda what the coalition wants to say, and to be woken.
  void Schedule(Coalition& coalition);

  RunState& run_;
  Traffic& traffic_;
  Coalition coalition_;  // With epoch changes it only picks delays.
  std::map<Epoch, OfEpoch> epochs_;
  std::map<std::pair<NodeId, NodeId>, Coalition*> by_channel_;
  // When it is woken; not later than it wants.
  Time wake_queued_ = kNever;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_LIARS_H_
