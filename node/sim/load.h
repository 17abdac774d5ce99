// Load: limits the speed of the machines, runs open-loop clients and renews leases, and checks that
// overload slows the cluster without stopping it.

#ifndef DISTDB_NODE_SIM_LOAD_H_
#define DISTDB_NODE_SIM_LOAD_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "node/sim/cluster.h"
#include "node/sim/load_client.h"
#include "node/sim/plan.h"
#include "node/sim/steps.h"
#include "node/sim/story.h"
#include "sim/host/host.h"

namespace distdb::node_sim {

class Load final : private StepObserver {
 public:
  // All arguments outlive it.
  Load(const Plan& plan, Cluster* cluster, host::Host* host, Story* story)
      : plan_(plan), cluster_(*cluster), host_(*host), story_(*story) {}

  // Requires that all nodes serve.
  void Start();
  // Call it when the bursts and the transient faults have ended. It stops the load.
  void AwaitRecoveryAndCheck();

 private:
  void BeforeStep(const Replica& replica, const Event& event) override;
  void AfterStep(const Replica& replica, const Event& event,
                 const Effects& effects) override;

  void LimitMachines();
  void Spawn(std::function<void()> body);
  void TellEachSecond();
  void HoldLease(const Node& node);
  PutCounts Between(Time from, Time to) const;
  Duration RecoveryBound() const;
  // Describes the clients that were not served between these times. Empty if all were.
  std::string FindUnserved(Time from, Time to) const;
  void AwaitRecovery();
  void CheckLightLoad();
  void CheckStability();
  void CheckTraffic();
  // Adds what was offered and served to the violation.
  void Expect(Property property, bool holds, absl::string_view otherwise);

  const Plan& plan_;
  Cluster& cluster_;
  host::Host& host_;
  Story& story_;
  bool is_observing_ = false;
  std::deque<LoadClient> clients_;
  std::vector<host::Process*> processes_;
  Time began_;
  std::set<std::pair<uint64_t, InstanceId>>
      committed_;  // With their positions.
  uint64_t committed_bytes_ = 0;
  uint64_t term_ = 0;  // The highest that has had a leader.
  // Each has one line for each event.
  std::string leader_changes_;
  std::string lost_leases_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_LOAD_H_
