// Links: which peers are connected, and what the driver reports about each link.

#ifndef DISTDB_CORE_CONSENSUS_LINKS_H_
#define DISTDB_CORE_CONSENSUS_LINKS_H_

#include <cstddef>
#include <vector>

#include "core/base/fields.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/protocol/way.h"

namespace distdb::sequence {

class Links {
 public:
  explicit Links(int nodes) : ways_(static_cast<size_t>(nodes)) {}

  NodeSet up() const { return up_; }
  bool IsUp(NodeId node) const { return up_.Contains(node); }
  const Way& WayTo(NodeId node) const { return ways_[node.value()]; }

  void SetLink(NodeId node, bool is_up) {
    up_ = is_up ? up_.With(node) : up_.Without(node);
    ways_[node.value()].Reopen();
  }
  void NoteRoundTrip(NodeId node, Duration time) {
    ways_[node.value()].HearRoundTrip(time);
  }
  void NoteTransit(const Transit& transit) {
    ways_[transit.peer.value()].HearTransit(transit);
  }

  void Fields(auto& archive) { archive(up_, InPlace{ways_}); }

 private:
  NodeSet up_;
  std::vector<Way> ways_;  // By node.
};

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_LINKS_H_
