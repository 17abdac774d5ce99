// LogReserve: room on the disk that a log keeps for the next snapshot, so that
// a node whose disk is full can still write the one that lets it cut its log.
//
//   DIR/log.reserve   a file that is only there for the room that it takes
//
// Nothing in it is read, so that it needs no sync, and what a crash leaves of
// it is taken over. Where the system cannot set room aside (File::Reserve), it
// is of no use, and does no harm.
//
// Other writes may *borrow* a few segments of it, so that deletes and cleaning still fit on a full
// disk. An *overdraft* goes beyond those, and takes room that the snapshot may need.
//
// Not thread-safe.

#ifndef DISTDB_CORE_LOG_LOG_RESERVE_H_
#define DISTDB_CORE_LOG_LOG_RESERVE_H_

#include <cstdint>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/log/directory.h"

namespace distdb {

inline constexpr char kReserveName[] = "log.reserve";

class LogReserve {
 public:
  // For a log with many values, beyond the room for a snapshot.
  static constexpr uint64_t kBorrowedSegments = 3;

  // What is kept for a snapshot.
  struct Room {
    uint64_t snapshot_bytes = 0;  // So much it takes at most; 0: keep nothing.
    bool give_up = false;         // It is needed now.
    bool may_borrow = false;
  };
  // The log's next write.
  struct Demand {
    Room room;
    bool is_small = false;
    bool has_records = false;  // Otherwise it only copies values.
    bool is_cleaning = false;
    bool has_many_values = false;
  };

  // `directory` outlives it.
  LogReserve(Directory* directory, uint64_t segment_bytes)
      : directory_(directory), segment_bytes_(segment_bytes) {}

  // Takes over the file of an earlier life, if there is one.
  absl::Status Open();

  // Calls `write` until there is room for it, and gives a segment of the reserve
  // back to the disk each time that there is none. ResourceExhausted when
  // nothing is left of it.
  absl::Status MakeRoomFor(absl::FunctionRef<absl::Status()> write);
  // Calls `create` until there is room for its file, and lends as little as possible for that.
  absl::Status Lend(const Demand& demand, uint64_t file_bytes,
                    absl::FunctionRef<absl::Status()> create);
  // For a write within a segment, as short keys make the snapshot grow faster than the log. What
  // the disk has no room for counts as borrowed.
  void Grow(const Demand& demand);
  // Takes back what this write may not borrow. ResourceExhausted if the disk has no room for that.
  absl::Status Recall(const Demand& demand);
  // Takes back all that was borrowed or given up, as far as the disk has room.
  void Refill(const Demand& demand);
  // The same for one segment's space, before another program takes it.
  void TakeBackSegment() { Keep(bytes_ + segment_bytes_).IgnoreError(); }

  void NoteSnapshot() {
    overdrawn_bytes_ = 0;
    is_overdraft_allowed_ = false;
  }
  // Records may use all of it, until the next snapshot or until the disk has room again.
  void AllowOverdraft() { is_overdraft_allowed_ = true; }
  void RevokeOverdraft() { is_overdraft_allowed_ = false; }

  uint64_t bytes() const { return bytes_; }
  uint64_t FittingSnapshotBytes() const;
  bool is_borrowed() const { return is_borrowed_; }
  bool is_full() const {
    return !is_borrowed_ && !has_given_up_ && !is_inherited_;
  }

 private:
  // Makes it as large as that, or smaller where it is larger. ResourceExhausted
  // when there is no room: then it is as it was.
  absl::Status Keep(uint64_t bytes);
  // The same a segment at a time, so it keeps what it gets. False: that is less than `bytes`.
  bool Approach(uint64_t bytes);
  uint64_t BytesForSnapshot(const Room& room) const;
  // The same with the segments that are only there to be borrowed.
  uint64_t FullBytes(const Demand& demand) const;
  // What the write must leave, unless it may overdraw.
  uint64_t LeastBytes(const Demand& demand) const;
  bool MayOverdraw(const Demand& demand) const;

  Directory* directory_;
  const uint64_t segment_bytes_;
  std::unique_ptr<File> file_;  // Null: there is none yet.
  uint64_t bytes_ = 0;
  uint64_t overdrawn_bytes_ = 0;  // Since the last snapshot.
  bool is_inherited_ = false;     // Until the first Refill.
  bool is_borrowed_ = false;
  bool has_given_up_ = false;  // Since it was last full.
  bool is_overdraft_allowed_ = false;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_LOG_RESERVE_H_
