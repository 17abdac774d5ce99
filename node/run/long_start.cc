#include "node/run/long_start.h"

#include <chrono>
#include <mutex>
#include <utility>

#include "net/event_loop.h"

namespace distdb {

LongStart::LongStart(EventLoop* loop, Duration silence,
                     std::function<void()> turn)
    : loop_(loop),
      turn_(std::move(turn)),
      thread_([this, silence] { Run(silence); }) {}

LongStart::~LongStart() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    is_over_ = true;
  }
  changed_.notify_one();
  loop_->Post([] {});  // It may wait there.
  thread_.join();
}

void LongStart::Run(Duration silence) {
  std::unique_lock<std::mutex> lock(mutex_);
  changed_.wait_for(lock, std::chrono::nanoseconds(silence),
                    [this] { return is_over_; });
  while (!is_over_) {
    lock.unlock();
    turn_();
    lock.lock();
  }
}

}  // namespace distdb
