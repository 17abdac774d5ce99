#include "core/driver/held_back.h"

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/types.h"
#include "core/protocol/record.h"
#include "core/testing/allocation_counter.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

std::vector<Record> Records(std::initializer_list<uint64_t> tokens) {
  std::vector<Record> records;
  for (const uint64_t token : tokens)
    records.push_back({.token = Token(token)});
  return records;
}

// What may leave now.
std::vector<int> Released(HeldBack<int>& held) {
  std::vector<int> released;
  while (const std::optional<int> next = held.Release()) {
    released.push_back(*next);
  }
  return released;
}

// A step with these records, which holds back `what`.
void Step(HeldBack<int>& held, std::initializer_list<uint64_t> tokens,
          int what) {
  held.HandOver(Records(tokens));
  held.Add(what);
}

using Ints = std::vector<int>;

TEST(HeldBackTest, WhatWaitsForNothingLeavesAtOnce) {
  HeldBack<int> held;
  Step(held, {}, 1);
  EXPECT_EQ(Released(held), Ints({1}));
  Step(held, {1}, 2);
  held.Persist(Token(1));
  EXPECT_EQ(Released(held), Ints({2}));
  Step(held, {}, 3);
  EXPECT_EQ(Released(held), Ints({3}));
}

TEST(HeldBackTest, AStepWaitsForAllOfItsRecords) {
  HeldBack<int> held;
  Step(held, {1, 2, 3}, 1);
  EXPECT_EQ(Released(held), Ints());
  held.Persist(Token(2));
  EXPECT_EQ(Released(held), Ints());
  held.Persist(Token(3));
  EXPECT_EQ(Released(held), Ints({1}));
  EXPECT_EQ(Released(held), Ints()) << "once";
}

TEST(HeldBackTest, AStepWithoutRecordsWaitsForThoseOfEarlierSteps) {
  HeldBack<int> held;
  held.HandOver(Records({1}));
  Step(held, {}, 1);
  EXPECT_EQ(Released(held), Ints());
  held.Persist(Token(1));
  EXPECT_EQ(Released(held), Ints({1}));
}

TEST(HeldBackTest, OneSyncReleasesWhatSeveralStepsHoldBackInTheirOrder) {
  HeldBack<int> held;
  Step(held, {1}, 1);
  Step(held, {2, 3}, 2);
  held.Add(3);
  Step(held, {}, 4);
  Step(held, {4}, 5);
  held.Persist(Token(3));
  EXPECT_EQ(Released(held), Ints({1, 2, 3, 4}));
  held.Persist(Token(4));
  EXPECT_EQ(Released(held), Ints({5}));
}

TEST(HeldBackTest, WhatAFullDiskRefusedIsWaitedForUntilItIsOnDiskAfterAll) {
  HeldBack<int> held;
  Step(held, {1}, 1);
  Step(held, {2}, 2);
  held.Refuse(Token(2));
  Step(held, {}, 3);
  // Record 1 was written before the disk was full.
  held.Persist(Token(1));
  EXPECT_EQ(Released(held), Ints({1}));
  // The replica issues record 2 again, as 3, and has one more.
  Step(held, {3, 4}, 4);
  held.Persist(Token(3));
  EXPECT_EQ(Released(held), Ints());
  held.Persist(Token(4));
  EXPECT_EQ(Released(held), Ints({2, 3, 4}));
  Step(held, {}, 5);
  EXPECT_EQ(Released(held), Ints({5}));
}

TEST(HeldBackTest, ADiskMayRefuseTheSameAgain) {
  HeldBack<int> held;
  Step(held, {1}, 1);
  held.Refuse(Token(1));
  Step(held, {2}, 2);
  held.Refuse(Token(2));
  Step(held, {}, 3);
  EXPECT_EQ(Released(held), Ints());
  held.HandOver(Records({3, 4}));
  held.Persist(Token(4));
  EXPECT_EQ(Released(held), Ints({1, 2, 3}));
}

TEST(HeldBackTest, WhatAProcessHeldBackIsLostWithIt) {
  HeldBack<int> held;
  Step(held, {1}, 1);
  held.Persist(Token(1));
  Step(held, {2}, 2);
  held.Refuse(Token(2));
  Step(held, {}, 3);
  Ints lost;
  held.Clear([&](int what) { lost.push_back(what); });
  EXPECT_EQ(lost, Ints({1, 2, 3}));
  // The next life begins with what is on disk, and numbers its records anew.
  Step(held, {}, 4);
  EXPECT_EQ(Released(held), Ints({4}));
  Step(held, {1}, 5);
  EXPECT_EQ(Released(held), Ints());
  held.Persist(Token(1));
  EXPECT_EQ(Released(held), Ints({5}));
}

TEST(HeldBackTest, TakesWhatCanOnlyBeMoved) {
  HeldBack<std::unique_ptr<int>> held;
  held.Add(std::make_unique<int>(7));
  const std::optional<std::unique_ptr<int>> next = held.Release();
  ASSERT_TRUE(next.has_value());
  EXPECT_EQ(**next, 7);
}

TEST(HeldBackTest, AllocatesNothingOnceItHasHeldAsMuch) {
  HeldBack<uint64_t> held;
  std::vector<Record> record = Records({0});
  const auto steps = [&](uint64_t first, uint64_t count) {
    for (uint64_t token = first; token < first + count; ++token) {
      record[0].token = Token(token);
      held.HandOver(record);
      held.Add(token);
      if (token % 8 != 0) continue;
      held.Persist(Token(token));
      while (held.Release().has_value()) {
      }
    }
  };
  steps(1, 16);
  const uint64_t before = testing::AllocationCount();
  steps(17, 10'000);
  EXPECT_EQ(testing::AllocationCount(), before);
}

}  // namespace
}  // namespace distdb
