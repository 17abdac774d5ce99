// Logs of protocol 1. The test speaks for node 1, a leader of an earlier release.

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/apply.h"
#include "core/ordered/endpoint_test_util.h"
#include "core/ordered/limits.h"
#include "core/ordered/test_util.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

class Protocol1LogTest : public ::testing::Test {
 protected:
  Protocol1LogTest() {
    Found(group_, 4, kFirstEntryFormat);
    cluster_.Silence(1);
    first_ = head_ = LastPlaceAt(cluster_, 0);
  }

  Timestamp Now() {
    return Timestamp(static_cast<uint64_t>(cluster_.replica(0).LogTime()) *
                     kMillisecond);
  }
  // A write of node 1, which has signed it without a timestamp.
  Entry Proposal(const Operation& operation) {
    BatchBuilder batch;
    batch.Add(Transaction{.operations = {operation}});
    const InstanceId id = cluster_.Id(1, tail_.size() + 1);
    return {.life = 1,
            .instance = id,
            .payload = SignedWrite(cluster_, 0, notary_, id,
                                   batch.Build(Timestamp(0)))};
  }
  void Append(const Operation& operation, Timestamp time) {
    Entry entry = Proposal(operation);
    entry.payload = Payload(WithTimestamp(entry.payload.bytes(), time));
    head_ = {head_.index + 1,
             Extend(digester_, head_.digest,
                    cluster_.DigestOf(entry.instance, entry.payload.bytes()))};
    tail_.push_back(std::move(entry));
  }
  void SendTail(int to) {
    Index index = first_.index;
    for (const Entry& entry : tail_)
      cluster_.Inject(1, to, OrderMessage(1, entry, ++index));
    cluster_.Inject(
        1, to,
        Tell(Seal{1, head_.index}, cluster_.Id(1, 1),
             Payload(WriteSigned(
                 {head_, notary_.Sign(Purpose::kOrder, 1, head_)}))));
    cluster_.Run(10 * kMillisecond);
  }
  void CommitTail() {
    for (const int node : {0, 2, 3}) SendTail(node);
    cluster_.Crash(1);
    cluster_.Run(5 * kSecond);
  }
  void Upgrade() {
    group_.Upgrade(0);
    cluster_.Run(10 * kSecond);
    ASSERT_TRUE(group_.CanWrite(0));
  }
  static Operation Set(const std::string& key, Expiry expiry = {}) {
    return {.kind = OperationKind::kSet,
            .key = key,
            .value = "v",
            .expiry = expiry};
  }

  testing::ChangingCluster group_{Mode::kOrdered, 4};
  testing::Cluster& cluster_ = group_.cluster();
  const testing::TestDigester digester_;
  const OwnKey key_{&digester_, 1};
  const Notary notary_{key_, digester_, cluster_.config(0).epoch, Quorums(4)};
  Place first_;
  Place head_;
  std::vector<Entry> tail_;
};

// With the leader's own vote, a client may have seen all of it committed.
TEST_F(Protocol1LogTest,
       ATailLongerThanTheWindowOutlastsARestartAndTheUpgrade) {
  const Index entries = Protocol2Window(cluster_.config(0), Quorums(4)) + 100;
  for (Index i = 1; i <= entries; ++i) Append(Set(std::to_string(i)), Now());
  for (const int node : {0, 2}) SendTail(node);
  ASSERT_EQ(EngineAt(cluster_, 0).accepted(), head_);
  for (int node = 0; node < 4; ++node) cluster_.Crash(node);
  for (const int node : {0, 2, 3}) cluster_.Restart(node);
  EXPECT_LE(EngineAt(cluster_, 0).decided(), first_.index);
  cluster_.Run(10 * kSecond);
  const std::string last = std::to_string(entries);
  EXPECT_TRUE(cluster_.Call(3, distdb::Get{.key = last}).status.ok());
  EXPECT_EQ(cluster_.Get(3, last), "v");
  EXPECT_FALSE(group_.CanWrite(3));
  Upgrade();
  cluster_.LoseDisk(1);
  cluster_.DropWhere(nullptr);
  cluster_.Restart(1);
  cluster_.Run(30 * kSecond);
  EXPECT_EQ(cluster_.Get(1, last), "v");
}

TEST_F(Protocol1LogTest, AKeyExpiresOnlyAfterTheUpgrade) {
  Append(Set("lock", {Expiry::Kind::kIn, 2'000}), Now());
  CommitTail();
  const View view = EngineAt(cluster_, 0).view();
  cluster_.Run(60 * kSecond);
  // After a silence of the clocks, a read waits up to three seconds for ticks.
  EXPECT_TRUE(
      cluster_.Call(0, distdb::Get{.key = "lock"}, 4 * kSecond).status.ok());
  EXPECT_EQ(cluster_.Get(0, "lock"), "v");
  EXPECT_EQ(EngineAt(cluster_, 0).view(), view);
  Upgrade();
  EXPECT_EQ(cluster_.Get(0, "lock"), "(nil)");
}

TEST_F(Protocol1LogTest, AnEntryOfALaterFormatStaysVoidAfterTheUpgrade) {
  Append(etcd::AsOperation(etcd::Restricted{.is = etcd::Put{"early", "v"}}),
         Now());
  Append(Set("last"), Now());
  CommitTail();
  Upgrade();
  cluster_.Crash(0);
  cluster_.Restart(0);
  cluster_.Run(10 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "last"), "v");
  EXPECT_EQ(cluster_.Get(0, "early"), "(nil)");
}

TEST_F(Protocol1LogTest, AnImpossibleTimestampNeverCommits) {
  Append(Set("k"), Timestamp(UINT64_MAX));
  CommitTail();
  Upgrade();
  EXPECT_EQ(cluster_.Get(0, "k"), "(nil)");
}

TEST_F(Protocol1LogTest, AForwardedWriteIsNotOrderedAndDeposesNoLeader) {
  for (const int node : {0, 2, 3}) cluster_.Step(node, PeerDown{NodeId(1)});
  cluster_.Run(5 * kSecond);
  ASSERT_TRUE(EngineAt(cluster_, 2).IsLeading());
  const Place before = LastPlaceAt(cluster_, 2);
  const Entry write = Proposal(Set("k"));
  for (const int node : {0, 2, 3}) {
    cluster_.Inject(
        1, node, Tell(sequence::Propose{2, 1}, write.instance, write.payload));
  }
  cluster_.Run(60 * kSecond);
  EXPECT_EQ(EngineAt(cluster_, 2).view(), 2u);
  EXPECT_EQ(LastPlaceAt(cluster_, 2), before);
}

}  // namespace
}  // namespace distdb::ordered
