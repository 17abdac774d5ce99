#include "core/replica/expiry_voter.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/knob.h"
#include "core/replica/protocol.h"

namespace distdb {

void ExpiryVoter::NoteChanged(const std::vector<int64_t>& leases) {
  if (!configuration_.has_value()) return;
  for (const int64_t id : leases)
    timers_.Restart(id, store_.leases()->Find(id), time_.now(),
                    time_.LogTime());
}

Time ExpiryVoter::ClockDueAt() const {
  const int64_t own =
      store_.voter_clocks().Of(self_, configuration_.value_or(0));
  int64_t due = store_.next_expiry();
  // It has done its part, unless there are more expired keys than one entry removes.
  if (due <= own && due > store_.time()) due = kNoExpiry;
  // The history ages by the store's time.
  const KeyHistory* const history = store_.history();
  if (history != nullptr &&
      (history->marks().empty() ||
       history->marks().back().revision < history->now())) {
    due = std::min(due, own + KeyHistory::kMinute);
  }
  if (due == kNoExpiry) return kNever;
  // The log clock may step forward meanwhile.
  return time_.now() +
         std::clamp<int64_t>(due - time_.LogTime(), 0, KeyHistory::kMinute) *
             kMillisecond;
}

bool ExpiryVoter::NeedsVote(int64_t lease, uint64_t renewal) const {
  const Lease* const found =
      store_.leases() == nullptr ? nullptr : store_.leases()->Find(lease);
  return found != nullptr && found->renewal == renewal &&
         (!found->votes.Contains(self_) ||
          store_.voter_clocks().configuration != configuration_);
}

void ExpiryVoter::Enter(Phase phase) {
  const Time now = time_.now();
  // Renewals have been held up for as long, and perhaps since before anything was due.
  const Duration election_timeout = quiet_time_ / 2;
  if (phase_ != Phase::kIdle &&
      now - since_ > std::min(election_timeout, LeaseTimers::kGrace))
    grace_until_ = now + LeaseTimers::kGrace;
  phase_ = phase;
  since_ = now;
}

void ExpiryVoter::Propose(Effects& effects) {
  DISTDB_CHECK(phase_ == Phase::kBarrier, "a tick follows its barrier");
  Enter(Phase::kProposed);
  std::erase_if(tick_.leases, [this](const auto& each) {
    return !NeedsVote(each.first, each.second) ||
           (time_.now() < grace_until_ &&
            timers_.Postpone(each.first, grace_until_));
  });
  Payload batch(TickBatch(
      Timestamp(static_cast<uint64_t>(clock_) * kMillisecond), tick_));
  const InstanceId id = replicator_.ProposeTick(batch, effects);
  seq_ = id.seq;
  effects.proposed.push_back({id, std::move(batch)});
}

void ExpiryVoter::Poll(int faults, Effects& effects) {
  const Members& members = *replicator_.AppliedMembers();
  const Time now = time_.now();
  deadline_ = time_.AwaitsTicks() ? now + 2 * kInterval : kNever;

  if (const Duration missed =
          time_.missed() - std::exchange(missed_, time_.missed());
      missed > 0)
    timers_.NoteMissed(missed);
  if (!time_.knows_time() || AwaitsUpgrade(config_, replicator_)) return;
  // A reconfiguration drops all votes, and may leave gaps in the writes that are held.
  if (std::exchange(configuration_, members.number) != members.number) {
    timers_.Rebuild(store_.leases(), now, time_.LogTime());
    if (phase_ == Phase::kBarrier) Enter(Phase::kIdle);
    not_before_ = now + quiet_time_;
  }
  // The others keep timers only to report them.
  if (!members.voters.Contains(self_)) return;
  const bool is_time_new =
      std::exchange(known_since_, time_.known_since()) != time_.known_since();
  const Leadership view = replicator_.Leads().value_or(Leadership());
  if (std::exchange(view_, view.term) != view.term ||
      !view.leader.has_value() || is_time_new)
    grace_until_ = now + LeaseTimers::kGrace;

  if (phase_ == Phase::kBarrier && replicator_.MayTick()) {
    tick_.quorum = faults + 1;
    Propose(effects);
  }
  if (phase_ == Phase::kProposed && replicator_.Watermark(self_) >= seq_) {
    Enter(Phase::kIdle);
    for (const auto& [lease, renewal] : tick_.leases) {
      if (NeedsVote(lease, renewal)) timers_.Requeue(lease);
    }
  }
  if (phase_ != Phase::kIdle) return;

  const Time due =
      std::max(not_before_, std::min(timers_.NextDue(), ClockDueAt()));
  if (due > now) {
    deadline_ = std::min(deadline_, due);
    return;
  }
  clock_ = time_.LogTime();
  tick_.leases =
      timers_.TakeDue(now, Lowered(Knob::kTickLeases, kTickLeasesMax));
  not_before_ = now + kInterval;
  Enter(Phase::kBarrier);
  replicator_.BeginBarrier();
}

}  // namespace distdb
