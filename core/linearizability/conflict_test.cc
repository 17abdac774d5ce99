#include "core/linearizability/conflict.h"

#include <cstdint>
#include <vector>

#include "core/base/mix.h"
#include "gtest/gtest.h"

namespace distdb::history {
namespace {

using Named = std::vector<size_t>;

TEST(ConflictTest, AStaleReadAfterManyDeletesNeedsThreeOperations) {
  std::vector<KeyOperation> history;
  for (uint32_t i = 0; i < 1000; ++i) {
    history.push_back({true, i % 2 == 0 ? 0 : i, 2 * i, 2 * i + 1});
  }
  history.push_back({false, 0, 3000, 3001});
  const KeyConflict conflict = FindConflict(history, 1000);
  EXPECT_EQ(conflict.operations, (Named{998, 999, 1000}));
  EXPECT_EQ(conflict.repeats.size(), 499u);
}

TEST(ConflictTest, TwoReadsInTheWrongOrderComeWithTheirWrites) {
  const std::vector<KeyOperation> history = {{true, 1, 1, 2},
                                             {false, 1, 3, 4},
                                             {true, 2, 5},
                                             {false, 2, 6, 7},
                                             {false, 1, 8, 9}};
  EXPECT_EQ(FindConflict(history, 4).operations, (Named{0, 2, 3, 4}));
}

TEST(ConflictTest, NoOtherOperationCanResolveTheConflict) {
  uint64_t state = 0;
  const auto below = [&](uint32_t n) {
    return static_cast<uint32_t>(Mix64(++state) % n);
  };
  int conflicts = 0;
  for (int round = 0; round < 5000; ++round) {
    std::vector<KeyOperation> history;
    for (uint64_t i = 0; i < 12; ++i) {
      history.push_back({below(3) > 0, below(3), 2 * i,
                         below(8) == 0 ? kNeverAnswered : 2 * i + below(6)});
    }
    const auto unexplained = FindUnexplained(history);
    if (!unexplained.has_value()) continue;
    ++conflicts;
    const KeyConflict conflict = FindConflict(history, *unexplained);
    std::vector<KeyOperation> relaxed = history;
    std::vector<KeyOperation> alone;
    for (KeyOperation& each : relaxed) each.answered = kNeverAnswered;
    for (const size_t i : conflict.repeats) relaxed[i] = history[i];
    for (const size_t i : conflict.operations) {
      alone.push_back(relaxed[i] = history[i]);
    }
    ASSERT_TRUE(FindUnexplained(relaxed).has_value()) << round;
    ASSERT_TRUE(FindUnexplained(alone).has_value()) << round;
  }
  EXPECT_GT(conflicts, 1000);
}

TEST(ConflictTest, NamesTwoIncrementsThatReturnTheSameSum) {
  const std::vector<KeysOperation> history = {
      {{0}, 1, 2}, {{0}, 3, 6}, {{0}, 4, 5}, {{0}, 7, 8}};
  const std::vector<uint64_t> sums = {1, 2, 2, 4};
  const auto increment = [&](size_t i, absl::Span<uint64_t> values) {
    return ++values[0] == sums[i];
  };
  EXPECT_EQ(FindConflictingResults(history, increment, 1), (Named{1, 2}));
}

}  // namespace

}  // namespace distdb::history
