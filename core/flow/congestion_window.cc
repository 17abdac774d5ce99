#include "core/flow/congestion_window.h"

#include <algorithm>
#include <cstddef>

#include "core/check.h"
#include "core/types.h"

namespace distdb::flow {
namespace {

// An unused window is given up after so many allowed latencies: other nodes may need the capacity.
constexpr int kUnusedLatencies = 10;
constexpr int kLateRoundsToShrink = 2;
// Writes commit in groups, so a single round may miss most of the queue that it has waited for.
constexpr int kUnqueuedRoundsToRise = 3;

// A cluster is expected to commit at least so much in an election timeout, which is five targets.
constexpr size_t kBytesPerTimeout = 256 * 1024;

// Whether all nodes seem to be down to their smallest window, or to a single write.
bool IsNearlyIdle(const CongestionWindow::Round& round) {
  const size_t least = std::max(CongestionWindow::kBytesMin, round.write_bytes);
  return round.own_bytes < 2 * least &&
         round.other_bytes <=
             std::min(static_cast<size_t>(round.members) * least,
                      kBytesPerTimeout);
}

// Whether the round's bytes alone would take so long in the slowest cluster.
bool MayBeQueue(const CongestionWindow::Round& round, Duration target) {
  const auto bytes = static_cast<Duration>(round.own_bytes + round.other_bytes);
  return round.latency <= bytes * (5 * target / Duration{kBytesPerTimeout});
}

}  // namespace

CongestionWindow::CongestionWindow(Duration target, Duration timeout,
                                   size_t bytes_max)
    : target_(target),
      timeout_(timeout),
      bytes_max_(std::max(bytes_max, kBytesMin)) {}

size_t CongestionWindow::Scaled(const Round& round, double factor_max) const {
  const double factor =
      static_cast<double>(allowed_) /
      static_cast<double>(std::max<Duration>(round.latency, 1));
  return static_cast<size_t>(static_cast<double>(round.own_bytes) *
                             std::min(factor, factor_max));
}

void CongestionWindow::NoteRound(const Round& round, Time now) {
  const Duration if_idle = std::max(target_, 2 * round.latency + target_ / 4);
  const bool is_alone = round.other_bytes < kBytesMin;
  const bool may_rise = is_alone || !MayBeQueue(round, target_);
  unqueued_rounds_ =
      may_rise ? std::min(unqueued_rounds_ + 1, kUnqueuedRoundsToRise) : 0;
  if (if_idle < allowed_ || (!has_measured_ && may_rise)) {
    allowed_ = if_idle;
  } else if (late_rounds_ == kLateRoundsToShrink && round.latency > allowed_ &&
             unqueued_rounds_ == kUnqueuedRoundsToRise && IsNearlyIdle(round)) {
    // In a still slower cluster this is a queue too, which must not double.
    allowed_ = is_alone ? if_idle : round.latency * 5 / 4;
  }
  has_measured_ = true;
  if (round.latency <= allowed_) {
    late_rounds_ = 0;
    Grow(round, now);
  } else {
    late_rounds_ = std::min(late_rounds_ + 1, kLateRoundsToShrink);
    if (late_rounds_ == kLateRoundsToShrink) Shrink(round);
  }
  bytes_ = std::clamp(bytes_, kBytesMin, bytes_max_);
  DISTDB_CHECK(allowed_ >= target_, "the target is always allowed");
}

void CongestionWindow::Grow(const Round& round, Time now) {
  // Small steps must add up until the window fits another write.
  Round used = round;
  if (round.own_bytes + round.write_bytes > bytes_)
    used.own_bytes = std::max(round.own_bytes, bytes_);
  const double in_time =
      0.75 * static_cast<double>(timeout_) /
      static_cast<double>(std::max<Duration>(round.latency, 1)) *
      static_cast<double>(round.own_bytes);
  size_t wanted = Scaled(used, /*factor_max=*/2);
  if (!round.is_limited) {
    const size_t share = Scaled(round, /*factor_max=*/2 * round.members) /
                         static_cast<size_t>(round.members);
    wanted = std::max(round.own_bytes, share);
  }
  const auto scaled = static_cast<double>(wanted);
  // The constant makes the windows of competing nodes converge.
  const size_t confirmed =
      static_cast<size_t>(std::min(scaled, in_time)) + kBytesMin / 2;
  if (confirmed < bytes_ && now < used_at_ + kUnusedLatencies * allowed_)
    return;
  bytes_ = confirmed;
  used_at_ = now;
}

void CongestionWindow::Shrink(const Round& round) {
  // These shares add up to less than the whole, so all windows shrink while all nodes are late.
  const size_t share =
      round.other_bytes / static_cast<size_t>(round.members + 1);
  bytes_ = std::max(share, std::min(bytes_, Scaled(round, /*factor_max=*/0.8)));
}

}  // namespace distdb::flow
