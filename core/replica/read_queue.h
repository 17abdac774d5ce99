// ReadQueue: serves Get and List, at once or when they may be served.
//
// A read waits until
//   * the write that its token names is applied,
//   * the protocol has confirmed it, if it is to be linearizable,
//   * no state transfer leaves its keys in doubt, and
//   * no write is half applied.
//
// Invariants: each read is answered exactly once, and those that wait stay within
// Config::waiting_reads_bytes_max.

#ifndef DISTDB_CORE_REPLICA_READ_QUEUE_H_
#define DISTDB_CORE_REPLICA_READ_QUEUE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/protocol/memory_use.h"
#include "core/replica/deadline_order.h"
#include "core/replica/timekeeper.h"
#include "core/replicator.h"
#include "core/store/store.h"
#include "core/transfer/recovery.h"

namespace distdb {

class ReadQueue {
 public:
  // `has_one_log` says whether the mode puts all writes into one order.
  ReadQueue(const Config& config, bool has_one_log, const Timekeeper& time,
            const Store& store, const transfer::Recovery& recovery,
            Replicator* replicator)
      : config_(config),
        has_one_log_(has_one_log),
        time_(time),
        store_(store),
        recovery_(recovery),
        replicator_(*replicator) {}

  size_t bytes() const { return bytes_; }
  // No read times out earlier.
  Time timeout_at() const { return timeout_at_; }
  Time NextDeadline() const {
    return waiting_.empty() || !AwaitsReports()
               ? timeout_at_
               : std::min(timeout_at_, time_.awaits_reports_until());
  }

  void Add(const Request& request, Dot at_least, bool stale, Effects& effects);
  // To be called when the store has changed, after all writes of the step.
  void ServeReady(Effects& effects);
  // Does the same if something else has changed that reads wait for.
  void Poll(Effects& effects) {
    const bool lacked_all = std::exchange(
        may_lack_all_, recovery_.recall().MayLackAll() || time_.AwaitsTicks() ||
                           AwaitsReports());
    if (!waiting_.empty() && ((lacked_all && !may_lack_all_) ||
                              replicator_.ReadableUpTo() != readable_)) {
      ServeReady(effects);
    }
  }
  void TimeOut(Effects& effects);

  void Fields(auto& archive) {
    archive(waiting_, bytes_, timeout_at_, readable_, may_lack_all_,
            last_client_, joined_bytes_);
  }

 private:
  struct Waiting {
    ClientId client;
    RequestId request;
    Command command;
    Duration timeout = 0;
    Dot at_least;
    uint64_t ticket = 0;  // See Replicator::BeginRead; 0 for a stale read.
    Time since;

    void Fields(auto& archive) {
      archive(client, request, command, timeout, at_least, ticket, since);
    }
  };
  static_assert(sizeof(Waiting) <= kWaitingReadBytes);

  absl::Status Validate(const Command& command, Dot at_least) const;
  bool HasApplied(Dot dot) const;
  bool IsInDoubt(const Command& read) const;
  bool IsReady(const Command& read, Dot at_least, uint64_t ticket) const;
  // The node lags, and its disk is full or has lost its data.
  bool CannotCatchUp(const Waiting& read) const;
  Time DeadlineOf(const Waiting& read) const;
  absl::Status TimeoutError(const Waiting& read) const;
  // Returns false if the value would exceed kJoinedGetsBytesMax.
  bool AddEntry(const Get& get, const std::string& key, ValueReader& reader,
                Reply& reply);
  // Whether a read that is not stale would go by an old time.
  bool AwaitsReports() const {
    return time_.now() < time_.awaits_reports_until() &&
           (has_one_log_ ||
            store_.next_expiry() <= time_.wall_now().value() / kMillisecond);
  }
  void Serve(ClientId client, RequestId request, const Command& command,
             Effects& effects);

  const Config& config_;
  const bool has_one_log_;
  const Timekeeper& time_;
  const Store& store_;
  const transfer::Recovery& recovery_;
  Replicator& replicator_;
  std::deque<Waiting> waiting_;
  size_t bytes_ = 0;
  Time timeout_at_ = kNever;
  // Of the last Get that was served, and those that it is joined to.
  ClientId last_client_;
  size_t joined_bytes_ = 0;
  // What Poll saw last.
  uint64_t readable_ = 0;
  bool may_lack_all_ = false;
  // These only shorten scans, and are not recorded.
  DeadlineOrder order_;
  Time last_stale_at_ = kNever;  // No waiting stale read arrived later.
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_READ_QUEUE_H_
