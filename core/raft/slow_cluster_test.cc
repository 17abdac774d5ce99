// A leader stays or hands over, although disks and links are slower than its election timeout.

#include <gtest/gtest.h>

#include "core/base/node_set.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/protocol/members.h"
#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using SlowClusterTest = ComponentTest;

TEST_F(SlowClusterTest, AVoteCountsForTheQuorumUntilTheFirstAcknowledgement) {
  replication_.SetUncounted(node_.others());
  Lead();
  EXPECT_TRUE(election_.CheckLeadership());
  EXPECT_EQ(replication_.Uncounted(), NodeSet::Of(NodeId(2)));
}

TEST_F(SlowClusterTest, APartitionOfASettledLeaderLengthensNoTimeout) {
  Lead();
  const Duration timeout = timer_.LeaderTimeout();
  Pass(10 * timer_.campaign_timeout());
  EXPECT_FALSE(election_.CheckLeadership());
  election_.NoteLateAnswer(node_.term(), effects_);
  EXPECT_EQ(timer_.LeaderTimeout(), timeout);
}

TEST_F(SlowClusterTest, ASuccessorGetsAsLongToWinAsTheLeaderNeeded) {
  const Duration needed = 4 * node_.config.raft.election_timeout;
  timer_.BackOffTo(needed);
  Lead();
  ASSERT_LT(timer_.ElectionTimeout(), needed);
  reconfiguration_.RequestTransfer(NodeId(2), effects_);
  election_.HandleVote(NodeId(2),
                       {.term = 3, .last_term = 2, .is_wanted = 1, .last = 1},
                       effects_);
  EXPECT_FALSE(node_.IsLeader());
  EXPECT_GE(timer_.ElectionTimeout(), needed);
}

TEST_F(SlowClusterTest, ASoleVoterWithLearnersLeadsHoweverSlowItsDiskIs) {
  Lead();
  const Members members{
      .number = 1,
      .voters = NodeSet::Of(NodeId(0)),
      .listeners = node_.others(),
      .machines = {{NodeId(0), {"a"}}, {NodeId(1), {"b"}}, {NodeId(2), {"c"}}}};
  replication_.Append({.term = 2,
                       .instance = node_.Instance(Seq(0)),
                       .payload = Payload(WriteMembers(members))},
                      effects_);
  Pass(2 * node_.config.raft.SlowSyncMax());
  EXPECT_TRUE(election_.CheckLeadership());
}

}  // namespace
}  // namespace distdb::raft
