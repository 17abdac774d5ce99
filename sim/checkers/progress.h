// Progress: which instances each node has delivered, as a checker sees it from
// effects and from what a node recovers as it starts.
//
// A mode that delivers in order has no gaps. In the others what lies beyond a
// gap is remembered by itself.

#ifndef DISTDB_SIM_CHECKERS_PROGRESS_H_
#define DISTDB_SIM_CHECKERS_PROGRESS_H_

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "sim/observe/observer.h"

namespace distdb::sim {

class Progress {
 public:
  explicit Progress(int nodes)
      : nodes_(static_cast<size_t>(nodes)), seqs_(nodes_ * nodes_) {}

  int nodes() const { return static_cast<int>(nodes_); }

  // The end of the contiguous prefix that `node` has delivered.
  Seq Of(NodeId node, NodeId origin) const {
    return seqs_[node.value() * nodes_ + origin.value()];
  }
  bool Has(NodeId node, Dot dot) const {
    return dot.seq <= Of(node, dot.origin) || beyond_.contains({node, dot});
  }
  // The farthest of `nodes`.
  Seq Farthest(NodeSet nodes, NodeId origin) const;
  // Those of `nodes` that have not delivered up to `seq`.
  NodeSet Behind(NodeSet nodes, NodeId origin, Seq seq) const;

  void Raise(NodeId node, const InstanceId& delivered) {
    Seq& seq = seqs_[node.value() * nodes_ + delivered.origin.value()];
    if (delivered.seq <= seq) return;
    if (delivered.seq == seq + 1 && beyond_.empty()) {
      seq = delivered.seq;
    } else {
      RaiseBeyond(node, {delivered.origin, delivered.seq});
    }
  }
  void Raise(NodeId node, const Effects& effects) {
    for (const Delivery& delivery : effects.delivered) {
      Raise(node, delivery.instance);
    }
  }
  void Raise(NodeId node, const Recovered& recovered);
  // It has delivered all up to `seq`.
  void RaiseTo(NodeId node, NodeId origin, Seq seq);

 private:
  void RaiseBeyond(NodeId node, Dot delivered);

  size_t nodes_;
  std::vector<Seq> seqs_;
  std::set<std::pair<NodeId, Dot>> beyond_;  // Beyond a gap.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PROGRESS_H_
