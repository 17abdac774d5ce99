// Puppet: a replica that a liar runs for itself. It follows the protocol, with a memory and a log
// of its own that is durable at once. The liar decides what it hears, and who hears what it says.

#ifndef DISTDB_SIM_ADVERSARY_PUPPET_H_
#define DISTDB_SIM_ADVERSARY_PUPPET_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/driver/held_back.h"
#include "core/driver/owed_tick.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/record.h"
#include "core/protocol/signer.h"
#include "core/replica.h"
#include "sim/adversary/stage.h"

namespace distdb::sim {

// All times are virtual.
class Puppet {
 public:
  // `signer` is not owned and outlives the puppet.
  Puppet(const Stage& stage, NodeId self, const Signer* signer);

  // Hands it the event, after the Tick that it is owed before.
  void Step(Time now, Event event);
  // A client writes a value that tells the liar's faces apart.
  void Write(Time now, size_t face, uint64_t request);
  // Gives it a Tick if deadline() has come.
  void Wake(Time now);
  Time deadline() const;

  // Its wall clock jumps, and it believes that those of all others have.
  void ShiftClocks(Time now, Duration by);
  // Both its clocks stand still from `at` on. kNever lets them catch up.
  void StopClocks(Time at) {
    stops_at_ = at == kNever ? at : std::min(at, stops_at_);
  }

  // What it has said since the last call.
  std::vector<Envelope> TakeSaid() { return std::exchange(said_, {}); }
  const Replica& replica() const { return *replica_; }

 private:
  WallTime WallAt(Time now) const;
  void Tick(Time now);
  // All peers seem to agree with its own clock.
  void TellClocks(Time now);
  // Hands it the event and whatever its disk answers at once.
  void Handle(Event event);
  void CarryOut();

  std::unique_ptr<Replica> replica_;
  std::vector<Record> records_;
  HeldBack<Envelope> held_;
  OwedTick owed_;
  Time report_at_ = kNever;
  Time stops_at_ = kNever;
  Time now_;            // Of its last event.
  Duration ahead_ = 0;  // Its wall clock.
  std::deque<Event> events_;
  Effects effects_;
  std::vector<Envelope> said_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_PUPPET_H_
