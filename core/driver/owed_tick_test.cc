#include "core/driver/owed_tick.h"

#include "core/base/types.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

TEST(OwedTickTest, AReplicaThatStartsIsOwedOneAtOnce) {
  const OwedTick owed;
  EXPECT_TRUE(owed.IsOwedBefore(Time(0)));
  EXPECT_TRUE(owed.IsDue(Time(0)));
}

TEST(OwedTickTest, WhatComesUpInOneTurnIsOwedOneTick) {
  OwedTick owed;
  owed.Give(Time(10));
  owed.Ask(Time(10));  // A write is to share its instance with the next ones.
  EXPECT_FALSE(owed.IsOwedBefore(Time(10)));
  EXPECT_TRUE(owed.IsDue(Time(10)));
  EXPECT_TRUE(owed.IsOwedBefore(Time(11)));
}

TEST(OwedTickTest, OneThatIsNotDueIsOwedAllTheSame) {
  OwedTick owed;
  owed.Give(Time(10));
  owed.Ask(Time(30));
  EXPECT_TRUE(owed.IsOwedBefore(Time(29)));
  EXPECT_FALSE(owed.IsDue(Time(29)));
  EXPECT_TRUE(owed.IsDue(Time(30)));
  owed.Ask(kNever);
  EXPECT_FALSE(owed.IsDue(Time(1'000'000)));
}

}  // namespace
}  // namespace distdb
