#include "core/raft/snapshot_sender.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using SnapshotSenderTest = ComponentTest;

TEST_F(SnapshotSenderTest, ServesOneFollowerAtATimeStartingWithTheHeader) {
  snapshotter_.Restore({Seq(1), 5, 1, {Token(1), Token(2), Token(3)}}, {});
  sender_.Send(NodeId(1), effects_);
  sender_.Send(NodeId(2), effects_);
  EXPECT_EQ(effects_.load.size(), 1u);
  EXPECT_TRUE(sender_.HandleTaken(NodeId(1), Seq(1), 1, effects_));
  EXPECT_EQ(effects_.load.size(), 3u);
  Pass(node_.TransferTimeout());
  sender_.Send(NodeId(2), effects_);
  EXPECT_EQ(sender_.HandleLoadFailed(Token(1)), NodeId(2));
  EXPECT_TRUE(snapshotter_.latest().records.empty());
}

TEST_F(SnapshotSenderTest, OnlyAFollowerThatCannotTakeItGivesWayToAnother) {
  snapshotter_.Restore({Seq(1), 5, 1, {Token(1), Token(2), Token(3)}}, {});
  enum Follower { kIgnores, kStops, kStartsAgain, kIsSlow, kHasSlowLink };
  for (const Follower follower :
       {kIgnores, kStops, kStartsAgain, kIsSlow, kHasSlowLink}) {
    sender_.Cancel();
    sender_.Send(NodeId(1), effects_);
    if (follower == kStops) sender_.HandleTaken(NodeId(1), Seq(1), 1, effects_);
    for (int i = 0; i < 3; ++i) {
      if (follower == kStartsAgain || follower == kIsSlow)
        sender_.HandleTaken(NodeId(1), Seq(1), 1, effects_);
      if (follower == kStartsAgain)
        sender_.HandleTaken(NodeId(1), Seq(1), 0, effects_);
      if (follower != kStartsAgain && follower != kHasSlowLink)
        sender_.Send(NodeId(1), effects_);
      sender_.NoteProgress(NodeId(1));
      Pass(node_.config.resend_interval_max / 2);
    }
    sender_.Send(NodeId(2), effects_);
    EXPECT_EQ(sender_.HandleTaken(NodeId(2), Seq(1), 1, effects_),
              follower < kIsSlow)
        << follower;
  }
}

TEST_F(SnapshotSenderTest, AFollowerThatStartsAgainGetsTheLatestSnapshot) {
  snapshotter_.Restore({Seq(1), 5, 1, {Token(1), Token(2), Token(3)}}, {});
  sender_.Send(NodeId(1), effects_);
  snapshotter_.Restore({Seq(2), 9, 1, {Token(7), Token(8)}}, {});
  ASSERT_TRUE(sender_.HandleTaken(NodeId(1), Seq(1), 1, effects_));
  EXPECT_EQ(sender_.snapshot()->number, Seq(1));
  ASSERT_TRUE(sender_.HandleTaken(NodeId(1), Seq(1), 0, effects_));
  EXPECT_EQ(sender_.snapshot()->number, Seq(2));
  EXPECT_EQ(effects_.load.back(), Token(7));
}

TEST_F(SnapshotSenderTest, SendsNoRecordOfAnotherSnapshot) {
  snapshotter_.Restore({Seq(1), 5, 1, {Token(2), Token(4)}}, {});
  sender_.Send(NodeId(1), effects_);
  for (const uint64_t token : {3, 5, 4}) {
    sender_.HandleLoaded({.token = Token(token)}, effects_);
    EXPECT_EQ(TakeSent<Part>().size(), token == 4 ? 1u : 0u);
  }
}

}  // namespace
}  // namespace distdb::raft
