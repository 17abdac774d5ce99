// What entries mean in protocol 2 of mode ordered.

#include "core/apply/ordered_batch.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/etcd/apply.h"
#include "core/etcd/undo.h"
#include "core/store/entries_codec.h"

namespace distdb {
namespace {

constexpr int kA = 4;  // Holds "a/", with a small quota.
constexpr int kAll = 5;
constexpr uint64_t kQuota = 1'000;

class OrderedBatchTest : public ::testing::Test {
 protected:
  Applied Apply(int origin, const std::string& batch) {
    ++index_;
    configuration_.grants = grants_;
    return ApplyInOrder({Epoch(1), NodeId(origin), Seq(index_)}, index_,
                        *DecodeOrderedBatch(batch), kValueBytesMax, store_,
                        etcd::AnswerKeys::kAll, kEntryFormat3, &configuration_);
  }
  Outcome Do(int origin, std::vector<Operation> operations,
             int64_t second = 0) {
    BatchBuilder batch;
    batch.Add(Transaction{.operations = std::move(operations)});
    return Apply(origin, batch.Build(Timestamp(second * kSecond)))
        .transactions.at(0);
  }
  bool Fits(const Operation& operation) {
    return !Do(kA, {operation}).exceeds_quota;
  }
  bool Succeeds(int origin, const etcd::Request& request) {
    const Outcome outcome = Do(origin, {etcd::AsOperation(request)});
    etcd::Answer answer;
    return !outcome.exceeds_quota &&
           etcd::Decode(outcome.results.at(0).bytes, answer) &&
           !std::holds_alternative<etcd::Refusal>(answer.is);
  }
  void TickAt(int voter, int64_t second, uint64_t renewal_of_lease_1 = 0) {
    Apply(voter, TickBatch(Timestamp(second * kSecond),
                           {{{1, renewal_of_lease_1}}, /*quorum=*/2}));
  }
  bool Has(const std::string& key) const {
    return store_.entries().Peek(key) != nullptr;
  }
  // Returns its renewal.
  uint64_t LeaseKey() {
    EXPECT_TRUE(Succeeds(kA, etcd::LeaseGrant{1, 10}));
    EXPECT_TRUE(Succeeds(kA, etcd::Put{"a/lock", "", 1}));
    return index_ - 1;
  }
  void LoadCheckpoint() {
    Store copy;
    store_.past().Begin(Seq(index_), index_);
    for (bool last = false; !last;)
      ASSERT_TRUE(DecodeEntries(EncodeSnapshot(store_, last), copy).ok());
    store_ = std::move(copy);
  }

