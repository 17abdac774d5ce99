#include "core/ordered/voted_log.h"

#include <gtest/gtest.h>

#include "core/base/digest.h"
#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using VotedLogTest = ComponentTest;

TEST_F(VotedLogTest, CommittedEntriesCannotBeTruncated) {
  AcceptEntries(3);
  log_.Commit(2, CommitReason::kQuorum);
  log_.Commit(1, CommitReason::kQuorum);
  EXPECT_DEATH(log_.Truncate(1), "never truncated");
  log_.StartView(/*initial_index=*/0);
  EXPECT_EQ(log_.last_index(), 2u);
  EXPECT_EQ(log_.accepted_index(), 0u);
}

TEST_F(VotedLogTest, TruncationVoidsVotesButNotTheReadIndex) {
  AcceptEntries(3);
  log_.Lock(3);
  log_.Truncate(1);
  EXPECT_EQ(log_.accepted_index(), 1u);
  EXPECT_EQ(log_.locked_index(), 1u);
  EXPECT_EQ(log_.read_index(), 3u);
}

TEST_F(VotedLogTest, StepsOutOfOrderFailACheck) {
  log_.Append(Opening(1), /*record=*/1);
  EXPECT_DEATH(log_.Accept({Head()}), "are durable");
  log_.NoteDurable(1, Token(1));
  EXPECT_DEATH(log_.Accept({Head()}), "are verified");
  EXPECT_DEATH(log_.Lock(1), "are accepted");
  EXPECT_DEATH(log_.Commit(2, CommitReason::kQuorum), "in the log");
  EXPECT_DEATH(log_.ApplyNext(), "are committed");
  EXPECT_DEATH(log_.Compact(1), "only applied");
}

TEST_F(VotedLogTest, ACheckpointKeepsOnlyEntriesThatExtendIt) {
  AcceptEntries(4);
  log_.Install({.place = log_.chain().PlaceAt(1),
                .sessions = log_.entries().SessionsAt(1)});
  EXPECT_EQ(log_.last_index(), 4u);
  log_.Install({.place = {2, Digest()}, .sessions = log_.applied_sessions()});
  EXPECT_EQ(log_.last_index(), 2u);
  EXPECT_EQ(log_.applied_index(), 2u);
}

}  // namespace
}  // namespace distdb::ordered
