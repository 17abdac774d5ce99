#include "net/claim.h"

#include "gtest/gtest.h"

namespace distdb {
namespace {

using Ruling = Claim::Ruling;

constexpr uint64_t kFirst = 11;
constexpr uint64_t kOther = 22;
constexpr Duration kPatience = 2000;
constexpr Time kNow{1'000'000};

class ClaimTest : public testing::Test {
 protected:
  // It has answered a ping that was sent then, and said nothing since.
  static Claim::Signs Lived(Time time) { return {time, time}; }

  ClaimTest() : claim_(kPatience) { claim_.Begin(kFirst); }

  Claim claim_;
};

TEST_F(ClaimTest, OneThatLivesKeepsItsPlace) {
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow - 1), kNow), Ruling::kUnclear);
  EXPECT_EQ(claim_.NoticeFor(Lived(kNow - 1), kNow + 5).process, kFirst);
  EXPECT_FALSE(claim_.NoticeFor(Lived(kNow - 1), kNow + 5).lives);
  // It has answered.
  EXPECT_TRUE(claim_.NoticeFor(Lived(kNow + 5), kNow + 10).lives);
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow + 5), kNow + 10), Ruling::kRefused);
}

TEST_F(ClaimTest, OneThatGivesNoSignMakesWay) {
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow - 1), kNow), Ruling::kUnclear);
  const Time then = kNow + kPatience;
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow - 1), then - 1), Ruling::kUnclear);
  EXPECT_EQ(claim_.NoticeFor(Lived(kNow - 1), then).process, 0u);
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow - 1), then), Ruling::kHolds);
}

// It may have ended since it sent that.
TEST_F(ClaimTest, WhatWasOnItsWayIsNoSign) {
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow - 1), kNow), Ruling::kUnclear);
  Claim::Signs signs{.heard = kNow + 5, .answered = kNow - 1};
  EXPECT_FALSE(claim_.NoticeFor(signs, kNow + 10).lives);
  EXPECT_EQ(claim_.Judge(kOther, signs, kNow + 10), Ruling::kUnclear);
  signs.heard = kNow + kPatience;
  EXPECT_EQ(claim_.Judge(kOther, signs, kNow + kPatience + 5),
            Ruling::kUnclear);
  // Then all has come.
  EXPECT_EQ(claim_.Judge(kOther, signs, kNow + 2 * kPatience + 5),
            Ruling::kHolds);
}

TEST_F(ClaimTest, ASignOfLongAgoProvesNothing) {
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow - 1), kNow), Ruling::kUnclear);
  const Time then = kNow + 10 * kPatience;
  EXPECT_FALSE(claim_.NoticeFor(Lived(kNow + 5), then).lives);
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow + 5), then), Ruling::kUnclear);
  // Asked anew, it has the same time to answer.
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow + 5), then + 1), Ruling::kUnclear);
  EXPECT_EQ(claim_.Judge(kOther, Lived(then + 1), then + 2), Ruling::kRefused);
}

TEST_F(ClaimTest, TheSameProcessMayComeAgainAndAnybodyOnceTheLinkIsDown) {
  EXPECT_EQ(claim_.Judge(kFirst, Lived(kNow), kNow), Ruling::kHolds);
  claim_.End();
  EXPECT_EQ(claim_.NoticeFor(Lived(kNow), kNow).process, 0u);
  EXPECT_EQ(claim_.Judge(kOther, Lived(kNow), kNow), Ruling::kHolds);
}

TEST_F(ClaimTest, ReleasesThatTellNoNumberCannotBeToldApart) {
  claim_.Begin(0);
  EXPECT_EQ(claim_.Judge(0, Lived(kNow), kNow), Ruling::kHolds);
}

}  // namespace
}  // namespace distdb
