#include "core/raft/recovery.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"
#include "core/types.h"

namespace distdb::raft {
namespace {

using RaftRecoveryTest = ComponentTest;

TEST_F(RaftRecoveryTest, FindsTheVoteAndNoTruncatedEntry) {
  AppendEntries({1, 1, 1});
  node_.hard.AdvanceTerm(2, effects_);
  node_.hard.VoteFor(NodeId(2), effects_);
  log_.Truncate(1);
  AppendEntries({2});
  const auto state = RecoverState(node_.config, effects_.persist);
  ASSERT_TRUE(state.ok());
  EXPECT_EQ(state->ballot.vote, node_.hard.Ballot().vote);
  EXPECT_EQ(state->entries.last(), 2u);
  effects_.persist.erase(effects_.persist.begin() + 1);
  EXPECT_TRUE(
      absl::IsDataLoss(RecoverState(node_.config, effects_.persist).status()));
}

}  // namespace
}  // namespace distdb::raft
