#include "core/raft/reconfiguration.h"

#include <gtest/gtest.h>

#include "core/config.h"
#include "core/raft/component_test_util.h"
#include "core/raft/messages.h"
#include "core/testing/changing_cluster.h"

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

TEST_F(RaftReconfigurationTest, LeadersThatRetireInTurnReachEveryVoter) {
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

}  // namespace
}  // namespace distdb::raft
