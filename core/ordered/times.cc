#include "core/ordered/times.h"

#include <algorithm>
#include <utility>

namespace distdb::ordered {

void Times::Tick(Time now) {
  const Duration passed = now - std::exchange(now_, now);
  if (steady_ == WallTime(0)) steady_ = time_;
  const WallTime ran = std::max(steady_ + (passed + passed / 100), latest_);
  if (time_ > ran + kAheadMax && now >= may_jump_at_) {
    may_jump_at_ = now + 600 * kSecond;
    steady_ = time_;
    return;
  }
  // What is decided was within the bound of a correct node.
  steady_ = std::clamp(ran, time_ + -kAheadMax, time_);
}

WallTime Times::Bound() const { return std::max(steady_, latest_) + kAheadMax; }

void Times::NoteFirstExpiry(int64_t milliseconds) {
  // What is further away is looked at again before then.
  constexpr int64_t kFarMs = 3'600'000;
  const int64_t now_ms = time_.value() / kMillisecond;
  const bool is_near = now_ms != 0 && milliseconds < now_ms + kFarMs;
  expires_at_ =
      is_near ? now_ + (std::max(milliseconds, now_ms - kFarMs) - now_ms) *
                           kMillisecond
              : kNever;
  // The log's time may have stepped forward just now.
  due_since_ = expires_at_ <= now_ ? std::min(due_since_, now_) : kNever;
  if (due_since_ != kNever) expires_at_ = std::max(expires_at_, due_since_);
}

Time Times::OverdueAt(Time begun_at) const {
  if (expires_at_ == kNever) return kNever;
  return std::max(expires_at_, begun_at) + kOverdueMax;
}

}  // namespace distdb::ordered
