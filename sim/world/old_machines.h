// OldMachines: machines that were given up for dead and are being replaced, but
// come back. Each runs a real replica beside the new machine with its number.
//
// A peer is linked to whichever of the two its roster names, so they can talk to
// different parts of the cluster at once. An old machine runs until its tracker
// finds that it is out. It has no clients and a perfect disk. Its messages are
// observed, but its steps are not: the checkers count its number as faulty.
//
// With LoseDisk::tamper_seed it is Byzantine, and runs until the others lock it out.

#ifndef DISTDB_SIM_WORLD_OLD_MACHINES_H_
#define DISTDB_SIM_WORLD_OLD_MACHINES_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "absl/types/span.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/event.h"
#include "core/protocol/record.h"
#include "core/replica.h"
#include "sim/adversary/ordered/intruder.h"
#include "sim/world/channels.h"
#include "sim/world/machines.h"
#include "sim/world/node_clock.h"
#include "sim/world/run_state.h"
#include "sim/world/traffic.h"

namespace distdb::sim {

class OldMachines {
 public:
  // Nothing is owned, and all of it outlives this.
  OldMachines(RunState* run, Machines* machines, Channels* channels,
              Traffic* traffic)
      : run_(*run),
        machines_(*machines),
        channels_(*channels),
        traffic_(*traffic) {}

  bool IsUp(NodeId node) const { return running_.contains(node); }
  void Start(Config config, const NodeClock& clock,
             absl::Span<const Record> disk, uint32_t tamper_seed);
  // These two do nothing unless the machine is up.
  void Step(NodeId node, const Event& event);
  // A kOldMachine has come up.
  void Wake(NodeId node);
  void Stop(NodeId node);

 private:
  struct Running {
    NodeClock clock;
    std::unique_ptr<Intruder> intruder;  // Null unless it is Byzantine.
    std::unique_ptr<Replica> replica;
    std::map<Token, Record> disk;
    Time wake_at = kNever;
  };

  void Run(NodeId node, std::deque<Event> events);
  void Send(NodeId node, Envelope envelope);
  void Transmit(NodeId node, NodeSet to, Message message, bool is_lie);

  RunState& run_;
  Machines& machines_;
  Channels& channels_;
  Traffic& traffic_;
  std::map<NodeId, Running> running_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_OLD_MACHINES_H_
