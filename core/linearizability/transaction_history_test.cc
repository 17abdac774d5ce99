// The operations are those that a client of a database has: one key or two, and
// answers that depend on what is there.

#include "core/linearizability/transaction_history.h"

#include <algorithm>
#include <ctime>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "core/base/mix.h"
#include "gtest/gtest.h"

namespace distdb::history {
namespace {

enum class Kind { kPut, kGet, kDelete, kCompareAndSet, kIncrement, kMove };

struct Operation {
  Kind kind = Kind::kGet;
  std::vector<uint32_t> keys;
  uint64_t value = 0;          // What it puts, or increments by.
  uint64_t expected = 0;       // Of a compare-and-set.
  std::vector<uint64_t> seen;  // What it was answered.
  uint64_t called = 0;
  uint64_t answered = kNeverAnswered;
};
using History = std::vector<Operation>;

// Returns the answer.
std::vector<uint64_t> Execute(const Operation& operation,
                              absl::Span<uint64_t> values) {
  std::vector<uint64_t> before(values.begin(), values.end());
  switch (operation.kind) {
    case Kind::kPut:
      std::fill(values.begin(), values.end(), operation.value);
      return {};
    case Kind::kGet:
      return before;
    case Kind::kDelete:
      std::fill(values.begin(), values.end(), 0);
      return {before[0] != 0 ? uint64_t{1} : 0};  // Whether it was there.
    case Kind::kCompareAndSet:
      if (before[0] == operation.expected) values[0] = operation.value;
      return {before[0] == operation.expected ? uint64_t{1} : 0};
    case Kind::kIncrement:
      return {values[0] += operation.value};
    case Kind::kMove:
      values[1] = before[0];
      values[0] = 0;
      return {before[0]};
  }
  return {};
}

// The place of the first operation that does the same, from 1.
uint32_t FirstLike(const Operation& operation, const History& history) {
  const auto same = [&](const Operation& other) {
    return other.kind == operation.kind && other.keys == operation.keys &&
           other.value == operation.value &&
           other.expected == operation.expected;
  };
  const auto first = std::find_if(history.begin(), history.end(), same);
  return static_cast<uint32_t>(first - history.begin() + 1);
}

std::optional<size_t> Unexplained(const History& history) {
  std::vector<KeysOperation> transactions;
  for (const Operation& each : history) {
    const bool has_failed = each.kind == Kind::kCompareAndSet &&
                            each.answered != kNeverAnswered &&
                            each.seen == std::vector<uint64_t>{0};
    transactions.push_back({.keys = each.keys,
                            .called = each.called,
                            .answered = each.answered,
                            .changes = each.kind != Kind::kGet && !has_failed,
                            .alike = FirstLike(each, history)});
  }
  return FindUnexplained(transactions, [&](size_t i,
                                           absl::Span<uint64_t> values) {
    const std::vector<uint64_t> answer = Execute(history[i], values);
    return history[i].answered == kNeverAnswered || answer == history[i].seen;
  });
}

Operation Put(std::vector<uint32_t> keys, uint64_t value, uint64_t called,
              uint64_t answered = kNeverAnswered) {
  return {Kind::kPut, std::move(keys), value, 0, {}, called, answered};
}
Operation Get(std::vector<uint32_t> keys, std::vector<uint64_t> seen,
              uint64_t called, uint64_t answered) {
  return {Kind::kGet, std::move(keys), 0, 0, std::move(seen), called, answered};
}
Operation Increment(uint32_t key, uint64_t seen, uint64_t called,
                    uint64_t answered = kNeverAnswered) {
  return {Kind::kIncrement, {key}, 1, 0, {seen}, called, answered};
}
Operation CompareAndSet(uint32_t key, uint64_t expected, uint64_t value,
                        uint64_t success, uint64_t called, uint64_t answered) {
  return {Kind::kCompareAndSet,
          {key},
          value,
          expected,
          {success},
          called,
          answered};
}
Operation Move(uint32_t from, uint32_t to, uint64_t seen, uint64_t called,
               uint64_t answered) {
  return {Kind::kMove, {from, to}, 0, 0, {seen}, called, answered};
}

TEST(TransactionHistoryTest, ExplainsWhatOneObjectCouldHaveAnswered) {
  const std::vector<History> right = {
      {},
      {Get({1, 2}, {0, 0}, 1, 2)},
      {Put({1, 2}, 5, 1, 2), Get({2, 1}, {5, 5}, 3, 4)},
      // While a write is under way all of it is seen, or nothing.
      {Put({1, 2}, 5, 1, 9), Get({1, 2}, {0, 0}, 2, 3), Get({1}, {5}, 4, 5)},
      {Increment(1, 2, 1, 9), Increment(1, 1, 2, 8)},
      {CompareAndSet(1, 0, 5, 1, 1, 9), CompareAndSet(1, 0, 6, 0, 2, 3)},
      // What was never answered happened late, or never.
      {Increment(1, 0, 1), Get({1}, {0}, 2, 3), Get({1}, {1}, 4, 5)},
      {Increment(1, 0, 1), Get({1}, {0}, 2, 3), Get({1}, {0}, 4, 5)},
      {Put({1, 2}, 5, 1), Put({1}, 6, 2, 3), Get({1, 2}, {6, 5}, 4, 5)},
      {Put({1}, 5, 1, 2), Move(1, 2, 5, 3, 9), Move(1, 3, 0, 3, 9)},
  };
  for (size_t i = 0; i < right.size(); ++i) {
    EXPECT_EQ(Unexplained(right[i]), std::nullopt) << i;
  }
}

TEST(TransactionHistoryTest, FindsWhatNoObjectAnswers) {
  const std::vector<History> wrong = {
      // Half a write.
      {Put({1, 2}, 5, 1, 9), Get({1, 2}, {5, 0}, 2, 3)},
      // Each key by itself is well; together they say who came first, twice.
      {Put({1}, 5, 1, 9), Put({2}, 6, 1, 9), Get({1, 2}, {5, 0}, 2, 3),
       Get({1, 2}, {0, 6}, 2, 3)},
      {Increment(1, 1, 1, 9), Increment(1, 1, 2, 8)},
      {CompareAndSet(1, 0, 5, 1, 1, 9), CompareAndSet(1, 0, 6, 1, 2, 3)},
      {CompareAndSet(1, 0, 5, 0, 1, 2)},
      // One that was never answered happens once.
      {Increment(1, 0, 1), Get({1}, {2}, 2, 3)},
      {Put({1}, 5, 1, 2), Move(1, 2, 5, 3, 9), Move(1, 3, 5, 3, 9)},
  };
  for (size_t i = 0; i < wrong.size(); ++i) {
    EXPECT_TRUE(Unexplained(wrong[i]).has_value()) << i;
  }
  EXPECT_EQ(Unexplained({Put({1, 2}, 5, 1, 2), Get({3}, {0}, 1, 2),
                         Get({1, 2}, {5, 0}, 3, 4)}),
            2u);
}

// Tries all orders.
bool IsExplained(const History& history, std::vector<bool>& placed,
                 const std::vector<uint64_t>& values) {
  uint64_t first_answer = kNeverAnswered;
  for (size_t i = 0; i < history.size(); ++i) {
    if (!placed[i]) first_answer = std::min(first_answer, history[i].answered);
  }
  if (first_answer == kNeverAnswered) return true;
  for (size_t i = 0; i < history.size(); ++i) {
    const Operation& next = history[i];
    if (placed[i] || next.called > first_answer) continue;
    std::vector<uint64_t> touched;
    for (const uint32_t key : next.keys) touched.push_back(values[key]);
    const std::vector<uint64_t> answer = Execute(next, absl::MakeSpan(touched));
    if (next.answered != kNeverAnswered && answer != next.seen) continue;
    std::vector<uint64_t> after = values;
    for (size_t k = 0; k < touched.size(); ++k)
      after[next.keys[k]] = touched[k];
    placed[i] = true;
    if (IsExplained(history, placed, after)) return true;
    placed[i] = false;
  }
  return false;
}

class Draws {
 public:
  explicit Draws(uint64_t seed) : state_(seed << 32) {}
  uint64_t Below(uint64_t n) { return Mix64(++state_) % n; }

