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
  time.NotePeerClock(NodeId(1), WallTime(100 * kSecond), WallTime(0));
  EXPECT_EQ(time.AdvanceLogClock(true, true), WallTime(100 * kSecond));
}

TEST(TimekeeperTest, NoByzantineClockKeepsARestartedVoterAtItsLastEntry) {
  for (const Duration down : {300 * kMillisecond, 50 * kSecond}) {
    Store store;
    store.LetTimeGoOn(100'000, {});
    Timekeeper time(4, 1, store);
    const WallTime now(100 * kSecond + down);
    time.Tick(Time(1), now);
    time.NotePeerClock(NodeId(1), WallTime(kSecond), WallTime(kSecond));
    EXPECT_EQ(time.FollowVoters(1, /*is_voter=*/true), WallTime(0));
    time.NotePeerClock(NodeId(2), now, now);
    EXPECT_EQ(time.FollowVoters(1, true), now);
  }
}

TEST(TimekeeperTest, TheLogClockFollowsTwoVotersForwardAndNoneBack) {
  Store store;
  Timekeeper time(4, 1, store);
  const WallTime now(100 * kSecond);
  time.Tick(Time(1), now);
  const auto report = [&](int voter, Duration ahead) {
    time.NotePeerClock(NodeId(voter), now, now + ahead);
    return time.FollowVoters(1, /*is_voter=*/true) - now;
  };
  report(1, 0);
  EXPECT_EQ(report(2, 90 * kSecond), 0);
  EXPECT_EQ(report(3, 9 * kSecond), 9 * kSecond);
  for (const int voter : {1, 2, 3})
    EXPECT_EQ(report(voter, -kSecond), 9 * kSecond);
}

}  // namespace
}  // namespace distdb
