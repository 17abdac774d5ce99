// Leases live by the time of the log, and a new leader leaves time to keep them alive.

#include <cstdint>
#include <deque>
#include <string>
#include <variant>

#include "core/config.h"
#include "core/etcd/apply.h"
#include "core/etcd/request.h"
#include "core/raft/engine.h"
#include "core/raft/test_util.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::UseRaft;

void Ask(Cluster& cluster, int node, const etcd::Request& request) {
  cluster.Step(
      node, Request{ClientId(1), RequestId(1'000'000),
                    Transaction{.guards = {},
                                .operations = {etcd::AsOperation(request)}}});
  cluster.Run(10 * kMillisecond);
}

// A client of `node` puts the key "lock" with a new lease.
void TakeLock(Cluster& cluster, int node, int64_t ttl) {
  Ask(cluster, node, etcd::LeaseGrant{.id = 7, .ttl = ttl});
  Ask(cluster, node, etcd::Put{.key = "lock", .value = "mine", .lease = 7});
}

// core/etcd/apply.h: a lease lives on for five seconds after its leader has changed, "so that
// it can be kept alive".
TEST(LeasesTest, ALeaseCanBeKeptAliveAfterANewLeaderHasCome) {
  Cluster cluster(3, UseRaft);
  cluster.Run(2 * kSecond);
  const auto ask = [&](const etcd::Request& request) {
    const size_t before = cluster.replies(0).size();
    cluster.Step(
        0, Request{ClientId(1), RequestId(1'000'000 + before),
                   Transaction{.guards = {},
                               .operations = {etcd::AsOperation(request)}}});
    cluster.Run(200 * kMillisecond);
    etcd::Answer answer;
    EXPECT_GT(cluster.replies(0).size(), before);
    if (cluster.replies(0).size() == before) return answer;
    const Reply& reply = cluster.replies(0).back();
    EXPECT_TRUE(reply.status.ok() && reply.results.size() == 1) << reply.status;
    EXPECT_TRUE(etcd::Decode(reply.results[0].bytes, answer));
    return answer;
  };
  ask(etcd::LeaseGrant{.id = 7, .ttl = 3});
  ask(etcd::Put{.key = "lock", .value = "mine", .lease = 7});
  const uint64_t term = EngineOf(cluster, 0).term();
  // All links are cut for longer than the lease has left.
  cluster.DropWhere([](const testing::InFlight&) { return true; });
  cluster.Run(4 * kSecond);
  cluster.DropWhere([](const testing::InFlight&) { return false; });
  for (int i = 0; i < 30 && LeaderOf(cluster) < 0; ++i) {
    cluster.Run(100 * kMillisecond);
  }
  ASSERT_GE(LeaderOf(cluster), 0);
  ASSERT_GT(EngineOf(cluster, LeaderOf(cluster)).term(), term);
  ASSERT_EQ(cluster.Get(0, "lock"), "mine");
  const etcd::Answer answer = ask(etcd::LeaseKeepAlive{7});
  EXPECT_EQ(cluster.Get(0, "lock"), "mine") << "it is there still";
  EXPECT_EQ(std::get<etcd::LeaseAnswer>(answer.is).ttl, 3)
      << "and its client is told that it is over";
}

