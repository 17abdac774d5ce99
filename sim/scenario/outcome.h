// Outcome: an observer that keeps what expectations are about: who delivered
// what, who convicted whom, who led, how operations were answered; and the judgement of
// a scenario's expectations on it.

#ifndef DISTDB_SIM_SCENARIO_OUTCOME_H_
#define DISTDB_SIM_SCENARIO_OUTCOME_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/base/digest.h"
#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/fault.h"
#include "core/store/store.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"
#include "sim/scenario/scenario.h"
#include "sim/world/stand_in_digester.h"

namespace distdb::sim {

class Outcome : public Observer {
 public:
  explicit Outcome(int nodes)
      : delivered_(static_cast<size_t>(nodes)),
        stores_(static_cast<size_t>(nodes)) {}

  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override;
  void OnReply(Time at, NodeId node, const Reply& reply) override;
  // What became durable in the moment of a crash is delivered by the restart.
  void OnRecovered(Time at, NodeId node, const Recovered& recovered) override;
  void OnEnd() override;

  // What did not come true, one sentence each; empty if all did.
  std::vector<std::string> Missed(
      const Scenario& scenario,
      const std::optional<Violation>& violation) const;

 private:
  struct Conviction {
    NodeId by;
    NodeId node;
    FaultKind kind;
  };

  struct Delivered {
    Payload payload;
    Time at;
  };

  void Deliver(Time at, NodeId node, const Delivery& delivery);
  // Each returns what was missed, or nothing.
  std::string Judge(const Scenario& scenario,
                    const ExpectedDelivery& expected) const;
  std::string Judge(const ExpectedStore& expected) const;
  std::string Judge(const ExpectedConviction& expected) const;
  std::string Judge(const ExpectedAnswer& expected) const;
  std::string Judge(const ExpectedLeader& expected) const;

  std::vector<std::map<InstanceId, Delivered>> delivered_;  // By node.
  // At the end each node's own. Of one that is down then: recomputed from what
  // it has delivered.
  std::vector<Store> stores_;
  std::vector<Conviction> convictions_;
  std::map<RequestId, Reply> replies_;
  const Replicas* replicas_ = nullptr;
  std::map<uint64_t, NodeSet> leaders_;  // By term.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SCENARIO_OUTCOME_H_
