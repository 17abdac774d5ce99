// CongestionWindow: how many bytes of its clients' writes a node may have in flight.
//
// It is delay-based, so it needs no knowledge of whether links, disks or processors are the
// bottleneck. The caller times one write after another, and each is a *round*. The window follows
// what the round's rate delivers within the allowed latency, which is the target or two to three
// times the baseline. That is the lower end of the measured range (baseline.h). If a round is late
// although the window cannot shrink, its latency becomes the baseline, but never beyond the range.
//
// A window that is not used returns to what the slowest cluster would commit in that time.

#ifndef DISTDB_CORE_FLOW_CONGESTION_WINDOW_H_
#define DISTDB_CORE_FLOW_CONGESTION_WINDOW_H_

#include <cstddef>

#include "core/base/types.h"
#include "core/flow/baseline.h"

namespace distdb::flow {

class CongestionWindow {
 public:
  static constexpr size_t kBytesMin = 4 * 1024;

  struct Round {
    Duration latency = 0;    // Of the timed write.
    size_t write_bytes = 0;  // Its size.
    // Of this node's writes that were answered, it included.
    size_t own_bytes = 0;
    size_t other_bytes = 0;   // Of other nodes' writes that were applied.
    bool is_limited = false;  // Writes have waited for the window.
  };

  CongestionWindow(Duration election_timeout, Duration request_timeout,
                   size_t bytes_max);

  size_t bytes() const { return bytes_; }
  Duration baseline() const;
  Duration allowed_latency() const { return allowed_; }
  // Whether a full window has lately been on time. It then grows until the links have a queue.
  bool KeepsQueue(Time now) const { return now < keeps_queue_until_; }

  void SetCluster(const LatencyRange& range, int members);
  // No write is in flight.
  void NoteSilence(Time now);
  void NoteRound(const Round& round, Time now);

 private:
  size_t IdleBytes() const;
  size_t BytesWithin(Duration time, Round round) const;
  size_t BytesForLargeWrites(const Round& round) const;
  void SetBytes(size_t bytes);

  const Duration target_;
  const Duration timeout_;
  const Duration time_per_byte_;  // In the slowest cluster.
  const size_t bytes_max_;
  LatencyRange range_;
  int members_ = 1;
  Duration timed_baseline_ = 0;
  Duration allowed_ = target_;
  size_t bytes_ = kBytesMin;
  Time expires_at_;  // Unless a round needs the window before.
  Time keeps_queue_until_;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_CONGESTION_WINDOW_H_
