#include "core/replica/lease_timers.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/check.h"

namespace distdb {
namespace {

// No process runs for 30 years, and a longer time would overflow.
constexpr int64_t kTimerSecondsMax = 1'000'000'000;

int64_t TtlMs(const Lease& lease) {
  return std::clamp<int64_t>(lease.ttl, 0, kTimerSecondsMax) *
         (kSecond / kMillisecond);
}

Duration Left(const Lease& lease, int64_t log_time) {
  return std::clamp<int64_t>(lease.ends_at - log_time, 0, TtlMs(lease)) *
         kMillisecond;
}

}  // namespace

std::optional<Time> LeaseTimers::EndOf(int64_t id, uint64_t renewal) const {
  const auto found = timers_.find(id);
  if (found == timers_.end() || found->second.renewal != renewal)
    return std::nullopt;
  return found->second.ends;
}

void LeaseTimers::Restart(int64_t id, const Lease* lease, Time now,
                          int64_t log_time) {
  if (const auto old = timers_.extract(id))
    queue_.erase({old.mapped().due, id});
  if (lease == nullptr) return;
  timers_[id] = {lease->renewal, now + TtlMs(*lease) * kMillisecond,
                 now + Left(*lease, log_time)};
  Requeue(id);
}

void LeaseTimers::Rebuild(const Leases* leases, Time now, int64_t log_time) {
  const std::map<int64_t, Timer> old = std::exchange(timers_, {});
  queue_.clear();
  if (leases == nullptr) return;
  for (const auto& [id, lease] : leases->all()) {
    const auto known = old.find(id);
    timers_[id] =
        known != old.end() && known->second.renewal == lease.renewal
            ? known->second
            : Timer{lease.renewal,
                    now + Left(lease, log_time - kGrace / kMillisecond),
                    now + Left(lease, log_time)};
    Requeue(id);
  }
}

std::vector<std::pair<int64_t, uint64_t>> LeaseTimers::TakeDue(
    Time now, size_t count_max) {
  std::vector<std::pair<int64_t, uint64_t>> due;
  while (NextDue() <= now && due.size() < count_max) {
    const auto [at, id] = *queue_.begin();
    queue_.erase(queue_.begin());
    const auto timer = timers_.find(id);
    DISTDB_CHECK(timer != timers_.end() && timer->second.due == at,
                 "a queued lease has its timer");
    due.emplace_back(id, timer->second.renewal);
  }
  return due;
}

void LeaseTimers::Requeue(int64_t id) {
  const auto timer = timers_.find(id);
  if (timer != timers_.end()) queue_.emplace(timer->second.due, id);
}

bool LeaseTimers::Postpone(int64_t id, Time until) {
  const auto found = timers_.find(id);
  if (found == timers_.end() ||
      std::exchange(found->second.was_postponed, true))
    return false;
  Time& due = found->second.due;
  queue_.erase({due, id});
  due = std::max(due, until);
  Requeue(id);
  return true;
}

}  // namespace distdb
