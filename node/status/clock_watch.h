// ClockWatch: what the wall clocks of the peers show, and who is told of one that is wrong.
//
// What a peer tells waits behind what else it sends, and then its clock seems to be behind.
// So of what was told last, that counts by which the clock is furthest ahead.

#ifndef DISTDB_NODE_STATUS_CLOCK_WATCH_H_
#define DISTDB_NODE_STATUS_CLOCK_WATCH_H_

#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/store/clocks.h"

namespace distdb {

// "the clock of node 2 is 3600.0 s ahead".
std::string TellOffset(NodeId node, Duration offset);

class ClockWatch {
 public:
  // So long a clock that has gone back a little may be taken for one that told late.
  static constexpr size_t kTold = 8;

  // `peer` has told that its clock shows `shows`, no earlier than `sent_after`. Returns what it
  // shows now.
  WallTime Hear(NodeId peer, WallTime shows, Time sent_after, Time now);

  // One sentence for each clock that has become wrong or right since the last call.
  struct News {
    NodeId node;
    bool is_wrong = false;
    std::string what;
  };
  std::vector<News> Look(const Clocks& clocks, NodeId self, int nodes);

 private:
  struct Told {
    // How far it was ahead of the own monotonic clock, each time.
    std::array<Duration, kTold> ahead = {};
    size_t count = 0;
  };
  std::map<NodeId, Told> told_;
  NodeSet wrong_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_CLOCK_WATCH_H_