  Grants grants_{{"a", {NodeSet::Of(NodeId(kA)), {"a/"}, kQuota}},
                 {"all", {NodeSet::Of(NodeId(kAll)), {""}, 1'000'000}}};
  Members configuration_{.number = 1, .voters = NodeSet::FirstN(4)};
  Store store_;
  uint64_t index_ = 0;
};

TEST_F(OrderedBatchTest, AKeyExpiresByTwoTicksCountingFromItsStamp) {
  Do(kA,
     {{.kind = OperationKind::kSet,
       .key = "a/k",
       .expiry = {Expiry::Kind::kIn, 10'000}}},
     100);
  Do(kAll, {{OperationKind::kSet, "other"}}, 9'000);
  TickAt(0, 9'000);
  TickAt(0, 9'001);
  TickAt(1, 109);
  EXPECT_TRUE(Has("a/k"));
  LoadCheckpoint();
  TickAt(2, 110);
  EXPECT_FALSE(Has("a/k"));
}

TEST_F(OrderedBatchTest, ALeaseExpiresByTwoVotesOnItsLastRenewal) {
  const uint64_t first = LeaseKey();
  TickAt(0, 900, first);
  ASSERT_TRUE(Succeeds(kA, etcd::LeaseKeepAlive{1}));
  const uint64_t second = index_;
  TickAt(1, 900, first);
  TickAt(2, 900, second);
  TickAt(2, 900, second);
  EXPECT_TRUE(Has("a/lock"));
  LoadCheckpoint();
  TickAt(3, 900, second);
  EXPECT_FALSE(Has("a/lock"));
}

TEST_F(OrderedBatchTest, AStaleVoteEndsNoLeaseEvenWithAQuorumOfZero) {
  const uint64_t stale = LeaseKey() - 1;
  Apply(0, TickBatch(Timestamp(900 * kSecond), {{{1, stale}}, /*quorum=*/0}));
  EXPECT_TRUE(Has("a/lock"));
}

TEST_F(OrderedBatchTest, TicksOfAnEarlierConfigurationDoNotCount) {
  const uint64_t renewal = LeaseKey();
  TickAt(0, 900, renewal);
  ++configuration_.number;
  TickAt(1, 900, renewal);
  EXPECT_TRUE(Has("a/lock"));
  EXPECT_EQ(store_.time(), 0);
}

TEST_F(OrderedBatchTest, ALeaseObeysOnlyAnOwnerThatCoversItsKeys) {
  LeaseKey();
  LoadCheckpoint();
  for (const etcd::Request& each :
       std::vector<etcd::Request>{etcd::LeaseRevoke{1}, etcd::LeaseKeepAlive{1},
                                  etcd::Put{"k", "", 1}})
    EXPECT_FALSE(Succeeds(kAll, each));
  grants_["a"].prefixes = {"a/narrow/"};
  ++configuration_.number;
  EXPECT_FALSE(Succeeds(kA, etcd::LeaseRevoke{1}));
  grants_.erase("a");
  ++configuration_.number;
  EXPECT_TRUE(Succeeds(kAll, etcd::LeaseRevoke{1}));
}

TEST_F(OrderedBatchTest, AQuotaCountsTheResultingSizeWhoeverWrites) {
  const std::string half(kQuota / 2, 'x');
  EXPECT_FALSE(Fits({OperationKind::kSetRange, "a/k", "x", kQuota}));
  EXPECT_TRUE(Fits({OperationKind::kAppend, "a/k", half}));
  LoadCheckpoint();
  EXPECT_FALSE(Fits({OperationKind::kAppend, "a/k", half}));
  EXPECT_TRUE(Fits({OperationKind::kRename, "a/k", "a/l"}));
  EXPECT_FALSE(Do(kAll, {{OperationKind::kSet, "b", half}}).exceeds_quota);
  EXPECT_TRUE(Do(kAll, {{OperationKind::kRename, "b", "a/b"}}).exceeds_quota);
  EXPECT_EQ(store_.BytesUsedBy("a"), Usage::CostOf("a/l", half.size()));
}

TEST_F(OrderedBatchTest, ATransactionIsChargedOnceForEachKeyAtItsLargestSize) {
  const std::string all(kQuota - Usage::CostOf("a/k", 0), 'x');
  const Operation small{OperationKind::kSet, "a/k", "x"};
  const Operation full{OperationKind::kSet, "a/k", all};
  const Operation beyond{OperationKind::kSet, "a/k", all + "x"};
  // The key is new in the first round, and exists in the second.
  for (int round = 0; round < 2; ++round) {
    EXPECT_TRUE(Do(kA, {small, beyond, small}).exceeds_quota);
    EXPECT_FALSE(Do(kA, {small, full, full, small}).exceeds_quota);
  }
}

TEST_F(OrderedBatchTest, ATransactionBeyondTheQuotaFailsWhole) {
  const etcd::Operation large{etcd::Put{"a/2", std::string(kQuota, 'x')}};
  EXPECT_FALSE(Succeeds(kA, etcd::Txn{.success = {{etcd::Put{"a/1"}}, large}}));
  EXPECT_FALSE(Has("a/1"));
  ASSERT_TRUE(Succeeds(kA, etcd::Begin()));
  EXPECT_TRUE(Succeeds(kA, etcd::Txn{.failure = {large}}));
}

TEST_F(OrderedBatchTest, WhatAddsNothingSucceedsAboveTheQuota) {
  LeaseKey();
  grants_["a"].quota = 1;
  EXPECT_FALSE(Succeeds(kA, etcd::LeaseGrant{2, 10}));
  EXPECT_TRUE(Succeeds(kA, etcd::LeaseKeepAlive{1}));
  EXPECT_TRUE(Succeeds(kA, etcd::Put{"a/lock", "", 1}));
  EXPECT_TRUE(Succeeds(kA, etcd::LeaseRevoke{1}));
  EXPECT_EQ(store_.BytesUsedBy("a"), 0u);
}

class RevisionTimeTest : public OrderedBatchTest {
 protected:
  Revision WriteAt(int64_t second,
                   Operation operation = etcd::AsOperation(etcd::Put{"k"})) {
    BatchBuilder builder;
    builder.Add(Transaction{.operations = {std::move(operation)}});
    const std::string batch = builder.Build(Timestamp(second * kSecond));
    ++index_;
    ApplyInOrder({Epoch(1), NodeId(0), Seq(index_)}, index_,
                 *DecodeOrderedBatch(batch), kValueBytesMax, store_,
                 etcd::AnswerKeys::kNone, kEntryFormat4,
                 has_ticks_ ? &configuration_ : nullptr);
    return store_.history()->now();
  }
  std::pair<Revision, Revision> At(int64_t second) const {
    const auto [low, high] =
        etcd::RevisionsAt(second * 1'000, has_ticks_, store_);
    return {low, high};
  }

  bool has_ticks_ = true;
};

TEST_F(RevisionTimeTest, ItIsExactAcrossOutagesAndNeverWrongAfterASnapshot) {
  std::minstd_rand random;
  for (int round = 0; round < 200; ++round) {
    SCOPED_TRACE(round);
    has_ticks_ = round % 2 == 0;
    store_ = Store();
    WriteAt(1);
    std::map<int64_t, Revision> truth;
    for (int64_t second = 2; second < 1'500;
         second += random() % 5 == 0 ? 200 : 9) {
      if (has_ticks_ && second > 2 && random() % 2 == 0) {
        TickAt(static_cast<int>(random() % 4), second);
      } else {
        if (second > 2) truth[second - 1] = store_.history()->now();
        truth[second] = WriteAt(second);
      }
    }
    for (const auto& [second, revision] : truth)
      ASSERT_EQ(At(second), std::pair(revision, revision));
    LoadCheckpoint();
    const Revision last = WriteAt(2'000);
    EXPECT_EQ(At(2'000), std::pair(last, last));
    for (const auto& [second, revision] : truth) {
      ASSERT_LE(At(second).first, revision);
      ASSERT_GE(At(second).second, revision);
    }
  }
}

TEST_F(RevisionTimeTest, OriginsThatDisagreeLeaveTwoCandidates) {
  WriteAt(1);
  const Revision before = WriteAt(2);
  WriteAt(900);
  const Revision after = WriteAt(20);
  EXPECT_EQ(At(30), std::pair(before, after));
}

TEST_F(RevisionTimeTest, NoRevisionStandsForATimeBeforeFlushAll) {
  WriteAt(1);
  WriteAt(2);
  const Revision flushed = WriteAt(10, {.kind = OperationKind::kFlush});
  WriteAt(20);
  EXPECT_LT(At(5).first, store_.history()->compacted());
  EXPECT_EQ(At(15), std::pair(flushed, flushed));
}

}  // namespace
}  // namespace distdb
