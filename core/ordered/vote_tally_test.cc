#include "core/ordered/vote_tally.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "core/config.h"
#include "core/event.h"
#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using VoteTallyTest = ComponentTest;

TEST_F(VoteTallyTest, ThreeOfFourCommitIfViewAndDigestMatch) {
  AcceptEntries(2);
  Vote(1, Head());
  Vote(1, Head());
  Vote(2, {2, Digest()});
  EXPECT_EQ(node_.votes.CommitIndex(1), 0u);
  Vote(2, Head(), 0, /*view=*/2);
  EXPECT_EQ(node_.votes.CommitIndex(1), 0u);
  Vote(3, Head());
  EXPECT_EQ(node_.votes.CommitIndex(1), 2u);
  node_.votes.UncountAfter(1);
  EXPECT_EQ(node_.votes.CommitIndex(1), 1u);
}

TEST_F(VoteTallyTest, TwoReportsCommitWithoutThisNodesVote) {
  Receive(Opening(1));
  Vote(1, Head(), /*committed=*/1);
  Vote(2, Head(), /*committed=*/9);  // That may be of another log.
  EXPECT_EQ(node_.votes.CommitIndex(1), 0u);
  Vote(2, Head(), /*committed=*/1);
  EXPECT_EQ(node_.votes.CommitIndex(1), 1u);
}

class FullVoteQueueTest : public ComponentTest,
                          public ::testing::WithParamInterface<uint32_t> {
 protected:
  FullVoteQueueTest() : ComponentTest(Limited()) {}
  static Config Limited() {
    Config config;
    config.ordered.queued_votes = GetParam();
    return config;
  }
};

TEST_P(FullVoteQueueTest, StillTakesAReportOfACommit) {
  Receive(Opening(1));
  for (const int voter : {1, 2}) {
    for (Index later = 2; later < 10; ++later) Vote(voter, {later, Digest()});
    Vote(voter, Head(), /*committed=*/1);
  }
  EXPECT_EQ(node_.votes.CommitIndex(1), 1u);
}
INSTANTIATE_TEST_SUITE_P(Sizes, FullVoteQueueTest,
                         ::testing::Values(1u, 2u, 4u));

TEST_F(VoteTallyTest, NothingCommitsIfTheOnlyVoterIsAnEarlierMachine) {
  AcceptEntries(1);
  node_.configuration.Adopt({.voters = NodeSet::Of(NodeId(0)),
                             .machines = {{NodeId(0), {"an earlier key"}}}},
                            {});
  ASSERT_FALSE(node_.configuration.IsVoter());
  EXPECT_EQ(node_.votes.CommitIndex(1), 0u);
}

}  // namespace
}  // namespace distdb::ordered
