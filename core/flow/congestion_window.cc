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

// In sequence, those that a write waits for included.
constexpr int kSyncsPerWrite = 4;

// A cluster is expected to commit at least so much in an election timeout, which is five targets.
constexpr size_t kBytesPerTimeout = 256 * 1024;

// A cluster that commits so many times more in about the same time was not queueing.
constexpr size_t kProofFactor = 4;

size_t LeastInFlight(const CongestionWindow::Round& round) {
  return std::max(CongestionWindow::kBytesMin, round.write_bytes);
}

// Whether all nodes seem to be down to their smallest window, or to a single write.
bool IsNearlyIdle(const CongestionWindow::Round& round) {
  const size_t least = LeastInFlight(round);
  return round.own_bytes < 2 * least &&
         round.other_bytes <=
             std::min(static_cast<size_t>(round.members) * least,
                      kBytesPerTimeout);
}

// In the slowest cluster.
Duration TimePerByte(Duration target) {
  return std::max<Duration>(5 * target / Duration{kBytesPerTimeout}, 1);
}

// Whether the round's bytes alone would take so long in the slowest cluster.
bool MayBeQueue(const CongestionWindow::Round& round, Duration target) {
  const auto bytes = static_cast<Duration>(round.own_bytes + round.other_bytes);
  return round.latency <= bytes * TimePerByte(target);
}

}  // namespace

CongestionWindow::CongestionWindow(Duration target, Duration timeout,
                                   size_t bytes_max)
    : target_(target),
      timeout_(timeout),
      bytes_max_(std::max(bytes_max, kBytesMin)) {}

size_t CongestionWindow::Scaled(const Round& round, double factor_max) const {
  const double factor =
      static_cast<double>(allowed_latency()) /
      static_cast<double>(std::max<Duration>(round.latency, 1));
  return static_cast<size_t>(static_cast<double>(round.own_bytes) *
                             std::min(factor, factor_max));
}

size_t CongestionWindow::BytesInTime(const Round& round) const {
  // The allowed latency is limit enough.
  if (round.latency <= for_syncs_ && for_syncs_ > inferred_) return bytes_max_;
  const Duration limit = timeout_ / 4 * 3;
  const auto at_measured_rate = static_cast<size_t>(
      static_cast<double>(round.own_bytes) * static_cast<double>(limit) /
      static_cast<double>(std::max<Duration>(round.latency, 1)));
  if (round.latency >= limit) return at_measured_rate;
  // With slow disks or distant peers, that rate says little about what more bytes would cost.
  const auto more = static_cast<size_t>((limit - round.latency) /
                                        TimePerByte(target_) / round.members);
  return std::max(at_measured_rate, round.own_bytes + more);
}

void CongestionWindow::AdaptAllowedLatency(const Round& round) {
  const auto twice = [this](Duration idle) {
    return std::max(target_, 2 * idle + target_ / 4);
  };
  const bool is_first = !lowest_.has_value();
  lowest_ = std::min(lowest_.value_or(round.latency), round.latency);
  for_syncs_ = std::min(kSyncsPerWrite * round.sync_time, timeout_ / 10 * 9);
  const bool is_late = round.latency > allowed_latency();
  const bool is_alone = round.other_bytes < kBytesMin;
  const bool may_rise = is_alone || !MayBeQueue(round, target_);
  unqueued_rounds_ =
      may_rise ? std::min(unqueued_rounds_ + 1, kUnqueuedRoundsToRise) : 0;
  const Duration if_idle = twice(round.latency);
  if (if_idle < inferred_ || (is_first && may_rise)) {
    inferred_ = if_idle;
    proof_bytes_.reset();
  } else if (late_rounds_ == kLateRoundsToShrink && is_late &&
             unqueued_rounds_ == kUnqueuedRoundsToRise && IsNearlyIdle(round)) {
    // In a still slower cluster this is a queue too, which must not double.
    inferred_ = is_alone ? if_idle : round.latency * 5 / 4;
    proof_bytes_.reset();
    if (!is_alone) {
      proof_bytes_ = kProofFactor * static_cast<size_t>(round.members + 1) *
                     LeastInFlight(round);
    }
  } else if (is_late) {
    // A lone writer needs two large writes in flight to keep the links busy.
    const Duration transfer =
        is_alone
            ? static_cast<Duration>(round.write_bytes) * TimePerByte(target_)
            : 0;
    inferred_ = std::min(
        inferred_, std::max(inferred_ / 8 * 7, twice(*lowest_ + transfer)));
  } else if (proof_bytes_.has_value() &&
             round.own_bytes + round.other_bytes >= *proof_bytes_) {
    inferred_ = std::min(if_idle, inferred_ * 8 / 5);
    proof_bytes_.reset();
  }
  inferred_ = std::min(inferred_, std::max(timeout_, target_));
}

void CongestionWindow::NoteRound(const Round& round, Time now) {
  AdaptAllowedLatency(round);
  if (round.latency <= allowed_latency()) {
    late_rounds_ = 0;
    Grow(round, now);
  } else {
    late_rounds_ = std::min(late_rounds_ + 1, kLateRoundsToShrink);
    if (late_rounds_ == kLateRoundsToShrink) Shrink(round);
  }
  bytes_ = std::clamp(bytes_, kBytesMin, bytes_max_);
  DISTDB_CHECK(inferred_ >= target_, "the target is always allowed");
}

void CongestionWindow::Grow(const Round& round, Time now) {
  // Small steps must add up until the window fits another write.
  Round used = round;
  if (round.own_bytes + round.write_bytes > bytes_)
    used.own_bytes = std::max(round.own_bytes, bytes_);
  size_t wanted = Scaled(used, /*factor_max=*/2);
  if (!round.is_limited) {
    const size_t share = Scaled(round, /*factor_max=*/2 * round.members) /
                         static_cast<size_t>(round.members);
    wanted = std::max(round.own_bytes, share);
  }
  // The constant makes the windows of competing nodes converge.
  const size_t confirmed = std::min(wanted, BytesInTime(round)) + kBytesMin / 2;
  if (confirmed < bytes_ &&
      now < used_at_ + kUnusedLatencies * allowed_latency())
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
