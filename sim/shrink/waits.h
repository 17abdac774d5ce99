// Waits: an observer that tells what each node waits for as a run ends, and from whom.
//
// The protocols repeat a request until it is answered. So a node waits for what it has asked for
// more than once in the run's last seconds.

#ifndef DISTDB_SIM_SHRINK_WAITS_H_
#define DISTDB_SIM_SHRINK_WAITS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "sim/observe/observer.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Waits final : public Observer {
 public:
  // `plan`: of the run, outlives this.
  explicit Waits(const Plan* plan)
      : plan_(*plan), applied_(static_cast<size_t>(plan->nodes())) {}

  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnEnd() override;

  // After the run: a line for each node that is not Byzantine, and one for each thing it waits for.
  const std::string& Text() const { return text_; }

 private:
  // A node, a kind of message, and a peer.
  using Exchange = std::tuple<NodeId, MessageKind, NodeId>;

  std::string StateOf(NodeId node) const;
  std::string RequestsOf(NodeId node, Time since) const;
  std::string OverdueExpiryOf(NodeId node) const;

  const Plan& plan_;
  const Replicas* replicas_ = nullptr;
  Time now_;
  // The last two moments of each, the later one first.
  std::map<Exchange, std::pair<Time, Time>> sent_;
  std::map<Exchange, Time> received_;
  std::map<NodeId, WallTime> wall_clocks_;
  std::vector<uint64_t> applied_;  // By node: its last log index.
  std::string text_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_WAITS_H_
