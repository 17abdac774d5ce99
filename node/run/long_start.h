// LongStart: what a node does while it reads its log, which takes minutes where that is
// large, or its disk slow.
//
//   {
//     const LongStart start(loop, silence, [&] { … one turn of the node's loop … });
//     … read the log …
//   }
//
// After `silence` it calls `turn` on a thread of its own, again and again, until it goes
// out of scope. So whoever reads the log leaves alone meanwhile what `turn` uses. A start
// that takes less is not noticed: who has come is answered when it is over.

#ifndef DISTDB_NODE_RUN_LONG_START_H_
#define DISTDB_NODE_RUN_LONG_START_H_

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/wal/directory.h"

namespace distdb {

// How far a node is with its log. Written by who reads it, and read by all.
struct LoadProgress {
  ReadCounts reads;
  uint64_t bytes = 0;  // Of all of it; before the thread begins.
  // It is read to be checked and to be applied; mode ordered also hashes it in between.
  uint64_t passes = 2;

  uint64_t Percent() const {
    return bytes == 0
               ? 0
               : std::min<uint64_t>(100 * reads.bytes / (passes * bytes), 99);
  }
};

class LongStart {
 public:
  static constexpr Duration kSilence = kSecond;

  // `loop` outlives it.
  LongStart(EventLoop* loop, Duration silence, std::function<void()> turn);
  // Waits for the turn under way.
  ~LongStart();

  LongStart(const LongStart&) = delete;
  LongStart& operator=(const LongStart&) = delete;

 private:
  void Run(Duration silence);

  EventLoop* loop_;
  std::function<void()> turn_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_over_ = false;  // Guarded by mutex_.
  std::thread thread_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_LONG_START_H_
