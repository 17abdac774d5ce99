#include "core/raft/election_timer.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using ElectionTimerTest = ComponentTest;

TEST_F(ElectionTimerTest, BacksOffAfterFailuresAndFalseAlarms) {
  const Duration base = timer_.ElectionTimeout();
  for (int i = 0; i < 100; ++i) timer_.NoteFailure();
  EXPECT_EQ(timer_.ElectionTimeout(), ElectionTimer::kTimeoutMax);
  timer_.NoteLeaderGivenUp();
  timer_.NoteLeaderAlive(1);
  timer_.NoteLeaderFollowed();
  EXPECT_EQ(timer_.ElectionTimeout(), 2 * base);
  Pass(60 * kSecond);
  timer_.NoteLeaderAlive(1);
  EXPECT_EQ(timer_.ElectionTimeout(), base);
}

}  // namespace
}  // namespace distdb::raft
