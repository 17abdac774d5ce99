#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/etcd/apply.h"
#include "core/replica.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::distdb::testing::Cluster;
using Kind = OperationKind;

Cluster MakeCluster(int nodes = 3) {
  return Cluster(nodes, [](Config& config) { config.mode = Mode::kRaft; });
}

Operation SetFor(const std::string& key, int64_t milliseconds) {
  return {.kind = Kind::kSet,
          .key = key,
          .value = "v",
          .expiry = {Expiry::Kind::kIn, milliseconds}};
}

// The answer, which is not waited for long.
Reply Ask(Cluster& cluster, int node, Command command) {
  const size_t before = cluster.replies(node).size();
  cluster.Step(node, Request{ClientId(1), RequestId(7), std::move(command)});
  for (int i = 0; i < 100 && cluster.replies(node).size() == before; ++i) {
    cluster.Run(10 * kMillisecond);
  }
  EXPECT_EQ(cluster.replies(node).size(), before + 1);
  return cluster.replies(node).back();
}

int LeaderOf(Cluster& cluster, int asked) {
  return static_cast<int>(
      cluster.replica(asked).replicator().Leads()->leader->value());
}

TEST(ReplicaTransactionsTest, OneAtAnyNodeIsDoneInOneStep) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  for (int node = 0; node < 3; ++node) {
    const Reply reply =
        Ask(cluster, node,
            Transaction{{},
                        {{.kind = Kind::kIncrement, .key = "n", .number = 2},
                         {.kind = Kind::kGet, .key = "n"}}});
    ASSERT_TRUE(reply.status.ok()) << reply.status;
    EXPECT_TRUE(reply.executed);
    ASSERT_EQ(reply.results.size(), 2u);
    EXPECT_EQ(reply.results[0].integer, 2 * (node + 1));
    EXPECT_EQ(reply.results[1].bytes, absl::StrCat(2 * (node + 1)));
    EXPECT_EQ(reply.token.origin, NodeId(static_cast<uint32_t>(node)));
  }
}

TEST(ReplicaTransactionsTest, WritesAndTransactionsOfOneTurnAreAllAnswered) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  const auto increment = [](uint64_t request) {
    return Request{
        ClientId(1), RequestId(request),
        Transaction{{}, {{.kind = Kind::kIncrement, .key = "n", .number = 1}}}};
  };
  cluster.Step(1, increment(1));
  cluster.Put(1, "n", "10");
  cluster.Step(1, increment(2));
  cluster.Step(1, increment(3));
  cluster.Run();
  const std::vector<Reply>& replies = cluster.replies(1);
  ASSERT_EQ(replies.size(), 4u);
  EXPECT_EQ(replies[0].results.at(0).integer, 1);
  EXPECT_EQ(replies[1].existed, 1u);
  EXPECT_EQ(replies[2].results.at(0).integer, 11);
  EXPECT_EQ(replies[3].results.at(0).integer, 12);
}

// Else it would hold all versions that its log has made, however many were compacted.
TEST(ReplicaTransactionsTest, AStartFreesWhatIsCompactedAsItReadsItsLog) {
  Cluster cluster = MakeCluster(1);
  cluster.Run();
  const auto ask = [&](const etcd::Request& request) {
    Ask(cluster, 0, Transaction{{}, {etcd::AsOperation(request)}});
  };
  for (int i = 0; i < 10; ++i) ask(etcd::Put{.key = "k", .value = "v"});
  const Revision last = cluster.replica(0).store().history()->now();
  ask(etcd::Compact{static_cast<int64_t>(last)});
  ask(etcd::Put{.key = "k", .value = "v"});
  const auto replica =
      Replica::Create(cluster.replica(0).config(), cluster.disk(0));
  ASSERT_TRUE(replica.ok()) << replica.status();
  EXPECT_EQ((*replica)->store().history()->compacted(), last);
  EXPECT_FALSE((*replica)->store().history()->HasCompacted());
}

TEST(ReplicaTransactionsTest, OtherModesNameTheOneThatHasThem) {
  for (const Mode mode : {Mode::kBracha, Mode::kBroadcast}) {
    Cluster cluster(1, [&](Config& config) { config.mode = mode; });
    const Reply reply =
        Ask(cluster, 0, Transaction{{}, {{.kind = Kind::kGet, .key = "k"}}});
    EXPECT_EQ(reply.status.code(), absl::StatusCode::kUnimplemented);
    EXPECT_TRUE(absl::EndsWith(reply.status.message(), "use ordered or raft"));
  }
}

