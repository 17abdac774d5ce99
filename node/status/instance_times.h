// InstanceTimes: how long instances (batches of writes) take to reach each phase at
// this node, and what the last ones did. The driver tells it of each step; core has
// no clock.
//
// Bounds: it times the last kOwnMax instances that were proposed here, and does so
// without looking for them.

#ifndef DISTDB_NODE_STATUS_INSTANCE_TIMES_H_
#define DISTDB_NODE_STATUS_INSTANCE_TIMES_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/types.h"
#include "core/effects.h"
#include "node/api/histogram.h"
#include "node/status/recent_instances.h"

namespace distdb {

class InstanceTimes {
 public:
  static constexpr size_t kOwnMax = 256;

  // Whether Note would find something: after most steps there is nothing.
  static bool HasNews(const Effects& effects) {
    return !(effects.persist.empty() && effects.proposed.empty() &&
             effects.delivered.empty());
  }
  void Note(const Effects& effects, Time now);
  // The ECHO of this node leaves.
  void NoteEcho(const InstanceId& id, Time now) {
    Reach(id, Phase::kEchoed, now);
  }

  // From the proposal of a batch here until that phase.
  const Histogram& To(Phase phase) const {
    return times_[static_cast<size_t>(phase)];
  }
  // Of all nodes.
  const RecentInstances& recent() const { return recent_; }

 private:
  struct Own {
    InstanceId id;
    Time proposed;
    uint8_t reached = 0;  // A bit for each phase: some are told again.
  };

  void Propose(const InstanceId& id, Time now);
  void Reach(const InstanceId& id, Phase phase, Time now);

  std::array<Own, kOwnMax> own_;  // By seq.
  std::array<Histogram, kPhases> times_;
  RecentInstances recent_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_INSTANCE_TIMES_H_
