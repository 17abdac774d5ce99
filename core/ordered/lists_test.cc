#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/config.h"
#include "core/event.h"
#include "core/ordered/messages.h"
#include "core/ordered/test_util.h"
#include "core/replica.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;

TEST(ListsTest, OneNodeBecomesFourAndOneOfThemMayFail) {
  ChangingCluster group(Mode::kOrdered, 1);
  Cluster& cluster = group.cluster();
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(group.CanWrite(0, absl::StrCat("k", i)));
  }
  for (int added = 1; added < 4; ++added) {
    group.Add(added / 2, added);
    cluster.Run(kSecond);
    EXPECT_TRUE(group.ListOf(0).listeners.Contains(NodeId(added)));
    group.Start(added);
    cluster.Run();
    EXPECT_TRUE(group.ListOf(0).voters.Contains(NodeId(added))) << added;
    EXPECT_TRUE(group.ReplicatorOf(added).Counts(NodeId(added))) << added;
    EXPECT_EQ(cluster.Get(added, "k39"), "v");
  }
  for (int node = 0; node < 4; ++node) {
    cluster.Crash(node);
    EXPECT_TRUE(group.CanWrite((node + 1) % 4)) << node;
    cluster.Restart(node);
    cluster.Run();
  }
}

TEST(ListsTest, NobodyButTheOperatorChangesTheMembers) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Members next = group.ListOf(0);
  ++next.number;
  next.changed = NodeId(3);
  next.voters.Erase(NodeId(3));
  for (int node = 0; node < 4; ++node) {
    cluster.Step(node, ChangeMembers{next, std::string(64, 'x')});
    cluster.Run();
  }
  EXPECT_EQ(group.ListOf(0).number, 0u);
  group.Remove(1, 3);
  cluster.Run();
  EXPECT_EQ(group.ListOf(0).voters, NodeSet::FirstN(3));
  group.StopThoseThatHaveGone();
  EXPECT_FALSE(cluster.alive(3));
  EXPECT_TRUE(group.CanWrite(0));
}

TEST(ListsTest, AnotherMachineTakesThePlaceOfADeadOne) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Stop(2);
  ASSERT_TRUE(group.CanWrite(0, "meanwhile"));
  group.Replace(0, 2);
  cluster.Run();
  group.Start(2);
  cluster.Run();
  EXPECT_EQ(cluster.Get(2, "meanwhile"), "v");
  EXPECT_TRUE(group.ReplicatorOf(2).Counts(NodeId(2)));
  cluster.Crash(0);
  EXPECT_TRUE(group.CanWrite(2));
}

// Node 3 has seen the old machine vote, and learns of its replacement from the log or from a
// checkpoint. Node 1 is Byzantine, and claims to know the new machine.
TEST(ListsTest, NobodyTakesTheVotesOfAReplacedMachineForThoseOfTheNewOne) {
  for (const bool by_checkpoint : {false, true}) {
    SCOPED_TRACE(by_checkpoint);
    ChangingCluster group(Mode::kOrdered, 6);
    Cluster& cluster = group.cluster();
    ASSERT_TRUE(group.CanWrite(0));
    group.Stop(2);
    cluster.DropWhere([&](const testing::InFlight& sent) {
      return by_checkpoint && sent.to == 3 &&
             sent.message.kind != MessageKind::kVouch &&
             sent.message.kind != MessageKind::kPiece;
    });
    group.Replace(0, 2);
    cluster.Run();
    cluster.DropWhere(nullptr);
    ASSERT_EQ(group.ListOf(3).number, 1u);
    cluster.EditSent([](testing::InFlight& sent) {
      if (sent.from == 1 && sent.message.kind == MessageKind::kKnow)
        sent.message.digest = WriteNumbers(Know{Know::kIsKnown, 1});
    });
    const uint64_t view = group.ReplicatorOf(0).Leads()->term;
    group.Start(2);
    cluster.Run();
    EXPECT_TRUE(group.ReplicatorOf(2).Counts(NodeId(2)));
    EXPECT_EQ(group.ReplicatorOf(0).Leads()->term, view)
        << "a readmission ends the view";
  }
}

