#include "sim/checkers/client_transactions.h"

#include <cstddef>
#include <cstdint>
#include <random>
#include <vector>

#include "absl/types/span.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

// Requests of one key. Each adds a number to it, and its answer tells the sum.
class Counter {
 public:
  void Add(uint64_t number, uint64_t sum, uint64_t called, uint64_t answered,
           uint64_t applied, uint64_t served = 0) {
    history_.push_back({.keys = {0}, .called = called, .answered = answered});
    requests_.push_back({.applied = applied, .served = served});
    sums_.push_back({number, sum});
  }

  bool IsExplained(bool with_order, bool* gives_up = nullptr) const {
    const auto execute = [this](size_t i, absl::Span<uint64_t> values) {
      values[0] += sums_[i].number;
      return history_[i].answered == kNeverAnswered ||
             values[0] == sums_[i].sum;
    };
    std::vector<const ClientRequest*> requests;
    for (const ClientRequest& request : requests_) requests.push_back(&request);
    constexpr uint64_t kSteps = 5'000;
    return !(with_order ? FindUnexplainedRequest(history_, requests, execute,
                                                 kSteps, gives_up)
                        : FindUnexplained(history_, execute, kSteps, gives_up));
  }

 private:
  struct Sum {
    uint64_t number;
    uint64_t sum;
  };
  std::vector<history::KeysOperation> history_;
  std::vector<ClientRequest> requests_;
  std::vector<Sum> sums_;
};

TEST(FindUnexplainedRequestTest, TheOrderOfTheLogEndsASearchThatHasNoEnd) {
  // Of forty writes that nobody has answered, every other one was applied.
  Counter counter;
  uint64_t sum = 0;
  for (uint64_t i = 0; i < 40; ++i) {
    const bool is_applied = i % 2 == 1;
    counter.Add(uint64_t{1} << i, 0, 1 + i, kNeverAnswered,
                is_applied ? 100 + i : 0);
    if (is_applied) sum += uint64_t{1} << i;
  }
  counter.Add(0, sum, 200, 202, 201);
  for (const bool with_order : {true, false}) {
    bool gives_up = false;
    EXPECT_TRUE(counter.IsExplained(with_order, &gives_up));
    EXPECT_EQ(gives_up, !with_order);
  }
}

TEST(FindUnexplainedRequestTest, NoOrderChangesTheVerdictHoweverWrongItIs) {
  std::mt19937_64 random(1);
  int explained = 0;
  constexpr int kRounds = 3'000;
  for (int round = 0; round < kRounds; ++round) {
    Counter counter;
    for (int i = 0; i < 3; ++i) {
      const uint64_t called = 1 + random() % 10;
      const uint64_t answered =
          random() % 3 == 0 ? kNeverAnswered : called + random() % 6;
      const uint64_t sum = 1 + random() % 3;
      const uint64_t served = random() % 16;
      counter.Add(1, sum, called, answered, random() % 16, served);
    }
    const bool is_explained = counter.IsExplained(/*with_order=*/false);
    ASSERT_EQ(counter.IsExplained(/*with_order=*/true), is_explained) << round;
    explained += is_explained ? 1 : 0;
  }
  EXPECT_GT(explained, kRounds / 10);
  EXPECT_LT(explained, kRounds * 9 / 10);
}

TEST(FindUnexplainedRequestTest, ReadsThatWaitThroughAllWritesTakeLinearTime) {
  constexpr uint64_t kWrites = 2'000;
  std::vector<history::KeysOperation> history;
  std::vector<ClientRequest> hints;
  for (uint64_t i = 1; i <= kWrites; ++i) {
    history.push_back({.keys = {0}, .called = 1, .answered = 3 * kWrites});
    hints.push_back({.applied = 2 * i});
    history.push_back(
        {.keys = {0}, .called = 1, .answered = 3 * kWrites, .changes = false});
    hints.push_back({.served = 2 * i + 1});
  }
  std::vector<const ClientRequest*> requests;
  for (const ClientRequest& hint : hints) requests.push_back(&hint);
  uint64_t executed = 0;
  const auto execute = [&](size_t i, absl::Span<uint64_t> values) {
    ++executed;
    if (history[i].changes) values[0] = i + 1;
    return history[i].changes || values[0] == i;
  };
  bool gives_up = false;
  EXPECT_FALSE(FindUnexplainedRequest(history, requests, execute, kWrites / 2,
                                      &gives_up));
  EXPECT_FALSE(gives_up);
  EXPECT_LT(executed, 10 * kWrites);
}

}  // namespace
}  // namespace distdb::sim
