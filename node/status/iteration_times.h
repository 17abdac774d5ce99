// IterationTimes: how long the iterations of the event loop take, without their wait for events.
// Every request and heartbeat may have to wait for one.

#ifndef DISTDB_NODE_STATUS_ITERATION_TIMES_H_
#define DISTDB_NODE_STATUS_ITERATION_TIMES_H_

#include <algorithm>
#include <ctime>

#include "core/base/types.h"
#include "node/api/histogram.h"

namespace distdb {

class IterationTimes {
 public:
  // On the loop's thread, at the end of each one.
  void Add(Time began, Time now) {
    elapsed_.Add(now - began);
    // This clock takes a system call. So up to a millisecond of earlier iterations counts, too.
    if (now < read_at_ + kMillisecond) return;
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    const Duration cpu = time.tv_sec * kSecond + time.tv_nsec;
    longest_cpu_ = std::max(longest_cpu_, std::min(cpu - cpu_, now - began));
    cpu_ = cpu;
    read_at_ = now;
  }

  const Histogram& elapsed() const { return elapsed_; }
  Duration longest_cpu() const { return longest_cpu_; }

 private:
  Histogram elapsed_;
  Duration longest_cpu_ = 0;
  Duration cpu_ = 0;
  Time read_at_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_ITERATION_TIMES_H_
