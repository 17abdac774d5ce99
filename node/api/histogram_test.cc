#include "node/api/histogram.h"

#include <gtest/gtest.h>

#include "core/base/types.h"

namespace distdb {
namespace {

TEST(HistogramTest, ATimeIsInTheFirstBucketThatEndsNoEarlier) {
  Histogram times;
  for (const Duration time : {Duration{0}, 50 * kMicrosecond, kMillisecond,
                              kMillisecond + 1, 10 * kSecond, 11 * kSecond}) {
    times.Add(time);
  }
  EXPECT_EQ(times.buckets()[0], 2u);
  EXPECT_EQ(times.buckets()[4], 1u) << "up to a millisecond";
  EXPECT_EQ(times.buckets()[5], 1u);
  EXPECT_EQ(times.buckets()[16], 1u);
  EXPECT_EQ(times.buckets()[17], 1u) << "what takes longer than all ends";
  EXPECT_EQ(times.count(), 6u);
  EXPECT_EQ(times.sum(), 21 * kSecond + 2 * kMillisecond + 50'001);
}

}  // namespace
}  // namespace distdb
