#include "core/protocol/members.h"

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/config.h"
#include "core/event.h"
#include "core/modes.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::UseRaft;

TEST(MembersTest, OneNodeBecomesThreeAndThenFive) {
  ChangingCluster group(Mode::kRaft, 1);
  Cluster& cluster = group.cluster();
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(group.CanWrite(0, absl::StrCat("k", i)));
  }
  for (int added = 1; added < 5; ++added) {
    group.Add(added / 2, added);  // Asks somebody who need not lead.
    cluster.Run(kSecond);
    EXPECT_TRUE(group.ListOf(0).listeners.Contains(NodeId(added)));
    group.Start(added);
    cluster.Run();
    EXPECT_TRUE(group.ListOf(0).voters.Contains(NodeId(added)));
    EXPECT_EQ(cluster.Get(added, "k39"), "v");
  }
  cluster.Crash(0);
  cluster.Crash(1);
  cluster.Run();
  EXPECT_TRUE(group.CanWrite(4));
  cluster.Crash(2);
  EXPECT_FALSE(group.CanWrite(4)) << "two of five decide nothing";
}

TEST(MembersTest, AMachineComesThoughWritesNeverPause) {
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    ChangingCluster group(mode, mode == Mode::kRaft ? 1 : 4);
    Cluster& cluster = group.cluster();
    cluster.Run(2 * kSecond);
    group.Add(0, 5);
    group.Start(5);
    for (int i = 0; i < 2'000; ++i) {
      cluster.Put(0, absl::StrCat("k", i), "v");
      cluster.Run(2 * kMillisecond);
    }
    EXPECT_TRUE(group.ListOf(0).voters.Contains(NodeId(5))) << RowOf(mode).name;
  }
}

TEST(MembersTest, WhoNeverComesHoldsNobodyUp) {
  ChangingCluster group(Mode::kRaft, 3);
  group.Add(0, 3);
  group.cluster().Run();
  EXPECT_FALSE(group.ListOf(0).voters.Contains(NodeId(3)));
  group.cluster().Crash(0);
  EXPECT_TRUE(group.CanWrite(1));
  group.Remove(1, 3);
  group.cluster().Run();
  EXPECT_EQ(group.ListOf(1).All(), NodeSet::FirstN(3));
}

TEST(MembersTest, ALeaderHandsOverBeforeItGoes) {
  ChangingCluster group(Mode::kRaft, 3);
  Cluster& cluster = group.cluster();
  cluster.Run();
  const int leader = group.Leader();
  group.Remove(leader, leader);
  cluster.Run(100 * kMillisecond);
  const int next = group.Leader();
  ASSERT_NE(next, leader);
  group.Remove(next, leader);
  cluster.Run();
  group.StopThoseThatHaveGone();
  EXPECT_FALSE(cluster.alive(leader));
  EXPECT_EQ(group.ListOf(next).voters,
            NodeSet::FirstN(3).Without(NodeId(leader)));
  EXPECT_TRUE(group.CanWrite(next));
}

TEST(MembersTest, WhoIsWantedLeadsAtOnce) {
  ChangingCluster group(Mode::kRaft, 3);
  Cluster& cluster = group.cluster();
  cluster.Run();
  for (int round = 0; round < 6; ++round) {
    const int wanted = (group.Leader() + 1 + round % 2) % 3;
    cluster.Step(round % 3, LetLead{NodeId(wanted)});
    cluster.Run(10 * kMillisecond);
    EXPECT_EQ(group.Leader(), wanted);
    EXPECT_TRUE(group.CanWrite(round % 3));
  }
}

TEST(MembersTest, AnotherMachineTakesThePlaceOfADeadOne) {
  ChangingCluster group(Mode::kRaft, 3);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Stop(2);
  ASSERT_TRUE(group.CanWrite(0, "meanwhile"));
  group.Replace(0, 2);
  cluster.Run();
  group.Start(2);
  cluster.Run();
  EXPECT_EQ(cluster.Get(2, "meanwhile"), "v");
  cluster.Crash(0);
  EXPECT_TRUE(group.CanWrite(2));
}

TEST(MembersTest, TheListIsThereAfterRestartsAndSnapshots) {
  ChangingCluster group(Mode::kRaft, 3);
  Cluster& cluster = group.cluster();
  cluster.Run();
  group.Add(0, 3);
  group.Start(3);
  cluster.Run();
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(group.CanWrite(i % 4, absl::StrCat("k", i)));
  }
  for (int node = 0; node < 4; ++node) cluster.Crash(node);
  for (int node = 0; node < 4; ++node) cluster.Restart(node);
  cluster.Run();
  for (int node = 0; node < 4; ++node) {
    EXPECT_EQ(group.ListOf(node).voters, NodeSet::FirstN(4)) << node;
  }
}

TEST(MembersTest, WhoComesBeforeItIsAddedBeginsNoClusterOfItsOwn) {
  ChangingCluster group(Mode::kRaft, 3);
  Cluster& cluster = group.cluster();
  group.Start(3);
  cluster.Run();
  EXPECT_NE(group.Leader(), 3);
  EXPECT_FALSE(group.CanWrite(3));
  group.Add(0, 3);
  cluster.Run();
  EXPECT_TRUE(group.CanWrite(3));
  EXPECT_EQ(group.ListOf(3).voters, NodeSet::FirstN(4));
}

TEST(MembersTest, WhoIsWantedLeadsThoughMessagesTakeLongerThanItsTimeOut) {
  for (const int halves : {1, 2, 3}) {
    Cluster cluster(2, UseRaft);
    const Duration delay = halves * cluster.config(0).raft.election_timeout / 2;
    std::deque<std::pair<Time, testing::InFlight>> late;
    cluster.DropWhere([&](const testing::InFlight& sent) {
      late.emplace_back(cluster.now() + delay, sent);
      return true;
    });
    const auto run = [&](Duration time) {
      for (const Time end = cluster.now() + time; cluster.now() < end;) {
        cluster.Run(10 * kMillisecond);
        for (; !late.empty() && late.front().first <= cluster.now();
             late.pop_front()) {
          cluster.network().push_back(late.front().second);
        }
      }
    };
    const auto leads = [&] { return cluster.replica(0).replicator().Leads(); };
    run(30 * kSecond);
    const Leadership before = *leads();
    ASSERT_TRUE(before.leader.has_value()) << halves;
    const NodeId heir(1 - before.leader->value());
    cluster.Step(0, LetLead{heir});
    run(10 * kSecond);
    EXPECT_EQ(leads()->leader, heir) << halves;
    EXPECT_EQ(leads()->term, before.term + 1) << halves;
  }
}

}  // namespace
}  // namespace distdb::raft
