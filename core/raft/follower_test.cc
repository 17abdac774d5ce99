#include "core/raft/follower.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"
#include "core/raft/messages.h"

namespace distdb::raft {
namespace {

using FollowerTest = ComponentTest;

TEST_F(FollowerTest, TruncatesOnlyAtAConflictAndAcknowledgesOnlyWhatIsDurable) {
  AppendEntries({1, 1, 1});
  election_.HearLeader(NodeId(1), 2, effects_);
  const auto append = [&](Index index, Term term, Term previous) {
    return follower_.HandleAppend(
        NodeId(1),
        Tell(Append{
            .entry_term = term, .previous_term = previous, .index = index}),
        effects_);
  };
  EXPECT_FALSE(append(4, 2, 2));
  EXPECT_EQ(TakeSent<Differs>().at(0).next, 1u);
  EXPECT_TRUE(append(1, 1, 0));
  EXPECT_EQ(log_.last_index(), 3u);
  EXPECT_TRUE(append(2, 2, 1));
  EXPECT_EQ(log_.last_index(), 2u);
  follower_.Acknowledge(true, effects_);
  EXPECT_EQ(TakeSent<Appended>().back().index, 1u);
}

}  // namespace
}  // namespace distdb::raft
