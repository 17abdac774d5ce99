// History: what the charts of the node's page show, of the last minutes, so that they do not
// begin empty.
//
// Once a second it notes a few counters, by the names that they have in /status and
// /metrics. Bound: kSamplesMax of them.
//
// Not thread-safe.

#ifndef DISTDB_NODE_STATUS_HISTORY_H_
#define DISTDB_NODE_STATUS_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/status/driver_stats.h"

namespace distdb {

class History {
 public:
  // As many as a chart of the page has, and one before them.
  static constexpr size_t kSamplesMax = 121;
  struct Sample {
    double commands = 0;
    double etcd_requests = 0;
    double delivered = 0;
    double writes = 0;
    double writes_seconds = 0;
    double syncs = 0;
    double syncs_seconds = 0;
  };
  static Sample SampleOf(const DriverStats& driver, uint64_t commands,
                         uint64_t etcd_requests);

  // `loop` outlives it; `measure` is called from it.
  History(EventLoop* loop, std::function<Sample()> measure,
          Duration interval = kSecond);
  ~History() { loop_->Cancel(timer_); }
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  // The oldest first:
  //   {"samples":[{"age_seconds":12.5,"instances_delivered":7,…}]}
  std::string Json(Time now) const;

 private:
  struct Noted {
    Time at;
    Sample sample;
  };

  void Note();

  EventLoop* loop_;
  std::function<Sample()> measure_;
  Duration interval_;
  std::deque<Noted> noted_;
  TimerId timer_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_HISTORY_H_
