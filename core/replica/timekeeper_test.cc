#include "core/replica/timekeeper.h"

#include <gtest/gtest.h>

namespace distdb {
namespace {

void Report(Timekeeper& time, int voter, WallTime wall, WallTime log) {
  time.NotePeerClock({NodeId(voter), wall, {}, log}, /*has_log_clock=*/true);
}

TEST(TimekeeperTest, NoWaitMakesANodeTrustItsOwnClock) {
  Store store;
  store.LetTimeGoOn(100'000, {});
  Timekeeper time(3, store);
  for (int i = 0; i <= 100; ++i) {
    time.Tick(Time(i * kSecond), WallTime((9'000 + i) * kSecond));
    if (i % 2 == 0) Report(time, 1, WallTime((200 + i) * kSecond), {});
    EXPECT_EQ(time.FollowLog(), WallTime(100 * kSecond));
    EXPECT_FALSE(time.knows_time());
  }
  Report(time, 2, WallTime(300 * kSecond), {});
  EXPECT_EQ(time.FollowLog(), WallTime(300 * kSecond));
  EXPECT_TRUE(time.knows_time());
}

TEST(TimekeeperTest, ASuspensionOfAnyLengthCountsOnceThePeersHaveReported) {
  for (const Duration length : {200 * kMillisecond, 25 * kSecond}) {
    Store store;
    Timekeeper time(3, store);
    const WallTime before(100 * kSecond);
    time.Tick(Time(1), before);
    Report(time, 1, before, {});
    EXPECT_EQ(time.FollowLog(), before);
    time.Tick(Time(2), before + length);
    EXPECT_EQ(time.FollowLog(), before);
    EXPECT_FALSE(time.knows_time() || time.TrustsWallNow());
    Report(time, 1, before + length, {});
    EXPECT_EQ(time.FollowLog(), before + length);
  }
}

TEST(TimekeeperTest, TheVotersUptimesTellASuspensionFromAStep) {
  for (const Duration gain : {Duration{0}, 25 * kSecond}) {
    Store store;
    Timekeeper time(4, store);
    const auto step = [&](Time now, WallTime wall, Duration uptime) {
      time.Tick(now, wall);
      for (const int voter : {0, 1, 2, 3}) {
        if (voter > 0)
          time.NotePeerClock(
              {.peer = NodeId(voter), .wall_now = wall, .uptime = uptime},
              true);
        time.FollowVoters(NodeSet::FirstN(4), 1, /*is_voter=*/true);
        time.NoteChanges();
      }
    };
    step(Time(1), WallTime(100 * kSecond), kSecond);
    step(Time(1 + kSecond), WallTime(126 * kSecond), 2 * kSecond + gain);
    EXPECT_EQ(time.missed(), gain);
    // Otherwise an unsteady clock would extend all leases again and again.
    EXPECT_EQ(time.known_since(), Time(1));
  }
}

TEST(TimekeeperTest, AStoppedMachineFormsNoMajorityWithACrashedPeer) {
  for (const Duration gain : {Duration{0}, 2 * kSecond, 25 * kSecond}) {
    Store store;
    Timekeeper time(3, store);
    const WallTime wall(100 * kSecond);
    const auto hear = [&](const PeerClock& report) {
      time.CheckForStop(report);
      time.NotePeerClock(report, /*has_log_clock=*/false);
      time.FollowLog();
    };
    time.Tick(Time(1), wall);
    for (const int peer : {1, 2})
      hear({.peer = NodeId(peer), .wall_now = wall, .uptime = kSecond});
    hear({.peer = NodeId(1),
          .wall_now = wall + 25 * kSecond,
          .uptime = kSecond + gain});
    // Without a gain, only that peer's wall clock was set.
    EXPECT_EQ(time.knows_time(), gain == 0);
  }
}

TEST(TimekeeperTest, AWrongClockInABareQuorumLeavesTheTimeUnknown) {
  Store store;
  store.LetTimeGoOn(100'000, {});
  Timekeeper time(4, store);
  const WallTime now(150 * kSecond);
  const auto follow = [&] {
    return time.FollowVoters(NodeSet::FirstN(4), 1, /*is_voter=*/true);
  };
  time.Tick(Time(1), now);
  Report(time, 1, WallTime(kSecond), {});
  EXPECT_EQ(follow(), WallTime(0));
  Report(time, 2, now, {});
  EXPECT_EQ(follow(), WallTime(100 * kSecond));
  EXPECT_FALSE(time.knows_time());
  Report(time, 3, now, {});
  EXPECT_EQ(follow(), now);
  EXPECT_TRUE(time.knows_time());
}

TEST(TimekeeperTest, TheLogClockFollowsTwoVotersForwardAndNoneBack) {
  Store store;
  Timekeeper time(4, store);
  const WallTime now(100 * kSecond);
  time.Tick(Time(1), now);
  const auto report = [&](int voter, Duration ahead) {
    Report(time, voter, now, now + ahead);
    return time.FollowVoters(NodeSet::FirstN(4), 1, /*is_voter=*/true) - now;
  };
  report(1, 0);
  EXPECT_EQ(report(2, 90 * kSecond), 0);
  EXPECT_EQ(report(3, 9 * kSecond), 9 * kSecond);
  for (const int voter : {1, 2, 3})
    EXPECT_EQ(report(voter, -kSecond), 9 * kSecond);
}

TEST(TimekeeperTest, ARemovedVotersReportGoesWhenItsFaultIsNoLongerTolerated) {
  for (const int faults : {1, 2}) {
    const int voters = 3 * faults + 1;
    Store store;
    Timekeeper time(voters, store);
    const WallTime now(100 * kSecond);
    time.Tick(Time(1), now);
    for (int voter = 1; voter < voters; ++voter)
      Report(time, voter, now, voter > 2 * faults ? now + 3600 * kSecond : now);
    EXPECT_EQ(time.FollowVoters(NodeSet::FirstN(voters), faults, true), now);
    EXPECT_EQ(time.FollowVoters(NodeSet::FirstN(voters - 1), faults - 1, true),
              now);
  }
}

}  // namespace
}  // namespace distdb
