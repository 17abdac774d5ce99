// Nodes: drives the replicas of a run, each with its disk and its clocks.
//
// This does what event.h and effects.h demand of a driver. On top of that it may
// do, at any moment, what those contracts allow. It may crash a node between any
// two steps, and between the sending of a message to one peer and to the next.
// It may also crash it between the hand-over of a record, its writing, the begin
// of its fsync, its completion and the news of it.
//
// Liars have no replica, and yet are always up.

#ifndef DISTDB_SIM_WORLD_NODES_H_
#define DISTDB_SIM_WORLD_NODES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/replica.h"
#include "sim/choice/decision.h"
#include "sim/observe/fault_counters.h"
#include "sim/plan/action.h"
#include "sim/world/agenda.h"
#include "sim/world/all_streams.h"
#include "sim/world/channels.h"
#include "sim/world/clients.h"
#include "sim/world/disk_faults.h"
#include "sim/world/host.h"
#include "sim/world/machines.h"
#include "sim/world/old_machines.h"
#include "sim/world/one_order.h"
#include "sim/world/run_state.h"
#include "sim/world/script.h"
#include "sim/world/traffic.h"
#include "sim/world/turns.h"

namespace distdb::sim {

class Nodes {
 public:
  // The parts of a world with which the nodes deal. None is owned, and all
  // outlive the nodes.
  struct Surroundings {
    RunState* run;
    Channels* channels;
    Traffic* traffic;
    Turns* turns;
    Script* script;
    Clients* clients;
    Machines* machines;
    OldMachines* old_machines = nullptr;
  };
  explicit Nodes(const Surroundings& around);

  // Null while the node is down, and for liars.
  const Replica* replica(NodeId node) const {
    return HostOf(node).replica.get();
  }
  bool IsUp(NodeId node) const {
    return run_.plan.liars.Contains(node) || replica(node) != nullptr;
  }
  // Null where its log has no such durable record.
  const Record* FindRecord(NodeId node, Token token) const {
    return HostOf(node).disk.Find(token);
  }
  // Whether it has started at least once, and whether it is down for good.
  bool HasStarted(NodeId node) const { return HostOf(node).incarnation > 0; }
  bool HasDied(NodeId node) const { return HostOf(node).died; }
  // See world.h.
  bool IsHeldBack(NodeId node) const;

  // How many steps all of them have taken; and whose step it is now, if any.
  uint64_t steps() const { return steps_; }
  NodeId stepping() const { return stepping_; }

  // A node that is down starts from what is on its disk.
  void Start(NodeId node);
  // A node that is up handles `event`, and what it asks for is carried out.
  // Before that it is told the time; it may crash then, and `event` is lost.
  void Step(NodeId node, const Event& event) {
    if (TellTime(node)) StepNow(node, event);
  }
  // What comes up now for `node` is next: it has its Tick, if it is owed one.
  // False: it is down, or a liar. Else StepNow may follow.
  bool TellTime(NodeId node);
  void StepNow(NodeId node, const Event& event) {
    Handle(node, HostOf(node), event);
  }

  // Whether `entry` was meant for the process that runs at its node now.
  bool IsCurrent(const Agenda::Entry& entry) const {
    return HostOf(entry.node).incarnation == entry.number;
  }
  // Whether the node does not want this kTick any more.
  bool IsVoid(const Agenda::Entry& tick) const {
    return !IsCurrent(tick) || !HostOf(tick.node).clock.IsQueuedFor(run_.now());
  }
  // A message of `peer` is about to come. With one each second, and with the first one,
  // comes what its clock shows. That of a liar shows anything.
  void TellClock(NodeId node, NodeId peer);
  // The same without a message, however recent the last report is.
  void Ping(NodeId node, NodeId peer) {
    HostOf(node).hears_clock_at[peer.value()] = run_.now();
    TellClock(node, peer);
  }
  // Before the step that handles it.
  void NoteReceived(NodeId node, const Receive& received) {
    if (VotePacer* const votes = HostOf(node).votes.get())
      votes->Hear(received.from, received.message, run_.now());
  }
  // Whether a majority of the clocks that it hears after the healing agrees now.
  bool CanKnowTime(NodeId node) const;
  WallTime WallTimeOf(NodeId node) const {
    return HostOf(node).clock.Read(run_.now()).wall_now;
  }
  // `entry` has come up, which concerns one node alone: a kTick, or one of those
  // about its disk.
  void Handle(const Agenda::Entry& entry);

