// Writes and snapshots that take several slices to apply (replica/apply_loop.h).

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/testing/cluster.h"

namespace distdb {
namespace {

class LongWritesTest : public ::testing::TestWithParam<Mode> {
 protected:
  static constexpr int kNodes = 4;
  static constexpr int kKeys = 1'000;  // Their names fill four slices.
  static constexpr int64_t kLease = 7;

  LongWritesTest() {
    cluster_.Run(5 * kSecond);
    Ask(etcd::LeaseGrant{kLease, 1'000'000});
  }

  static std::string KeyOf(int key) {
    return absl::StrCat("k", 1'000 + key, std::string(4'000, '.'));
  }
  static Transaction AsCommand(const etcd::Request& request) {
    return {.operations = {etcd::AsOperation(request)}};
  }
  void Ask(const etcd::Request& request) {
    ASSERT_TRUE(cluster_.Call(0, AsCommand(request)).status.ok());
  }
  void PutAll() {
    for (int key = 0; key < kKeys;) {
      etcd::Txn txn;
      for (const int end = key + 100; key < end; ++key)
        txn.success.push_back({etcd::Put{KeyOf(key), "v", kLease}});
      Ask(txn);
    }
  }
  void Submit(int node, uint64_t id, Command command) {
    cluster_.Step(node,
                  Request{ClientId(9), RequestId(id), std::move(command)});
  }
  const Reply* ReplyTo(int node, uint64_t id) const {
    for (const Reply& reply : cluster_.replies(node)) {
      if (reply.client == ClientId(9) && reply.request == RequestId(id))
        return &reply;
    }
    return nullptr;
  }
  // Runs the cluster, but no slice at `node`, until that has begun long work.
  bool RunUntilApplying(int node) {
    for (int round = 0; round < 20'000; ++round) {
      for (int each = 0; each < kNodes; ++each) {
        if (cluster_.replica(node).IsApplying()) return true;
        cluster_.Tick(each);
        if (cluster_.replica(node).IsApplying()) return true;
        cluster_.Sync(each);
      }
      while (!cluster_.replica(node).IsApplying() && cluster_.DeliverOne()) {
      }
      cluster_.Pass(kMillisecond);
    }
    return false;
  }
  // Returns how many more slices it took.
  int FinishApplying(int node) {
    int slices = 0;
    for (; cluster_.replica(node).IsApplying(); ++slices) cluster_.Tick(node);
    return slices;
  }
  void ExpectKeysEverywhere(size_t keys) {
    cluster_.Run(5 * kSecond);
    for (int node = 0; node < kNodes; ++node) {
      const Store& store = cluster_.replica(node).store();
      EXPECT_EQ(store.live_keys(), keys);
      EXPECT_EQ(store.entries().checksum(),
                cluster_.replica(0).store().entries().checksum());
    }
  }
  void ExpectSlicedAndAtomic(const etcd::Request& removes_all) {
    PutAll();
    const Revision before = cluster_.replica(0).store().history()->now();
    Submit(0, 1, AsCommand(removes_all));
    ASSERT_TRUE(RunUntilApplying(0));
    Submit(0, 2, Get{.key = KeyOf(kKeys - 1), .stale = true});
    EXPECT_EQ(ReplyTo(0, 1), nullptr);
    EXPECT_EQ(ReplyTo(0, 2), nullptr);
    EXPECT_GE(FinishApplying(0), 3);
    ASSERT_TRUE(ReplyTo(0, 1) != nullptr && ReplyTo(0, 2) != nullptr);
    EXPECT_TRUE(ReplyTo(0, 2)->status.ok() && ReplyTo(0, 2)->entries.empty());
    ExpectKeysEverywhere(0);
    EXPECT_EQ(cluster_.replica(0).store().history()->now(), before + 1);
  }

