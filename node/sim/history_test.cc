#include "node/sim/history.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

namespace distdb::node_sim {
namespace {

class HistoryTest : public ::testing::Test {
 protected:
  // Each operation begins after the last has ended.
  void Add(History::Access access, absl::Status status = absl::OkStatus()) {
    now_ += 2;
    history_.Add({.accesses = {std::move(access)},
                  .called = Time(now_),
                  .answered = Time(now_ + 1),
                  .status = std::move(status)});
  }
  void Write(const History::Value& value,
             absl::Status status = absl::OkStatus()) {
    Add({.written = value}, std::move(status));
  }
  void Read(const History::Value& value) { Add({.seen = value}); }
  bool IsLinearizable() {
    bool gives_up = false;
    return !history_.FindUnexplained(&gives_up).has_value() && !gives_up;
  }

  History history_;
  int64_t now_ = 0;
};

TEST_F(HistoryTest, AValueNeedsAWriteThatWasNotRefused) {
  Write("timed out", absl::DeadlineExceededError(""));
  Read("timed out");
  Read(std::nullopt);
  EXPECT_EQ(history_.FindFalseValue(), std::nullopt);
  Read("later");
  EXPECT_TRUE(history_.FindFalseValue().value().starts_with(
      "a client read a value that nobody"));
  Write("later", absl::AbortedError("UNAVAILABLE"));
  EXPECT_TRUE(history_.FindFalseValue().value().starts_with(
      "a write that was refused"));
}

TEST_F(HistoryTest, AStaleReadIsUnexplained) {
  Write("a");
  Write("b");
  Read("b");
  EXPECT_TRUE(IsLinearizable());
  Read("a");
  EXPECT_FALSE(IsLinearizable());
}

TEST_F(HistoryTest, AWriteThatTimedOutTakesEffectLateButOnce) {
  for (int i = 0; i < 1'000; ++i)
    Write(std::to_string(i), absl::DeadlineExceededError(""));
  Write("a");
  Read("7");
  EXPECT_TRUE(IsLinearizable());
  Write("b");
  Read("7");
  EXPECT_FALSE(IsLinearizable());
}

TEST_F(HistoryTest, TwoSwapsCannotBothReplaceOneValue) {
  Write("a");
  for (const char* const next : {"b", "c"}) {
    EXPECT_TRUE(IsLinearizable());
    history_.Add({.accesses = {{0, "a", next}},
                  .expected = "a",
                  .called = Time(10),
                  .answered = Time(20)});
  }
  EXPECT_FALSE(IsLinearizable());
}

}  // namespace
}  // namespace distdb::node_sim
