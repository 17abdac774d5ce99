#include "core/raft/read_index.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using ReadIndexTest = ComponentTest;

TEST_F(ReadIndexTest, NeedsARoundThatStartedAfterTheReadAndTheAppliedIndex) {
  Lead();
  Acknowledge(1, 1);
  reads_.StartRound(effects_);
  const uint64_t ticket = reads_.Begin();
  reads_.Tick(effects_);
  reads_.HandleRequest(NodeId(2), {.ticket = 1}, effects_);
  for (const uint64_t round : {1, 2}) {
    replication_.HandleHeard(NodeId(1), {2, 1, round, 1}, effects_);
    reads_.GrantConfirmed(effects_);
    EXPECT_EQ(TakeSent<ReadAt>().size(), round - 1);
  }
  EXPECT_LT(reads_.readable(), ticket);
  log_.ApplyNext();
  reads_.Release();
  EXPECT_EQ(reads_.readable(), ticket);
}

}  // namespace
}  // namespace distdb::raft
