// AllStreams: what any node has delivered of each origin's stream. With it
// observers see a node that takes entries of the store from its peers, and skips
// a part of a stream, as if it had delivered that part: a checker need not know.
//
// Only of modes in which nodes may skip.

#ifndef DISTDB_SIM_WORLD_ALL_STREAMS_H_
#define DISTDB_SIM_WORLD_ALL_STREAMS_H_

#include <vector>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/replica.h"
#include "sim/checkers/progress.h"

namespace distdb::sim {

class AllStreams {
 public:
  explicit AllStreams(int nodes);

  // After a step that has delivered or skipped something.
  void Complete(NodeId node, const Replica& replica, Effects& effects);
  // After a start. The node may have crashed before anybody heard that it had
  // skipped what it has on disk. Returns what that was.
  std::vector<Dot> CompleteStart(NodeId node, const Replica& replica,
                                 std::vector<Delivery>& delivered);

 private:
  void Note(NodeId node, const std::vector<Delivery>& delivered);
  // Appends what others have delivered of the stream up to `last`, and this node
  // has not.
  void AppendMissed(NodeId node, const Dot& last,
                    std::vector<Delivery>& missed) const;

  std::vector<std::vector<Delivery>> streams_;  // By origin, from seq 1 on.
  Progress told_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ALL_STREAMS_H_
