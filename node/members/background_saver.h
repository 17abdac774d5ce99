// BackgroundSaver: keeps a file of hints current without making the event loop wait for the disk.

#ifndef DISTDB_NODE_MEMBERS_BACKGROUND_SAVER_H_
#define DISTDB_NODE_MEMBERS_BACKGROUND_SAVER_H_

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/wal/sync_thread.h"

namespace distdb {

class BackgroundSaver {
 public:
  // Copies what is to be saved into a function that writes it on another thread.
  using Prepare = std::function<SyncThread::Work()>;
  using OnFailure = std::function<void(const absl::Status&)>;

  // `loop` outlives it, and does not run afterwards. `on_failure` hears the first of a series.
  BackgroundSaver(
      EventLoop* loop, Duration interval, Prepare prepare,
      OnFailure on_failure = [](const absl::Status&) {})
      : loop_(*loop),
        interval_(interval),
        prepare_(std::move(prepare)),
        on_failure_(std::move(on_failure)),
        thread_(loop) {}
  // Saves what has changed since the last time.
  ~BackgroundSaver() {
    thread_.Stop();
    if (timer_ == TimerId()) return;
    loop_.Cancel(timer_);
    prepare_()().IgnoreError();
  }
  BackgroundSaver(const BackgroundSaver&) = delete;
  BackgroundSaver& operator=(const BackgroundSaver&) = delete;

  // Saves at once, or an interval after the last time, and again until that succeeds.
  void NoteChange() {
    if (timer_ != TimerId()) return;
    timer_ =
        loop_.AddTimer(std::max(loop_.now(), next_at_), [this] { Save(); });
  }

 private:
  void Save() {
    timer_ = TimerId();
    next_at_ = loop_.now() + interval_;
    if (std::exchange(is_saving_, true)) return NoteChange();
    thread_.Start(prepare_(), [this](const absl::Status& saved) {
      is_saving_ = false;
      if (!std::exchange(has_failed_, !saved.ok()) && has_failed_)
        on_failure_(saved);
      if (has_failed_) NoteChange();
    });
  }

  EventLoop& loop_;
  const Duration interval_;
  const Prepare prepare_;
  const OnFailure on_failure_;
  TimerId timer_;  // None: the file is current, or is being written.
  Time next_at_;
  bool is_saving_ = false;
  bool has_failed_ = false;
  SyncThread thread_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_BACKGROUND_SAVER_H_
