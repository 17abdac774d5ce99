#include <optional>
#include <string>
#include <vector>

#include "core/raft/engine.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::UseRaft;

class DisksTest : public ::testing::Test {
 protected:
  DisksTest() : cluster_(3, UseRaft) {}

  const Engine& EngineOf(int node) {
    return static_cast<const Engine&>(cluster_.replica(node).replicator());
  }
  int Leader() {
    for (int node = 0; node < 3; ++node) {
      if (cluster_.alive(node) && EngineOf(node).role() == Role::kLeader) {
        return node;
      }
    }
    return -1;
  }
  void LoseDisk(int node) {
    cluster_.Crash(node);
    cluster_.LoseDisk(node);
  }
  // Whether a write at `node` is answered OK.
  bool CanWrite(int node) {
    const size_t before = cluster_.replies(node).size();
    cluster_.Put(node, "name", "alice");
    cluster_.Run();
    return cluster_.replies(node).size() > before &&
           cluster_.replies(node).back().status.ok();
  }

  Cluster cluster_;
};

TEST_F(DisksTest, ANewClusterBeginsOnceAllAreUp) {
  cluster_.Crash(2);
  cluster_.Run();
  EXPECT_EQ(Leader(), -1);
  cluster_.Restart(2);
  cluster_.Run();
  EXPECT_NE(Leader(), -1);
}

TEST_F(DisksTest, WhoComesLateFindsAClusterThatLetsItIn) {
  // Node 2 hears nobody until the others have a leader.
  cluster_.DropWhere([](const testing::InFlight& sent) {
    return sent.to == 2 && sent.message.kind != MessageKind::kPreVote;
  });
  cluster_.Run();
  ASSERT_NE(Leader(), -1);
  cluster_.DropWhere([](const testing::InFlight&) { return false; });
  cluster_.Run();
  cluster_.Crash(Leader());
  EXPECT_TRUE(CanWrite(2));
}

// Else node 1 would follow it into a new term, and could not let it in again.
TEST(NewDiskTest, NobodyStandsBeforeItsDiskSaysThatItTakesPart) {
  Cluster cluster(2, UseRaft);
  // What node 1 asks is lost, so that node 0 would be the first to stand.
  cluster.DropWhere([](const testing::InFlight& sent) {
    return sent.from == 1 && sent.message.kind == MessageKind::kPreVote &&
           sent.message.digest != Digest();
  });
  cluster.FillDisk(0);
  cluster.Run();
  cluster.DropWhere([](const testing::InFlight&) { return false; });
  cluster.Run();
  cluster.Crash(0);
  cluster.EmptyDisk(0);
  cluster.Restart(0);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  EXPECT_EQ(cluster.Get(1, "name"), "alice");
}

// Its disk and its log are whole.
TEST_F(DisksTest, WhoHoldsSomethingElseThanTheOthersFindsThatOut) {
  ASSERT_TRUE(CanWrite(0));
  const_cast<Store&>(cluster_.replica(2).store())
      .Put("other", {.seq = Seq(1)}, "rotten");
  ASSERT_TRUE(CanWrite(1));
  for (int node = 0; node < 3; ++node) {
    for (int peer = 0; peer < 3; ++peer) {
      if (peer == node) continue;
      cluster_.Step(node, PeerClock{NodeId(static_cast<uint32_t>(peer)),
                                    WallTime(cluster_.now().value()),
                                    cluster_.replica(peer).Marks()});
    }
    EXPECT_EQ(cluster_.differs(node), node == 2) << node;
  }
}

TEST_F(DisksTest, WithAnEmptyDiskANodeNeitherVotesNorCounts) {
  ASSERT_TRUE(CanWrite(0));
  const int leader = Leader();
  const int lost = (leader + 1) % 3;
  const int away = (leader + 2) % 3;
  cluster_.Crash(away);
  LoseDisk(lost);
  cluster_.Restart(lost);
  EXPECT_FALSE(CanWrite(leader));
  cluster_.Crash(leader);
  cluster_.Restart(leader);
  cluster_.Run();
  EXPECT_EQ(Leader(), -1);
  cluster_.Restart(away);
  EXPECT_TRUE(CanWrite(leader));
}

