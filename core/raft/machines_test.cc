// Machines that come and go while something else goes wrong.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/config.h"
#include "core/event.h"
#include "core/protocol/members.h"
#include "core/raft/engine.h"
#include "core/raft/test_util.h"
#include "core/replica.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::UseRaft;

// The leader tells a node with an old copy of its folder that it has less than it had
// said. The first of these DENIED are lost or late, and the node's session opens before one
// comes.
TEST(MachinesTest, WhoIsToldLateThatItsDiskIsOldIsStillLetInAgain) {
  Cluster cluster(3, UseRaft);
  const auto put = [&](int node) {
    cluster.Put(node, "name", "alice");
    cluster.Run(kSecond);
  };
  cluster.Run();
  put(0);
  const int leader = LeaderOf(cluster);
  ASSERT_GE(leader, 0);
  const int old = (leader + 1) % 3;
  const std::vector<Record> copy = cluster.disk(old);
  for (int i = 0; i < 5; ++i) put(i % 3);
  cluster.Crash(old);
  cluster.ReplaceDisk(old, copy);
  int lost = 0;  // Three, within 150 ms.
  cluster.DropWhere([&](const testing::InFlight& sent) {
    const bool drops = sent.to == old && cluster.alive(old) &&
                       !EngineOf(cluster, old).HasRoom() &&
                       sent.message.kind == MessageKind::kDenied;
    lost += drops ? 1 : 0;
    return drops;
  });
  cluster.Restart(old);
  cluster.Run(60 * kSecond);
  put(old);
  cluster.Run(60 * kSecond);
  EXPECT_GT(lost, 0);
  ASSERT_EQ(LeaderOf(cluster), leader);
  EXPECT_TRUE(EngineOf(cluster, leader).Counts(NodeId(old)))
      << "a minute later it still does not count";
}

// `members remove` of the node that leads works, as it hands over. `replace --yes` does not.
TEST(MachinesTest, AnotherMachineTakesThePlaceOfTheOneThatLeads) {
  for (const bool leads : {false, true}) {
    ChangingCluster group(Mode::kRaft, 4);
    Cluster& cluster = group.cluster();
    cluster.Run();
    const int leader = group.Leader();
    const int asked = (leader + 1) % 4;
    Members next = group.ListOf(leader);
    for (const NodeId member : next.voters) {
      next.machines[member].key = absl::StrCat("the first of ", member.value());
    }
    next.number = 1;
    next.changed = NodeId(leads ? leader : (leader + 2) % 4);
    next.is_new_machine = true;
    next.gone.push_back(next.machines[next.changed].key);
    next.machines[next.changed].key = "another one";
    // As the command does: again every two seconds.
    for (int i = 0; i < 30 && group.ListOf(asked).number == 0; ++i) {
      cluster.Step(asked, ChangeMembers{next, ""});
      cluster.Run(2 * kSecond);
    }
    EXPECT_EQ(group.ListOf(asked).number, 1u)
        << (leads ? "the leader" : "another one") << " was not replaced";
  }
}

// A machine comes when the largest number of the first list has gone, is sent a snapshot of
// before the first change, and starts again. From then on it has another session of that
// number than all others: a snapshot writes as many as its own files name.
TEST(MachinesTest, AMachineThatHasComeLaterKnowsAllSessionsAlsoAfterARestart) {
  ChangingCluster group(Mode::kRaft, 4);
  Cluster& cluster = group.cluster();
  cluster.Run();
  for (int round = 0; round < 2; ++round) {
    cluster.Crash(3);
    cluster.LoseDisk(3);
    cluster.Restart(3);
    cluster.Run();
    ASSERT_TRUE(group.CanWrite(3));
  }
  // All but node 0 go on to a snapshot.
  group.Stop(0);
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(group.CanWrite(1 + i % 3, absl::StrCat("k", i)));
  }
  const auto ask = [&](auto change) {
    const uint32_t number = group.ListOf(1).number;
    for (int i = 0; i < 10 && group.ListOf(1).number == number; ++i) {
      change();
      cluster.Run(2 * kSecond);
    }
    ASSERT_GT(group.ListOf(1).number, number);
  };
  ask([&] { group.Remove(1, 3); });
  group.StopThoseThatHaveGone();
  ask([&] { group.Replace(1, 0); });
  group.Start(0);
  cluster.Run();
  ASSERT_EQ(cluster.Get(0, "k39"), "v");
  const auto disk_of_3 = [&](int node) {
    return EngineOf(cluster, node).log().SessionOf(NodeId(3)).disk;
  };
  EXPECT_EQ(disk_of_3(0), disk_of_3(1));
  cluster.Crash(0);
  cluster.Restart(0);
  cluster.Run();
  EXPECT_EQ(disk_of_3(0), disk_of_3(1)) << "after a restart";

  // What comes of it: another machine gets number 3 while node 0 leads.
  const auto let_lead = [&](int node) {
    for (int i = 0; i < 10 && group.Leader() != node; ++i) {
      cluster.Step(node, LetLead{NodeId(node)});
      cluster.Run(kSecond);
    }
    ASSERT_EQ(group.Leader(), node);
  };
  let_lead(0);
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(group.CanWrite(i % 3, absl::StrCat("l", i)));
  }
  ask([&] { group.Add(0, 3); });
  group.Start(3);
  cluster.Run();
  ASSERT_EQ(group.ListOf(0).voters, NodeSet::FirstN(4));
  let_lead(1);
  cluster.Run(60 * kSecond);
  EXPECT_TRUE(EngineOf(cluster, 1).Counts(NodeId(3)))
      << "a minute later node 3 still does not count";
  cluster.Crash(2);
  EXPECT_TRUE(group.CanWrite(1)) << "three of four are up";
}

