// OneOrder: all writes that any node has delivered, in modes that put them in one
// order. With it observers see a node that takes a snapshot of another one as if
// it had delivered what the snapshot has: a checker need not know of them.
//
// Off in modes that have no such order.

#ifndef DISTDB_SIM_WORLD_ONE_ORDER_H_
#define DISTDB_SIM_WORLD_ONE_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/types.h"
#include "core/effects.h"
#include "core/replica.h"

namespace distdb::sim {

class OneOrder {
 public:
  explicit OneOrder(int nodes) : told_(static_cast<size_t>(nodes)) {}

  // After a step that has delivered or restored something.
  void Complete(NodeId node, Effects& effects);
  // After a start. The node may have crashed before anybody heard of the
  // snapshot that it starts from.
  void Complete(NodeId node, const Replica& replica,
                std::vector<Delivery>& delivered);

 private:
  void Note(NodeId node, const std::vector<Delivery>& delivered);

  std::map<uint64_t, Delivery> writes_;  // By position.
  std::vector<uint64_t> told_;           // Of each node, up to where.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ONE_ORDER_H_
