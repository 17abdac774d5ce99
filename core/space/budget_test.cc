#include "core/space/budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>

namespace distdb::space {
namespace {

constexpr uint64_t kSegment = 1 << 20;

// A disk that only its node writes to. The log holds the last snapshot, and all entries since.
struct Disk {
  Budget budget() const {
    return Budget({.segment_bytes = kSegment,
                   .margin_bytes = 4 * kSegment,
                   .room_bytes = size - log - values,
                   .snapshot_bytes = state,
                   .freeable_bytes = log,
                   .needs_stability = needs_stability});
  }
  uint64_t room() const { return size - log - values; }

  uint64_t size = 0;
  bool needs_stability = false;
  uint64_t log = 0;
  uint64_t values = 0;  // In segments that no snapshot frees.
  uint64_t state = 0;
};

// One that does not become stable frees nothing, and is followed by another.
void TakeSnapshot(Disk& disk, bool first_is_unstable) {
  for (int i = 0; i < (first_is_unstable ? 2 : 1); ++i) {
    ASSERT_GE(disk.room(), disk.state) << "the snapshot fits";
    disk.log += disk.state;
  }
  disk.log = disk.state;
  ASSERT_FALSE(disk.budget().IsBelowFloor());
}

TEST(BudgetTest, WhateverIsAdmittedASnapshotFitsAndDeletesProgress) {
  std::mt19937_64 random(1);
  for (int run = 0; run < 300; ++run) {
    Disk disk{.size = (16 + random() % 1000) * kSegment,
              .needs_stability = random() % 2 == 0};
    // From long values, which stay in the log, to tiny keys, which take more in a snapshot.
    const uint64_t state_percent = 1 + random() % 300;
    const uint64_t write_bytes = 1 + random() % (2 * kSegment) + kSegment / 16;
    const auto reclaim_at_times = [&](uint64_t cost) {
      const bool must = cost > disk.budget().LoneCostMax();
      if (must || random() % 50 == 0)
        TakeSnapshot(disk, disk.needs_stability && random() % 2 == 0);
    };
    for (int round = 0; round < 3; ++round) {
      const uint64_t added = write_bytes * state_percent / 100;
      while (disk.budget().AdmitsAdding(Budget::CostOf(write_bytes, added))) {
        ASSERT_NO_FATAL_FAILURE(
            reclaim_at_times(Budget::CostOf(write_bytes, added)));
        (state_percent < 20 && round == 0 ? disk.values : disk.log) +=
            write_bytes;
        disk.state += added;
      }
      if (random() % 2 == 0)  // Another program takes the free space.
        disk.size -=
            disk.room() - std::min(disk.room(), disk.budget().reserve_bytes());
      // With a history, deletes free nothing before the compaction.
      for (uint64_t deleted = 0; deleted < disk.state;
           deleted += kSegment / 2) {
        ASSERT_NO_FATAL_FAILURE(reclaim_at_times(kSegment / 2));
        ASSERT_TRUE(disk.budget().AdmitsDeleting(kSegment / 2)) << run;
        disk.log += kSegment / 2;
        ASSERT_FALSE(disk.budget().IsBelowFloor()) << run;
      }
      disk.state /= 10;
    }
  }
}

constexpr Budget::Usage kFull{.segment_bytes = kSegment,
                              .margin_bytes = 4 * kSegment,
                              .snapshot_bytes = 100 * kSegment,
                              .freeable_bytes = 100 * kSegment};

Budget WithRoom(Budget::Usage usage, uint64_t bytes) {
  usage.room_bytes = bytes;
  return Budget(usage);
}

TEST(BudgetTest, ADeleteIsRefusedOnlyIfItWouldTakeTheSnapshotsRoom) {
  const Budget budget = WithRoom(kFull, Budget(kFull).reserve_bytes());
  EXPECT_TRUE(budget.IsShort());
  EXPECT_TRUE(budget.AdmitsDeleting(budget.BytesAboveFloor()));
  EXPECT_FALSE(budget.AdmitsDeleting(budget.BytesAboveFloor() + 1));
  EXPECT_GT(budget.floor_bytes(), budget.cleaning_floor_bytes());
  EXPECT_GT(budget.cleaning_floor_bytes(), kFull.snapshot_bytes);
}

TEST(BudgetTest, TheMissingBytesAreEnough) {
  for (uint64_t room = 0; room < 120 * kSegment; room += 7 * kSegment) {
    const uint64_t missing = WithRoom(kFull, room).MissingBytes();
    EXPECT_TRUE(WithRoom(kFull, room + missing - 1).IsShort());
    EXPECT_TRUE(
        WithRoom(kFull, room + missing).AdmitsAdding(kFull.margin_bytes));
  }
}

TEST(BudgetTest, DeadLogMakesWritesWaitUnlessSnapshotsDoNotFreeIt) {
  Budget::Usage usage = kFull;
  usage.freeable_bytes *= 2;
  usage.room_bytes = Budget(usage).reserve_bytes();
  EXPECT_FALSE(Budget(usage).IsShort());
  EXPECT_EQ(Budget(usage).LoneCostMax(), 0u);
  usage.is_pinned = true;
  EXPECT_TRUE(Budget(usage).IsShort());
  EXPECT_GT(Budget(usage).LoneCostMax(), 0u);
  EXPECT_TRUE(Budget(usage).WantsReclaiming());
}

TEST(BudgetTest, TheWritesInFlightOfAllMembersLeaveTheReserve) {
  const uint64_t reserve = Budget(kFull).reserve_bytes();
  const Budget budget = WithRoom(kFull, reserve + 10 * kSegment);
  EXPECT_EQ(5 * budget.InFlightCostMax(5), 10 * kSegment);
}

TEST(BudgetTest, ALargeDiskNeedsNoReclaiming) {
  Budget::Usage usage = kFull;
  usage.freeable_bytes *= 5;
  EXPECT_FALSE(WithRoom(usage, UINT64_MAX).WantsReclaiming());
  EXPECT_FALSE(WithRoom(usage, UINT64_MAX).IsShort());
}

}  // namespace
}  // namespace distdb::space
