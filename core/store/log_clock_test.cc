#include "core/store/log_clock.h"

#include <cstdint>

#include "core/store/clocks.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr int64_t kHour = 3'600;
constexpr Timestamp At(int64_t seconds) {
  return Timestamp(static_cast<uint64_t>(seconds * kSecond));
}
constexpr WallTime Wall(int64_t seconds) { return WallTime(seconds * kSecond); }

// The log clock of node 0 of three, and all wall clocks: what they show differs from the
// seconds that have passed by `ahead`.
class LogClockTest : public ::testing::Test {
 protected:
  // The log has nothing newer than this.
  Timestamp seen_;
  int64_t ahead_[3] = {1'000, 1'000, 1'000};

  Timestamp After(int64_t seconds) {
    now_ += seconds;
    clocks_.Tell(Time(now_ * kSecond), Wall(now_ + ahead_[0]));
    for (uint32_t i = 1; i < 3 && hears_; ++i) {
      clocks_.Hear(NodeId(i), Wall(now_ + ahead_[i]));
    }
    clock_.Tick(Time(now_ * kSecond), seen_, clocks_.MajorityAgrees(), clocks_);
    return clock_.time();
  }

  bool hears_ = true;
  int64_t now_ = 0;
  Clocks clocks_{3};
  LogClock clock_;
};

TEST_F(LogClockTest, OneClockNeverMovesIt) {
  EXPECT_EQ(After(0), At(1'000));
  for (const int64_t by : {kHour, -kHour, int64_t{0}}) {
    for (int64_t& ahead : ahead_) {
      ahead += by;
      const Timestamp before = clock_.time();
      EXPECT_EQ(After(10), before + 10 * kSecond);
      ahead -= by;
    }
  }
}

TEST_F(LogClockTest, AMajorityTakesItForwardAtOnce) {
  After(0);
  ahead_[0] = ahead_[2] = 1'000 + kHour;
  EXPECT_EQ(After(1), At(1'001 + kHour));
}

TEST_F(LogClockTest, AMajorityThatIsBehindSlowsItALittle) {
  seen_ = At(1'000 + kHour);  // An earlier release let the log go ahead.
  EXPECT_EQ(After(0), At(1'000 + kHour));
  EXPECT_EQ(After(1'000), At(1'999 + kHour));
  EXPECT_EQ(clock_.Offset(clocks_), (kHour - 1) * kSecond);
}

TEST_F(LogClockTest, ItFollowsSmallDifferencesSlowlyAndNoFurther) {
  After(0);
  for (int64_t& ahead : ahead_) ahead += 1;
  EXPECT_EQ(After(500), At(1'500) + kSecond / 2);
  EXPECT_EQ(After(5'000), At(6'501));
  EXPECT_EQ(After(1), At(6'502));
}

TEST_F(LogClockTest, ANewLogBeginsWhenAMajorityAgrees) {
  ahead_[1] += kHour;
  ahead_[2] -= 100;
  EXPECT_EQ(After(0), Timestamp(0));
  EXPECT_EQ(After(60), Timestamp(0));
  ahead_[2] += 100;
  EXPECT_EQ(After(1), At(1'061));
}

TEST_F(LogClockTest, WithoutOthersItGoesOnFromTheLog) {
  hears_ = false;
  seen_ = At(500);
  EXPECT_EQ(After(0), At(500));
  EXPECT_EQ(After(10), At(510));
  seen_ = At(700);
  EXPECT_EQ(After(10), At(700));
  seen_ = kTimestampsEnd;
  EXPECT_EQ(After(10), At(710));
}

TEST(LogClockAloneTest, FollowsItsClockForwardSoThatNoRestartMakesItJump) {
  Clocks clocks(1);
  LogClock clock;
  clocks.Tell(Time(1), Wall(5'000));
  clock.Tick(Time(1), At(1'000), /*knows_time=*/true, clocks);
  EXPECT_EQ(clock.time(), At(5'000));
  clocks.Tell(Time(1 + kSecond), Wall(5'001 + kHour));
  clock.Tick(Time(1 + kSecond), At(5'000), /*knows_time=*/true, clocks);
  EXPECT_EQ(clock.time(), At(5'001 + kHour));
}

TEST(RestartedLogClockTest, DoesNotLagByTheAgeOfTheLastEntry) {
  constexpr Duration kWall = 1'000'000 * kSecond;
  for (const Duration age : {kMillisecond, 900 * kMillisecond, 60 * kSecond}) {
    Clocks clocks(3);
    clocks.Tell(Time(1), WallTime(kWall));
    LogClock clock;
    const Timestamp seen(static_cast<uint64_t>(kWall - age));
    clock.Tick(Time(1), seen, clocks.MajorityAgrees(), clocks);
    clocks.Hear(NodeId(1), WallTime(kWall));
    clock.Tick(Time(1), seen, clocks.MajorityAgrees(), clocks);
    EXPECT_EQ(clock.time().value(), uint64_t{kWall}) << age;
  }
}

TEST_F(LogClockTest, ReportsNoOffsetUntilItsTimeAndAMajorityAreKnown) {
  seen_ = At(kHour);
  hears_ = false;
  After(0);
  EXPECT_EQ(clock_.Offset(clocks_), 0);
  hears_ = true;
  After(0);
  EXPECT_EQ(clock_.Offset(clocks_), (kHour - 1'000) * kSecond);
  EXPECT_EQ(LogClock().Offset(clocks_), 0);
}

}  // namespace
}  // namespace distdb