// Node 3 vouches for the log of view 2. It hears that this view has begun only while it fetches a
// later log, which ends with a list. Nobody lies.
TEST(ListsTest, AViewThatBeginsLateTakesNothingAwayAtTheNextStart) {
  ChangingCluster group(Mode::kOrdered, 5);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  cluster.DropWhere([](const testing::InFlight& sent) { return sent.to == 3; });
  ASSERT_TRUE(group.CanWrite(0, "missed"));
  std::vector<testing::InFlight> late;
  bool has_list = false;
  cluster.DropWhere([&](const testing::InFlight& sent) {
    const Message& message = sent.message;
    if (sent.from == 3 && message.kind == MessageKind::kAsk && has_list &&
        ReadNumbers<Ask>(message.digest).index > 0) {
      for (const testing::InFlight& each : std::exchange(late, {})) {
        cluster.network().push_back(each);
      }
    }
    if (sent.to != 3) return false;
    if (message.kind != MessageKind::kSafe) {
      return message.kind == MessageKind::kAccept ||
             message.kind == MessageKind::kBegun;
    }
    if (ListOf(ReadNumbers<Safe>(message.digest).view) > 0) {
      has_list = true;
      return false;
    }
    late.push_back(sent);
    return true;
  });
  for (int node = 0; node < 5; ++node) cluster.Step(node, LetLead{NodeId(2)});
  cluster.Run(10 * kMillisecond);
  ASSERT_EQ(EngineOf(group, 0).begun().view, 2u);
  ASSERT_EQ(EngineOf(group, 3).begun().view, 1u);
  group.Remove(0, 4);
  cluster.Run(10 * kMillisecond);
  ASSERT_TRUE(late.empty());
  ASSERT_EQ(group.ListOf(3).number, 1u);

  cluster.DropWhere(nullptr);
  ASSERT_TRUE(group.CanWrite(3, "after"));
  const Place accepted = EngineOf(group, 3).accepted();
  cluster.Crash(3);
  cluster.Restart(3);
  EXPECT_EQ(group.ListOf(3).number, 1u);
  EXPECT_EQ(EngineOf(group, 3).accepted(), accepted);
}

TEST(ListsTest, NoVoteIsForgottenAfterACrashAnywhereInAStateTransfer) {
  bool has_followed_transfer = false;
  for (size_t lost = 0, written = 1; lost < written; ++lost) {
    ChangingCluster group(Mode::kOrdered, 5);
    Cluster& cluster = group.cluster();
    ASSERT_TRUE(group.CanWrite(0, "before"));
    cluster.Crash(3);
    group.Remove(0, 4);
    cluster.Run();
    const uint64_t before = cluster.disk(3).back().token.value();
    // It can only take a checkpoint, and nobody hears a vote that the crash takes back.
    cluster.DropWhere([](const testing::InFlight& sent) {
      return (sent.to == 3 && sent.message.kind == MessageKind::kOrder) ||
             (sent.from == 3 && sent.message.kind == MessageKind::kAccept);
    });
    cluster.Restart(3);
    cluster.Run();
    ASSERT_EQ(group.ListOf(3).number, 1u);
    cluster.Crash(3);
    std::vector<Record> disk = cluster.disk(3);
    written = disk.back().token.value() - before;
    disk.resize(disk.size() - lost);
    has_followed_transfer |= disk.back().kind == RecordKind::kSnapshotEnd;
    cluster.ReplaceDisk(3, disk);
    cluster.DropWhere(nullptr);
    cluster.Restart(3);
    ASSERT_TRUE(group.CanWrite(0, "after"));
    cluster.Run();
    const Place accepted = EngineOf(group, 3).accepted();
    cluster.Crash(3);
    cluster.Restart(3);
    EXPECT_EQ(EngineOf(group, 3).accepted(), accepted) << lost;
  }
  EXPECT_TRUE(has_followed_transfer);
}

