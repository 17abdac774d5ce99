#include "core/flow/congestion_window.h"

#include <algorithm>
#include <cstddef>

#include "core/base/types.h"

namespace distdb::flow {
namespace {

// An unused window is given up after so many allowed latencies: other nodes may need the capacity.
constexpr int kUnusedLatencies = 10;
// Mode ordered expects so much of a leader in an election timeout (core/ordered/pace.h).
constexpr Duration kBytesPerTimeout = 256 * 1024;

// What the round's rate delivers in that time, up to `factor_max` times its bytes.
size_t Scaled(const CongestionWindow::Round& round, Duration time,
              double factor_max) {
  const double factor =
      static_cast<double>(time) /
      static_cast<double>(std::max<Duration>(round.latency, 1));
  return static_cast<size_t>(static_cast<double>(round.own_bytes) *
                             std::min(factor, factor_max));
}

}  // namespace

// In mode ordered, a node broadcasts a write that has taken half an election timeout. In any mode a
// longer queue overflows the network's buffers, and heartbeats then wait for TCP's retransmissions.
CongestionWindow::CongestionWindow(Duration election_timeout,
                                   Duration request_timeout, size_t bytes_max)
    : target_(election_timeout / 5),
      timeout_(request_timeout),
      time_per_byte_(
          std::max<Duration>(election_timeout / kBytesPerTimeout, 1)),
      bytes_max_(std::max(bytes_max, kBytesMin)) {}

Duration CongestionWindow::baseline() const {
  return std::clamp(timed_baseline_, range_.least, range_.most);
}

void CongestionWindow::SetCluster(const LatencyRange& range, int members) {
  members_ = std::max(members, 1);
  range_ = range;
  const Duration latency = baseline();
  // A queue must not make writes time out, so it gets half of what the baseline leaves.
  const Duration most = std::min((latency + timeout_) / 2, timeout_);
  // The baseline lacks the time that each hop takes for the bytes of a round.
  const Duration hops = std::min(latency, target_);
  allowed_ = std::max(target_, std::min(2 * latency + hops, most));
}

// A burst usually reaches all nodes at once, so they share the target.
size_t CongestionWindow::IdleBytes() const {
  const Duration time =
      std::clamp(2 * baseline(), target_ / members_, allowed_);
  return static_cast<size_t>(time / time_per_byte_);
}

// Further writes add only to the part of the latency that exceeds the baseline.
size_t CongestionWindow::BytesWithin(Duration time, Round round) const {
  round.latency -= baseline();
  return Scaled(round, std::max<Duration>(time - baseline(), 0),
                /*factor_max=*/2);
}

// With one write in flight, each hop would wait for the whole of it, and leave the others idle.
size_t CongestionWindow::BytesForLargeWrites(const Round& round) const {
  const Duration transfer =
      static_cast<Duration>(round.write_bytes) * time_per_byte_;
  // Every node may have one write in flight, so one that writes alone may have another's too.
  const Duration most = round.other_bytes == 0
                            ? timeout_ / 2
                            : std::min(allowed_ + transfer, timeout_ / 2);
  return std::min(2 * round.write_bytes,
                  BytesWithin(std::max(allowed_, most), round));
}

void CongestionWindow::SetBytes(size_t bytes) {
  bytes_ = std::clamp(bytes, kBytesMin, bytes_max_);
}

void CongestionWindow::NoteSilence(Time now) {
  SetBytes(std::max(IdleBytes(), now < expires_at_ ? bytes_ : 0));
}

void CongestionWindow::NoteRound(const Round& round, Time now) {
  const bool is_late = round.latency > allowed_;
  // A write that finds a sync in progress takes twice as long as the quickest.
  timed_baseline_ = std::min(timed_baseline_, 2 * round.latency);
  size_t wanted = BytesForLargeWrites(round);
  if (is_late) {
    // A node that allows less latency than the others would be crowded out. These shares add up to
    // less than the whole, so all windows shrink while all nodes are late.
    const size_t share = round.other_bytes / static_cast<size_t>(members_ + 1);
    wanted = std::max(wanted, share);
    if (round.own_bytes <= std::max(wanted, kBytesMin) + round.write_bytes)
      timed_baseline_ = round.latency;
    wanted = std::max(
        wanted, std::min(bytes_, Scaled(round, allowed_, /*factor_max=*/0.8)));
  } else {
    // A round fills its window only with whole writes, so a smaller step would be none.
    const size_t one_more = std::min(round.own_bytes + round.write_bytes,
                                     BytesWithin(allowed_, round));
    const size_t scaled = Scaled(round, allowed_, /*factor_max=*/2);
    // The constant makes the windows of competing nodes converge.
    wanted = std::max(wanted, std::max(scaled, one_more) + kBytesMin / 2);
    if (round.is_limited) {
      keeps_queue_until_ = now + kUnusedLatencies * allowed_;
    } else {
      NoteSilence(now);
    }
    if (!round.is_limited && wanted <= bytes_) return;
    wanted = std::max(wanted, bytes_);
  }
  SetBytes(wanted);
  expires_at_ = now + kUnusedLatencies * allowed_;
}

}  // namespace distdb::flow
