#include "core/consensus/compactor.h"

#include <gtest/gtest.h>

#include <cstddef>

namespace distdb::sequence {
namespace {

Log TenEntries() {
  Log log(1);
  for (int i = 0; i < 10; ++i) log.Append({}, /*record=*/0);
  return log;
}

Compactor WithLimits(size_t soft, size_t hard) {
  return Compactor({.retained_bytes_max = hard * Log::kEntryBytes,
                    .retained_memory_bytes_max = soft * Log::kEntryBytes});
}

TEST(CompactorTest, NeverPassesTheAppliedIndexOrTheSnapshot) {
  Compactor compactor = WithLimits(0, 0);
  EXPECT_EQ(compactor.Advance(8, TenEntries(), /*applied=*/5), 5u);
  EXPECT_EQ(compactor.Advance(0, TenEntries(), /*applied=*/9), 8u);
  EXPECT_EQ(compactor.Shed(TenEntries(), /*applied=*/9, /*snapshot=*/4, {}),
            4u);
  EXPECT_EQ(compactor.Shed(TenEntries(), /*applied=*/3, /*snapshot=*/4, {}),
            3u);
}

TEST(CompactorTest, WaitsForAConnectedMemberOnlyBelowTheHardLimit) {
  EXPECT_EQ(WithLimits(3, 10).Shed(TenEntries(), 10, 10, {2}), 2u);
  EXPECT_EQ(WithLimits(3, 9).Shed(TenEntries(), 10, 10, {2}), 7u);
}

}  // namespace
}  // namespace distdb::sequence