// They are of large states, and take long.
TEST(ListsTest, ANewMachineCountsForNobodyBeforeItHasTheList) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0));
  group.Stop(2);
  group.Replace(0, 2);
  cluster.Run(kSecond);
  ASSERT_EQ(group.ListOf(0).number, 1u);
  cluster.DropWhere([&](const testing::InFlight& sent) {
    return sent.to == 2 || !group.AreLinked(sent.from, sent.to);
  });
  group.Start(2);
  cluster.Run(kSecond);
  EXPECT_FALSE(group.ReplicatorOf(0).Counts(NodeId(2)));
}

TEST(ListsTest, WhatIsProvenOfALiarGoesWithItsMachine) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0));
  for (const NodeId liar : {NodeId(2), NodeId(3)}) {
    const InstanceId id{cluster.config(0).epoch, liar, Seq(1)};
    cluster.Step(0, Receive{liar, Tell(Accept{}, id, Payload("no digest"))});
    ASSERT_EQ(cluster.replica(0).evidence().Count(liar), 1u);
  }
  group.Stop(2);
  group.Replace(0, 2);
  cluster.Run(kSecond);
  ASSERT_EQ(group.ListOf(0).number, 1u);
  ASSERT_TRUE(group.CanWrite(0));
  EXPECT_EQ(cluster.replica(0).evidence().Count(NodeId(2)), 0u);
  EXPECT_EQ(cluster.replica(0).evidence().Count(NodeId(3)), 1u);
}

TEST(ListsTest, AMachineComesWhileAllWriteSnapshots) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  const auto are_under_way = [&group] {
    for (int node = 0; node < 4; ++node) {
      if (!group.ReplicatorOf(node).SnapshotOf().position.has_value()) {
        return false;
      }
    }
    return true;
  };
  for (int i = 0; i < 30; ++i) {
    cluster.Put(i % 4, absl::StrCat("k", i), std::string(100, 'v'));
    cluster.Run(kSecond);
  }
  for (int step = 0; step < 20'000 && !are_under_way(); ++step) {
    if (step % 20 == 0) {
      cluster.Put(step % 4, absl::StrCat("k", step), std::string(100, 'v'));
    }
    cluster.DeliverOne();
    cluster.Tick(step % 4);
    if (step % 8 == 7) cluster.Sync(step / 8 % 4);
  }
  ASSERT_TRUE(are_under_way());
  group.Add(0, 4);
  group.Start(4);
  cluster.Run(60 * kSecond);
  EXPECT_TRUE(group.ReplicatorOf(4).Counts(NodeId(4)));
  EXPECT_EQ(cluster.Get(4, "k0"), std::string(100, 'v'));
}

TEST(ListsTest, AnObserverHasAllDataAndPassesWritesOn) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Observe(0, 4);
  cluster.Run();
  group.Start(4);
  cluster.Run();
  EXPECT_EQ(cluster.Get(4, "before"), "v");
  EXPECT_TRUE(group.CanWrite(4, "by way of it"));
  EXPECT_EQ(cluster.Get(1, "by way of it"), "v");
  cluster.Crash(4);
  cluster.Crash(3);
  EXPECT_TRUE(group.CanWrite(0)) << "it does not count";
}

// The voters have no state that is later than the list, and have forgotten what came behind it.
TEST(ListsTest, AnObserverThatHasLostItsDiskGetsANewState) {
  ChangingCluster group(Mode::kOrdered, 5);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Observe(0, 5);
  cluster.Run();
  group.Start(5);
  cluster.Run();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(group.CanWrite(0, "after"));
  cluster.Crash(5);
  cluster.LoseDisk(5);
  group.Start(5);
  for (int second = 0; second < 60; ++second) {
    cluster.Run(kSecond);
    EXPECT_EQ(cluster.replica(5).replicator().Counts(NodeId(5)),
              cluster.Get(5, "after") == "v")
        << "it is healthy once it has the data, at second " << second;
  }
  EXPECT_EQ(cluster.Get(5, "after"), "v");
}