TEST(ReplicaTransactionsTest, WhatMakesNoSenseIsRefused) {
  Cluster cluster = MakeCluster(1);
  cluster.Run();
  const Reply reply =
      Ask(cluster, 0,
          Transaction{
              {}, {{.kind = Kind::kGet, .key = "k"}, {.kind = Kind::kExpire}}});
  EXPECT_EQ(reply.status.message(),
            "operation 2 has an expiry that the operation does not support");
  const Reply large = Ask(
      cluster, 0, Transaction{{{std::string(kKeyBytesMax + 1, 'k'), 0}}, {}});
  EXPECT_EQ(large.status.code(), absl::StatusCode::kInvalidArgument);
}

TEST(ReplicaTransactionsTest, AReadTellsTheVersionForAGuard) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  EXPECT_EQ(Ask(cluster, 0, Get{.key = "k"}).version, 0u);
  cluster.Put(0, "k", "1");
  cluster.Run();
  const uint64_t version = Ask(cluster, 1, Get{.key = "k"}).version;
  EXPECT_NE(version, 0u);
  const Transaction guarded{
      {{"k", version}}, {{.kind = Kind::kIncrement, .key = "k", .number = 1}}};
  EXPECT_TRUE(Ask(cluster, 2, guarded).executed);
  const Reply late = Ask(cluster, 2, guarded);
  EXPECT_TRUE(late.status.ok());
  EXPECT_FALSE(late.executed);
  EXPECT_TRUE(late.results.empty());
  EXPECT_EQ(cluster.Get(0, "k"), "2");
}

