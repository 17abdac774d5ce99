#include "core/protocol/way.h"

#include <limits>

#include "core/config.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

TEST(WayTest, WhatIsSentAgainWaitsForThreeRoundTrips) {
  const Config config;
  Way way;
  EXPECT_EQ(way.ResendInterval(config), config.resend_interval);
  way.HearRoundTrip(kMillisecond);
  EXPECT_EQ(way.ResendInterval(config), config.resend_interval)
      << "a near peer has a disk, too";
  way.HearRoundTrip(200 * kMillisecond);
  EXPECT_EQ(way.ResendInterval(config), 600 * kMillisecond);
}

TEST(WayTest, NoRoundTripMakesAPeerWaitForLongerThanTheLongestInterval) {
  const Config config;
  for (const Duration time :
       {2 * kSecond, 3600 * kSecond, std::numeric_limits<Duration>::max()}) {
    Way way;
    way.HearRoundTrip(time);
    EXPECT_EQ(way.ResendInterval(config), config.resend_interval_max);
  }
}

TEST(WayTest, ALargePayloadHasTimeToBeWritten) {
  const Config config;
  const Way way;
  EXPECT_EQ(way.ResendInterval(config, 10'000), config.resend_interval);
  EXPECT_GT(way.ResendInterval(config, 4'000'000), kSecond);
  EXPECT_EQ(way.ResendInterval(config, 1'000'000'000'000),
            config.resend_interval_max);
}

TEST(WayTest, AShorterRoundTripCountsByAndBy) {
  const Config config;
  Way way;
  way.HearRoundTrip(800 * kMillisecond);
  way.HearRoundTrip(0);
  EXPECT_EQ(way.ResendInterval(config), 3 * 700 * kMillisecond);
  for (int i = 0; i < 30; ++i) way.HearRoundTrip(0);
  EXPECT_EQ(way.ResendInterval(config), config.resend_interval);
}

}  // namespace
}  // namespace distdb