TEST_F(DisksTest, ALeaderTellsTheOthersWhoseWordDoesNotCount) {
  ASSERT_TRUE(CanWrite(0));
  const int lost = (Leader() + 1) % 3;
  const int other = (Leader() + 2) % 3;
  LoseDisk(lost);
  EXPECT_TRUE(CanWrite(other));
  EXPECT_TRUE(EngineOf(other).Counts(NodeId(lost))) << "it is only down";
  // It speaks to the leader, and hears nothing that would let it in.
  cluster_.DropWhere([&](const testing::InFlight& sent) {
    return sent.to == lost && sent.message.kind == MessageKind::kAppend;
  });
  cluster_.Restart(lost);
  cluster_.Run();
  EXPECT_FALSE(EngineOf(other).Counts(NodeId(lost)));
  cluster_.DropWhere([](const testing::InFlight&) { return false; });
  cluster_.Run();
  EXPECT_TRUE(EngineOf(other).Counts(NodeId(lost)));
}

TEST_F(DisksTest, OnceTheOthersHaveLetItInItCountsAgain) {
  ASSERT_TRUE(CanWrite(0));
  for (int round = 0; round < 3; ++round) {
    const int lost = Leader();
    LoseDisk(lost);
    cluster_.Run();
    cluster_.Restart(lost);
    cluster_.Run();
    EXPECT_EQ(cluster_.Get(lost, "name"), "alice");
    // Also after a restart.
    cluster_.Crash(lost);
    cluster_.Restart(lost);
    cluster_.Run();
    const int away = (lost + 1) % 3;
    cluster_.Crash(away);
    EXPECT_TRUE(CanWrite(lost)) << round;
    cluster_.Restart(away);
    cluster_.Run();
  }
}

// Somebody puts an old copy of its folder back.
TEST_F(DisksTest, WithACopyFromBeforeAnotherDiskANodeIsLetInAgain) {
  ASSERT_TRUE(CanWrite(0));
  const int lost = (Leader() + 1) % 3;
  const std::vector<Record> copy = cluster_.disk(lost);
  LoseDisk(lost);
  cluster_.Restart(lost);
  ASSERT_TRUE(CanWrite(lost));
  cluster_.Crash(lost);
  cluster_.ReplaceDisk(lost, copy);
  cluster_.Restart(lost);
  cluster_.Run();
  EXPECT_TRUE(EngineOf(lost).Counts(NodeId(lost)));
  cluster_.Crash((lost + 1) % 3);
  EXPECT_TRUE(CanWrite(lost));
}

// The leader goes on, and knows what that node had.
TEST_F(DisksTest, WithAnOlderCopyANodeIsToldSoAndLetInAgain) {
  ASSERT_TRUE(CanWrite(0));
  const int leader = Leader();
  const int old = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  const std::vector<Record> copy = cluster_.disk(old);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(CanWrite(i % 3));
  cluster_.Crash(old);
  cluster_.ReplaceDisk(old, copy);
  // It is not let in before the others have all of it.
  cluster_.Crash(other);
  cluster_.Restart(old);
  cluster_.Run();
  EXPECT_FALSE(EngineOf(leader).Counts(NodeId(old)));
  EXPECT_FALSE(CanWrite(leader));
  cluster_.Restart(other);
  cluster_.Run();
  EXPECT_TRUE(EngineOf(leader).Counts(NodeId(old)));
  EXPECT_TRUE(CanWrite(old));
  cluster_.Crash(other);
  EXPECT_TRUE(CanWrite(old));
}

}  // namespace
}  // namespace distdb::raft
