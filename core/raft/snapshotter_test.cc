#include "core/raft/snapshotter.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using SnapshotterTest = ComponentTest;

TEST_F(SnapshotterTest, ASnapshotCountsOnceDurableAndKeepsUnappliedEntries) {
  AppendEntries({1, 1});
  snapshotter_.Request(effects_);
  Sync();
  node_.wal.snapshots().AppendEntries(Payload(""), /*last=*/true, effects_);
  EXPECT_TRUE(snapshotter_.latest().records.empty());
  Sync();
  EXPECT_FALSE(snapshotter_.latest().records.empty());
  EXPECT_EQ(snapshotter_.FirstNeededRecord(), log_.entries().RecordOf(1));
}

}  // namespace
}  // namespace distdb::raft
