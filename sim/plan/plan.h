// Plan: everything about a run that is fixed before its first event: the
// cluster, who lies and who dies, what clients ask, and how hard each fault is.
// A plain value. DrawPlan makes one from a seed; a scenario file makes one by
// hand; what neither fixes (the fate of a message, the time of an fsync) is
// asked of the Chooser while the run goes on.
//
// A hand-written plan is calm where it says nothing: every message arrives
// after its link's delay, in order, every fsync takes `disk.fsync_time`.

#ifndef DISTDB_SIM_PLAN_PLAN_H_
#define DISTDB_SIM_PLAN_PLAN_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/knob.h"
#include "core/base/node_set.h"
#include "core/base/rare_event.h"
#include "core/base/types.h"
#include "core/config.h"
#include "sim/observe/verdict.h"
#include "sim/plan/action.h"
#include "sim/plan/adversary_names.h"
#include "sim/plan/declaration.h"
#include "sim/plan/fault_plan.h"
#include "sim/plan/single_faults.h"

namespace distdb::sim {

// 5%, which is a hundred times that of a bad crystal.
inline constexpr int64_t kDriftMax = 50'000;

// Clients that go on asking for a while after the healing (world/clients.h).
struct Load {
  Duration interval = 0;  // From one request to the next; 0: there is no load.
  Duration at_least = 0;
};

// Resources of limited speed, which the healing does not lift, and open-loop clients that load
// them (world/open_loop.h). overload.h derives the capacity.
struct Overload {
  uint32_t value_bytes = 0;  // Of each write. 0: none of this applies.
  // What one byte takes on an uplink, in an fsync, and in an event loop.
  Duration link_byte_time = 0;
  Duration disk_byte_time = 0;
  Duration loop_byte_time = 0;
  bool shared_uplink = false;  // Otherwise each node has its own.
  bool one_origin = false;     // Otherwise clients use all correct nodes.
  uint32_t retries = 0;
  // The clients' rates, in percent of the capacity. The burst ends with the healing.
  uint32_t steady_percent = 33;
  uint32_t burst_percent = 200;
  Duration burst_time = 0;
  // If set, the origins begin to write at this interval, and no write may fail.
  Duration writer_interval = 0;
  uint32_t clump = 1;  // So many writes reach one origin at once.
  // An fsync takes so much longer at the first `slow_disks` nodes.
  Duration slow_fsync_time = 0;
  uint32_t slow_disks = 0;

  bool IsOn() const { return value_bytes > 0; }
  bool IsLight() const { return writer_interval > 0; }
};

// What the Byzantine nodes of a scenario of mode ordered do; see scenario.proto.
enum class Attack : uint8_t {
  kNone,
  kPadOneFollower,
  kPadInitialLogs,
  kBloatFetches,
  kPatient = 6
};

struct Plan {
  // For every node; `self` is filled in by the world, and so is `digester`
  // where it is null, by the stand-in.
  Config config;
  // From the second start of a node on; not set: it stays as it is. Of this the
  // settings count that may change (settings.h). The window, and what a node
  // holds in memory, are no larger than before.
  std::optional<Config> later;
  // Nodes without a replica, played by the adversary. One coalition.
  NodeSet liars;
  // Nodes that have a Crash for good among the actions.
  NodeSet dead;
  // Nodes that have a LoseDisk among the actions. What they promised before it
  // they may contradict after it: nothing is claimed of them, from the start.
  NodeSet amnesiacs;

  // Nodes whose wall clock jumps beyond every bound. They count against f, and
  // yet nothing that the others are held to is asked less of them.
  NodeSet false_clocks;
  // Members that have a Join among the actions, or start at the healing: until
  // then they are not there. They are correct.
  NodeSet joiners;
  // Numbers that are no members once all changes are done (changes.h).
  NodeSet outsiders;

  // Whom the healing leaves out; what remains of the correct nodes is the core
  // that must get along alone.
  std::vector<LeftOut> left_out;

