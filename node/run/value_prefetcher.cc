#include "node/run/value_prefetcher.h"

#include <utility>

#include "absl/status/status.h"

namespace distdb {

bool ValuePrefetcher::Prefetch(absl::Span<const Value> values,
                               std::function<void()> done) {
  const std::vector<ValueExtent> cold = log_.values().ReadCached(values);
  if (cold.empty()) return false;
  for (const ValueExtent& each : cold)
    next_.ranges.push_back({log_.PathOf(each.segment), each.offset, each.size});
  next_.waiters.push_back(std::move(done));
  if (running_.waiters.empty()) StartNext();
  return true;
}

void ValuePrefetcher::StartNext() {
  if (thread_ == nullptr) thread_ = std::make_unique<SyncThread>(&loop_);
  running_ = std::exchange(next_, {});
  thread_->Start(
      [this] {
        ReadIntoCache(running_.ranges);
        return absl::OkStatus();
      },
      [this](const absl::Status&) {
        const Batch finished = std::exchange(running_, {});
        if (!next_.waiters.empty()) StartNext();
        for (const auto& waiter : finished.waiters) waiter();
      });
}

}  // namespace distdb
