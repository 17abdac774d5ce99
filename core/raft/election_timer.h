// ElectionTimer: when a node that is not the leader starts an election.
//
// The timeout is randomized, and adapts to the network in two ways. It doubles
// with each failed campaign, until a leader is heard. And it doubles when a leader
// that was given up turns out to be alive, or to have had a follower after all when
// it stepped down; that decays by one step a minute.
//
// When an election is known to be needed, the timer *hurries*: the next few
// attempts wait only about a heartbeat interval.

#ifndef DISTDB_CORE_RAFT_ELECTION_TIMER_H_
#define DISTDB_CORE_RAFT_ELECTION_TIMER_H_

#include <algorithm>
#include <cstdint>

#include "core/base/types.h"
#include "core/consensus/index.h"
#include "core/raft/node_state.h"

namespace distdb::raft {

class ElectionTimer {
 public:
  explicit ElectionTimer(const NodeState& node) : node_(node) {}

  Time deadline() const { return deadline_; }
  bool is_hurrying() const { return hurried_attempts_ > 0; }
  bool has_failed() const { return failures_ > 0; }
  // How long a leader may be silent.
  Duration LeaderTimeout() const;
  // The same with the backoff for failed campaigns, starting from `least` or more.
  Duration ElectionTimeout(Duration least = 0) const;
  // The timeout of the last campaign. Its winner gives followers as long to answer.
  Duration campaign_timeout() const { return campaign_timeout_; }

  // Each of these waits for a random time between `wait` and twice that.
  void Restart(Duration wait) { deadline_ = RandomDeadline(wait); }
  void Postpone(Duration wait) {
    deadline_ = std::max(deadline_, RandomDeadline(wait));
  }
  void Hurry(Duration wait);
  void UseHurriedAttempt();
  // `round_trip` is what the pre-vote has taken.
  void StartCampaign(Duration round_trip);
  // The vote has taken this long.
  void ShortenCampaign(Duration round_trip);
  void NotePause(Time now) { deadline_ = node_.AfterPause(deadline_, now); }

  void NoteFailure() { failures_ = std::min(failures_ + 1, kFailuresMax); }
  void BackOffTo(Duration timeout);
  void NoteVictory() { failures_ = 0; }
  void NoteLeaderFollowed() { failures_ = hurried_attempts_ = 0; }
  void NoteLeaderGivenUp() { given_up_term_ = node_.term(); }
  // A message has arrived from the leader of `term`, or an answer to it. The term may be over.
  void NoteLeaderAlive(Term term);

  void Fields(auto& archive) {
    archive(deadline_, draws_, hurried_attempts_, failures_, campaign_timeout_,
            given_up_term_, false_alarms_, false_alarms_changed_at_);
    if constexpr (requires { archive.Fail(); }) {
      if (failures_ > kFailuresMax || false_alarms_ > kFalseAlarmsMax) {
        archive.Fail();
      }
    }
  }

  // No backoff goes beyond this.
  static constexpr Duration kTimeoutMax = 4 * kSecond;

 private:
  static constexpr uint32_t kFailuresMax = 6;
  static constexpr uint32_t kFalseAlarmsMax = 12;

  Time RandomDeadline(Duration wait);

  const NodeState& node_;
  Time deadline_ = kNever;
  uint64_t draws_ = 0;
  uint32_t hurried_attempts_ = 0;
  uint32_t failures_ = 0;
  Duration campaign_timeout_ = 0;
  Term given_up_term_ = 0;
  uint32_t false_alarms_ = 0;
  Time false_alarms_changed_at_;
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_ELECTION_TIMER_H_
