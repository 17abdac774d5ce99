#include "core/ordered/checkpoints.h"

#include <gtest/gtest.h>

#include <string>

#include "core/ordered/component_test_util.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"

namespace distdb::ordered {
namespace {

using CheckpointsTest = ComponentTest;

TEST_F(CheckpointsTest, TwoNodesButNotOneProveTheLocalStateCorrupted) {
  AcceptEntries(1);
  log_.Commit(1, CommitReason::kQuorum);
  log_.ApplyNext();
  checkpoints_.TakeHere();
  EXPECT_DEATH(checkpoints_.NoteApplied(Entry(), 0), "checkpoint is due");
  checkpoints_.MaybeStart(effects_);
  Sync();
  Store store;
  bool last = false;
  checkpoints_.AppendEntries(Payload(EncodeSnapshot(store, last, 1024)), true,
                             effects_);
  EXPECT_TRUE(checkpoints_.empty());
  Sync();
  for (const int attester : {1, 2}) {
    attestations_.Add(NodeId(attester), {1, 1, Payload(std::string("other"))});
    EXPECT_EQ(checkpoints_.CompareWithPeers(), attester == 1);
  }
}

TEST_F(CheckpointsTest, NoneIsTakenThatACommittedReadmissionWouldReplace) {
  Entry entry = Opening(1);
  entry.payload = Payload(WriteOpening(1, 1, /*has_new_disk=*/true));
  log_.Append(entry, /*record=*/0);
  log_.Commit(1, CommitReason::kQuorum);
  checkpoints_.TakeHere();
  EXPECT_FALSE(checkpoints_.IsDue());
  log_.ApplyNext();
  checkpoints_.TakeHere();
  EXPECT_TRUE(checkpoints_.IsDue());
}

TEST_F(CheckpointsTest, ARequestedOneBeginsOnlyIfItFits) {
  const Entry request{
      .life = 1,
      .instance = {node_.config.epoch, NodeId(2), Seq(1)},
      .payload = Payload(EmptyBatch(Timestamp(1)) +
                         std::string(sizeof(Signature::bytes), 's'))};
  using enum Reclaim::Need;
  for (const Reclaim::Need need : {kStuck, kOut, kShort}) {
    checkpoints_.HandleReclaim({need}, effects_);
    checkpoints_.NoteApplied(request, 0);
    EXPECT_EQ(checkpoints_.IsDue(), need == kShort);
  }
}

TEST_F(CheckpointsTest, NoRecordIsDiscardedWithoutACheckpoint) {
  checkpoints_.DiscardRecords(effects_);
  EXPECT_EQ(effects_.discard_before, Token(0));
}

TEST_F(CheckpointsTest, OneThatIsUnderWayKeepsWhatTheLastHasShed) {
  const auto begin_at = [&](Index index) {
    log_.Commit(index, CommitReason::kQuorum);
    log_.ApplyNext();
    checkpoints_.TakeHere();
    checkpoints_.MaybeStart(effects_);
    Sync();
  };
  AcceptEntries(2);
  const Token first = log_.entries().RecordOf(1);
  checkpoints_.HandleReclaim({Reclaim::Need::kShort}, effects_);
  begin_at(1);
  Store store;
  bool last = false;
  checkpoints_.AppendEntries(Payload(EncodeSnapshot(store, last, 1024)), true,
                             effects_);
  Sync();
  checkpoints_.DiscardRecords(effects_);

  Pass(CheckpointRequests::kPeriod);
  begin_at(2);
  log_.Compact(1);
  checkpoints_.DiscardRecords(effects_);
  EXPECT_LE(effects_.discard_before, first);
  node_.wal.snapshots().GiveUp();
  checkpoints_.DiscardRecords(effects_);
  EXPECT_GT(effects_.discard_before, first);
}

}  // namespace
}  // namespace distdb::ordered
