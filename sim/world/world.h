// World: one run. It drives n real replicas through a plan, with a network, a
// disk per node and a coalition of liars, all in virtual time and in one
// thread.
//
//   Plan plan = …;                       // drawn from a seed, or by hand
//   SeedDriver driver(seed);
//   Chooser chooser(&driver);
//   Verdict verdict;
//   World world(plan, &chooser, &verdict);
//   CheckerSuite checkers(plan, &world, &verdict);
//   world.AddObserver(&lanes);           // and any other Observer
//   world.Run();
//   if (verdict.violation()) …
//
// A run ends with the first violation, or when it has settled, or when it has had
// time enough for that (ending.h). Equal plans and equal answers of the chooser
// give equal runs.
//
// The world takes what comes up, in the order of virtual time, and hands it to
// the part that it concerns:
//
//   Agenda    what is to come up          Script    what the plan wants, and when
//   Nodes     replicas, disks, clocks     Liars     who lies, and what they say
//   Channels  who is connected to whom    Turns     what waits for a busy node
//   Traffic   messages under way          Ending    when the run is over
//   Clients   who asks after the healing  Operator  who changes the members
//   Audience  who watches                 Machines  who knows whose key
//
// A World is self-contained: any number of them may run in parallel threads.

#ifndef DISTDB_SIM_WORLD_WORLD_H_
#define DISTDB_SIM_WORLD_WORLD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/replica.h"
#include "sim/checkers/checker.h"
#include "sim/choice/choice.h"
#include "sim/observe/digest_names.h"
#include "sim/observe/fault_counters.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"
#include "sim/plan/action.h"
#include "sim/plan/plan.h"
#include "sim/world/agenda.h"
#include "sim/world/channels.h"
#include "sim/world/clients.h"
#include "sim/world/ending.h"
#include "sim/world/liars.h"
#include "sim/world/machines.h"
#include "sim/world/nodes.h"
#include "sim/world/operator.h"
#include "sim/world/probes.h"
#include "sim/world/run_state.h"
#include "sim/world/script.h"
#include "sim/world/traffic.h"
#include "sim/world/turns.h"

namespace distdb::sim {

class Admissions;
class EpochOperator;
class EtcdWorkload;
class OpenLoop;

class World {
 public:
  // `chooser` and `verdict` are not owned and outlive the world. The plan must
  // be possible: nodes in range, liars and the dead disjoint.
  World(const Plan& plan, Chooser* chooser, Verdict* verdict);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Not owned; outlives the run. Called before Run(). A checker is an observer
  // that also says when the run has settled. See audience.h for what it hears.
  void AddObserver(Observer* observer) { run_.audience.Add(observer); }
  void AddChecker(Checker* checker) { run_.audience.AddChecker(checker); }
  void AddStateChecker(StateChecker* checker) {
    run_.audience.AddStateChecker(checker);
  }

  // Runs to the end. To be called once. A failed DISTDB_CHECK in core becomes
  // the property Crash if the handler of sim/world/check_handler.h is installed.
  void Run();

  // How many steps all replicas have taken.
  uint64_t events() const { return nodes_.steps(); }
  Time now() const { return run_.now(); }
  const FaultCounters& faults() const { return run_.faults; }
  // By index in the plan: whether the action has been carried out.
  const std::vector<bool>& fired() const { return fired_; }
  const DigestNames& digest_names() const { return run_.names; }
  const Digester& digester() const { return *run_.digester; }
  // Null while the node is down, and for liars.
  const Replica* replica(NodeId node) const { return nodes_.replica(node); }
  // Null where the log of `node` has no such durable record.
  const Record* FindRecord(NodeId node, Token token) const {
    return nodes_.FindRecord(node, token);
  }
  // Whether the writes of `node`, of the core, may be refused for good. The core
  // cannot collect its stream if a member outside of the core does not tell its
  // watermark to all. Never true in the first seconds after the healing.
  bool IsHeldBack(NodeId node) const { return nodes_.IsHeldBack(node); }
  bool CanKnowTime(NodeId node) { return nodes_.CanKnowTime(node); }

 private:
  using Kind = Agenda::Kind;
  using Entry = Agenda::Entry;

  // A client that retries a node that is down, every Plan::ask_again_after. The attempts
  // that must fail are skipped: their number is quadratic in the length of an outage.
  struct Retry {
    uint32_t action = 0;
    Time first_at;
  };

  // `entry` has come up. Returns whether its node cannot take it yet, or does
  // not want it any more.
  bool MustWait(const Entry& entry);
  void Handle(const Entry& entry);
  // The node is not busy any more, and takes what waits for it.
  void TakeTurn(NodeId node);

  void Arrive(uint64_t place);
  void Connect(NodeId a, NodeId b);
  void TellPeerUp(NodeId node, NodeId peer);
  void TellClocks(NodeId only);
  bool HasByzantineLeader() const;  // At any correct node.
  void LookAtTransit(NodeId from, NodeId to);
  void TellTransit(NodeId node, NodeId peer);
  void Disconnect(NodeId node, NodeId peer, uint64_t channel);
  // A node starts and calls its peers.
  void Start(NodeId node);
  void StartIfDown(NodeId node);

  // Where members change (world_members.cc). False: its machine waits for its files.
  bool MayStart(NodeId node);
  void BeginEpochs();
  void GoOnWithChanges();
  void Command(NodeId node, uint32_t command);
  // The machine of `node` on its latest channel to `peer`.
  MachineId EndOf(NodeId node, NodeId peer) const {
    return {node, channels_.OfOldMachine(node).Contains(peer)};
  }
  bool IsUp(MachineId id) const {
    return id.is_old ? old_machines_.IsUp(id.node) : nodes_.IsUp(id.node);
  }
  void Step(MachineId id, const Event& event);
  // Finds two running machines of these nodes that accept each other's keys.
  std::optional<std::pair<MachineId, MachineId>> Handshake(NodeId a, NodeId b);
  // Returns whether the message just received is not for the usual replica of `to`.
  bool Divert(NodeId to, NodeId from);
  void Relink(MachineId id);

  // `action`: its index in the plan.
  void Perform(uint32_t action);
  void PerformAsk(const Ask& ask, uint32_t action);
  void ScheduleRetries(NodeId node);
  void SetPartition(const Partition& partition);
  // For a mode that tolerates no reordering: what partitions held is older than all that waits at a
  // paused node, and so goes first. Returns the receivers, which have yet to take their turns.
  NodeSet PutHeldFirst();
  void Heal();
  void LeaveOut(const LeftOut& out);

  RunState run_;
  Channels channels_;
  Liars liars_;
  Traffic traffic_;
  Turns turns_;
  Script script_;
  std::vector<bool> fired_ = std::vector<bool>(run_.plan.actions.size());
  Clients clients_;
  Probes probes_{&run_, &clients_, &nodes_};
  Ending ending_;
  Machines machines_;
  OldMachines old_machines_;
  Operator operator_;
  Nodes nodes_;
  std::unique_ptr<EtcdWorkload> etcd_;      // Null without Plan::etcd_clients.
  std::unique_ptr<OpenLoop> open_loop_;     // Null without Plan::overload.
  std::unique_ptr<Admissions> admissions_;  // The same.
  std::unique_ptr<EpochOperator> epochs_;   // Null without epoch changes.
  NodeSet without_files_;                   // They start once they have them.
  std::map<NodeId, std::vector<Retry>> retries_;
  uint64_t failed_attempts_ = 0;
  // What has arrived. It keeps its memory.
  Event received_ = Receive();
  bool is_over_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_WORLD_H_
