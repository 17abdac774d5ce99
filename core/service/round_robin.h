// RoundRobin: the streams that have a backlog to send. They take turns, for a bounded amount of
// work in each iteration of the event loop, and each only as fast as its client reads.

#ifndef DISTDB_CORE_SERVICE_ROUND_ROBIN_H_
#define DISTDB_CORE_SERVICE_ROUND_ROBIN_H_

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "core/base/knob.h"
#include "core/read/read_gate.h"
#include "core/service/host.h"

namespace distdb::service {

class RoundRobin {
 public:
  // The pointers outlive it. A stream is passed over while it waits for the disk, or `waits` holds.
  RoundRobin(const Host* host, const ReadGate* gate,
             std::function<bool(StreamId)> waits)
      : host_(*host), gate_(*gate), waits_(std::move(waits)) {}

  void Add(StreamId stream) {
    streams_.insert(stream);
    poll_at_ = host_.Now();
  }
  void Remove(StreamId stream) { streams_.erase(stream); }
  bool IsSlow(StreamId stream) const {
    return gate_.IsFetching(stream) || waits_(stream);
  }

  // `serve` must lower the budget, and may remove its stream.
  void Serve(size_t budget,
             absl::FunctionRef<void(StreamId stream, size_t& budget)> serve) {
    for (size_t passed = 0; budget > 0 && passed < streams_.size();) {
      last_ = After(last_);
      passed = IsSlow(last_) ? passed + 1 : 0;
      if (passed == 0) serve(last_, budget);
    }
    poll_at_ = host_.Now() + (budget == 0 ? 0 : kPollInterval);
  }

  Time NextDeadline() const {
    if (streams_.empty()) return kNever;
    // The event loop asks in each iteration, and thousands of clients may have stalled.
    StreamId stream = last_;
    const size_t checked = Lowered(Knob::kPolledStreams, kCheckedMax);
    for (size_t i = 0; i < std::min(streams_.size(), checked); ++i) {
      stream = After(stream);
      if (!IsSlow(stream)) return Time(0);
    }
    return poll_at_;
  }

 private:
  static constexpr Duration kPollInterval = 10 * kMillisecond;
  static constexpr size_t kCheckedMax = 32;

  StreamId After(StreamId stream) const {
    const auto next = streams_.upper_bound(stream);
    return *(next == streams_.end() ? streams_.begin() : next);
  }

  const Host& host_;
  const ReadGate& gate_;
  const std::function<bool(StreamId)> waits_;
  std::set<StreamId> streams_;
  StreamId last_ = 0;
  Time poll_at_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_ROUND_ROBIN_H_
