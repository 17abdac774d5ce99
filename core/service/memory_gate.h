// MemoryGate: refuses commands that add data where a member that is up has no
// memory left for them, since all members must apply what is committed.
//
//   gate.Hear({peer, used, max}, key);
//   gate.Forget(peer);                         // its link is down
//   if (!gate.Admits(command, heap.bytes())) … // answer kOutOfMemory
//   gate.NoteTaken(client, request, command);  // until gate.NoteAnswered(client, request)
//
// Members hold the same data. So a peer is about to take at least what this node
// takes, whatever it has told a second ago. A peer that tells nothing runs an
// earlier release, and does not count. A shortage counts once a weak quorum
// reports it (core/membership/weak_quorum.h).
//
// A write that is under way takes about the memory that it will take in the store. A SETRANGE
// does not: a few bytes stand for a long value. So these count until they are answered, or have
// timed out. So do the values that an MVCC history duplicates (pending_copies.h).
//
// A disk without room for more data (core/space/budget.h) is a shortage too. But one such disk is a
// fault that the others tolerate: it refuses writes at its own node only, and at most completes a
// client's compaction.
//
// What all nodes accept until they hear of each other goes beyond the limit, and so
// do deletes, snapshots and the like: memory_limit.h says what is left for them.

#ifndef DISTDB_CORE_SERVICE_MEMORY_GATE_H_
#define DISTDB_CORE_SERVICE_MEMORY_GATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/etcd/request.h"
#include "core/membership/weak_quorum.h"
#include "core/service/pending_copies.h"
#include "core/store/store.h"

namespace distdb {

// What the data of a member take, and may take.
struct MemoryOf {
  NodeId node;
  uint64_t used = 0;
  uint64_t max = 0;
  bool is_short_of_disk = false;  // See MemoryGate::Disk.
  bool limits_writes = true;      // Whether its memory counts.

  uint64_t room() const { return max - (used < max ? used : max); }
  uint64_t percent() const { return max == 0 ? 100 : 100 * used / max; }
};

// From so much on an operator is warned, and the history is compacted.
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
  // `quorum` and `store` outlive it. A null store counts as one without a history.
  MemoryGate(NodeId self, uint64_t max, const membership::WeakQuorum* quorum,
             const Store* store = nullptr)
      : self_(self),
        max_(max),
        quorum_(quorum),
        store_(store),
        copies_(store) {}

  // `key` is the one that the link to that peer has proven.
  void Hear(const MemoryOf& peer, std::string key);
  void Forget(NodeId peer) { reports_.erase(peer); }

  // The member with the least room of those that count. `used`: by this node.
  MemoryOf Tightest(uint64_t used) const;

  struct Disk {
    bool holds_values = false;
    // It has no room for more data, but still for deletes.
    bool is_short = false;
    // It is full or hangs.
    bool is_stalled = false;
  };
  void NoteDisk(Disk own, NodeSet voters) {
    disk_ = own;
    voters_ = voters;
  }
  // A member whose disk has no room for more data.
  std::optional<NodeId> ShortOfDisk() const;

  // What the command may add to the store and its history, behind the writes in flight.
  size_t BytesKept(const Command& command) const {
    return BytesAdded(command) + copies_.BytesOf(command);
  }
  // A restore, and a command that adds only history, may exceed the limit by a quarter.
  bool Admits(const Command& command, uint64_t used,
              bool restores = false) const;
  void NoteTaken(ClientId client, RequestId request, const Command& command);
  void NoteAnswered(ClientId client, RequestId request);

  // etcd's NOSPACE alarm: the member that is full, or has no room for the write
  // that was refused last. It clears itself, since Redis clients cannot disarm.
  std::optional<NodeId> Alarm(uint64_t used) const;
  void NoteRefused(const Command& command);
  void Disarm() { refused_bytes_ = 0; }

  // An etcd::Trim that frees history, where that has crowded out data. All replicas apply it, so
  // they stay equal whatever their own memory is.
  // A history whose size limit the operator has set does not give way: writes are refused instead.
  std::optional<etcd::Request> Relief(uint64_t used) const;
  // How much more memory may be used before that, or before writes are refused. Requires a history,
  // which is about to take `added_history` more of it.
  uint64_t RoomBeforeRelief(uint64_t used, size_t added_history) const;

  // A log entry that lets the history take the least memory_max that counts, once it could near
  // its limit. It only raises a limit, so nodes that see different peers do not take turns.
  // Where the log holds the values, that is at least an eighth to a quarter of `disk_bytes`.
  std::optional<etcd::Request> DefaultRetention(uint64_t ceiling,
                                                uint64_t disk_bytes) const;

  uint64_t max() const { return max_; }
  void SetMax(uint64_t max) { max_ = max; }

 private:
  // What the SETRANGEs of one key may add before their offsets.
  struct Zeros {
    size_t bytes = 0;
    size_t writes = 0;
  };

  struct Report {
    MemoryOf memory;
    std::string key;
  };

  NodeSet VotersShortOfDisk() const;
  std::optional<NodeId> ShortOfMemory(uint64_t used) const;
  // A compaction keeps the values that its own revision has deleted. If a disk needs their space,
  // returns the entry that compacts one more revision.
  std::optional<etcd::Request> CompleteCompaction() const;
  // Whether nodes may compact the history, and that frees enough once it has grown so much.
  bool MayRelieve(size_t added_memory, uint64_t max) const;
  // The peer that completes a weak quorum, in ascending order of `measure`.
  std::optional<MemoryOf> LeastBelieved(
      absl::FunctionRef<uint64_t(const MemoryOf&)> measure) const;

  NodeId self_;
  uint64_t max_;
  const membership::WeakQuorum* quorum_;
  const Store* store_;
  Disk disk_;
  NodeSet voters_;
  size_t refused_bytes_ = 0;
  PendingCopies copies_;
  std::map<NodeId, Report> reports_;
  std::map<std::string, Zeros> zeros_;
  std::multimap<std::pair<ClientId, RequestId>, std::string> zeros_asked_;
  size_t zero_bytes_ = 0;  // Of all keys.
};

}  // namespace distdb

#endif  // DISTDB_CORE_SERVICE_MEMORY_GATE_H_
