// MemoryCare: knows what this node's data take, and whether all members that are up
// have memory for more (memory_gate.h). Tells the log when one of them has little
// left, and when there is enough again. Where it is this one, and much of that is what
// other nodes may lack, it asks for a snapshot, after which they get that instead.
//
// Right after a start, peers have yet to say what they lack. So it waits kSettles with that.

#ifndef DISTDB_NODE_RUN_MEMORY_CARE_H_
#define DISTDB_NODE_RUN_MEMORY_CARE_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/event.h"
#include "core/membership/weak_quorum.h"
#include "core/service/memory_gate.h"
#include "net/codec/vitals.h"
#include "net/event_loop.h"
#include "node/logging/heap.h"
#include "node/logging/narrator.h"
#include "node/run/driver.h"

namespace distdb {

class MemoryCare {
 public:
  static constexpr Duration kSettles = 5 * kSecond;
  static constexpr Duration kPinTime = 300 * kSecond;
  // Of its own writes. Neither front end has this client.
  static constexpr ClientId kClient{uint64_t{1} << 62};

  // `memory_max`: of this node. The others outlive it.
  MemoryCare(uint64_t memory_max, const membership::WeakQuorum* quorum,
             EventLoop* loop, Driver* driver, Narrator* narrator);
  ~MemoryCare() { loop_->Cancel(timer_); }

  MemoryCare(const MemoryCare&) = delete;
  MemoryCare& operator=(const MemoryCare&) = delete;

  void Hear(NodeId peer, const std::string& key, const Vitals& vitals);
  void Forget(NodeId peer) {
    gate_.Forget(peer);
    stalled_.Erase(peer);
  }
  // `disk_bytes`: of the log and the free space.
  void NoteDisk(MemoryGate::Disk disk, uint64_t disk_bytes) {
    disk_bytes_ = disk_bytes;
    gate_.NoteDisk(disk, driver_->replica().Voters());
  }
  // The command's cost in disk space (core/space/budget.h), or why there is no room for it.
  absl::StatusOr<uint64_t> Admit(const Command& command, bool restores);
  // For a write that has waited since: the disks may have filled meanwhile.
  absl::Status CheckDisks(const Command& command) const;
  std::optional<NodeId> Alarm() const { return gate_.Alarm(used()); }
  bool IsShort() const {
    return Tightest().percent() >= kMemoryScarcePercent || Alarm().has_value();
  }
  void Disarm() { gate_.Disarm(); }
  // See Backend. A pin lasts for kPinTime, or until memory is scarce.
  bool Pin(Revision revision);
  uint64_t RoomBeforeRelief(size_t added_history) const {
    return gate_.RoomBeforeRelief(used(), added_history);
  }
  // In each iteration of the loop: proposes MemoryGate::Relief or DefaultRetention, one at a time.
  void Turn();
  void NoteTaken(const Request& request) {
    gate_.NoteTaken(request.client, request.request, request.command);
  }
  void NoteAnswered(const Reply& reply) {
    if (reply.client == kClient)
      relief_at_ = loop_->now() + (reply.status.ok() ? kSecond / 10 : kSecond);
    gate_.NoteAnswered(reply.client, reply.request);
  }

  // Connections, watches, requests and responses have a budget of their own.
  void set_client_bytes(uint64_t bytes) { client_bytes_ = bytes; }
  uint64_t client_bytes() const { return client_bytes_; }
  // A node leaves as much again as max(). The last quarter of that is for peers and snapshots.
  uint64_t client_bytes_max() const {
    return std::max<uint64_t>(max() / 4 * 3, uint64_t{32} << 20);
  }
  bool AreClientsFull() const { return client_bytes_ >= client_bytes_max(); }

  uint64_t used() const {
    return BytesBesideClients() - std::min(BytesBesideClients(), shed_bytes_);
  }
  uint64_t max() const { return gate_.max(); }
  void SetMax(uint64_t max) { gate_.SetMax(max); }
  MemoryOf Tightest() const { return gate_.Tightest(used()); }

 private:
  struct TimedPin {
    std::shared_ptr<const void> pin;
    Time until;
  };

  uint64_t BytesBesideClients() const {
    return heap_.bytes() - std::min(heap_.bytes(), client_bytes_);
  }
  absl::Status OutOfDiskAt(NodeId node) const;
  // Asks for a snapshot if much of a scarce memory holds entries for lagging members.
  void ShedRetained();
  // Every second.
  void Look();

  EventLoop* loop_;
  Driver* driver_;
  Narrator* narrator_;
  Heap heap_;
  MemoryGate gate_;
  std::map<Revision, TimedPin> pins_;
  TimerId timer_;
  Time shed_at_;
  NodeSet stalled_;  // The peers whose disks are full or hang.
  Time sheds_since_ = kNever;
  uint64_t shed_bytes_ = 0;
  uint64_t client_bytes_ = 0;
  Revision forced_ = 0;  // As it was logged.
  Time log_forced_at_;
  uint64_t disk_bytes_ = 0;
  Time relief_at_;          // The earliest time for the next one.
  bool is_scarce_ = false;  // As it was told.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_MEMORY_CARE_H_
