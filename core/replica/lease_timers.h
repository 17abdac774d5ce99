// LeaseTimers: when this voter may vote for the expiry of each lease.
//
// A timer runs on the monotonic clock from when the renewal was applied here. So
// neither a slow commit nor a step of any clock shortens a lease.
//
// Invariant: each queued lease has a timer with that due time.

#ifndef DISTDB_CORE_REPLICA_LEASE_TIMERS_H_
#define DISTDB_CORE_REPLICA_LEASE_TIMERS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "core/etcd/apply.h"
#include "core/store/leases.h"

namespace distdb {

class LeaseTimers {
 public:
  // Clients get this long to renew after the cluster was unavailable.
  static constexpr Duration kGrace = etcd::kRenewalMs * kMillisecond;

  Time NextDue() const {
    return queue_.empty() ? kNever : queue_.begin()->first;
  }
  // Without any grace. Not set if that renewal has no timer.
  std::optional<Time> EndOf(int64_t id, uint64_t renewal) const;

  // The lease was just created or renewed, or removed if `lease` is null.
  void Restart(int64_t id, const Lease* lease, Time now, int64_t log_time);
  // Queues all leases. One whose renewal was not seen here gets the time that it has left by
  // the log clock plus kGrace, but at most its TTL.
  void Rebuild(const Leases* leases, Time now, int64_t log_time);

  // The monotonic clock has missed so much time. That makes no timer due earlier.
  void NoteMissed(Duration time) {
    for (auto& [id, timer] : timers_) timer.ends = timer.ends - time;
  }

  // Takes the leases that are due out of the queue, with their renewals, until Requeue.
  std::vector<std::pair<int64_t, uint64_t>> TakeDue(Time now, size_t count_max);
  void Requeue(int64_t id);
  // Returns false if this renewal has had its grace period, so that repeated view changes
  // cannot make a lease eternal.
  bool Postpone(int64_t id, Time until);

  void Fields(auto& archive) { archive(timers_, queue_); }

 private:
  struct Timer {
    uint64_t renewal = 0;
    Time due;
    Time ends;  // By then the timers of other voters may be due.
    bool was_postponed = false;

    void Fields(auto& archive) { archive(renewal, due, ends, was_postponed); }
  };

  std::map<int64_t, Timer> timers_;  // By lease.
  std::set<std::pair<Time, int64_t>> queue_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_LEASE_TIMERS_H_
