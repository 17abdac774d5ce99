#include "core/store/clocks.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include "core/base/node_set.h"
#include "core/store/hybrid_clock.h"

namespace distdb {
namespace {

constexpr WallTime kEnd{static_cast<int64_t>(kClocksEnd.value())};

bool IsPossible(WallTime time) { return time >= WallTime(0) && time < kEnd; }

// Sums and differences of such offsets, and of times, are numbers.
bool IsPossibleOffset(Duration ahead) {
  return ahead >= -(int64_t{1} << 61) && ahead < kEnd.value();
}

}  // namespace

void Clocks::SetMembers(NodeSet members) {
  nodes_ = members.size();
  std::erase_if(
      told_, [&](const auto& told) { return !members.Contains(told.first); });
  Order();
}

void Clocks::Tell(Time now, WallTime wall_now) {
  now_ = now;
  const Duration before = std::exchange(
      own_, (IsPossible(wall_now) ? wall_now.value() : 0) - now.value());
  if (jumped_at_ == kNever) {
    jumped_at_ = now;
  } else if (std::abs(own_ - before) > kJumpMin) {
    jumped_at_ = now;
    DropReports();
  }
  if (now - kReportLife > counts_from_) counts_from_ = now - kReportLife;
  if (oldest_ >= counts_from_) return;
  std::erase_if(told_, [this](const auto& told) {
    return told.second.sent_after < counts_from_;
  });
  Order();
}

void Clocks::DropReports() {
  counts_from_ = now_;
  told_.clear();
  Order();
}

bool Clocks::Hear(NodeId peer, WallTime wall_now, Time sent_after) {
  sent_after = std::min(sent_after, now_);
  if (sent_after < counts_from_) return false;
  if (IsPossible(wall_now))
    told_[peer] = {wall_now.value() - now_.value(), sent_after};
  Order();
  return true;
}

std::optional<Duration> Clocks::AheadOfOwn(NodeId peer) const {
  if (!told_.contains(peer)) return std::nullopt;
  return told_.at(peer).ahead - own_;
}

bool Clocks::Order() {
  others_.clear();
  oldest_ = kNever;
  for (const auto& [node, report] : told_) {
    others_.push_back(report.ahead);
    oldest_ = std::min(oldest_, report.sent_after);
  }
  std::sort(others_.begin(), others_.end());
  return IsPossibleOffset(own_) &&
         std::all_of(others_.begin(), others_.end(), IsPossibleOffset);
}

Duration Clocks::At(int i) const {
  // The own clock has its place among the others.
  const auto count = static_cast<int>(others_.size());
  Duration at = own_;
  if (i < count) at = std::min(at, others_[i]);
  if (i > 0) at = std::max(at, others_[i - 1]);
  return at;
}

WallTime Clocks::IntoMiddle(WallTime time) const {
  const Duration now = now_.value();
  return std::clamp(time, WallTime(now + Low()), WallTime(now + High()));
}

WallTime Clocks::Reached() const {
  return WallTime(now_.value() + At(Known() - Majority()));
}

bool Clocks::MajorityAgrees() const {
  for (int i = 0; i + Majority() <= Known(); ++i) {
    if (At(i + Majority() - 1) - At(i) <= kClocksApartMax) return true;
  }
  return false;
}

WallTime Clocks::Now() const {
  const WallTime own = Own();
  if (!HasMiddle()) return own;
  const WallTime middle = IntoMiddle(own);
  return std::abs(own - middle) > kClocksApartMax ? middle : own;
}

Duration Clocks::OffsetOf(NodeId peer) const {
  const auto told = told_.find(peer);
  return told == told_.end() ? 0 : Offset(told->second.ahead);
}

Duration Clocks::Offset(Duration ahead) const {
  const bool is_wide = High() - Low() > kClocksApartMax;
  const Duration offset =
      ahead - (is_wide ? own_ : std::clamp(ahead, Low(), High()));
  return std::abs(offset) > kClocksApartMax ? offset : 0;
}

}  // namespace distdb
