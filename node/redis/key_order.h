// KeyOrder: which tasks of a connection wait for which others.
//
// There is a line for each key. A task joins the lines of the keys that
// it touches, in the order in which it came. At the head of a line are writes,
// or reads, as many as came in a row: they may be under way together. Who
// stands behind them waits until all of these have left. So does a write that looks
// at what is there: it is the first of a new row.
//
//   const bool at_head = order.Join(line, /*writes=*/true, serial);
//   order.Leave(line, released);      // appends the serials now at the head
//
// A line has a number, such as a hash of its key: two keys that share one wait
// for each other without need, and no harm is done. Each call takes constant
// time, but that Leave names each task once.

#ifndef DISTDB_NODE_REDIS_KEY_ORDER_H_
#define DISTDB_NODE_REDIS_KEY_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace distdb {

class KeyOrder {
 public:
  // A task may join a line more than once, and then leaves as often.
  // Whether it is at the head: else Leave will name it, once per joining.
  bool Join(uint64_t line, bool writes, uint64_t serial, bool looks = false) {
    std::list<Group>& groups = lines_[line];
    const bool begins = groups.empty() || groups.back().writes != writes ||
                        (looks && groups.back().latest != serial);
    if (begins) groups.push_back({.writes = writes, .waiting = {}});
    groups.back().latest = serial;
    ++groups.back().size;
    if (groups.size() == 1) return true;
    groups.back().waiting.push_back(serial);
    return false;
  }

  // Requires one at the head, which leaves.
  void Leave(uint64_t line, std::vector<uint64_t>& released) {
    const auto found = lines_.find(line);
    std::list<Group>& groups = found->second;
    if (--groups.front().size > 0) return;
    groups.pop_front();
    if (groups.empty()) {
      lines_.erase(found);
      return;
    }
    const std::vector<uint64_t>& next = groups.front().waiting;
    released.insert(released.end(), next.begin(), next.end());
    groups.front().waiting = {};
  }

  // Nobody is in any line.
  bool empty() const { return lines_.empty(); }

 private:
  struct Group {
    bool writes = false;
    size_t size = 0;  // Of those that have not left.
    uint64_t latest = 0;
    std::vector<uint64_t> waiting;
  };

  absl::flat_hash_map<uint64_t, std::list<Group>> lines_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_KEY_ORDER_H_
