#include "core/replica/lease_timers.h"

#include <gtest/gtest.h>

#include <utility>

namespace distdb {
namespace {

TEST(LeaseTimersTest, ARenewalThatWasNotSeenGetsGraceButAtMostItsTtl) {
  Leases leases;
  leases.Grant(1, /*ttl=*/60, /*ends_at=*/100'000);
  for (const auto& [log_time, left] :
       {std::pair{90'000, 15}, {41'000, 60}, {900'000, 0}}) {
    LeaseTimers timers;
    timers.Rebuild(&leases, Time(0), log_time);
    EXPECT_EQ(timers.NextDue(), Time(left * kSecond));
  }
}

TEST(LeaseTimersTest, NoLogClockChangesATimerThatRuns) {
  Leases leases;
  leases.Grant(1, /*ttl=*/60, /*ends_at=*/0);
  LeaseTimers timers;
  timers.Restart(1, leases.Find(1), Time(0), /*log_time=*/0);
  timers.Rebuild(&leases, Time(kSecond), /*log_time=*/900'000);
  EXPECT_EQ(timers.NextDue(), Time(60 * kSecond));
}

TEST(LeaseTimersTest, EachRenewalIsPostponedOnce) {
  const Lease lease{.ttl = 1};
  LeaseTimers timers;
  for (int renewal = 0; renewal < 2; ++renewal) {
    timers.Restart(1, &lease, Time(0), /*log_time=*/0);
    EXPECT_TRUE(timers.Postpone(1, Time(5 * kSecond)));
    EXPECT_FALSE(timers.Postpone(1, Time(9 * kSecond)));
    EXPECT_EQ(timers.TakeDue(Time(5 * kSecond), 9).size(), 1u);
  }
}

}  // namespace
}  // namespace distdb
