#include "node/status/clock_watch.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr NodeId kPeer{1};
constexpr WallTime Wall(int64_t seconds) { return WallTime(seconds * kSecond); }
constexpr Time Now(int64_t seconds) { return Time(seconds * kSecond); }

TEST(ClockWatchTest, WhatWasToldLateDoesNotMakeAClockWrong) {
  ClockWatch watch;
  EXPECT_EQ(watch.Hear(kPeer, Wall(101), Now(0), Now(1)), Wall(101));
  // It waited for four seconds.
  EXPECT_EQ(watch.Hear(kPeer, Wall(102), Now(1), Now(6)), Wall(106));
}

TEST(ClockWatchTest, TheLargestTimeThatAPeerCanSendDoesNotOverflow) {
  ClockWatch watch;
  const WallTime first = watch.Hear(kPeer, WallTime(INT64_MAX), Now(0), Now(1));
  EXPECT_GT(watch.Hear(kPeer, WallTime(INT64_MAX), Now(1), Now(2)), first);
}

TEST(ClockWatchTest, AClockThatGoesBackByMoreThanAnyDelayIsFollowedAtOnce) {
  for (const int64_t step : {2, 60, 3'600}) {
    ClockWatch watch;
    watch.Hear(kPeer, Wall(5'001), Now(0), Now(1));
    EXPECT_EQ(watch.Hear(kPeer, Wall(5'002 - step), Now(1), Now(2)),
              Wall(5'002 - step));
  }
}

TEST(ClockWatchTest, EachClockThatIsWrongIsToldOnce) {
  ClockWatch watch;
  Clocks clocks(3);
  const auto look = [&](int64_t own, int64_t other) {
    clocks.Tell(Now(1), Wall(own));
    clocks.Hear(NodeId(1), Wall(other));
    clocks.Hear(NodeId(2), Wall(1'000));
    std::string all;
    for (const auto& news : watch.Look(clocks, NodeId(0), 3)) {
      all += news.what + "\n";
    }
    return all;
  };
  EXPECT_EQ(look(1'000, 1'000), "");
  EXPECT_EQ(look(1'000, 4'600),
            "the clock of node 2 is 3600.0 s ahead: correct it, for example "
            "with NTP\n");
  EXPECT_EQ(look(1'000, 4'601), "");
  EXPECT_EQ(look(990, 1'000),
            "the clock of node 1 is 10.0 s behind: correct it, for example "
            "with NTP\nthe clock of node 2 is correct again\n");
}

}  // namespace
}  // namespace distdb
