// Tolerance: an observer that tells whether a run stays within its mode's Declaration. The shrinker
// moves and removes single faults, and so could make a reordering of a delay, say.

#ifndef DISTDB_SIM_SHRINK_TOLERANCE_H_
#define DISTDB_SIM_SHRINK_TOLERANCE_H_

#include <bitset>
#include <cstdint>
#include <map>
#include <utility>

#include "sim/observe/observer.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

class Tolerance final : public Observer {
 public:
  // The plan's mode is declared. The plan outlives this.
  explicit Tolerance(const Plan* plan)
      : plan_(*plan), declared_(*DeclarationOf(plan->config.mode)) {}

  void OnTransmission(Time at, const Transmission& transmission,
                      const Message& message) override;
  void OnStart(Time at, NodeId node, absl::Span<const Record> records) override;

  // After the run, a bit for each condition that it meets: it has no undeclared fault, enough nodes
  // to tolerate a fault, and, only with `needs_time`, the time to make progress.
  std::bitset<3> Kept(bool needs_time) const;

 private:
  const Plan& plan_;
  const Declaration& declared_;
  std::map<std::pair<NodeId, NodeId>, uint64_t> last_transit_;
  NodeSet started_;
  bool is_exceeded_ = false;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SHRINK_TOLERANCE_H_
