#include "core/flow/sync_time.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "core/base/types.h"

namespace distdb::flow {
namespace {

TEST(SyncTimeTest, ASaturatedDiskOfAnySpeedHasNoFixedCost) {
  for (const int64_t per_second : {100'000, 1'000'000, 100'000'000}) {
    SyncTime time;
    for (const int64_t bytes : {100, 8'000, 4'000'000, 50'000, 9'000'000}) {
      time.NoteSync(kMillisecond + bytes * (kSecond / per_second), bytes);
      EXPECT_LT(time.fixed(), 10 * kMillisecond) << per_second << " " << bytes;
    }
  }
}

TEST(SyncTimeTest, ALossOfThroughputCountsOnlyUntilTheSizeChanges) {
  for (const int64_t next_bytes : {4'000, 16'000, 800'000}) {
    SyncTime time;
    time.NoteSync(kMillisecond, 8'000);
    for (const int64_t bytes : {int64_t{8'000}, next_bytes})
      time.NoteSync(bytes * 5 * kMicrosecond, bytes);
    EXPECT_LT(time.fixed(), kMillisecond) << next_bytes;
  }
}

TEST(SyncTimeTest, ItFollowsADiskThatBecomesSlowAndQuickAgain) {
  SyncTime time;
  time.NoteSync(kMillisecond, 15'000);
  time.NoteSync(400 * kMillisecond, 15'000);
  EXPECT_GT(time.fixed(), 390 * kMillisecond);
  time.NoteSync(400 * kMillisecond, 5'000'000);
  EXPECT_GT(time.fixed(), 390 * kMillisecond);
  time.NoteSync(kMillisecond, 5'000'000);
  EXPECT_LE(time.fixed(), kMillisecond);
}

}  // namespace
}  // namespace distdb::flow