 private:
  uint64_t state_;
};

Operation DrawOperation(Draws& draws, uint64_t keys, uint64_t values) {
  Operation drawn;
  drawn.kind = static_cast<Kind>(draws.Below(6));
  drawn.keys = {static_cast<uint32_t>(draws.Below(keys))};
  const bool has_two = drawn.kind == Kind::kMove ||
                       (drawn.kind <= Kind::kGet && draws.Below(3) == 0);
  if (has_two) {
    const uint64_t other = drawn.keys[0] + 1 + draws.Below(keys - 1);
    drawn.keys.push_back(static_cast<uint32_t>(other % keys));
  }
  drawn.value = 1 + draws.Below(values);
  drawn.expected = draws.Below(values);
  return drawn;
}

TEST(TransactionHistoryTest, AgreesWithATrialOfAllOrders) {
  int explained = 0;
  constexpr int kHistories = 5'000;
  for (uint64_t seed = 1; seed <= kHistories; ++seed) {
    Draws draws(seed);
    History history;
    // Answers as they come from some order, and then one that may be wrong.
    std::vector<uint64_t> values(3);
    for (uint64_t i = 0; i < 6; ++i) {
      Operation next = DrawOperation(draws, 3, 2);
      std::vector<uint64_t> touched;
      for (const uint32_t key : next.keys) touched.push_back(values[key]);
      next.seen = Execute(next, absl::MakeSpan(touched));
      for (size_t k = 0; k < touched.size(); ++k) {
        values[next.keys[k]] = touched[k];
      }
      next.called = draws.Below(12);
      if (draws.Below(5) != 0) next.answered = next.called + 1 + draws.Below(6);
      history.push_back(std::move(next));
    }
    Operation& last = history[draws.Below(history.size())];
    if (!last.seen.empty()) last.seen[0] = draws.Below(3);
    std::vector<bool> placed(history.size());
    const bool expected =
        IsExplained(history, placed, std::vector<uint64_t>(3));
    EXPECT_EQ(!Unexplained(history).has_value(), expected) << seed;
    explained += expected ? 1 : 0;
  }
  EXPECT_GT(explained, kHistories / 20);
  EXPECT_LT(explained, kHistories * 19 / 20);
}

// What clients see of one object, each after the other with its next operation.
// Each takes effect somewhere between its call and its answer; of one in three
// hundred the client never hears, and half of those never happen.
History LongHistory(uint64_t seed, size_t size, uint64_t clients,
                    uint64_t keys) {
  Draws draws(seed);
  History history;
  std::vector<uint64_t> effects;
  std::vector<uint64_t> free(clients);
  for (size_t i = 0; i < size; ++i) {
    Operation next = DrawOperation(draws, keys, 1000);
    uint64_t& client = free[i % clients];
    next.called = client + draws.Below(20);
    effects.push_back(next.called + draws.Below(100));
    next.answered = effects.back() + draws.Below(100);
    client = next.answered + 1;
    history.push_back(std::move(next));
  }
  std::vector<size_t> order(size);
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(),
                   [&](size_t a, size_t b) { return effects[a] < effects[b]; });
  std::vector<uint64_t> values(keys);
  for (const size_t i : order) {
    Operation& next = history[i];
    const bool is_lost = draws.Below(300) == 0;
    if (is_lost) next.answered = kNeverAnswered;
    if (is_lost && draws.Below(2) == 0) continue;
    std::vector<uint64_t> touched;
    for (const uint32_t key : next.keys) touched.push_back(values[key]);
    next.seen = Execute(next, absl::MakeSpan(touched));
    for (size_t k = 0; k < touched.size(); ++k) {
      values[next.keys[k]] = touched[k];
    }
  }
  return history;
}

TEST(TransactionHistoryTest, ThousandsOfOperationsOfTwentyClientsTakeNoTime) {
  constexpr double kCoreSecondsMax = 10;
  const std::clock_t start = std::clock();
  for (const uint64_t clients : {10, 20}) {
    EXPECT_EQ(Unexplained(LongHistory(1, 3'000, clients, 24)), std::nullopt);
    // A read near the end sees what nobody wrote.
    History history = LongHistory(2, 1'000, clients, 24);
    EXPECT_EQ(Unexplained(history), std::nullopt);
    const auto read = std::find_if(
        history.begin() + 900, history.end(), [](const Operation& each) {
          return each.kind == Kind::kGet && each.answered != kNeverAnswered;
        });
    read->seen[0] = ~uint64_t{0};
    EXPECT_NE(Unexplained(history), std::nullopt);
  }
  const double core_seconds =
      static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  RecordProperty("core_seconds", std::to_string(core_seconds));
  EXPECT_LT(core_seconds, kCoreSecondsMax);
}

TEST(TransactionHistoryTest, GivesUpSoonWhereThousandsAreUnderWayAtOnce) {
  constexpr uint64_t kOperations = 5'000;
  constexpr uint64_t kStepsMax = 1'000;
  std::vector<KeysOperation> history;
  for (uint64_t i = 0; i < kOperations; ++i) {
    history.push_back(
        {.keys = {0, 1}, .called = i, .answered = kOperations + i});
  }
  uint64_t executed = 0;
  const auto write = [&](size_t i, absl::Span<uint64_t> values) {
    ++executed;
    std::fill(values.begin(), values.end(), i + 1);
    return true;
  };
  EXPECT_EQ(FindUnexplained(history, write, kStepsMax), std::nullopt);
  // Each candidate is tried twice at most, and all operations once at first.
  EXPECT_LT(executed, kOperations + 2 * 64 * kStepsMax + 4 * kOperations);
}

}  // namespace
}  // namespace distdb::history
