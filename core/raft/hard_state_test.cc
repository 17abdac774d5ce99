#include "core/raft/hard_state.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using HardStateTest = ComponentTest;

TEST_F(HardStateTest, AReadmittedDiskSitsOutTheCurrentTerm) {
  HardState& hard = node_.hard;
  hard.Revoke(effects_);
  EXPECT_DEATH(hard.VoteFor(NodeId(1), effects_), "admitted disk");
  hard.Admit(2, effects_);
  EXPECT_EQ(hard.DurableDisk(), 0u);
  Sync();
  EXPECT_EQ(hard.DurableDisk(), 2u);
  EXPECT_DEATH(hard.VoteFor(NodeId(1), effects_), "once per term");
  EXPECT_DEATH(hard.AdvanceTerm(1, effects_), "never decreases");
}

}  // namespace
}  // namespace distdb::raft
