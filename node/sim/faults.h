// Faults: injects those of a plan, each from a process of its own, so that they overlap.

#ifndef DISTDB_NODE_SIM_FAULTS_H_
#define DISTDB_NODE_SIM_FAULTS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "node/sim/cluster.h"
#include "node/sim/fault_trigger.h"
#include "node/sim/frame_adversary.h"
#include "node/sim/plan.h"
#include "node/sim/story.h"
#include "node/sim/workload.h"
#include "sim/host/host.h"

namespace distdb::node_sim {

class Faults {
 public:
  // All arguments outlive it. Without a workload, no log is lost or corrupted.
  Faults(const Plan& plan, Workload* workload, Cluster* cluster,
         host::Host* host, Story* story)
      : plan_(plan),
        workload_(workload),
        cluster_(*cluster),
        host_(*host),
        story_(*story) {}

  // Before the nodes' first links. A Byzantine node stays so for ever.
  void ChooseByzantine();
  void Start();
  // Returns when all transient faults have ended.
  void AwaitHealing();

 private:
  bool HasWrites() const {
    return workload_ != nullptr && workload_->has_written();
  }
  // In some seeds, a crash or a cut waits here for a rare step. Null: any node will do.
  Node* AwaitTarget(const Action& action);
  // Without a target it picks a node.
  void Inject(Action action, Node* target);
  void Tell(const Action& action, const Node& node, absl::string_view what);
  void StartTwin(const Node& node);
  // It ends its links again and again, so each of them has many handshakes.
  void Flap(const Node& node, Dice& dice);
  // Holds the node down while `meanwhile` runs.
  void HoldDown(Node& node, absl::FunctionRef<void()> meanwhile);
  void Stop(Action& action, Node& node);
  void Blackout(const Action& action);
  void Suspend(Action action, Node& node);
  void JumpClock(Action& action, Node& node);
  // All nodes stop. Only a quorum that includes `node` returns at first.
  void RestartBareQuorum(Action& action, Node& node);
  // Another process does that.
  const host::Process& TakeLock(const Node& node, Time at);
  void LoseQuorum(Action& action);
  void LoseVoter(Action& action);
  void CutLinks(Action& action, const Node& node);
  void BreakDisk(Action& action, Node& node);
  void Corrupt(Action& action, Node& node);
  void SendGarbage(Action& action, const Node& node);
  void Impersonate(Action& action, const Node& node);

  const Plan& plan_;
  Workload* const workload_;
  Cluster& cluster_;
  host::Host& host_;
  Story& story_;
  FaultTrigger trigger_{&cluster_, &host_, &story_};
  Node* byzantine_ = nullptr;
  std::optional<FrameAdversary> adversary_;
  std::vector<host::Process*> injectors_;
  std::vector<const host::Process*> twins_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_FAULTS_H_
