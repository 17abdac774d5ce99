// SnapshotPace: when a replica writes a snapshot of itself into its log.
//
//   pace.Count(record)       each record that is appended or has survived
//   pace.Begin(), End()      around a snapshot; what Count hears of its kinds
//                            between them is its size
//   pace.GiveUp()            in place of End(): it will never be complete
//   pace.Want()              one is due, however little was written
//   pace.Refused(under_way)  the disk is full
//
// A snapshot is due when the log since the last one's beginning takes
// `log_bytes`, and as much as that snapshot: so snapshots are at most half of
// what is written.
//
// A store with an MVCC history holds on to what is overwritten, so a snapshot may free nothing.
// There it also waits until it frees half of its own size, unless a member lags: only a snapshot
// frees the entries that are kept in memory for that one. Nor does a large *index* wait, which only
// names the long values: a restart loads it much faster than it replays the writes.
//
// On a full disk, one is due as soon as it frees a fair part of what it takes. It is then *urgent*,
// and so is one that is wanted or under way: the replica takes on nothing new until it is complete,
// so that the room which the driver has kept for it suffices. Where little would be freed, writing
// one again and again would help nobody.
//
// What was given up, or cut off by a crash, stays in the log until one is
// complete. Once another one has begun behind it, it counts as log.

#ifndef DISTDB_CORE_SNAPSHOT_SNAPSHOT_PACE_H_
#define DISTDB_CORE_SNAPSHOT_SNAPSHOT_PACE_H_

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/log/index_record.h"
#include "core/protocol/record.h"

namespace distdb {

class SnapshotPace {
 public:
  explicit SnapshotPace(size_t log_bytes) : log_bytes_max_(log_bytes) {}

  void Count(const Record& record) {
    const size_t bytes = kRecordBytes + record.payload.size() +
                         kValueLocationBytes * record.payload.values().size();
    (IsOfSnapshot(record.kind) ? bytes_ : log_bytes_) += bytes;
  }
  // The same for a record that has survived, in order.
  void Recover(const Record& record) {
    if (record.kind == RecordKind::kValues) return;
    if (record.kind == RecordKind::kSnapshotBegin) LeaveBehind();
    Count(record);
    if (record.kind == RecordKind::kSnapshotEnd) Complete();
  }

  static constexpr size_t kLargeIndexBytes = 32 * 1024 * 1024;
  // `bytes`: the most that a snapshot of such a store would take now.
  void NoteState(size_t bytes, bool member_lags, bool is_index = false) {
    state_bytes_ = bytes;
    is_needed_ = member_lags || (is_index && bytes >= kLargeIndexBytes);
  }
  bool is_worthwhile() const { return is_needed_ || Frees(state_bytes_ / 2); }
  bool is_due() const {
    return urgent_ || wanted_ ||
           (log_bytes_ + void_bytes_ >= due_bytes() && is_worthwhile());
  }
  bool is_overdue() const {
    return urgent_ || wanted_ ||
           (log_bytes_ + void_bytes_ >= 4 * due_bytes() && Frees(state_bytes_));
  }
  size_t due_bytes() const { return std::max(log_bytes_max_, last_bytes_); }
  void Begin() {
    before_ = log_bytes_;
    log_bytes_ = 0;
    LeaveBehind();
    wanted_ = false;
  }
  void GiveUp() {
    log_bytes_ += before_;
    before_ = 0;
  }
  void Want(bool is_urgent = false) {
    wanted_ = true;
    urgent_ |= is_urgent;
  }
  void End() {
    Complete();
    before_ = 0;
    urgent_ = false;
  }

  void Refused(bool under_way) {
    const size_t least = std::min(log_bytes_max_ / 16, kWorthBytes);
    const size_t worth = std::max(least, last_bytes_ / 4);
    // Small keys take more room in a snapshot than in the log.
    if (under_way || wanted_ || (log_bytes_ + void_bytes_ >= worth && Frees(0)))
      urgent_ = true;
  }
  bool urgent() const { return urgent_; }

  // What the snapshot under way has taken.
  size_t bytes() const { return bytes_; }

  // See fields.h.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(bytes_, last_bytes_, void_bytes_, before_, log_bytes_, urgent_,
            wanted_, state_bytes_, is_needed_);
  }

 private:
  // What a record takes in the log beside its payload, about.
  static constexpr size_t kRecordBytes = 64;
  // So much log is worth a snapshot of a small store, however small the disk
  // is beside log_bytes.
  static constexpr size_t kWorthBytes = 1024 * 1024;

  bool Frees(size_t bytes) const {
    return last_bytes_ + log_bytes_ + void_bytes_ >= state_bytes_ + bytes;
  }
  // Another one begins behind the one that was not completed, if any.
  void LeaveBehind() { void_bytes_ += std::exchange(bytes_, 0); }
  void Complete() {
    last_bytes_ = std::exchange(bytes_, 0);
    void_bytes_ = 0;
  }

  size_t log_bytes_max_;
  size_t bytes_ = 0;
  size_t last_bytes_ = 0;  // Of the last one that is complete.
  size_t void_bytes_ = 0;  // Of those since then that others have begun behind.
  size_t before_ = 0;      // Of the log before the one under way.
  size_t log_bytes_ = 0;   // Appended since the last one began.
  size_t state_bytes_ = 0;  // 0: the store has no history.
  bool is_needed_ = false;  // However little it frees.
  bool urgent_ = false;
  bool wanted_ = false;
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_SNAPSHOT_PACE_H_
