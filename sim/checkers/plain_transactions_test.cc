// The plain model and core's operations, which share no code, do the same.

#include "sim/checkers/plain_transactions.h"

#include <string>
#include <vector>

#include "core/apply/ordered_batch.h"
#include "core/base/mix.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

class Drawn {
 public:
  explicit Drawn(uint64_t seed) : state_(Mix64(seed + 1)) {}

  uint64_t Below(uint64_t n) {
    state_ = Mix64(state_ + 1);
    return state_ % n;
  }
  std::string Key() {
    return std::string(1, static_cast<char>('a' + Below(4)));
  }
  std::string Value() {
    static constexpr const char* kValues[] = {
        "", "0", "1", "-7", "x", "007", "9223372036854775807", "1 "};
    return kValues[Below(8)];
  }
  // One of which nothing is wrong.
  Operation Next() {
    for (;;) {
      Operation operation{
          .kind = static_cast<OperationKind>(1 + Below(13)),
          .key = Key(),
          .condition = static_cast<OperationCondition>(Below(6)),
          .expiry = {static_cast<Expiry::Kind>(Below(4)), 0},
          .returns_old = Below(3) == 0};
      if (Below(2) == 0) operation.value = Value();
      if (operation.kind == OperationKind::kRename) operation.value = Key();
      if (Below(2) == 0) operation.number = static_cast<int64_t>(Below(9)) - 3;
      if (operation.expiry.kind == Expiry::Kind::kIn) {
        operation.expiry.milliseconds = static_cast<int64_t>(Below(9)) - 1;
      } else if (operation.expiry.kind == Expiry::Kind::kAt) {
        operation.expiry.milliseconds = static_cast<int64_t>(Below(100));
      }
      const bool is_rare =
          operation.kind == OperationKind::kFlush && Below(4) > 0;
      if (operation.kind == OperationKind::kFlush) operation.key.clear();
      // The model cannot add what is so large again and again.
      const bool is_large = operation.kind == OperationKind::kIncrementFloat &&
                            operation.value.size() > 2;
      if (!is_large && !is_rare &&
          WhatIsWrong(operation, kValueBytesMax) == nullptr) {
        return operation;
      }
    }
  }

 private:
  uint64_t state_;
};

TEST(PlainTransactionsTest, DoWhatCoreDoes) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    Drawn drawn(seed);
    Store store;
    PlainKeys keys;
    PlainRevisions revisions;
    int64_t now = 1;
    for (uint64_t position = 1; position <= 60; ++position) {
      now += static_cast<int64_t>(drawn.Below(3));
      std::erase_if(keys, [&](const auto& each) {
        return each.second.expires_at.value_or(now + 1) <= now;
      });
      Transaction transaction;
      if (drawn.Below(4) == 0) {
        const std::string key = drawn.Key();
        const auto found = keys.find(key);
        const uint64_t version =
            found == keys.end() ? 0 : found->second.version;
        transaction.guards.push_back({key, version + drawn.Below(2)});
      }
      for (uint64_t i = drawn.Below(3); i < 3; ++i) {
        transaction.operations.push_back(drawn.Next());
      }
      BatchBuilder batch;
      batch.Add(transaction);
      const std::string payload =
          batch.Build(Timestamp(static_cast<uint64_t>(now * kMillisecond)));
      const Applied applied =
          ApplyInOrder({Epoch(1), NodeId(0), Seq(position)}, position,
                       *DecodeOrderedBatch(payload), kValueBytesMax, store);
      const PlainOutcome plain =
          Transact(transaction, position, now, keys, revisions);
      ASSERT_EQ(applied.transactions.size(), 1u);
      EXPECT_EQ(applied.transactions[0].executed, plain.executed);
      ASSERT_EQ(applied.transactions[0].results, plain.results)
          << "seed " << seed << ", position " << position;
      ASSERT_EQ(store.live_keys(), keys.size());
      for (const auto& [key, held] : keys) {
        const EntryPtr entry = store.Find(key);
        ASSERT_NE(entry, nullptr) << key;
        EXPECT_EQ(entry->value, held.value);
        EXPECT_EQ(entry->version.timestamp.value(), held.version);
        EXPECT_EQ(entry->expires_at, held.expires_at.value_or(kNoExpiry));
      }
    }
  }
}

}  // namespace
}  // namespace distdb::sim
