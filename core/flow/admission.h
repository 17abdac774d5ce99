// Admission: decides when a client's write goes to the replica, and refuses what it cannot serve in
// time. README.md explains the design.
//
//   Add ─► FairQueue ─► TakeAdmitted ─► the replica ─► NoteAnswered
//              └──────► TakeRefused
//
// Invariants: each write leaves exactly once, admitted or refused. A refused write has had no
// effect. The ordinary writes of one connection are admitted in order.

#ifndef DISTDB_CORE_FLOW_ADMISSION_H_
#define DISTDB_CORE_FLOW_ADMISSION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/flow/baseline.h"
#include "core/flow/congestion_window.h"
#include "core/flow/fair_queue.h"
#include "core/flow/sender.h"

namespace distdb::flow {

class Admission {
 public:
  // `queued_bytes_max` bounds the writes that wait.
  Admission(const Config& config, size_t queued_bytes_max);
  void set_queued_bytes_max(size_t bytes) { queued_bytes_max_ = bytes; }

  void Add(Request write, const Sender& sender, Time now);
  // While this is an error, no write is admitted, and those that wait too long get it.
  void set_pause(const absl::Status& why) { pause_ = why; }
  // Refuses the write if it still waits.
  void Cancel(const WriteId& id);
  // Refuses the connection's waiting writes, if the first of them had arrived by that time.
  void Abandon(uint64_t connection, Time arrived_by);
  void RefuseWritesOf(const std::set<std::string>& users,
                      const absl::Status& why);
  // Refuses the waiting writes of the connection with the number `id.first`, if all of them have
  // higher request ids.
  void RefuseWritesAfter(const WriteId& id, const absl::Status& why);
  // Refuses all that wait.
  void RefuseAll(const absl::Status& why);

  // Every reply to a client, and every write that the replica applies.
  void NoteAnswered(const Reply& reply, Time now);
  void NoteApplied(const Delivery& delivery);

  // For the Sender::space_cost of the ordinary writes in flight, and of one that is alone.
  struct SpaceLimits {
    uint64_t all_max = UINT64_MAX;
    uint64_t lone_max =
        UINT64_MAX;  // Lower only while space is being reclaimed.
    uint64_t log_position = 0;
  };
  struct ReplicaState {
    bool has_writes = false;  // MemoryUse::waiting_writes is not 0.
    int members = 1;
    LatencyRange baseline;
    SpaceLimits space;
  };
  // To be called in each event-loop iteration, and by NextDeadline.
  std::vector<Request> TakeAdmitted(Time now, const ReplicaState& replica);
  std::vector<Reply> TakeRefused() { return std::exchange(refused_, {}); }
  Time NextDeadline() const;

  // Whether writes have recently queued for a second or more, while others committed.
  bool IsOverloaded(Time now) const { return now < overloaded_until_; }
  // Whether clients that can be slowed down should add no more writes.
  bool IsHalfFull() const {
    return ordinary_.queue.bytes() > queued_bytes_max_ / 2;
  }
  size_t queued_writes() const {
    return ordinary_.queue.size() + urgent_.queue.size();
  }
  size_t queued_bytes() const {
    return ordinary_.queue.bytes() + urgent_.queue.bytes();
  }
  size_t window_bytes() const { return window_.bytes(); }
  bool KeepsQueue(Time now) const { return window_.KeepsQueue(now); }
  uint64_t refusals() const { return refusals_; }

 private:
  struct Lane {
    FairQueue queue;
    size_t bytes_in_flight = 0;
    uint64_t space_cost_in_flight = 0;
  };
  struct InFlight {
    size_t bytes = 0;
    uint64_t space_cost = 0;
    bool is_urgent = false;
  };
  struct TimedWrite {
    WriteId id;
    Time admitted_at;
    bool is_answered = false;
    CongestionWindow::Round round;
  };

  bool HasRoom(const Lane& lane, size_t bytes, uint64_t space_cost) const;
  bool CanAdmit(const Lane& lane) const;
  bool HasMemory(const Lane& lane, const WaitingWrite& write) const;
  Duration TimeoutOf(const WaitingWrite& write) const {
    return write.request.TimeoutOr(request_timeout_);
  }
  Time DeadlineOf(const WaitingWrite& write) const;
  // After this, too little time is left to commit the write.
  Time ExpiryOf(const WaitingWrite& write) const;
  bool IsMarked(const WaitingWrite& write) const;
  Duration TimeToCommit() const;
  // Refuses a write whose client has given up.
  void Drop(Lane& lane, WriteId id);
  bool IsAboutToBeAbandoned(const WaitingWrite& write) const;
  void Admit(Lane& lane, Request write, size_t bytes, uint64_t space_cost);
  void Refuse(const WaitingWrite& write, const absl::Status& why);
  void Shed(Lane& lane, const WaitingWrite& write, Time now);
  void Serve(Lane& lane, Time now);

  const NodeId self_;
  const Duration request_timeout_;
  size_t queued_bytes_max_;
  absl::Status pause_;
  SpaceLimits space_;
  CongestionWindow window_;
  Lane ordinary_;
  Lane urgent_;
  absl::flat_hash_map<WriteId, InFlight> in_flight_;  // not iterated
  // Writes that have timed out still occupy the cluster, until the replica moves on.
  size_t timed_out_bytes_ = 0;
  Time timed_out_until_;
  // Whether one of them has committed since the last TakeAdmitted.
  bool has_committed_late_ = false;
  std::optional<TimedWrite> timed_;
  Duration latency_ = 0;  // Of the last round.
  Time progress_at_;
  Time backlog_since_ =
      kNever;  // Since when ordinary writes have been waiting.
  // The arrival of the last write that was abandoned shortly before its turn.
  std::optional<Time> abandoned_arrival_;
  Time overloaded_until_;
  Time
      shedding_until_;  // After a write has missed its deadline in an overload.
  uint64_t refusals_ = 0;
  std::vector<Request> admitted_;
  std::vector<Reply> refused_;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_ADMISSION_H_
