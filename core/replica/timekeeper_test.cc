#include "core/replica/timekeeper.h"

#include <gtest/gtest.h>

namespace distdb {
namespace {

TEST(TimekeeperTest, ANewLogWaitsForASecondClockAfterAReconfiguration) {
  Store store;
  Timekeeper time(3, 0, store);
  for (int i = 1; i <= 100; ++i) {
    time.Tick(Time(i * kSecond), WallTime(i * kSecond));
    EXPECT_EQ(time.AdvanceLogClock(true, /*has_reconfigured=*/true),
              WallTime(0));
  }
  time.NotePeerClock(NodeId(1), WallTime(100 * kSecond));
  EXPECT_EQ(time.AdvanceLogClock(true, true), WallTime(100 * kSecond));
}

}  // namespace
}  // namespace distdb
