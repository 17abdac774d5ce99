#include "core/ordered/vote_tally.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace distdb::ordered
