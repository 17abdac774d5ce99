#include "core/linearizability/register_history.h"

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mix.h"
#include "gtest/gtest.h"

namespace distdb::history {
namespace {

using History = std::vector<KeyOperation>;

KeyOperation Write(uint32_t value, uint64_t called,
                   uint64_t answered = kNeverAnswered) {
  return {true, value, called, answered};
}
KeyOperation Read(uint32_t value, uint64_t called, uint64_t answered) {
  return {false, value, called, answered};
}

TEST(RegisterHistoryTest, ExplainsWhatOneStoreCouldHaveAnswered) {
  for (const History& history : std::vector<History>{
           {},
           {Read(0, 1, 2)},
           {Write(1, 1, 2), Read(1, 3, 4)},
           // While a write is under way it is seen, or not yet.
           {Write(1, 1, 9), Read(0, 2, 3), Read(1, 4, 5)},
           {Write(1, 1, 9), Write(2, 2, 8), Read(2, 3, 4), Read(1, 5, 6)},
           // A delete.
           {Write(1, 1, 2), Write(0, 3, 4), Read(0, 5, 6)},
           // What was never answered happened late, or never.
           {Write(1, 1), Read(0, 2, 3), Read(1, 4, 5)},
           {Write(1, 1), Read(0, 2, 3), Read(0, 4, 5)},
           {Write(1, 1), Write(2, 2, 3), Read(2, 4, 5), Read(1, 6, 7)},
       }) {
    EXPECT_EQ(FindUnexplained(history), std::nullopt);
  }
}

TEST(RegisterHistoryTest, FindsWhatNoStoreAnswers) {
  const std::vector<std::pair<History, size_t>> wrong = {
      // A value that nobody wrote, or not yet.
      {{Read(1, 1, 2)}, 0},
      {{Read(1, 1, 2), Write(1, 3, 4)}, 0},
      {{Read(1, 1, 2), Write(1, 3)}, 0},
      // A write that is missed, and one that comes back.
      {{Write(1, 1, 2), Read(0, 3, 4)}, 1},
      {{Write(1, 1, 2), Write(2, 3, 4), Read(1, 5, 6)}, 2},
      // Two readers who see two writes in different orders.
      {{Write(1, 1, 9), Read(1, 2, 3), Read(0, 4, 5)}, 2},
      // One that was never answered happens once.
      {{Write(1, 1), Read(1, 2, 3), Write(2, 4, 5), Read(1, 6, 7)}, 3},
  };
  for (const auto& [history, unexplained] : wrong) {
    EXPECT_EQ(FindUnexplained(history), unexplained);
  }
}

// Tries all orders.
bool IsExplained(const History& history, std::vector<bool>& placed,
                 uint32_t value) {
  uint64_t first_answer = kNeverAnswered;
  for (size_t i = 0; i < history.size(); ++i) {
    if (!placed[i]) first_answer = std::min(first_answer, history[i].answered);
  }
  if (first_answer == kNeverAnswered) return true;
  for (size_t i = 0; i < history.size(); ++i) {
    const KeyOperation& next = history[i];
    if (placed[i] || next.called > first_answer) continue;
    if (!next.writes && next.value != value) continue;
    placed[i] = true;
    if (IsExplained(history, placed, next.value)) return true;
    placed[i] = false;
  }
  return false;
}

TEST(RegisterHistoryTest, AgreesWithATrialOfAllOrders) {
  int explained = 0;
  constexpr int kHistories = 20'000;
  for (uint64_t seed = 1; seed <= kHistories; ++seed) {
    uint64_t state = seed;
    const auto draw = [&](uint64_t n) { return Mix64(++state * 977) % n; };
    History history;
    state = seed << 20;
    for (uint64_t i = 0; i < 6; ++i) {
      const uint64_t called = draw(12);
      const bool writes = draw(2) == 0;
      const bool is_answered = !writes || draw(3) != 0;
      history.push_back({writes, static_cast<uint32_t>(draw(3)), called,
                         is_answered ? called + 1 + draw(6) : kNeverAnswered});
    }
    std::vector<bool> placed(history.size());
    const bool expected = IsExplained(history, placed, 0);
    EXPECT_EQ(!FindUnexplained(history).has_value(), expected) << seed;
    explained += expected ? 1 : 0;
  }
  EXPECT_GT(explained, kHistories / 20);
  EXPECT_LT(explained, kHistories * 19 / 20);
}

// What ten clients see of one store, each operation taking effect somewhere
// between its call and its answer. Every hundredth write is never answered.
History LongHistory(size_t size) {
  constexpr uint64_t kClients = 10;
  History history;
  uint32_t value = 0;
  for (uint64_t i = 0; i < size; ++i) {
    const uint64_t at = 100 * i;
    KeyOperation next{.writes = Mix64(3 * i) % 2 == 0,
                      .called = at - std::min(at, Mix64(3 * i + 1) % 500),
                      .answered = at + Mix64(3 * i + 2) % (50 * kClients)};
    if (next.writes) {
      value = static_cast<uint32_t>(i + 1);
      if (i % 100 == 0) next.answered = kNeverAnswered;
    }
    next.value = value;
    history.push_back(next);
  }
  return history;
}

// Optimised, each takes a tenth of a second. Where the search is not pruned,
// neither ends.
TEST(RegisterHistoryTest, AHundredThousandOperationsTakeNoTime) {
  constexpr double kCoreSecondsMax = 10;
  History history = LongHistory(100'000);
  const std::clock_t start = std::clock();
  EXPECT_EQ(FindUnexplained(history), std::nullopt);
  // A read near the end sees what was overwritten long before.
  const auto is_answered_write = [](const KeyOperation& operation) {
    return operation.writes && operation.answered != kNeverAnswered;
  };
  const auto old =
      std::find_if(history.begin() + 50'000, history.end(), is_answered_write);
  const auto read =
      std::find_if(history.begin() + 99'000, history.end(),
                   [](const auto& operation) { return !operation.writes; });
  read->value = old->value;
  EXPECT_NE(FindUnexplained(history), std::nullopt);
  const double core_seconds =
      static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  RecordProperty("core_seconds", std::to_string(core_seconds));
  EXPECT_LT(core_seconds, kCoreSecondsMax);
}

// A search that tried the orders of these writes would not end.
TEST(RegisterHistoryTest, ManyWritesAtOnceAreReadInTheOppositeOrder) {
  constexpr uint32_t kWrites = 200;
  History history;
  for (uint32_t i = 1; i <= kWrites; ++i) {
    history.push_back(Write(i, /*called=*/i, /*answered=*/10 * kWrites));
    const uint64_t at = 4 * kWrites - 2 * i;
    history.push_back(Read(i, at, at + 1));
  }
  EXPECT_EQ(FindUnexplained(history), std::nullopt);
}

}  // namespace
}  // namespace distdb::history