  // What befalls a node, or ends again. No effect where it is so already.
  void Apply(const Crash& crash);
  void Apply(const LoseDisk& lost);
  void Apply(const FullDisk& full);
  void Apply(const FreeSpace& request);
  void Apply(const Pause& pause);
  void Apply(const ClockJump& jump);
  // Of the first of these nodes that holds some value, in which a bit flips.
  void FlipMemory(NodeSet nodes);
  // It crashes, if it is up, and is not to start again.
  void TakeDown(NodeId node);

  // For epoch changes (epoch_hosts.h).
  bool HasLog(NodeId node) const { return !HostOf(node).disk.kept().empty(); }
  bool IsDiskFull(NodeId node) const { return HostOf(node).disk_full; }
  void SetEpochConfig(NodeId node, const Config& config) {
    HostOf(node).epoch_config = config;
  }
  // Ends its process, if any. It may start from `log`, even if it had died.
  void ReplaceLog(NodeId node, std::vector<Record> log);
  // For a caller that reads the replica afterwards.
  void StepWithoutCrash(NodeId node, const Event& event);

 private:
  Host& HostOf(NodeId node) {
    DISTDB_CHECK(node.value() < static_cast<uint32_t>(run_.plan.config.nodes),
                 "a node is in the cluster");
    return hosts_.data()[node.value()];
  }
  const Host& HostOf(NodeId node) const {
    return const_cast<Nodes*>(this)->HostOf(node);
  }

  // Starts and crashes (nodes.cc).
  bool MayCrash(NodeId node) const;
  // Not given: a power cut or a crash of the process, drawn.
  void CrashByChance(NodeId node, std::optional<Crash::Kind> kind = {});
  void StepClock(NodeId node, const PeerClock& clock);
  // After its clocks have jumped, a node asks its peers for theirs.
  void DelayReports(NodeId node);
  void EndSuspension(NodeId node);
  void TellIncident(NodeId node, Incident incident, Duration by = 0);
  // What no plan may bring about: a node that cannot start, or a log that does
  // not come back as it should.
  Config ConfigOf(NodeId node);
  void Report(NodeId node, std::string what);
  void ReportDisk(NodeId node, absl::string_view problem);

  // Replaces the replica by one that starts from its saved state.
  static void Resume(Host& host, Store store);
  static void ResumeAsRecorded(Host& host);

  // Steps (nodes_steps.cc).
  void Handle(NodeId node, Host& host, const Event& event);
  void CarryOut(NodeId node, Host& host);
  void Tick(NodeId node);
  void QueueTick(NodeId node, Host& host, Time at);
  void LeaveReply(NodeId node, const Reply& reply);
  // Sends what no longer waits for the disk. False: the sender has crashed
  // meanwhile.
  bool ReleaseHeld(NodeId node, Host& host);
  // Sends the message in `slot` in the name of one who holds it, and drops it
  // then. False: the sender has crashed meanwhile.
  bool Send(NodeId from, NodeSet to, Traffic::Slot slot);
  std::unique_ptr<VotePacer> NewVotePacer(NodeId node);
  void SendPaced(NodeId from, NodeSet to, Traffic::Slot slot);
  bool CrashesWhileSending(NodeId from, NodeSet to, Traffic::Slot slot);
  // Sends it to those whom it reaches before the crash.
  void SendToSome(NodeId from, NodeSet to, Traffic::Slot slot);

  // Disks (nodes_disk.cc).
  bool CrashesAtDisk(NodeId node, Decision decision, uint32_t per_mille);
  void CrashAtDisk(NodeId node, FaultName name);
  void ScheduleWrite(NodeId node);
  void WriteRecords(NodeId node);
  void RefuseRecords(NodeId node);
  void PollReclaimer(NodeId node, bool is_refused);
  void ScheduleFsync(NodeId node);
  // Called before something happens to a disk.
  void LetDiskRest(Host& host);
  void BeginFsync(NodeId node);
  void CompleteFsync(NodeId node);
  void Load(NodeId node, Token token);

  RunState& run_;
  Channels& channels_;
  Traffic& traffic_;
  Turns& turns_;
  Script& script_;
  Clients& clients_;
  Machines& machines_;
  OldMachines& old_machines_;
  DiskFaults disk_faults_;
  OneOrder order_;
  AllStreams streams_;
  std::vector<Host> hosts_;

  // What a step is given where it is news from the disk or of the time, and what
  // it asks for. They keep their memory.
  Event persisted_ = Persisted();
  Event tick_ = distdb::Tick();
  Effects effects_;
  bool has_effects_ = false;  // Whether it holds anything.
  uint64_t steps_ = 0;
  NodeId stepping_ = kNobody;
  uint32_t chance_crashes_ = 0;
  bool may_crash_ = true;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_NODES_H_
