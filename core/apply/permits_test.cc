#include "core/apply/permits.h"

#include <gtest/gtest.h>

#include <string>

#include "core/etcd/apply.h"
#include "core/protocol/entry_format.h"

namespace distdb {
namespace {

// Node 0 votes, node 1 holds "a/", and node 2 holds all keys.
Members Roles() {
  return {.voters = NodeSet::FirstN(1),
          .grants = Grants{{"a", {NodeSet::Of(NodeId(1)), {"a/"}}},
                           {"all", {NodeSet::Of(NodeId(2)), {""}}}}};
}

// The nodes that may propose the batch.
std::string WhoMay(const std::string& batch, uint32_t format = kEntryFormat4) {
  const Members roles = Roles();
  std::string nodes;
  for (const int node : {0, 1, 2}) {
    WriteReview review(roles, NodeId(node), format);
    review.Add(*DecodeOrderedBatch(batch));
    EXPECT_EQ(review.Verdict().ok(), review.IsPermitted());
    if (review.IsPermitted()) nodes += std::to_string(node);
  }
  return nodes;
}

std::string WhoMayDo(const Operation& operation) {
  BatchBuilder batch;
  batch.Add(Transaction{.operations = {operation}});
  return WhoMay(batch.Build(Timestamp(0)));
}

std::string WhoMayAsk(const etcd::Request& request) {
  return WhoMayDo(etcd::AsOperation(request));
}

TEST(PermitsTest, AVoterMayOnlyTick) {
  EXPECT_EQ(WhoMay(TickBatch(Timestamp(1), {})), "0");
  EXPECT_EQ(WhoMay(EmptyBatch(Timestamp(1))), "012");
  EXPECT_EQ(WhoMayDo({OperationKind::kGet, "b"}), "12");
  EXPECT_EQ(WhoMayAsk(etcd::LeaseRevoke{1}), "12");
  EXPECT_EQ(WhoMayAsk(etcd::EndLeases()), "");
  EXPECT_EQ(WhoMayAsk(etcd::ExtendLeases{1}), "");
}

TEST(PermitsTest, EveryKeyThatMayBeWrittenNeedsItsPrefix) {
  EXPECT_EQ(WhoMayDo({OperationKind::kRename, "a/1", "a/2"}), "12");
  EXPECT_EQ(WhoMayDo({OperationKind::kRename, "a/1", "b"}), "2");
  EXPECT_EQ(WhoMayDo({OperationKind::kRename, "b", "a/1"}), "2");
  EXPECT_EQ(WhoMayAsk(etcd::DeleteRange{{"a/", "a0"}}), "12");
  EXPECT_EQ(WhoMayAsk(etcd::DeleteRange{{"a/", "a1"}}), "2");
  EXPECT_EQ(WhoMayAsk(etcd::DeleteRange{{"a/", std::string(1, 0)}}), "2");
  const etcd::Txn inner{.failure = {{etcd::Put{"b"}}}};
  EXPECT_EQ(WhoMayAsk(etcd::Txn{.success = {{inner}}}), "2");
  EXPECT_EQ(WhoMayAsk(etcd::Restricted{.is = inner}), "2");
}

TEST(PermitsTest, WhatAffectsAllKeysNeedsTheEmptyPrefix) {
  EXPECT_EQ(WhoMayDo({OperationKind::kFlush}), "2");
  EXPECT_EQ(WhoMayAsk(etcd::Compact{1}), "2");
  EXPECT_EQ(WhoMayAsk(etcd::Restore()), "2");
}

TEST(PermitsTest, AnyGrantMayTrimTheHistoryInEntryFormat4) {
  BatchBuilder builder;
  builder.Add(Transaction{.operations = {etcd::AsOperation(etcd::Trim{1})}});
  const std::string batch = builder.Build(Timestamp(0));
  EXPECT_EQ(WhoMay(batch), "12");
  EXPECT_EQ(WhoMay(batch, kEntryFormat3), "");
}

TEST(PermitsTest, NestedRangeComparesCountTogether) {
  etcd::Txn txn;
  txn.compares.assign(kRangeComparesMax, {.keys = {"a", "z"}});
  EXPECT_EQ(WhoMayAsk(txn), "12");
  EXPECT_EQ(
      WhoMayAsk(etcd::Txn{.compares = {txn.compares[0]}, .failure = {{txn}}}),
      "");
}

TEST(PermitsTest, TheVerdictBlamesNoGrantThatCoversAllKeys) {
  const Members roles = Roles();
  const auto verdict = [&](const etcd::Request& request) {
    WriteReview review(roles, NodeId(2), kEntryFormat4);
    review.Add(Transaction{.operations = {etcd::AsOperation(request)}});
    return std::string(review.Verdict().message());
  };
  etcd::Txn txn;
  txn.compares.assign(kRangeComparesMax + 1, {.keys = {"a", "z"}});
  EXPECT_EQ(verdict(txn), "etcdserver: too many operations in txn request");
  EXPECT_EQ(verdict(etcd::EndLeases()),
            "no member is permitted to propose this request");
}

}  // namespace
}  // namespace distdb
