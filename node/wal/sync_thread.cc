#include "node/wal/sync_thread.h"

#include <mutex>
#include <utility>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "net/event_loop.h"

namespace distdb {

SyncThread::SyncThread(EventLoop* loop)
    : loop_(loop), thread_([this] { Loop(); }) {}

SyncThread::~SyncThread() { Join(); }

void SyncThread::Stop() {
  Join();
  Finish();
}

void SyncThread::Join() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void SyncThread::Start(Work work, Done done) {
  DISTDB_CHECK(done_ == nullptr, "one work at a time");
  done_ = std::move(done);
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    work_ = std::move(work);
  }
  changed_.notify_one();
}

void SyncThread::Loop() {
  std::unique_lock<std::mutex> lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return stop_ || work_ != nullptr; });
    if (work_ == nullptr) return;
    const Work work = std::exchange(work_, nullptr);
    lock.unlock();
    result_ = work();
    loop_->Post([this] { Finish(); });
    lock.lock();
  }
}

void SyncThread::Finish() {
  // The news may come to the loop after Stop.
  if (const Done done = std::exchange(done_, nullptr)) {
    done(std::move(result_));
  }
}

}  // namespace distdb
