#include "core/raft/reconfiguration.h"

#include <gtest/gtest.h>

#include "core/config.h"
#include "core/event.h"
#include "core/protocol/next_members.h"
#include "core/raft/component_test_util.h"
#include "core/raft/messages.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::raft {
namespace {

using RaftReconfigurationTest = ComponentTest;

TEST_F(RaftReconfigurationTest, ATransferWaitsForTheLogAndTimesOut) {
  Lead();
  reconfiguration_.RequestTransfer(NodeId(2), effects_);
  EXPECT_TRUE(TakeSent<Campaign>().empty());
  Acknowledge(2, 1);
  reconfiguration_.MaybeCompleteTransfer(effects_);
  EXPECT_EQ(TakeSent<Campaign>().at(0).node, 2u);
  Pass(node_.config.raft.election_timeout);
  reconfiguration_.Tick(effects_);
  EXPECT_FALSE(reconfiguration_.IsTransferring());
}

TEST(RaftHandoverTest, LeadersThatRetireInTurnReachEveryVoter) {
  testing::ChangingCluster group(Mode::kRaft, 5);
  group.cluster().Run(3 * kSecond);
  NodeSet leaders;
  for (int turn = 0; turn < 5 * 5; ++turn) {
    const int leader = group.Leader();
    leaders.Insert(NodeId(leader));
    group.Remove(leader, leader);
    group.cluster().Run(kSecond);
  }
  EXPECT_EQ(leaders, NodeSet::FirstN(5));
}

TEST(RaftHandoverTest, TheOnlyVoterHasNobodyToHandOverTo) {
  testing::ChangingCluster group(Mode::kRaft, 1);
  group.cluster().Run(3 * kSecond);
  const Members first{.voters = NodeSet::FirstN(1),
                      .machines = {{NodeId(0), {"a"}}}};
  group.cluster().Step(
      0, ChangeMembers{ListWith(first, NodeId(0), {"b"}, Arrival::kReplaces)});
  EXPECT_TRUE(group.CanWrite(0));
  EXPECT_EQ(group.ListOf(0).number, 0u);
}

class RaftRemovalTest : public ComponentTest {
 protected:
  RaftRemovalTest() {
    Lead();
    Acknowledge(1, 1);
  }
  // Returns whether the leader appends the change.
  bool Removes(int node) {
    const Members first{
        .voters = NodeSet::FirstN(3),
        .machines = {
            {NodeId(0), {"a"}}, {NodeId(1), {"b"}}, {NodeId(2), {"c"}}}};
    reconfiguration_.RequestChange(ListWithout(first, NodeId(node)), effects_);
    return log_.last_index() > 1;
  }
};

TEST_F(RaftRemovalTest, NeedsALiveMajorityOfTheRest) {
  EXPECT_FALSE(Removes(1));
  EXPECT_TRUE(Removes(2));
}

TEST_F(RaftRemovalTest, WaitsWhileASnapshotFreesAFullDisk) {
  node_.wal.snapshots().Begin({}, effects_);
  node_.wal.snapshots().Refuse(effects_.persist.back().token, node_.now);
  EXPECT_FALSE(Removes(2));
}

TEST_F(RaftReconfigurationTest, ALeaderWithARevokedDiskCompletesNoTransfer) {
  Lead();
  reconfiguration_.RequestTransfer(NodeId(2), effects_);
  Acknowledge(2, 1);
  node_.hard.Revoke(effects_);
  reconfiguration_.Tick(effects_);
  EXPECT_TRUE(TakeSent<Campaign>().empty());
}

}  // namespace
}  // namespace distdb::raft
