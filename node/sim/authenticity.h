// Authenticity: checks that a correct replica receives from a node only what that node has sent,
// and nothing from a machine that it knows to be replaced.

#ifndef DISTDB_NODE_SIM_AUTHENTICITY_H_
#define DISTDB_NODE_SIM_AUTHENTICITY_H_

#include <cstddef>
#include <map>
#include <unordered_set>

#include "node/sim/cluster.h"
#include "node/sim/steps.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

class Authenticity : private StepObserver {
 public:
  // Both arguments outlive it. It is made before the nodes start.
  Authenticity(const Cluster& cluster, Story* story);

 private:
  void BeforeStep(const Replica& replica, const Event& event) override;
  void AfterStep(const Replica& replica, const Event& event,
                 const Effects& effects) override;
  // Null if the calling process is no node of the cluster.
  const Node* Caller() const;

  const Cluster& cluster_;
  Story& story_;
  std::map<const Node*, std::unordered_set<size_t>> sent_;  // Hashes.
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_AUTHENTICITY_H_