  std::vector<Action> actions;
  // A client whose node is down tries again after this long, and one that is
  // refused after the healing does so until it succeeds; 0: never.
  Duration ask_again_after = 0;
  Load load;
  Overload overload;
  // The seed of the etcd clients (world/etcd_clients.h); 0: there are none.
  uint64_t etcd_clients = 0;
  // For the nodes of a declared mode; see RunStart.
  uint64_t node_seed = 0;
  std::vector<Rule> rules;
  std::vector<SlowFsync> slow_fsyncs;
  std::vector<ReadFailure> read_failures;
  std::vector<RareStrike> rare_strikes;
  std::vector<ChannelDelay> channel_delays;
  NetworkPlan network;
  // What arrives at a node that has crashed reaches its next process.
  bool messages_outlive_restarts = false;
  DiskPlan disk;
  CrashPlan crash;
  // Per node, added to virtual time for Tick::wall_now.
  std::vector<Duration> wall_offset;
  // Per node: how much faster than virtual time its clocks run, the monotonic
  // one too, in millionths; at most kDriftMax either way.
  std::vector<int64_t> drift_ppm;
  // Per node: Ticks come this much later than asked for, so that what arrives
  // meanwhile shares a turn of the node's loop.
  std::vector<Duration> turn_time;
  // Per node: how long whatever it handles keeps it busy. What comes meanwhile
  // queues.
  std::vector<Duration> step_time;
  // How a liar plays what is not scripted; false: it says only what it is told
  // to (Say), and is silent otherwise.
  bool liars_improvise = false;
  // What they improvise passes through adversary/tamperer.h.
  bool tampers = false;
  Attack attack = Attack::kNone;
  bool corners = true;  // See RunOptions.

  // What they do where they improvise.
  AdversarySet adversaries = AdversarySet::Schemers();

  // How often each rare-event point of core strikes, in the simulator's own
  // build of core.
  std::array<uint32_t, kRareEvents> rare_per_mille = {};
  // The sizes of core that are lowered, in the same build.
  KnobValues knobs = {};

  // The liveness phase: at this moment partitions end, disks have room again,
  // nodes that are not dead restart or go on, at full speed, and from then on
  // nothing is lost, duplicated or crashed, but for those in `left_out`. Each
  // correct node is then asked for one more write.
  Time heal_at = Time(kSecond);
  bool final_writes = true;
  // So long after the healing: nodes connect first.
  Duration final_writes_after = 0;
  // At the healing one correct node has a bit flipped in a value that it holds.
  bool flips_memory = false;
  // The run must have settled (see world.h) this long after `heal_at`, or after
  // a client last got what it asked for, and is watched for `linger` after it has.
  Duration settle_time = 60 * kSecond;
  Duration linger = 2 * kSecond;
  // See world/probes.h. 0: there are no probes.
  Duration progress_bound = 0;
  // More events than this are a Hang.
  uint64_t events_max = 2'000'000;
  // Every message goes through the encoding that real nodes speak. Nothing that
  // a run does depends on it.
  bool wire = false;
  // Once in so many steps, a new replica takes over from the saved state of the old one, as
  // in a recording. Nothing that a run does depends on it. 0: never. Not with etcd clients.
  uint64_t resume_interval = 0;
  // Properties that the run is held to although its mode does not claim them
  // (see checkers/claims.h).
  std::vector<Property> also_claimed;

  int nodes() const { return config.nodes; }
  // Who must hold the properties to the end: the core of the liveness phase.
  NodeSet Correct() const {
    NodeSet correct(Honest().bits() & ~(dead | outsiders).bits());
    for (const LeftOut& out : left_out) correct.Erase(out.node);
    return correct;
  }
  // Who has everything in the end: these, and who lost its disk, where the mode
  // says how it comes back.
  NodeSet Returning() const {
    const bool is_known = config.mode == Mode::kRaft || config.bracha.transfers;
    const NodeSet back(amnesiacs.bits() & ~outsiders.bits());
    return is_known ? Correct() | back : Correct();
  }
  // Who follows the protocol as long as it is up: the correct, the dead and
  // those left out.
  NodeSet Honest() const {
    return NodeSet(Replicas().bits() & ~amnesiacs.bits());
  }
  // Whether all liars run replicas, and lead (adversary/ordered/traitors.h).
  bool HasTraitors() const {
    return liars_improvise && config.mode == Mode::kOrdered;
  }
  // Who is played by twins, each a replica of its own (adversary/twins.h).
  NodeSet Twins() const {
    const bool has_twins =
        liars_improvise && adversaries.Has(AdversaryName::kTwins);
    if (!has_twins || liars.empty() || HasTraitors()) return NodeSet();
    return DeclarationOf(config.mode) != nullptr ? liars
                                                 : NodeSet::Of(*liars.begin());
  }
  // Who runs a replica at all: the honest and the amnesiacs.
  NodeSet Replicas() const {
    return NodeSet(NodeSet::FirstN(config.nodes).bits() & ~liars.bits());
  }
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_PLAN_PLAN_H_
