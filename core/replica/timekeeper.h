// Timekeeper: the times that a replica knows, all derived from its events.
//
//   now        The driver's monotonic time, for timeouts.
//   wall_now   The local wall clock, corrected by those of the voters.
//   LogTime    In modes with one log, the time that the leader gives to writes.
//              Keys and leases expire by it.
//
// A node *knows the time* while a majority of the clocks agrees, by recent reports
// (store/clocks.h). Otherwise it grants no TTL, and expires nothing.
//
// In mode ordered each node stamps its own writes, and hours may pass without
// a time in the log. So voters report their log clocks, and a node advances its own to the
// (f + 1)-th largest. It never goes back: a node that was paused reads old reports.

#ifndef DISTDB_CORE_REPLICA_TIMEKEEPER_H_
#define DISTDB_CORE_REPLICA_TIMEKEEPER_H_

#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/event.h"
#include "core/store/clocks.h"
#include "core/store/hybrid_clock.h"
#include "core/store/log_clock.h"
#include "core/store/store.h"

namespace distdb {

// Whether this is Timekeeper::Refusal.
bool IsForUnknownTime(const absl::Status& status);

class Timekeeper {
 public:
  Timekeeper(int nodes, const Store& store) : store_(store), clocks_(nodes) {}

  Time now() const { return now_; }
  WallTime wall_now() const { return clocks_.Now(); }
  const Clocks& clocks() const { return clocks_; }
  bool knows_time() const { return knows_time_; }
  // What a write with a TTL is answered meanwhile. `peers` are the other voters.
  absl::Status Refusal(NodeSet peers) const;
  // Whether recent reports confirm wall_now, or nothing speaks against the own clock.
  bool TrustsWallNow() const {
    return clocks_.HasMiddle() || trusts_own_clock_;
  }
  // After a start or a jump the peers' reports are due within a second. Until then, reads wait for
  // them. It is in the past once a majority has reported.
  Time awaits_reports_until() const { return awaits_reports_until_; }
  // When it came to know the time, not counting the moments in which it awaited reports.
  Time known_since() const { return known_since_; }
  // In mode ordered: how much time its monotonic clock has missed in all, by those of the voters.
  Duration missed() const { return missed_; }
  // In milliseconds since the Unix epoch.
  int64_t LogTime() const;
  // How far the log clock is ahead of the monotonic one.
  Duration LogLead() const { return LogTime() * kMillisecond - now_.value(); }
  // Whether the time is known, and has not stepped forward since LogLead was that.
  bool Confirms(Duration log_lead) const {
    return knows_time_ && LogLead() - log_lead <= kClocksApartMax;
  }
  // How far the log's time is ahead of the wall clocks.
  Duration LogOffset() const { return log_clock_.Offset(clocks_); }

  void Tick(Time now, WallTime wall_now);
  void NotePeerClock(const PeerClock& report, bool has_log_clock);
  // Before that, where peers do not lie. If both clocks of one have leapt, this machine was stopped
  // with its own. It must not form a majority with the reports of peers that have crashed since.
  void CheckForStop(const PeerClock& report);
  void SetVoters(NodeSet voters) { clocks_.SetMembers(voters); }
  // Another machine has this number now.
  void ForgetReport(NodeId voter) { reports_.erase(voter); }

  // --- The mode calls one of these after each Tick and report. ---

  // Without a log.
  void FollowClocks() { knows_time_ = clocks_.MajorityAgrees(); }
  // In mode raft. Returns the time for the next entry, which is the last one that was known.
  WallTime FollowLog();
  // In mode ordered. It returns 0, and so holds all writes back, until 2f + 1 voters have reported
  // since the last jump, of which this node may be one: the stamp also dates the history.
  WallTime FollowVoters(NodeSet voters, int faults, bool is_voter);

  // After an outage the store has keys whose time is long past. Requests wait a moment for
  // the first ticks, or they would read and revive those keys.
  bool AwaitsTicks() const;
  WallTime log_clock() const {
    return WallTime(static_cast<int64_t>(log_clock_.time().value()));
  }
  // After each of those.
  void NoteChanges();
  // Whether anything may go on that has waited for the time, since the last TakeNews.
  bool has_news() const { return has_news_; }
  bool TakeNews() { return std::exchange(has_news_, false); }

  void Fields(auto& archive) {
    archive(now_, clocks_, log_clock_, knows_time_, last_known_,
            trusts_own_clock_, awaits_reports_until_, reports_,
            has_heard_voters_, resumed_at_, held_, has_news_, known_since_,
            lost_at_, uptimes_, jump_, missed_);
  }

 private:
  Timestamp LastWrite() const {
    return Timestamp(static_cast<uint64_t>(store_.time()) * kMillisecond);
  }
  void NoteMiddle();
  // How much that monotonic clock has gained on the own one, since its last report.
  Duration TakeUptimeGain(NodeId voter, Duration uptime);
  void NoteUptime(NodeId voter, Duration uptime);
  // For the entries of a log that has never had a time. 0 while reports are due.
  WallTime Beginning() const;

  const Store& store_;
  Time now_;
  Clocks clocks_;
  LogClock log_clock_;
  bool knows_time_ = false;
  WallTime last_known_;
  bool trusts_own_clock_ = true;
  Time awaits_reports_until_;
  std::map<NodeId, std::pair<Timestamp, Time>>
      reports_;  // Log clocks, and when they came.
  bool has_heard_voters_ = false;
  // When this node began to follow the voters, or last heard one after a silence.
  Time resumed_at_ = kNever;
  uint8_t held_ = 0;  // The conditions of the last NoteChanges.
  bool has_news_ = false;
  Time known_since_;
  Time lost_at_ = kNever;  // When it last ceased to know the time.
  // How far each voter's monotonic clock was ahead of the own one.
  std::map<NodeId, Duration> uptimes_;
  Duration jump_ =
      0;  // The part of the wall clock's last jump forward that may still be missed.
  Duration missed_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_TIMEKEEPER_H_