  testing::Cluster cluster_{kNodes, [](Config& config) {
                              config.mode = GetParam();
                              config.snapshot_log_bytes = 1'000'000;
                              config.retained_memory_bytes_max = 0;
                            }};
};

TEST_P(LongWritesTest, ALargeDeleteTakesSlicesAndOneRevision) {
  ExpectSlicedAndAtomic(etcd::DeleteRange{{"k", "l"}});
}

TEST_P(LongWritesTest, ALeaseWithManyKeysTakesSlicesAndOneRevision) {
  ExpectSlicedAndAtomic(etcd::LeaseRevoke{kLease});
}

TEST_P(LongWritesTest, AnAnswerDefersNoKeysThatAFlushRemovesBeforeTheReply) {
  PutAll();
  Submit(0, 1,
         AsCommand(etcd::DeleteRange{.keys = {"k", "l"}, .prev_kv = true}));
  Submit(0, 2, Transaction{.operations = {{OperationKind::kFlush}}});
  cluster_.Run(kSecond);
  etcd::Answer answer;
  ASSERT_NE(ReplyTo(0, 1), nullptr);
  ASSERT_TRUE(etcd::Decode(ReplyTo(0, 1)->results.at(0).bytes, answer));
  EXPECT_EQ(std::ssize(std::get<etcd::DeleteAnswer>(answer.is).previous),
            kKeys);
}

TEST_P(LongWritesTest, ALargeCompareTakesSlices) {
  PutAll();
  const etcd::Txn txn{.compares = {{.keys = {"k", "l"}, .number = 1}},
                      .success = {{etcd::Put{"all", "of version 1"}}}};
  Submit(0, 1, AsCommand(txn));
  ASSERT_TRUE(RunUntilApplying(0));
  EXPECT_GE(FinishApplying(0), 3);
  ExpectKeysEverywhere(kKeys + 1);
}

TEST_P(LongWritesTest, ACrashBetweenTwoSlicesLosesNothing) {
  PutAll();
  Submit(0, 1, AsCommand(etcd::DeleteRange{{KeyOf(1), "l"}}));
  ASSERT_TRUE(RunUntilApplying(1));
  cluster_.Crash(1);
  cluster_.Restart(1);
  ExpectKeysEverywhere(1);
}

TEST_P(LongWritesTest, ASnapshotIsInstalledInSlices) {
  cluster_.Crash(3);
  cluster_.Run(5 * kSecond);
  PutAll();
  cluster_.Restart(3);
  ASSERT_TRUE(RunUntilApplying(3));
  EXPECT_GE(FinishApplying(3), 1);
  ExpectKeysEverywhere(kKeys);
}

TEST_P(LongWritesTest, TheLeaderStaysWhileWritesWaitBehindALongOne) {
  PutAll();
  const auto leadership = cluster_.replica(0).replicator().Leads();
  Submit(0, 1, AsCommand(etcd::DeleteRange{{"k", "l"}}));
  // These Ticks run no slice, so the delete takes 3 s at every node.
  cluster_.Tick(0);
  for (int round = 0; round < 300; ++round) {
    cluster_.Pass(10 * kMillisecond);
    for (int node = 0; node < kNodes; ++node) {
      cluster_.Tick(node, /*ends_turn=*/false);
      if (round == 10) {
        ASSERT_TRUE(cluster_.replica(node).IsApplying());
        Submit(node, 2, AsCommand(etcd::Put{absl::StrCat(node), "v"}));
      }
      cluster_.Sync(node);
    }
    while (cluster_.DeliverOne()) {
    }
  }
  ExpectKeysEverywhere(kNodes);
  for (int node = 0; node < kNodes; ++node)
    EXPECT_EQ(cluster_.replica(node).replicator().Leads(), leadership);
}

TEST_P(LongWritesTest, AHeldStoreStaysReadableAndItsNodeKeepsItsRole) {
  const auto leadership = cluster_.replica(0).replicator().Leads();
  // Without the votes of these two, nothing would commit.
  const int leader = static_cast<int>(leadership->leader->value());
  const int follower = (leader + 1) % kNodes;
  const int writer = (leader + 2) % kNodes;
  for (const int node : {leader, follower})
    cluster_.Step(node, HoldStore{true});
  Submit(writer, 1, AsCommand(etcd::Put{"new", "v"}));
  cluster_.Run(5 * kSecond);
  ASSERT_NE(ReplyTo(writer, 1), nullptr);
  EXPECT_TRUE(ReplyTo(writer, 1)->status.ok());
  for (const int node : {leader, follower}) {
    Submit(node, 2, Get{.key = "new", .stale = true});
    ASSERT_NE(ReplyTo(node, 2), nullptr);
    EXPECT_TRUE(ReplyTo(node, 2)->entries.empty());
    EXPECT_EQ(cluster_.replica(node).replicator().Leads(), leadership);
    cluster_.Step(node, HoldStore{false});
    EXPECT_EQ(cluster_.replica(node).store().live_keys(), 1u);
  }
}

TEST_P(LongWritesTest, AHoldLetsTheWriteInProgressFinishButNoLaterOne) {
  PutAll();
  Submit(0, 1, AsCommand(etcd::DeleteRange{{"k", "l"}}));
  ASSERT_TRUE(RunUntilApplying(0));
  cluster_.Step(0, HoldStore{true});
  Submit(1, 2, AsCommand(etcd::Put{"new", "v"}));
  cluster_.Run(kSecond);
  EXPECT_FALSE(cluster_.replica(0).IsApplying());
  EXPECT_EQ(cluster_.replica(0).store().live_keys(), 0u);
  cluster_.Step(0, HoldStore{false});
  ExpectKeysEverywhere(1);
}

INSTANTIATE_TEST_SUITE_P(Modes, LongWritesTest,
                         ::testing::Values(Mode::kRaft, Mode::kOrdered));

}  // namespace
}  // namespace distdb
