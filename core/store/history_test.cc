#include "core/store/history.h"

#include <cstdint>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/store/key_growth.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

TEST(KeyHistoryTest, KeepsTheCompactedChangesThatASnapshotStillNeeds) {
  KeyHistory history(1);
  for (int i = 0; i < 10; ++i) {
    history.BeginWrite();
    history.Put(absl::StrCat(i), std::nullopt, 0);
  }
  history.Compact(history.now());
  const uint64_t needed = history.first() + 3;
  history.FreeCompacted(needed);
  EXPECT_EQ(history.first(), needed);
}

TEST(KeyGrowthTest, ReadsNoFreedChangeAndBisectsFullBlocks) {
  constexpr uint64_t kBlock = KeyGrowth::kBlockSize;
  constexpr uint64_t kFreed = 10;
  uint64_t reads = 0;
  const auto key_of = [&](uint64_t change) -> absl::string_view {
    EXPECT_GE(change, kFreed);
    ++reads;
    return change % 2 == 0 ? "a" : "b";
  };
  KeyGrowth growth;
  for (uint64_t change = 0; change < 3 * kBlock; ++change) {
    growth.Add(change, 1, key_of);
    if (change == kFreed) growth.DropBefore(kFreed);
  }
  reads = 0;
  EXPECT_EQ(growth.Since(kFreed, "a", "b", key_of),
            int64_t{3 * kBlock - kFreed} / 2);
  EXPECT_LT(reads, 2 * kBlock);
}

}  // namespace
}  // namespace distdb
