// Reclaimer: keeps the budget (budget.h) of a replica's log current, and frees the disk space of
// deleted data, also when no writes arrive.
//
// Once a second it has the log look for segments to clean, and decides whether the replica should
// write a snapshot, or drop what it retains for lagging members.

#ifndef DISTDB_CORE_SPACE_RECLAIMER_H_
#define DISTDB_CORE_SPACE_RECLAIMER_H_

#include <cstdint>
#include <optional>

#include "core/base/types.h"
#include "core/event.h"
#include "core/log/segmented_log.h"
#include "core/replica.h"
#include "core/space/budget.h"

namespace distdb::space {

class Reclaimer {
 public:
  // Both outlive it.
  Reclaimer(const Replica* replica, SegmentedLog* log);

  // As of the last Poll or RoomForWrite.
  const Budget& budget() const { return budget_; }
  // What the log's next write must leave. Without records it only copies values.
  SegmentedLog::Room RoomForWrite(bool has_records);

  // To be called after the replica's steps and the log's writes, and by NextDeadline. The replica
  // must be given the result. `is_refused`: the disk has refused the last records.
  std::optional<Reclaim> Poll(Time now, bool is_refused);
  Time NextDeadline() const { return due_at_; }
  // The peer may no longer need an older snapshot.
  void NotePeerUp() { pause_ = kPauseMin; }

 private:
  static constexpr Duration kPauseMin = kSecond;

  // A request for a snapshot, with what made it worthwhile.
  struct Asked {
    Time at;
    uint64_t snapshot_bytes = 0;
    uint64_t freeable_bytes = 0;  // Of retired segments.
    bool is_short = false;
  };

  void Update();
  Reclaim::Need TellShort(Time now, bool is_out);
  uint64_t DataBytes() const;
  // Most data is gone, so a state transfer costs a lagging member less than the log would.
  bool HasShrunk() const;
  // Of the segments that are not retired, which a restart reads.
  uint64_t RecentBytes() const;
  // For reasons other than a lack of room.
  bool WantsSnapshot() const;
  bool AsksNow(Time now, bool is_short);

  const Replica& replica_;
  SegmentedLog& log_;
  Budget budget_;
  uint64_t snapshot_bytes_ = 0;
  Time due_at_;
  uint64_t position_ = 0;   // Of the log, at the last review.
  bool has_freed_ = false;  // Since the last snapshot, or request for one.
  // At the last Poll.
  uint64_t log_bytes_ = 0;
  bool was_wanted_ = false;
  bool has_told_out_ = false;
  bool was_writing_ = false;
  // When a snapshot was last under way, or else the first Poll: an election should not come
  // between the records of one.
  Time writing_at_ = kNever;
  Time stuck_since_ = kNever;
  // Between snapshots. It doubles while these free nothing, as when a peer needs an older one.
  Duration pause_ = kPauseMin;
  Asked asked_;
  Time followed_at_ =
      kNever;  // When the log had followed the present shrinking.
  uint64_t peak_data_bytes_ =
      0;  // Since the log has last followed a shrinking.
};

}  // namespace distdb::space

#endif  // DISTDB_CORE_SPACE_RECLAIMER_H_
