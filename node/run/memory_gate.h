// MemoryGate: refuses commands that add data where a member that is up has no
// memory left for them, since all members must apply what is committed.
//
//   gate.Hear(peer, vitals);                   // net/codec/vitals.h
//   gate.Forget(peer);                         // its link is down
//   if (!gate.Admits(command, heap.bytes())) … // answer kOutOfMemory
//   gate.NoteTaken(client, request, command);  // until gate.NoteAnswered(client, request)
//
// Members hold the same data. So a peer is about to take at least what this node
// takes, whatever it has told a second ago. A peer that tells nothing runs an
// earlier release, and does not count. Where members may lie, neither do the f
// peers that claim to have the least room.
//
// A write that is under way takes about the memory that it will take in the store. A SETRANGE
// does not: a few bytes stand for a long value. So these count until they are answered, or have
// timed out.
//
// What all nodes accept until they hear of each other goes beyond the limit, and so
// do deletes, snapshots and the like: memory_limit.h says what is left for them.

#ifndef DISTDB_NODE_RUN_MEMORY_GATE_H_
#define DISTDB_NODE_RUN_MEMORY_GATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/command.h"
#include "core/types.h"
#include "net/codec/vitals.h"

namespace distdb {

// What the data of a member take, and may take.
struct MemoryOf {
  NodeId node;
  uint64_t used = 0;
  uint64_t max = 0;

  uint64_t room() const { return max - (used < max ? used : max); }
  uint64_t percent() const { return max == 0 ? 100 : 100 * used / max; }
};

// From so much on an operator is warned.
inline constexpr uint64_t kMemoryScarcePercent = 90;
// From here on writes are refused: what is left is too little for them.
inline constexpr uint64_t kMemoryFullPercent = 99;

// "node 2 has 95% of its memory_max in use", and what follows; empty where that is not
// much.
std::string TellScarceMemory(const MemoryOf& tightest);

// What a command may add; 0: nothing.
size_t BytesAdded(const Command& command);

class MemoryGate {
 public:
  // `liars_max`: f.
  MemoryGate(NodeId self, uint64_t max, int liars_max)
      : self_(self), max_(max), liars_max_(liars_max) {}

  void Hear(NodeId peer, const Vitals& vitals);
  void Forget(NodeId peer);

  // The member with the least room of those that count. `used`: by this node.
  MemoryOf Tightest(uint64_t used) const;

  bool Admits(const Command& command, uint64_t used) const {
    const size_t added = BytesAdded(command);
    return added == 0 || added + zero_bytes_ <= Tightest(used).room();
  }
  void NoteTaken(ClientId client, RequestId request, const Command& command);
  void NoteAnswered(ClientId client, RequestId request);

  uint64_t max() const { return max_; }
  void SetMax(uint64_t max) { max_ = max; }

 private:
  // What the SETRANGEs of one key may add before their offsets.
  struct Zeros {
    size_t bytes = 0;
    size_t writes = 0;
  };

  NodeId self_;
  uint64_t max_;
  int liars_max_;
  std::vector<MemoryOf> peers_;  // As they have told it.
  std::map<std::string, Zeros> zeros_;
  std::multimap<std::pair<ClientId, RequestId>, std::string> zeros_asked_;
  size_t zero_bytes_ = 0;  // Of all keys.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_MEMORY_GATE_H_