TEST(ReplicaTransactionsTest, KeysVanishWithoutFurtherWrites) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  Ask(cluster, 0, Transaction{{}, {SetFor("k", 1'000), SetFor("l", 5'000)}});
  const Reply read = Ask(cluster, 1, Get{.key = "k"});
  EXPECT_GT(read.expires_at_ms, 0);
  EXPECT_GT(read.left, 500);
  EXPECT_LE(read.left, 1'000);
  cluster.Run(2 * kSecond);
  for (int node = 0; node < 3; ++node) {
    EXPECT_EQ(cluster.Get(node, "k"), "(nil)");
    EXPECT_EQ(cluster.replica(node).store().entries().size(), 1u);
  }
  // A read says what is left by the clock, though the log has been quiet.
  const Reply later = Ask(cluster, 1, Get{.key = "l"});
  EXPECT_GT(later.left, 1'000);
  EXPECT_LE(later.left, 3'000);
  const size_t before = cluster.delivered(0).size();
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.replica(0).store().entries().size(), 0u);
  EXPECT_EQ(cluster.delivered(0).size(), before + 1);
}

TEST(ReplicaTransactionsTest, KeysVanishAfterTheirLeader) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  Ask(cluster, 0, Transaction{{}, {SetFor("k", 1'000)}});
  const int leader = LeaderOf(cluster, 0);
  cluster.Crash(leader);
  const int other = (leader + 1) % 3;
  cluster.Run(5 * kSecond);
  EXPECT_EQ(cluster.replica(other).store().entries().size(), 0u);
  cluster.Restart(leader);
  cluster.Run(5 * kSecond);
  EXPECT_EQ(cluster.replica(leader).store().entries().size(), 0u);
}

TEST(ReplicaTransactionsTest, KeysVanishAfterARestartOfAll) {
  for (const size_t snapshot_log_bytes : {size_t{1} << 20, size_t{1}}) {
    Cluster cluster(3, [&](Config& config) {
      config.mode = Mode::kRaft;
      config.snapshot_log_bytes = snapshot_log_bytes;
    });
    cluster.Run();
    Ask(cluster, 0, Transaction{{}, {SetFor("k", 60'000), SetFor("l", 1)}});
    cluster.Run(10 * kSecond);
    cluster.Put(0, "x", "y");
    cluster.Run(10 * kSecond);
    for (int node = 0; node < 3; ++node) cluster.Crash(node);
    for (int node = 0; node < 3; ++node) cluster.Restart(node);
    cluster.Run(10 * kSecond);
    EXPECT_EQ(cluster.Get(0, "k"), "v");
    const Reply read = Ask(cluster, 1, Get{.key = "k"});
    EXPECT_LE(read.left, 30'000);
    cluster.Run(60 * kSecond);
    for (int node = 0; node < 3; ++node) {
      EXPECT_EQ(cluster.replica(node).store().entries().size(), 1u);
    }
  }
}

constexpr Duration kHour = 3'600 * kSecond;

TEST(ReplicaTransactionsTest, ALockLivesAsLongAsItWasToldWhateverOneClockDoes) {
  for (const Duration ahead : {kHour, 60 * kSecond, -kHour}) {
    Cluster cluster = MakeCluster();
    cluster.Run();
    const int leader = LeaderOf(cluster, 0);
    const int other = (leader + 1) % 3;
    Ask(cluster, other, Transaction{{}, {SetFor("before", 30'000)}});
    cluster.ShiftClock(leader, ahead);
    cluster.Run(kSecond);
    Ask(cluster, other, Transaction{{}, {SetFor("lock", 30'000)}});
    cluster.Run(5 * kSecond);
    cluster.ShiftClock(leader, 0);
    cluster.Run(23 * kSecond);
    EXPECT_EQ(cluster.Get(other, "before"), "v");
    cluster.Run(4 * kSecond);
    EXPECT_EQ(cluster.Get(other, "before"), "(nil)");
    EXPECT_EQ(cluster.Get(other, "lock"), "(nil)");
  }
}

TEST(ReplicaTransactionsTest, TheNextLeaderGoesOnWithTheTimeOfTheLog) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  const int leader = LeaderOf(cluster, 0);
  const int other = (leader + 1) % 3;
  cluster.ShiftClock(other, kHour);
  Ask(cluster, leader, Transaction{{}, {SetFor("lock", 30'000)}});
  cluster.Crash(leader);
  cluster.Run(25 * kSecond);
  EXPECT_EQ(cluster.Get(other, "lock"), "v");
  // The two clocks that are left disagree.
  cluster.Run(10 * kSecond);
  EXPECT_EQ(cluster.Get(other, "lock"), "v");
  cluster.Restart(leader);
  cluster.Run(kSecond);
  EXPECT_EQ(cluster.Get(other, "lock"), "(nil)");
}

TEST(ReplicaTransactionsTest,
     AMachineStoppedWithAllItsClocksConfirmsNoShortLock) {
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    for (int trial = 0; trial < 8; ++trial) {
      Cluster cluster(4, [&](Config& config) { config.mode = mode; });
      cluster.Run();
      // For that machine, it is as if all other clocks jumped.
      const int stopped = trial % 4;
      const Duration length = (trial < 4 ? 3 : 25) * kSecond;
      for (int node = 0; node < 4; ++node)
        cluster.ShiftClock(node, node == stopped ? 0 : length);
      cluster.Step(stopped, Request{ClientId(1), RequestId(1),
                                    Transaction{{}, {SetFor("lock", 30'000)}}});
      cluster.Tick(stopped);
      cluster.Run(29 * kSecond);
      ASSERT_EQ(cluster.replies(stopped).size(), 1u);
      const absl::Status status = cluster.replies(stopped)[0].status;
      EXPECT_TRUE(status.ok() ? cluster.Get(stopped, "lock") == "v"
                              : absl::StrContains(status.message(), "clocks"))
          << status;
      EXPECT_TRUE(
          Ask(cluster, stopped, Transaction{{}, {SetFor("next", 1'000)}})
              .status.ok());
    }
  }
}

TEST(ReplicaTransactionsTest, WritesWaitForTheTimeOnlyBehindTheirClientsTtl) {
  for (const bool is_corrected : {false, true}) {
    Cluster cluster = MakeCluster();
    cluster.Run();
    for (const int node : {1, 2}) cluster.ShiftClock(node, node * kHour);
    cluster.Run(2 * kSecond);
    const auto ask = [&](uint64_t client, uint64_t request, Command command) {
      cluster.Step(
          0, Request{ClientId(client), RequestId(request), std::move(command)});
    };
    ask(1, 1, Transaction{{}, {SetFor("k", 30'000)}});
    ask(1, 2, Write{{{MutationKind::kPut, "k", "later"}}});
    ask(2, 3, Write{{{MutationKind::kPut, "other", "v"}}});
    cluster.Run(kSecond);
    ASSERT_EQ(cluster.replies(0).size(), 1u);
    EXPECT_EQ(cluster.Get(0, "other"), "v");
    if (is_corrected) cluster.ShiftClock(1, 0);
    cluster.Run(10 * kSecond);
    ASSERT_EQ(cluster.replies(0).size(), 3u);
    for (const size_t i : {1u, 2u})
      EXPECT_EQ(IsForUnknownTime(cluster.replies(0)[i].status), !is_corrected);
    EXPECT_EQ(cluster.Get(0, "k"), is_corrected ? "later" : "(nil)");
  }
}

TEST(ReplicaTransactionsTest, AWaitingTtlGoesOnWhateverFollowsTheClockReport) {
  const std::vector<Event> followers = {
      Request{ClientId(2), RequestId(2), Get{.key = "other", .stale = true}},
      Request{ClientId(2), RequestId(2),
              Write{{{MutationKind::kPut, "other", "v"}}}},
      RoundTrip{NodeId(1), kMillisecond}};
  for (const Event& next : followers) {
    Cluster cluster = MakeCluster();
    cluster.Run();
    for (const int node : {1, 2}) cluster.ShiftClock(node, node * kHour);
    cluster.Run(2 * kSecond);
    cluster.Step(0, Request{ClientId(1), RequestId(1),
                            Transaction{{}, {SetFor("k", 30'000)}}});
    cluster.Settle();
    ASSERT_TRUE(cluster.replies(0).empty());
    cluster.Step(0, PeerClock{NodeId(1), cluster.replica(0).clocks().Own()});
    cluster.Step(0, next);
    cluster.Settle();
    EXPECT_NE(cluster.replica(0).store().Find("k"), nullptr) << next.index();
  }
}

TEST(ReplicaTransactionsTest, ANodeThatStartsGoesOnWithTheTimeOfTheLog) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  Ask(cluster, 0, Transaction{{}, {SetFor("lock", 30'000)}});
  cluster.Run(kSecond);
  const int64_t then = cluster.replica(1).LogTime();
  cluster.Crash(0);
  cluster.ShiftClock(0, 1'000 * kHour);
  cluster.Restart(0);
  int moments = 0;
  // Between an event and the next Tick, too.
  cluster.DropWhere([&](const testing::InFlight& /*sent*/) {
    const Replica& started = cluster.replica(0);
    if (started.store().time() > 0) {
      ++moments;
      EXPECT_LT(started.LogTime(), then + kHour / kMillisecond);
    }
    return false;
  });
  cluster.Run(5 * kSecond);
  EXPECT_GT(moments, 0);
}

TEST(ReplicaTransactionsTest, AfterANightWithoutPowerItIsTomorrow) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  Ask(cluster, 0, Transaction{{}, {SetFor("session", 3'600'000)}});
  for (int node = 0; node < 3; ++node) cluster.Crash(node);
  for (int node = 0; node < 3; ++node) {
    cluster.ShiftClock(node, 8 * kHour);
    cluster.Restart(node);
  }
  cluster.Run(5 * kSecond);
  EXPECT_EQ(cluster.Get(0, "session"), "(nil)");
  Ask(cluster, 0, Transaction{{}, {SetFor("lock", 30'000)}});
  cluster.Run(28 * kSecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "v");
}

TEST(ReplicaTransactionsTest, ThousandsOfKeysMayExpireAtOnce) {
  Cluster cluster = MakeCluster();
  cluster.Run();
  Transaction transaction;
  for (int i = 0; i < 5'000; ++i) {
    transaction.operations.push_back(SetFor(absl::StrCat("k", i), 1'000));
  }
  Ask(cluster, 0, transaction);
  EXPECT_EQ(cluster.replica(0).store().entries().size(), 5'000u);
  cluster.Run(3 * kSecond);
  for (int node = 0; node < 3; ++node) {
    EXPECT_EQ(cluster.replica(node).store().entries().size(), 0u);
  }
}

TEST(ReplicaTransactionsTest, AFullDiskKeepsNobodyBusyWithWhatExpires) {
  Cluster cluster = MakeCluster(1);
  cluster.Run();
  Ask(cluster, 0, Transaction{{}, {SetFor("k", 100)}});
  cluster.FillDisk(0);
  cluster.Put(0, "x", "y");
  cluster.Run(5 * kSecond);
  cluster.EmptyDisk(0);
  cluster.Run(20 * kSecond);
  EXPECT_EQ(cluster.Get(0, "k"), "(nil)");
}

}  // namespace
}  // namespace distdb
