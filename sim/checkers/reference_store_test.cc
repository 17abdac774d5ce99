#include "sim/checkers/reference_store.h"

#include <cstdint>
#include <vector>

#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

// While the clock was ahead, others may have said of the key that it is deleted.
TEST(ReferenceStoreTest, IsUnsureOfAKeyThatHadEndedBeforeTheClockWentBack) {
  for (const int64_t ahead : {50, 69, 100}) {
    ReferenceStore store;
    std::vector<bool> existed;
    PlainBatch batch{.timestamp = 1, .mutations = {}, .transactions = {}};
    batch.mutations.push_back({.key = "k", .value = "v", .expires_at = 69});
    store.Apply({Epoch(1), NodeId(0), Seq(1)}, batch, existed);
    store.TellTime(ahead);
    EXPECT_FALSE(store.IsUnsure());
    store.TellTime(40);
    EXPECT_EQ(store.IsUnsure(), ahead >= 69) << ahead;
    store.TellTime(ahead);
    EXPECT_FALSE(store.IsUnsure());
  }
}

TEST(ReferenceStoreTest, ARenamedKeyStillExpires) {
  ReferenceStore store;
  std::vector<bool> existed;
  std::vector<PlainOutcome> outcomes;
  PlainBatch batch;
  batch.transactions.emplace_back().transaction.operations = {
      {.kind = OperationKind::kSet,
       .key = "a",
       .value = "v",
       .expiry = {Expiry::Kind::kIn, 5}},
      {.kind = OperationKind::kRename, .key = "a", .value = "b"}};
  store.ApplyInOrder(1, batch, existed, outcomes);
  for (const uint64_t ms : {4, 5}) {
    store.ApplyInOrder(ms, {.timestamp = ms * 1'000'000}, existed, outcomes);
    EXPECT_EQ(store.Find("b") == nullptr, ms == 5);
  }
}

}  // namespace
}  // namespace distdb::sim
