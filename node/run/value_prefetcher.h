// ValuePrefetcher: brings stored values into the page cache on another thread, so that the event
// loop does not wait for the disk when it reads them.
//
// It verifies nothing. The loop's own read does, and blocks if the value was evicted meanwhile.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_VALUE_PREFETCHER_H_
#define DISTDB_NODE_RUN_VALUE_PREFETCHER_H_

#include <functional>
#include <memory>
#include <vector>

#include "absl/types/span.h"
#include "core/base/value.h"
#include "core/log/segmented_log.h"
#include "net/event_loop.h"
#include "node/wal/directory.h"
#include "node/wal/sync_thread.h"

namespace distdb {

class ValuePrefetcher {
 public:
  // Both outlive it.
  ValuePrefetcher(EventLoop* loop, SegmentedLog* log)
      : loop_(*loop), log_(*log) {}

  // False if all are cached. Otherwise it calls `done` from a later turn of the loop.
  bool Prefetch(absl::Span<const Value> values, std::function<void()> done);

 private:
  struct Batch {
    std::vector<FileRange> ranges;
    std::vector<std::function<void()>> waiters;
  };

  void StartNext();

  EventLoop& loop_;
  SegmentedLog& log_;
  Batch running_;
  Batch next_;
  std::unique_ptr<SyncThread>
      thread_;  // From the first miss on. After what it uses.
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_VALUE_PREFETCHER_H_
