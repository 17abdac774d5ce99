// Host: one node of a run: its clocks, its disk, and its replica while it is up.

#ifndef DISTDB_SIM_WORLD_HOST_H_
#define DISTDB_SIM_WORLD_HOST_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "core/base/node_set.h"
#include "core/driver/held_back.h"
#include "core/driver/owed_tick.h"
#include "core/flow/vote_pacer.h"
#include "core/replica.h"
#include "core/space/reclaimer.h"
#include "sim/adversary/signatures.h"
#include "sim/plan/declaration.h"
#include "sim/world/disk.h"
#include "sim/world/message_slab.h"
#include "sim/world/node_clock.h"
#include "sim/world/rare_events.h"
#include "sim/world/repair_watch.h"

namespace distdb::sim {

// A message that waits for the disk.
struct HeldMessage {
  NodeSet to;
  MessageSlab::Slot message = 0;
};

struct Host {
  NodeClock clock;
  std::unique_ptr<DrawnRareEvents> rare_events;
  NodeSigner signer;
  // Null while the node is down, and for liars.
  std::unique_ptr<Replica> replica = nullptr;
  // That replica's, if it has one, and how many of its decisions and states the observers know.
  const Decider* decider = nullptr;
  size_t told_decisions = 0;
  size_t told_states = 0;
  // In runs with epoch changes, it starts with this instead of Plan::config.
  std::optional<Config> epoch_config = {};
  bool died = false;  // For good.

  Disk disk = {};
  bool disk_full = false;  // It takes nothing.
  // Of a running replica whose disk keeps bytes, from its first write on.
  std::unique_ptr<space::Reclaimer> reclaimer = nullptr;
  bool lost_disk = false;  // Once.
  bool write_queued = false;
  bool fsync_queued = false;
  Time synced_at{0};  // The last fsync was complete then.
  HeldBack<HeldMessage> held = {};
  OwedTick owed = {};
  RepairWatch repair = {};
  // With Plan::overload, where links are those of real nodes. Other runs delay any vote by chance.
  std::unique_ptr<VotePacer> votes = nullptr;

  // By peer: when this node is to hear what its clock shows. Empty: at once.
  std::vector<Time> hears_clock_at = {};

  // Counts starts and crashes: what was meant for an earlier process is ignored.
  uint64_t incarnation = 0;
  // How often each decision about it was made.
  uint64_t crashes = 0;
  uint64_t loads = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_HOST_H_
