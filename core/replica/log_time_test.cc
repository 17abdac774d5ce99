// The log time that a node reports before its log clock has started.

#include <gtest/gtest.h>

#include <cstdint>

#include "core/base/types.h"
#include "core/replica/timekeeper.h"
#include "core/store/store.h"

namespace distdb {
namespace {

TEST(LogTimeTest, DoesNotJumpAtTheFirstTickHoweverOldTheLastEntryIs) {
  for (const Duration age : {kMillisecond, 10 * kSecond, 3600 * kSecond}) {
    Store store;
    Timekeeper time(4, store);
    const WallTime now(100 * kSecond + age);
    time.Tick(Time(1), now);
    for (const int voter : {1, 2, 3})
      time.NotePeerClock({NodeId(voter), now}, /*has_log_clock=*/false);
    store.LetTimeGoOn(100'000, {});
    const int64_t before = time.LogTime();
    time.FollowLog();
    EXPECT_EQ(before, time.LogTime()) << age;
  }
}

}  // namespace
}  // namespace distdb
