// The plain model of revisions and core's history, which share no code, do the same: for
// requests of etcd's API, the commands of Redis, and keys that expire.

#include "sim/checkers/plain_revisions.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/apply/ordered_batch.h"
#include "core/base/mix.h"
#include "core/etcd/apply.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"
#include "gtest/gtest.h"
#include "sim/checkers/batch_reader.h"
#include "sim/checkers/compare_history.h"
#include "sim/checkers/reference_store.h"
#include "sim/plan/etcd_requests.h"

namespace distdb::sim {
namespace {

class Drawn {
 public:
  explicit Drawn(uint64_t seed)
      : state_(Mix64(seed + 1)),
        etcd_([this](uint64_t n) { return Below(n); }) {}

  uint64_t Below(uint64_t n) {
    state_ = Mix64(state_ + 1);
    return state_ % n;
  }

  Operation OfEtcd(Revision now) {
    etcd::Request request = etcd_.Next();
    SettleRevisions(now, request);
    return etcd::AsOperation(request);
  }
  Operation OfRedis() {
    const std::string key = etcd_.Key();
    const std::string number = absl::StrCat(Below(100));
    switch (Below(10)) {
      case 0:
        return {.kind = OperationKind::kDelete, .key = key};
      case 1:
        return {.kind = OperationKind::kAppend, .key = key, .value = "1"};
      case 2:
        return {.kind = OperationKind::kSetRange,
                .key = key,
                .value = "2",
                .number = 1};
      case 3:
        return {.kind = OperationKind::kIncrement, .key = key, .number = 1};
      case 4:
        return {
            .kind = OperationKind::kRename, .key = key, .value = etcd_.Key()};
      case 5:
        return {
            .kind = OperationKind::kExpire,
            .key = key,
            .expiry = {Expiry::Kind::kIn, static_cast<int64_t>(Below(2'000))}};
      case 6:
        return {.kind = OperationKind::kPersist, .key = key};
      case 7:
        if (Below(10) == 0) return {.kind = OperationKind::kFlush, .key = ""};
        [[fallthrough]];
      case 8:
        return {.kind = OperationKind::kSet,
                .key = key,
                .value = number,
                .expiry = {Expiry::Kind::kIn,
                           1 + static_cast<int64_t>(Below(2'000))}};
      default:
        return {.kind = OperationKind::kSet, .key = key, .value = number};
    }
  }
  Mutation Of(MutationKind kind) {
    return {
        .kind = kind,
        .key = etcd_.Key(),
        .value = kind == MutationKind::kPut ? absl::StrCat(Below(100)) : ""};
  }

 private:
  uint64_t state_;
  EtcdRequests etcd_;
};

// As a snapshot has it.
Store CopyOf(Store& store, uint64_t position) {
  store.past().Begin(Seq(position), position);
  Store copy;
  for (bool last = false; !last;) {
    EXPECT_TRUE(
        DecodeEntries(EncodeSnapshot(store, last, /*bytes=*/100), copy).ok());
  }
  return copy;
}

TEST(PlainRevisionsTest, SayWhatCoreSays) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Drawn drawn(seed);
    Store store;
    ReferenceStore plain;
    int64_t now = 1;
    const uint64_t begins = 1 + drawn.Below(20);
    for (uint64_t position = 1; position <= 100; ++position) {
      now += static_cast<int64_t>(drawn.Below(500));
      BatchBuilder batch;
      for (uint64_t i = drawn.Below(3); i < 3; ++i) {
        Transaction transaction;
        const uint64_t kind = drawn.Below(8);
        if (kind == 0) {
          batch.Add(drawn.Of(MutationKind::kPut));
        } else if (kind == 1) {
          batch.Add(drawn.Of(MutationKind::kDelete));
        } else if (kind < 4 || position < begins) {
          for (uint64_t k = drawn.Below(4); k < 4; ++k) {
            transaction.operations.push_back(drawn.OfRedis());
          }
        } else {
          transaction.operations = {drawn.OfEtcd(plain.revisions().now())};
        }
        if (kind > 1) batch.Add(transaction);
      }
      const std::string payload =
          batch.Build(Timestamp(static_cast<uint64_t>(now * kMillisecond)));
      const Applied applied =
          ApplyInOrder({Epoch(1), NodeId(0), Seq(position)}, position,
                       *DecodeOrderedBatch(payload), kValueBytesMax, store);
      PlainBatch read;
      ReadBatch(payload, read);
      std::vector<bool> existed;
      std::vector<PlainOutcome> outcomes;
      ASSERT_TRUE(plain.ApplyInOrder(position, read, existed, outcomes));
      const std::string where =
          absl::StrCat("seed ", seed, ", position ", position);
      ASSERT_EQ(applied.existed, existed) << where;
      ASSERT_EQ(applied.transactions.size(), outcomes.size()) << where;
      for (size_t i = 0; i < outcomes.size(); ++i) {
        ASSERT_EQ(applied.transactions[i].results, outcomes[i].results)
            << where << ", transaction " << i + 1;
      }
      ASSERT_EQ(CompareHistory(store, plain.revisions(),
                               MomentOf(plain.revisions()), 0),
                "")
          << where;
      if (drawn.Below(4) == 0) store.FreeCleared();
      if (drawn.Below(10) == 0) store = CopyOf(store, position);
    }
  }
}

// Not all keys are read at each of these revisions.
TEST(PlainRevisionsTest, OneWrongVersionAmongThousandsIsFound) {
  const auto batch_of = [](const std::string& wrong) {
    BatchBuilder batch;
    batch.Add(Transaction{{}, {etcd::AsOperation(etcd::Begin())}});
    for (int i = 0; i < 3'000; ++i) {
      batch.Add(Mutation{MutationKind::kPut, absl::StrCat("k", i), "v"});
      if (i != 1'234) continue;
      batch.Add(Mutation{MutationKind::kPut, "short-lived", wrong});
      batch.Add(Mutation{MutationKind::kDelete, "short-lived", ""});
    }
    return batch.Build(Timestamp(1));
  };
  ReferenceStore plain;
  PlainBatch read;
  const std::string payload = batch_of("");
  ReadBatch(payload, read);
  std::vector<bool> existed;
  std::vector<PlainOutcome> outcomes;
  ASSERT_TRUE(plain.ApplyInOrder(1, read, existed, outcomes));
  for (const std::string wrong : {"", "wrong"}) {
    Store store;
    const std::string applied = batch_of(wrong);
    ApplyInOrder({Epoch(1), NodeId(0), Seq(1)}, 1, *DecodeOrderedBatch(applied),
                 kValueBytesMax, store);
    const std::string found = CompareHistory(store, plain.revisions(),
                                             MomentOf(plain.revisions()), 0);
    EXPECT_EQ(found.empty(), wrong.empty()) << found;
  }
}

}  // namespace
}  // namespace distdb::sim