// The same five seconds. What an earlier leader wanted to write to end leases is handed to
// the next one, which writes it at once.
TEST(LeasesTest, AnEarlierLeaderEndsNoLeasesThroughTheNextOne) {
  Cluster cluster(3, UseRaft);
  cluster.Run(2 * kSecond);
  const int old = LeaderOf(cluster);
  ASSERT_GE(old, 0);
  const int other = (old + 1) % 3;
  TakeLock(cluster, other, /*ttl=*/6);
  cluster.Run(5'800 * kMillisecond);
  ASSERT_EQ(LeaderOf(cluster), old);
  // The leader is cut off just before the lease ends.
  cluster.DropWhere([old](const testing::InFlight& sent) {
    return sent.from == old || sent.to == old;
  });
  int next = -1;
  for (int i = 0; i < 500 && next < 0; ++i) {
    cluster.Run(10 * kMillisecond);
    for (int node = 0; node < 3; ++node) {
      if (node != old && EngineOf(cluster, node).role() == Role::kLeader) {
        next = node;
      }
    }
  }
  ASSERT_GE(next, 0);
  ASSERT_EQ(cluster.Get(next, "lock"), "mine");
  cluster.DropWhere([](const testing::InFlight&) { return false; });
  cluster.Run(kSecond);
  ASSERT_EQ(LeaderOf(cluster), next);
  EXPECT_EQ(cluster.Get(next, "lock"), "mine")
      << "it has ended a second after the leader has changed, not five";
}

// The leader asks to end a short lease while it is cut off, and then nobody leads until a longer
// one is over, too. `restarted` cannot write before it has a session. So where that node leads
// next, the old request reaches it before its own one to extend the leases has a place.
void OutliveATimeWithoutLeader(Mode mode, int restarted) {
  SCOPED_TRACE(restarted);
  Cluster cluster(4, [mode](Config& config) { config.mode = mode; });
  cluster.Run(2 * kSecond);
  for (int node = 0; node < 4; ++node) cluster.Step(node, LetLead{NodeId(3)});
  cluster.Run(10 * kSecond);
  Ask(cluster, 0, etcd::LeaseGrant{.id = 1, .ttl = 2});
  TakeLock(cluster, 0, /*ttl=*/6);
  cluster.Run(1'900 * kMillisecond);
  cluster.DropWhere([](const testing::InFlight&) { return true; });
  cluster.Run(8 * kSecond);
  cluster.Crash(restarted);
  cluster.Restart(restarted);
  // The old leader does not lead again, and what it has written is lost.
  cluster.DropWhere([](const testing::InFlight& sent) {
    return sent.from == 3 && sent.message.kind != MessageKind::kPropose;
  });
  const auto has_next_leader = [&] {
    const auto leader = cluster.replica(0).replicator().Leads()->leader;
    return leader.has_value() && leader != NodeId(3);
  };
  for (int i = 0; i < 300 && !has_next_leader(); ++i) {
    cluster.Run(100 * kMillisecond);
  }
  ASSERT_TRUE(has_next_leader());
  cluster.Run(4 * kSecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "mine");
  cluster.Run(2 * kSecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "(nil)");
}

TEST(LeasesTest, AnEarlierLeadersRequestDoesNotOvertakeTheExtension) {
  for (int restarted = 0; restarted < 3; ++restarted) {
    OutliveATimeWithoutLeader(Mode::kRaft, restarted);
    OutliveATimeWithoutLeader(Mode::kOrdered, restarted);
  }
}

// Nothing is decided from just after the lease was granted, until long after it is over. Messages
// wait meanwhile, as they do for a process that is stopped.
void OutliveAStandstill(Mode mode, Duration standstill) {
  SCOPED_TRACE(standstill / kSecond);
  Cluster cluster(4, [mode](Config& config) { config.mode = mode; });
  cluster.Run(2 * kSecond);
  for (int node = 0; node < 4; ++node) cluster.Step(node, LetLead{NodeId(3)});
  cluster.Run(10 * kSecond);
  TakeLock(cluster, 0, /*ttl=*/3);
  std::deque<testing::InFlight> waiting;
  cluster.DropWhere([&](const testing::InFlight& sent) {
    waiting.push_back(sent);
    return true;
  });
  cluster.Run(standstill);
  cluster.DropWhere([](const testing::InFlight&) { return false; });
  cluster.network() = waiting;
  cluster.Run(4'500 * kMillisecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "mine");
  cluster.Run(5 * kSecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "(nil)");
}

TEST(LeasesTest, ALeaderThatIsCutOffEndsNone) {
  for (Duration time = 4 * kSecond; time <= 20 * kSecond; time += 2 * kSecond) {
    OutliveAStandstill(Mode::kRaft, time);
    OutliveAStandstill(Mode::kOrdered, time);
  }
}

TEST(LeasesTest, TheyEndWhereEachWriteIsSlow) {
  Cluster cluster(1, [](Config& config) {
    UseRaft(config);
    config.raft.election_timeout = 500 * kMillisecond;
  });
  cluster.Run(10 * kSecond);
  TakeLock(cluster, 0, /*ttl=*/2);
  for (int sync = 0; sync < 20; ++sync) {
    for (int tick = 0; tick < 8; ++tick) {
      cluster.Pass(100 * kMillisecond);
      cluster.Tick(0);
    }
    cluster.Sync(0);
  }
  EXPECT_EQ(cluster.Get(0, "lock"), "(nil)");
}

void GrantTheFirstLeaseLate(Mode mode) {
  Cluster cluster(4, [mode](Config& config) { config.mode = mode; });
  cluster.Run(2 * kSecond);
  for (int node = 0; node < 4; ++node) cluster.Step(node, LetLead{NodeId(3)});
  cluster.Run(10 * kSecond);
  TakeLock(cluster, 0, /*ttl=*/2);
  cluster.Run(1'800 * kMillisecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "mine");
  cluster.Run(400 * kMillisecond);
  EXPECT_EQ(cluster.Get(0, "lock"), "(nil)");
}

TEST(LeasesTest, TheFirstLeaseUnderAnOldLeaderEndsOnTime) {
  GrantTheFirstLeaseLate(Mode::kRaft);
  GrantTheFirstLeaseLate(Mode::kOrdered);
}

}  // namespace
}  // namespace distdb::raft
