#include "core/raft/raft_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/fields.h"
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

TEST_F(RaftLogTest, LoadsNoStateWhoseIndexesOrSessionsDisagree) {
  const auto loads = [&](Index applied, Index commit, int nodes) {
    sequence::Log entries(nodes);
    entries.Begin(5, 1);
    std::vector<sequence::Session> sessions(3);
    std::string bytes;
    FieldWriter{&bytes}(entries, log_.members(), commit, applied, commit,
                        InPlace{sessions}, /*is_paused=*/false);
    FieldReader reader(bytes);
    reader(log_);
    return reader.ok();
  };
  EXPECT_TRUE(loads(5, 5, 3));
  EXPECT_FALSE(loads(4, 5, 3));
  EXPECT_FALSE(loads(5, 4, 3));
  EXPECT_FALSE(loads(5, 6, 3));
  EXPECT_FALSE(loads(5, 5, 2));
}

}  // namespace
}  // namespace distdb::raft