// A machine that runs though another one has taken its place, and a node that still talks to
// it, as it has not applied that yet.
class OldMachine {
 public:
  OldMachine(const Config& config, const std::vector<Record>& disk, Time now)
      : replica_(*Replica::Create(config, disk)) {
    Step(distdb::Tick{now, WallTime(now.value())});
  }
  // What it says then, its disk being quick.
  std::vector<Message> Step(const Event& event) {
    Effects effects;
    replica_->Step(event, effects);
    std::vector<Message> said;
    for (const Envelope& each : effects.send) said.push_back(each.message);
    for (const Envelope& each : effects.send_after_persist) {
      said.push_back(each.message);
    }
    if (!effects.persist.empty()) {
      const std::vector<Message> more =
          Step(Persisted{effects.persist.back().token});
      said.insert(said.end(), more.begin(), more.end());
    }
    return said;
  }

 private:
  std::unique_ptr<Replica> replica_;
};

TEST(MachinesTest, AReplacedMachineAndTheNewOneHaveOneVote) {
  ChangingCluster group(Mode::kRaft, 5);
  Cluster& cluster = group.cluster();
  cluster.Run();
  ASSERT_TRUE(group.CanWrite(0));
  const int first = group.Leader();
  const int replaced = (first + 1) % 5;
  const int behind = (first + 2) % 5;  // Does not know what is committed.
  const Config old_config = cluster.config(replaced);
  const std::vector<Record> old_disk = cluster.disk(replaced);
  group.Stop(replaced);
  // The change and the entry that lets the new machine in are not committed yet: what two
  // nodes acknowledge is late.
  cluster.DropWhere([&](const testing::InFlight& sent) {
    return sent.to == first && sent.from != replaced && sent.from != behind &&
           sent.message.kind == MessageKind::kAppended;
  });
  group.Replace(first, replaced);
  group.Start(replaced);
  cluster.Run(2 * kSecond);
  ASSERT_EQ(group.Leader(), first);
  const Index last = EngineOf(cluster, first).log().last();
  ASSERT_EQ(EngineOf(cluster, behind).log().last(), last);
  ASSERT_TRUE(EngineOf(cluster, first).log().At(last).LetsInDisk());
  ASSERT_EQ(group.ReplicatorOf(behind).AppliedMembers()->number, 0u);
  // Now they are, but one node does not hear of it.
  cluster.DropWhere([&](const testing::InFlight& sent) {
    return sent.to == behind || sent.from == behind;
  });
  cluster.Run(2 * kSecond);
  ASSERT_TRUE(group.ReplicatorOf(replaced).Counts(NodeId(replaced)));
  ASSERT_EQ(EngineOf(cluster, first).log().last(), last);
  const Term term = EngineOf(cluster, first).term();
  ASSERT_EQ(EngineOf(cluster, behind).term(), term);
  // The leader starts again. It hears only the node that is behind, and so does the old
  // machine. The other three hear each other.
  cluster.Crash(first);
  std::vector<Message> to_old;
  const auto is_here = [&](int node) {
    return node == first || node == behind;
  };
  cluster.DropWhere([&](const testing::InFlight& sent) {
    if (sent.from == behind && sent.to == replaced) {
      to_old.push_back(sent.message);
    }
    return is_here(sent.from) != is_here(sent.to);
  });
  cluster.Restart(first);
  OldMachine old(old_config, old_disk, cluster.now());
  std::map<Term, std::set<int>> leaders;
  for (int i = 0; i < 2'000; ++i) {
    cluster.Run(5 * kMillisecond);
    old.Step(distdb::Tick{cluster.now(), WallTime(cluster.now().value())});
    for (const Message& message : std::exchange(to_old, {})) {
      for (const Message& said : old.Step(Receive{NodeId(behind), message})) {
        cluster.Step(behind, Receive{NodeId(replaced), said});
      }
    }
    for (int node = 0; node < 5; ++node) {
      const Engine& engine = EngineOf(cluster, node);
      if (engine.role() == Role::kLeader) leaders[engine.term()].insert(node);
    }
  }
  for (const auto& [in, nodes] : leaders) {
    EXPECT_EQ(nodes.size(), 1u) << "two nodes have led in term " << in;
  }
}

// A leader that is to go always wants the same node to lead next, also where that cannot.
TEST(MachinesTest, WhoIsToGoHandsOverToOneThatCanLead) {
  for (const bool is_full : {false, true}) {
    ChangingCluster group(Mode::kRaft, 4);
    Cluster& cluster = group.cluster();
    cluster.Run();
    ASSERT_TRUE(group.CanWrite(0));
    const int leader = group.Leader();
    const int heir = leader == 0 ? 1 : 0;
    if (is_full) {
      // The disk of the first one is full, and it wants to write a snapshot.
      cluster.FillDisk(heir);
      cluster.Step(heir, LoadFailed{Token(0), "damaged"});
      cluster.Run(kSecond);
    }
    const int asked = (leader + 3) % 4;
    for (int i = 0; i < 30 && group.ListOf(asked).number == 0; ++i) {
      group.Remove(asked, leader);
      cluster.Run(2 * kSecond);
    }
    EXPECT_EQ(group.ListOf(asked).number, 1u)
        << "a minute later the leader is still there"
        << (is_full ? ", as one disk of four is full" : "");
  }
}

}  // namespace
}  // namespace distdb::raft
