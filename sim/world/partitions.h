// Partitions: which partitions are in force, and what they do to a link.
//
// Partitions may overlap: a link is cut as long as any of them cuts it. The
// caller asks for each message twice. As it is sent, IsCut says whether it gets
// under way at all. As it arrives, it was sent before the partitions that now
// cut its link began; UnderWay says what these do to it.

#ifndef DISTDB_SIM_WORLD_PARTITIONS_H_
#define DISTDB_SIM_WORLD_PARTITIONS_H_

#include <vector>

#include "core/base/types.h"
#include "sim/plan/action.h"

namespace distdb::sim {

class Partitions {
 public:
  // Begins `partition`, or ends the one that is the same.
  void Set(const Partition& partition);
  void EndAll() { in_force_.clear(); }

  bool empty() const { return in_force_.empty(); }
  // Whether what `from` now sends to `to` vanishes.
  bool IsCut(NodeId from, NodeId to) const {
    return !empty() && IsCutByAny(from, to);
  }
  // What happens to what is under way from `from` to `to`. Of several
  // partitions the hardest decides; without any it passes.
  Partition::UnderWay UnderWay(NodeId from, NodeId to) const;

 private:
  bool IsCutByAny(NodeId from, NodeId to) const;

  std::vector<Partition> in_force_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_PARTITIONS_H_
