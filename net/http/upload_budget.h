// UploadBudget: bounds the memory of large requests by backpressure.
//
// An upload reserves its whole size before it is read, so each one that is admitted
// can finish. The others wait in order. While some wait, an upload that brings less
// than 16 KiB in 2 s loses its share.

#ifndef DISTDB_NET_HTTP_UPLOAD_BUDGET_H_
#define DISTDB_NET_HTTP_UPLOAD_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "core/base/types.h"
#include "net/event_loop.h"

namespace distdb {

class UploadBudget {
 public:
  // Smaller requests need no share, and so never wait.
  static constexpr size_t kSmallBytes = 64 * 1024;
  static constexpr Duration kCheckInterval = 500 * kMillisecond;
  static constexpr int kChecksMax = 4;
  static constexpr size_t kProgressBytes = 16 * 1024;

  // Called from the loop. `admitted` is false if the upload has lost its share.
  using OnChange = std::function<void(uint64_t id, bool admitted)>;

  // `loop` outlives it.
  UploadBudget(EventLoop* loop, size_t bytes, OnChange on_change)
      : loop_(*loop), free_(bytes), on_change_(std::move(on_change)) {}
  ~UploadBudget() { loop_.Cancel(timer_); }
  UploadBudget(const UploadBudget&) = delete;
  UploadBudget& operator=(const UploadBudget&) = delete;

  // For at most the whole budget, in place of an earlier share. False: it waits.
  bool Reserve(uint64_t id, size_t bytes);
  void NoteProgress(uint64_t id, size_t bytes);
  // Gives up a share, or a place in the queue.
  void Release(uint64_t id);

 private:
  struct Share {
    size_t bytes = 0;
    size_t progress = 0;
    int checks = 0;  // Without enough progress.
  };

  void Schedule(Time at);
  void Serve();

  EventLoop& loop_;
  size_t free_;
  const OnChange on_change_;
  std::map<uint64_t, Share> shares_;
  std::deque<std::pair<uint64_t, size_t>> waiting_;
  TimerId timer_;
  Time check_at_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_UPLOAD_BUDGET_H_
