// Budget: the rule for disk space. A write is admitted only if the next snapshot still fits
// afterwards, since only a snapshot lets the log before it go.
//
// *Room* is the free space plus the reserve (core/log/log_reserve.h). Each kind of write must leave
// a certain amount of it:
//
//   a write that adds data       the whole reserve, and a margin
//   a client's delete            the floor, and three segments while reclaiming is under way
//   all other entries and votes  the floor: the next snapshot, and two segments
//   cleaning                     the floor, less one segment
//   a snapshot                   nothing
//
// A snapshot may be larger than what it frees, so the floor also has that difference. The reserve
// is the floor plus an allowance for deletes. A voter of mode ordered reserves a second snapshot,
// since one may not become stable.
//
// Invariant: room falls below the floor only during reclaiming, which ends at or above it. That
// holds if writers are correct, and if no other program takes the space that the node releases.

#ifndef DISTDB_CORE_SPACE_BUDGET_H_
#define DISTDB_CORE_SPACE_BUDGET_H_

#include <cstdint>

namespace distdb::space {

class Budget {
 public:
  struct Usage {
    uint64_t segment_bytes = 1;
    uint64_t margin_bytes = 0;  // For the writes that peers have in flight.
    uint64_t room_bytes = 0;
    uint64_t unused_bytes = 0;    // Of the last segment. They are not room.
    uint64_t snapshot_bytes = 0;  // The most that the next one takes.
    uint64_t freeable_bytes = 0;  // Of the segments that it would replace.
    bool needs_stability = false;
    // Recent snapshots have freed nothing, so no write should wait for the next one.
    bool is_pinned = false;
  };

  Budget() : Budget(Usage()) {}
  explicit Budget(const Usage& usage);

  // The most room that a write of that size takes, if it adds so much to the store.
  static uint64_t CostOf(uint64_t written_bytes, uint64_t added_bytes);

  uint64_t floor_bytes() const { return floor_; }
  uint64_t cleaning_floor_bytes() const {
    return floor_ - usage_.segment_bytes;
  }
  uint64_t reserve_bytes() const { return reserve_; }
  bool IsBelowFloor() const { return usage_.room_bytes < floor_; }
  uint64_t BytesAboveFloor() const;
  bool IsNearFloor() const {
    return BytesAboveFloor() < 2 * usage_.segment_bytes;
  }

  // Whether a write of that cost may add data, now or after the reclaiming that is due.
  bool AdmitsAdding(uint64_t cost) const { return MissingBytes(cost) == 0; }
  uint64_t MissingBytes(uint64_t cost = 0) const;
  bool IsShort() const { return !AdmitsAdding(0); }
  // For any other write. One that the disk refused would block the log.
  bool AdmitsDeleting(uint64_t cost) const;
  // An admitted write waits while it and those in flight would cost more than this node's share.
  uint64_t InFlightCostMax(int members) const;
  // A write may exceed that share alone, but beyond this cost it waits for the reclaiming.
  uint64_t LoneCostMax() const;

  // Whether a snapshot would free more than is left for added data, and enough to be worth it.
  bool WantsReclaiming() const;
  // What is left for added data.
  uint64_t SpareBytes() const;

 private:
  uint64_t GainBytes() const;
  bool AwaitsReclaiming() const {
    return !usage_.is_pinned && WantsReclaiming();
  }

  Usage usage_;
  uint64_t floor_ = 0;
  uint64_t deletes_floor_ = 0;
  uint64_t reserve_ = 0;
};

}  // namespace distdb::space

#endif  // DISTDB_CORE_SPACE_BUDGET_H_
