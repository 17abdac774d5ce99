#include "net/descriptor_budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <list>

namespace distdb {
namespace {

using enum DescriptorUse;
using Share = DescriptorBudget::Share;

TEST(DescriptorBudgetTest, EachUseGetsItsReserveInWhicheverOrderTheyFillIt) {
  for (const size_t total : {64, 800, 3'872, 89'776}) {
    std::array order = {kShortHttp, kLongHttp, kHttp2, kRedis};
    do {
      DescriptorBudget budget(total);
      std::list<Share> shares;
      size_t taken = 0;
      for (const DescriptorUse use : order) {
        const size_t count = budget.Available(use);
        EXPECT_GE(count, budget.ReserveOf(use));
        shares.emplace_back(&budget, use, count);
        taken += count;
      }
      EXPECT_EQ(taken, total);
      shares.clear();
      EXPECT_LE(total - budget.Available(order[0]),
                std::min<size_t>(total / 4, 512));
    } while (std::next_permutation(order.begin(), order.end()));
  }
}

TEST(DescriptorBudgetTest, OnlyARefusalDemandsDescriptorsAndOnlyThoseThatHelp) {
  DescriptorBudget budget(160);
  const Share grpc(&budget, kHttp2, budget.ReserveOf(kHttp2));
  const Share watches(&budget, kLongHttp, budget.Available(kLongHttp));
  const Share redis(&budget, kRedis, budget.Available(kRedis));
  EXPECT_EQ(budget.TakeDemandFor(kLongHttp), 0u);
  EXPECT_FALSE(budget.Admits(kRedis, 1));
  EXPECT_EQ(budget.TakeDemandFor(kHttp2), 0u);
  EXPECT_EQ(budget.TakeDemandFor(kLongHttp), 1u);
  EXPECT_EQ(budget.TakeDemandFor(kLongHttp), 0u);

  Share newcomer(&budget, kShortHttp, 1);
  EXPECT_FALSE(newcomer.TryMoveTo(kHttp2));
  EXPECT_EQ(budget.TakeDemandFor(kHttp2), 1u);
  EXPECT_EQ(budget.Available(kShortHttp), budget.ReserveOf(kShortHttp) - 1);
}

TEST(DescriptorBudgetTest, WithoutMemoryOnlyTheReservesAreAvailable) {
  DescriptorBudget budget(10'000);
  int changes = 0;
  {
    DescriptorBudget::Share share(&budget, DescriptorUse::kRedis, 1);
    share.AddMemory(100);
    EXPECT_EQ(budget.memory_bytes(), 100u);
  }
  EXPECT_EQ(budget.memory_bytes(), 0u);
  budget.SetObserver([&] { ++changes; });
  budget.SetMemoryIsFull(true);
  EXPECT_EQ(budget.Available(DescriptorUse::kShortHttp),
            budget.ReserveOf(DescriptorUse::kShortHttp));
  budget.SetMemoryIsFull(false);
  EXPECT_GT(budget.Available(DescriptorUse::kShortHttp), 9'000u);
  EXPECT_EQ(changes, 2);
}

}  // namespace
}  // namespace distdb
