#include "core/raft/raft_log.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using RaftLogTest = ComponentTest;

TEST_F(RaftLogTest, CommitsOnlyWhatMatchesTheLeader) {
  AppendEntries({1, 1, 1});
  EXPECT_FALSE(log_.NoteLeaderHas(3, 2));
  EXPECT_TRUE(log_.NoteLeaderHas(2, 1));
  log_.LearnCommit(3);
  EXPECT_EQ(log_.commit_index(), 2u);
  EXPECT_DEATH(log_.Truncate(1), "never truncated");
  EXPECT_DEATH(log_.Commit(1), "never decreases");
  EXPECT_DEATH(log_.Compact(1), "only applied");
}

TEST_F(RaftLogTest, ALaterTermBeatsALongerLog) {
  AppendEntries({1, 2});
  EXPECT_TRUE(log_.IsUpToDate(3, 1));
  EXPECT_TRUE(log_.IsUpToDate(2, 2));
  EXPECT_FALSE(log_.IsUpToDate(1, 9));
}

}  // namespace
}  // namespace distdb::raft
