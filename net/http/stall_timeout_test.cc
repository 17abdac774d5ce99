#include "net/http/stall_timeout.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <deque>

#include "core/types.h"

namespace distdb {
namespace {

// A port with kSlots descriptors, whose clients never read.
class StalledPort {
 public:
  static constexpr size_t kSlots = 30;

  void Arrive(size_t clients) { queue_.insert(queue_.end(), clients, now_); }
  // Returns the longest time that a client has waited in the queue.
  Duration Run(Duration duration, Duration per_second) {
    Duration longest = 0;
    for (const Time end = now_ + duration; now_ < end; now_ += kStep) {
      Arrive(static_cast<size_t>(per_second * kStep / kSecond));
      if (now_ >= next_sweep_) Sweep();
      if (!queue_.empty()) longest = std::max(longest, now_ - queue_.front());
      for (; !queue_.empty() && accepted_.size() < kSlots; queue_.pop_front())
        accepted_.push_back(now_);
    }
    return longest;
  }
  Duration timeout() const { return rule_.timeout(); }

 private:
  static constexpr Duration kStep = 50 * kMillisecond;

  void Sweep() {
    size_t closed = 0;
    const size_t queued = accepted_.size() < kSlots ? 0 : queue_.size();
    for (; closed < queued && !accepted_.empty() &&
           now_ - accepted_.front() >= rule_.timeout();
         ++closed)
      accepted_.pop_front();
    rule_.NoteSweep(queued, closed > 0);
    next_sweep_ = now_ + rule_.interval();
  }

  StallTimeout rule_;
  Time now_;
  Time next_sweep_;
  std::deque<Time> queue_;
  std::deque<Time> accepted_;
};

TEST(StallTimeoutTest, TheWaitStaysShortWhileStalledClientsKeepArriving) {
  for (const Duration per_second : {20, 40, 80, 120}) {
    StalledPort port;
    EXPECT_LT(port.Run(600 * kSecond, per_second), 10 * kSecond) << per_second;
    port.Run(20 * kSecond, /*per_second=*/0);
    EXPECT_EQ(port.timeout(), StallTimeout::kLongest);
  }
}

TEST(StallTimeoutTest, AQueueThatShrinksKeepsTheLongestTimeout) {
  StalledPort port;
  port.Arrive(10 * StalledPort::kSlots);
  while (port.Run(kSecond, /*per_second=*/0) > 0)
    ASSERT_EQ(port.timeout(), StallTimeout::kLongest);
}

TEST(StallTimeoutTest, ClientsThatAllReadKeepTheLongestTimeout) {
  StallTimeout rule;
  for (size_t queued = 1; queued < 1000; ++queued)
    rule.NoteSweep(queued, /*has_closed=*/false);
  EXPECT_EQ(rule.timeout(), StallTimeout::kLongest);
}

}  // namespace
}  // namespace distdb