TEST(ListsTest, EachChangeLeavesEqualCheckpointsForALostDisk) {
  for (const bool upgrades : {true, false}) {
    ChangingCluster group(Mode::kOrdered, 5,
                          upgrades ? kFirstEntryFormat : kLatestEntryFormat);
    Cluster& cluster = group.cluster();
    ASSERT_EQ(group.CanWrite(0, "before"), !upgrades);
    cluster.Run(kSecond);
    std::map<std::string, std::set<int>> vouchers;
    cluster.EditSent([&](const testing::InFlight& sent) {
      if (sent.message.kind == MessageKind::kVouch)
        vouchers[std::string(sent.message.payload.bytes())].insert(sent.from);
    });
    upgrades ? group.Upgrade(0) : group.Remove(0, 4);
    cluster.Run();
    ASSERT_EQ(vouchers.size(), 1u);
    EXPECT_GE(vouchers.begin()->second.size(), 4u);
  }
}

TEST(ListsTest, WhoWasAwayForSeveralChangesFindsTheOthers) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  cluster.Crash(1);
  cluster.Run();  // It led.
  for (int added = 4; added < 6; ++added) {
    group.Add(0, added);
    group.Start(added);
    cluster.Run();
    ASSERT_TRUE(group.ListOf(0).voters.Contains(NodeId(added)));
  }
  ASSERT_TRUE(group.CanWrite(4, "after"));
  cluster.Restart(1);
  cluster.Run();
  EXPECT_EQ(group.ListOf(1).number, 4u);
  EXPECT_EQ(cluster.Get(1, "after"), "v");
  EXPECT_TRUE(group.CanWrite(1));
}

TEST(ListsTest, TheListIsThereAfterRestartsAndSnapshots) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  group.Add(0, 4);
  group.Start(4);
  cluster.Run();
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(group.CanWrite(i % 5, absl::StrCat("k", i))) << i;
  }
  for (int node = 0; node < 5; ++node) cluster.Crash(node);
  for (int node = 0; node < 5; ++node) cluster.Restart(node);
  cluster.Run();
  for (int node = 0; node < 5; ++node) {
    EXPECT_EQ(group.ListOf(node).voters, NodeSet::FirstN(5)) << node;
  }
  EXPECT_TRUE(group.CanWrite(4));
}

// Under each list one member says falsely that the new machine has been there before.
TEST(ListsTest, ALiarThatHasGoneDoesNotCountBesideTheNextOne) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0));
  cluster.EditSent([](testing::InFlight& sent) {
    // The new machine gets no true answer for now.
    if (sent.to == 4 && sent.message.kind == MessageKind::kKnow) {
      sent.message.digest = WriteNumbers(Know{Know::kIsNew, /*life=*/99});
    }
  });
  group.Add(0, 4);
  group.Start(4);
  cluster.Run(2 * kSecond);
  ASSERT_TRUE(group.ListOf(4).voters.Contains(NodeId(4)));
  cluster.Step(
      4, Receive{NodeId(0), Tell(Know{Know::kIsKnown, 0}, cluster.Id(0, 1))});
  group.Remove(1, 0);
  cluster.Run(2 * kSecond);
  ASSERT_FALSE(group.ListOf(4).voters.Contains(NodeId(0)));
  const uint64_t view = group.ReplicatorOf(2).Leads()->term;
  cluster.Step(
      4, Receive{NodeId(1), Tell(Know{Know::kIsKnown, 0}, cluster.Id(1, 1))});
  cluster.EditSent(nullptr);
  cluster.Run(2 * kSecond);
  EXPECT_TRUE(group.ReplicatorOf(4).Counts(NodeId(4)));
  EXPECT_EQ(group.ReplicatorOf(2).Leads()->term, view)
      << "a lost disk ends the view";
}

}  // namespace
}  // namespace distdb::ordered
