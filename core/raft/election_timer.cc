#include "core/raft/election_timer.h"

#include <algorithm>
#include <cstdint>

#include "core/base/check.h"
#include "core/base/mix.h"

namespace distdb::raft {
namespace {

constexpr uint32_t kHurriedAttempts = 4;
constexpr int kRoundTripsPerCampaign = 4;
constexpr Duration kFalseAlarmDecay = 60 * kSecond;

Duration Doubled(Duration timeout, uint32_t times) {
  return std::min(timeout << times,
                  std::max(timeout, ElectionTimer::kTimeoutMax));
}

}  // namespace

Time ElectionTimer::RandomDeadline(Duration wait) {
  DISTDB_CHECK(wait > 0, "a timeout is positive");
  // It differs between nodes and between calls, and is still deterministic.
  const uint64_t number = Mix64(Mix64(node_.self().value() + 1) + ++draws_);
  return node_.now + wait +
         static_cast<Duration>(number % static_cast<uint64_t>(wait));
}

Duration ElectionTimer::LeaderTimeout() const {
  return Doubled(node_.config.raft.election_timeout, false_alarms_);
}

Duration ElectionTimer::ElectionTimeout(Duration least) const {
  return Doubled(std::max(LeaderTimeout(), least), failures_);
}

void ElectionTimer::Hurry(Duration wait) {
  hurried_attempts_ = kHurriedAttempts;
  deadline_ = std::min(deadline_, RandomDeadline(wait));
}

void ElectionTimer::UseHurriedAttempt() {
  DISTDB_CHECK(is_hurrying(), "hurried attempts are limited");
  --hurried_attempts_;
  Restart(node_.config.raft.heartbeat_interval);
}

void ElectionTimer::StartCampaign(Duration round_trip) {
  const Duration least = kRoundTripsPerCampaign * round_trip;
  campaign_timeout_ = ElectionTimeout(least);
  Restart(is_hurrying() ? std::max(least, node_.config.raft.heartbeat_interval)
                        : campaign_timeout_);
}

void ElectionTimer::ShortenCampaign(Duration round_trip) {
  const Duration timeout = ElectionTimeout(kRoundTripsPerCampaign * round_trip);
  if (timeout >= campaign_timeout_) return;
  campaign_timeout_ = timeout;
  deadline_ = std::min(deadline_, RandomDeadline(timeout));
}

void ElectionTimer::BackOffTo(Duration timeout) {
  while (ElectionTimeout() < timeout && failures_ < kFailuresMax) ++failures_;
}

void ElectionTimer::NoteLeaderAlive(Term term) {
  if (given_up_term_ != 0 && term <= given_up_term_) {
    given_up_term_ = 0;
    false_alarms_ = std::min(false_alarms_ + 1, kFalseAlarmsMax);
    false_alarms_changed_at_ = node_.now;
  } else if (false_alarms_ > 0 &&
             node_.now - false_alarms_changed_at_ >= kFalseAlarmDecay) {
    --false_alarms_;
    false_alarms_changed_at_ = node_.now;
  }
}

}  // namespace distdb::raft
