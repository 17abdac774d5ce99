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

TEST_F(SnapshotterTest, NoLocalSnapshotTakesTheRoomOfOneThatTheLeaderOffers) {
  SnapshotWriter& writer = node_.wal.snapshots();
  log_.Append({.term = 1, .instance = node_.Instance(Seq(0))}, 1, effects_);
  writer.Refuse(effects_.persist.back().token, node_.now);
  EXPECT_FALSE(receiver_.HandlePart(
      NodeId(1), Tell(Part{.term = 1, .index = 3}, node_.Instance(Seq(1))),
      effects_));
  Pass(kSecond);
  node_.wal.Tick(node_.now, false, effects_);
  Sync();
  snapshotter_.Request(effects_);
  EXPECT_FALSE(writer.is_under_way());
  AppendEntries({1, 1});  // Another leader still has these.
  snapshotter_.MaybeStart(effects_);
  EXPECT_TRUE(writer.is_under_way());
}

}  // namespace
}  // namespace distdb::raft
