#include "core/store/clocks.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/store/hybrid_clock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr Time kNow{7 * kSecond};
constexpr WallTime Wall(int64_t seconds) { return WallTime(seconds * kSecond); }

// The first is that of the node itself.
Clocks Showing(int nodes, const std::vector<int64_t>& seconds) {
  Clocks clocks(nodes);
  clocks.Tell(kNow, Wall(seconds[0]));
  for (uint32_t i = 1; i < seconds.size(); ++i) {
    clocks.Hear(NodeId(i), Wall(seconds[i]));
  }
  return clocks;
}

TEST(ClocksTest, WithoutAMajorityThereIsNoMiddle) {
  EXPECT_TRUE(Showing(1, {5}).HasMiddle());
  EXPECT_FALSE(Showing(2, {5}).HasMiddle());
  EXPECT_TRUE(Showing(3, {5, 5}).HasMiddle());
  EXPECT_FALSE(Showing(4, {5, 5}).HasMiddle());
  EXPECT_EQ(Showing(3, {5}).Now(), Wall(5));
}

TEST(ClocksTest, OneClockMovesNothingWhoeverHasIt) {
  for (const int64_t wrong : {0, 400, 1'600, 1'000'000'000}) {
    EXPECT_EQ(Showing(3, {1'000, 1'000, wrong}).Now(), Wall(1'000));
    EXPECT_EQ(Showing(3, {wrong, 1'000, 1'000}).Now(), Wall(1'000));
    EXPECT_EQ(Showing(4, {wrong, 1'000, 1'000}).Now(), Wall(1'000));
    EXPECT_EQ(Showing(4, {wrong, 1'000, 1'000, 1'000}).Now(), Wall(1'000));
    const Clocks clocks = Showing(3, {1'000, wrong, 1'000});
    EXPECT_EQ(clocks.IntoMiddle(Wall(7)), Wall(1'000));
    EXPECT_EQ(clocks.Reached(), Wall(1'000));
    EXPECT_EQ(clocks.OffsetOf(NodeId(1)), (wrong - 1'000) * kSecond);
    EXPECT_EQ(clocks.OffsetOf(NodeId(2)), 0);
  }
}

TEST(ClocksTest, OfTwoThatDifferNeitherIsBelieved) {
  const Clocks clocks = Showing(3, {1'000, 4'600});
  EXPECT_EQ(clocks.Now(), Wall(1'000));
  EXPECT_EQ(clocks.IntoMiddle(Wall(2'000)), Wall(2'000));
  EXPECT_EQ(clocks.IntoMiddle(Wall(5'000)), Wall(4'600));
  EXPECT_EQ(clocks.Reached(), Wall(1'000));
  EXPECT_EQ(clocks.OffsetOf(NodeId(1)), 3'600 * kSecond);
}

TEST(ClocksTest, SmallDifferencesCountForNothing) {
  Clocks clocks(3);
  clocks.Tell(kNow, WallTime(kSecond));
  clocks.Hear(NodeId(1), WallTime(kSecond / 2));
  clocks.Hear(NodeId(2), WallTime(kSecond / 3));
  EXPECT_EQ(clocks.Now(), WallTime(kSecond));
  EXPECT_EQ(clocks.OwnOffset(), 0);
}

TEST(ClocksTest, TimePassesWithoutNews) {
  Clocks clocks = Showing(3, {9'000, 1'000, 1'000});
  clocks.Tell(kNow + kSecond, Wall(9'001));
  EXPECT_EQ(clocks.Now(), Wall(1'001));
}

TEST(ClocksTest, ReportsGoStale) {
  Clocks clocks = Showing(3, {1'000, 1'000, 1'000});
  clocks.Tell(kNow + Clocks::kReportLife, Wall(1'000) + Clocks::kReportLife);
  EXPECT_TRUE(clocks.MajorityAgrees());
  clocks.Tell(kNow + Clocks::kReportLife + 1,
              Wall(1'000) + Clocks::kReportLife);
  EXPECT_FALSE(clocks.HasMiddle());
  EXPECT_FALSE(clocks.Hear(NodeId(1), Wall(1'000), kNow));
}

TEST(ClocksTest, OnlyReportsThatWereSentAfterAJumpCount) {
  for (const int64_t wall : {975, 1'025}) {
    Clocks clocks = Showing(3, {1'000, 1'000, 1'000});
    clocks.Tell(kNow + 1, Wall(wall));
    for (const int peer : {1, 2})
      EXPECT_FALSE(clocks.Hear(NodeId(peer), Wall(1'000), kNow));
    EXPECT_FALSE(clocks.HasMiddle());
    EXPECT_TRUE(clocks.Hear(NodeId(1), Wall(wall), kNow + 1));
    EXPECT_TRUE(clocks.MajorityAgrees());
  }
}

TEST(ClocksTest, WhatNoClockShowsIsNotFollowed) {
  Clocks clocks(3);
  clocks.Tell(kNow, Wall(1'000));
  clocks.Hear(NodeId(1), WallTime(-1));
  clocks.Hear(NodeId(2), WallTime(static_cast<int64_t>(kClocksEnd.value())));
  EXPECT_FALSE(clocks.HasMiddle());
}

TEST(ClocksTest, ASavedStateWithAnImpossibleOffsetIsRefused) {
  const auto is_read = [](Duration own, Duration peer) {
    std::string bytes;
    FieldWriter writer(&bytes);
    using Report = std::pair<Duration, Time>;
    writer(3, kNow, own, std::map<NodeId, Report>{{NodeId(1), {peer, kNow}}},
           kNow, kNow);
    Clocks clocks(3);
    return ReadAll(bytes, clocks);
  };
  EXPECT_TRUE(is_read(kSecond, -kSecond));
  for (const Duration offset : {INT64_MIN + 1, INT64_MAX}) {
    EXPECT_FALSE(is_read(offset, 0));
    EXPECT_FALSE(is_read(0, offset));
  }
}

}  // namespace
}  // namespace distdb
