#include "core/ordered/times.h"

#include "core/types.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

constexpr Duration kHour = 3'600 * kSecond;

// The log is an hour ahead of all clocks.
class TimesTest : public ::testing::Test {
 protected:
  TimesTest() { Pass(0); }

  void Pass(Duration time) {
    now_ = now_ + time;
    log_ = log_ + time;
    times_.NoteClocks(WallTime(now_.value()));
    times_.NoteTime(log_);
    times_.Tick(now_);
  }

  Time now_{kHour};
  WallTime log_{2 * kHour};
  Times times_;
};

TEST_F(TimesTest, ANodeThatWasAwayAllowsAsMuchAsBefore) {
  log_ = log_ + 20 * kSecond;
  Pass(0);
  EXPECT_EQ(times_.Bound(), log_ + Times::kAheadMax);
}

TEST_F(TimesTest, ALeaderThatAlwaysWritesTheBoundGainsLittle) {
  const WallTime began = log_;
  for (int i = 0; i < 3'600; ++i) {
    log_ = times_.Bound();
    Pass(kSecond);
  }
  EXPECT_LT(log_ - began, kHour + kHour / 50 + 2 * Times::kAheadMax);
}

TEST_F(TimesTest, KeysThatEndOneAfterTheOtherAreNeverOverdue) {
  for (int i = 0; i < 60; ++i) {
    times_.NoteFirstExpiry(log_.value() / kMillisecond - 100);
    Pass(kSecond);
    EXPECT_GT(times_.OverdueAt(Time()), now_);
  }
}

}  // namespace
}  // namespace distdb::ordered
