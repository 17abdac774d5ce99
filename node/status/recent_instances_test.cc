#include "node/status/recent_instances.h"

#include <gtest/gtest.h>

#include "core/base/types.h"

namespace distdb {
namespace {

constexpr Time kStart{kSecond};

InstanceId Id(uint64_t seq) { return {Epoch(1), NodeId(2), Seq(seq)}; }

TEST(RecentInstancesTest, EachPhaseHasTheTimeAtWhichItWasReachedFirst) {
  RecentInstances recent;
  recent.Reach(Id(1), Phase::kProposed, kStart);
  recent.Reach(Id(2), Phase::kProposed, kStart + 1);
  recent.Reach(Id(1), Phase::kEchoed, kStart + 2);
  recent.Reach(Id(1), Phase::kEchoed, kStart + 3);
  ASSERT_EQ(recent.size(), 2u);
  EXPECT_EQ(recent[0].id, Id(1));
  EXPECT_EQ(recent[0].At(Phase::kProposed), kStart);
  EXPECT_EQ(recent[0].At(Phase::kEchoed), kStart + 2);
  EXPECT_EQ(recent[0].At(Phase::kDelivered), Time());
  EXPECT_EQ(recent[1].At(Phase::kEchoed), Time());
}

TEST(RecentInstancesTest, OnlyTheLastOnesAreKept) {
  RecentInstances recent;
  const uint64_t last = RecentInstances::kMax + 7;
  for (uint64_t seq = 1; seq <= last; ++seq) {
    recent.Reach(Id(seq), Phase::kProposed, kStart);
  }
  recent.Reach(Id(1), Phase::kDelivered, kStart + 1);
  ASSERT_EQ(recent.size(), RecentInstances::kMax);
  EXPECT_EQ(recent[0].id, Id(8));
  EXPECT_EQ(recent[RecentInstances::kMax - 1].id, Id(last));
}

TEST(RecentInstancesTest, WhatIsFetchedLaterBeginsDecided) {
  RecentInstances recent;
  recent.Reach(Id(5), Phase::kDecided, kStart);
  ASSERT_EQ(recent.size(), 1u);
  EXPECT_EQ(recent[0].At(Phase::kProposed), Time());
}

}  // namespace
}  // namespace distdb
