// CongestionWindow: how many bytes of its clients' writes a node may have in flight.
//
// It is delay-based, so it needs no knowledge of whether links, disks or processors are the
// bottleneck. The caller times one write after another, and each is a *round*. After a timely round
// the window grows to what the measured rate delivers within the allowed latency, and at most
// doubles. After two late rounds in a row it shrinks likewise. A single one may be a hiccup.
// It never grows so far that writes would come close to their timeout, unless the latency is
// mostly not due to their bytes.
//
// A burst reaches all nodes at once. So unless writes have waited for it, a window exceeds what the
// round has used only up to the node's share of that rate.
//
// The allowed latency is the target, or about twice the idle cluster's latency if that is more.
// Any quick round lowers it. It rises only if writes are repeatedly late although all nodes
// together have next to nothing in flight. Otherwise each node would take the others' queue for the
// idle latency. If others write, even that little may be a queue. The allowed latency then rises
// only by a quarter, until several times as many bytes have committed within it. A view change can
// cause such a rise too, and under overload no quick round follows. So each late round takes back
// a part of the rise, down to twice the lowest latency that this node has seen.
//
// A slow local disk needs no such inference: a write is always allowed four of its syncs.
//
// A node whose writes take longer than the others' would be crowded out. So a window never shrinks
// below the node's share of what the whole cluster has committed in the round.

#ifndef DISTDB_CORE_FLOW_CONGESTION_WINDOW_H_
#define DISTDB_CORE_FLOW_CONGESTION_WINDOW_H_

#include <algorithm>
#include <cstddef>
#include <optional>

#include "core/types.h"

namespace distdb::flow {

class CongestionWindow {
 public:
  static constexpr size_t kBytesMin = 4 * 1024;

  struct Round {
    Duration latency = 0;    // Of the timed write.
    size_t write_bytes = 0;  // Its size.
    size_t own_bytes =
        0;  // Of this node's writes that were answered, it included.
    size_t other_bytes = 0;  // Of other nodes' writes that were applied.
    int members = 1;
    bool is_limited = false;  // Writes have waited for the window.
    // What a local sync takes, however little it writes.
    Duration sync_time = 0;
  };

  CongestionWindow(Duration target, Duration timeout, size_t bytes_max);

  size_t bytes() const { return bytes_; }
  Duration allowed_latency() const { return std::max(inferred_, for_syncs_); }

  void NoteRound(const Round& round, Time now);

 private:
  // What the round's rate delivers within the allowed latency, up to `factor_max` times its bytes.
  size_t Scaled(const Round& round, double factor_max) const;
  // The most bytes with which writes would stay well within their timeout.
  size_t BytesInTime(const Round& round) const;
  void AdaptAllowedLatency(const Round& round);
  void Grow(const Round& round, Time now);
  void Shrink(const Round& round);

  const Duration target_;
  const Duration timeout_;
  const size_t bytes_max_;
  size_t bytes_ = kBytesMin;
  // The allowed latency is the larger of what the rounds and the local syncs suggest.
  Duration inferred_ = target_;
  Duration for_syncs_ = 0;
  std::optional<Duration> lowest_;  // Of all rounds.
  int late_rounds_ = 0;             // In a row.
  // In a row, with too few bytes to explain their latency.
  int unqueued_rounds_ = 0;
  // A timely round with so many bytes shows that the last rise was not due to a queue.
  std::optional<size_t> proof_bytes_;
  Time used_at_;  // When a round last confirmed the whole window.
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_CONGESTION_WINDOW_H_
