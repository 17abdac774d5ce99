#include "core/raft/election.h"

#include <gtest/gtest.h>

#include "core/raft/component_test_util.h"

namespace distdb::raft {
namespace {

using ElectionTest = ComponentTest;

TEST_F(ElectionTest, AWorkingLeaderIsNotDisrupted) {
  election_.HearLeader(NodeId(1), 1, effects_);
  election_.HandlePreVote(NodeId(2), {.term = 2}, effects_);
  election_.HandleVote(NodeId(2), {.term = 2}, effects_);
  EXPECT_EQ(TakeSent<Denied>().size(), 2u);
  Pass(timer_.LeaderTimeout());
  election_.HandlePreVote(NodeId(2), {.term = 2}, effects_);
  EXPECT_EQ(TakeSent<PreVoted>().size(), 1u);
  EXPECT_EQ(node_.term(), 1u);
}

TEST_F(ElectionTest, ANodeWithNoRoomForItsVoteGrantsNoPreVote) {
  election_.HandleVote(NodeId(1), {.term = 2}, effects_);
  node_.wal.snapshots().Refuse(effects_.persist.back().token, node_.now);
  election_.HandlePreVote(NodeId(1), {.term = 3}, effects_);
  EXPECT_TRUE(TakeSent<PreVoted>().empty());
}

TEST_F(ElectionTest, ANodeWhoseVoteWaitsForAHungDiskGrantsNoPreVote) {
  election_.HandleVote(NodeId(1), {.term = 2}, effects_);
  node_.now = node_.now + 600 * kSecond;
  election_.HandlePreVote(NodeId(1), {.term = 3}, effects_);
  EXPECT_TRUE(TakeSent<PreVoted>().empty());
}

TEST_F(ElectionTest, TheOwnVoteCountsOnceItIsDurable) {
  election_.HandleTimeout(effects_);
  election_.HandlePreVoted(NodeId(1), {.term = 2}, effects_);
  EXPECT_FALSE(election_.HandleVoted(NodeId(1), {.term = 2}));
  Sync();
  EXPECT_TRUE(election_.MaybeWin());
}

TEST_F(ElectionTest, AnAnswerThatAPauseHasDelayedDoesNotProlongALostElection) {
  for (const Duration pause : {kSecond, 5 * kSecond, 60 * kSecond}) {
    election_.HandleTimeout(effects_);
    const auto asked_at = static_cast<uint64_t>(node_.now.value());
    node_.now = node_.now + pause;
    election_.HandlePreVoted(
        NodeId(1), {.term = node_.term() + 1, .asked_at = asked_at}, effects_);
    Sync();
    election_.NoteAnswer(NodeId(2));
    EXPECT_GT(timer_.deadline() - node_.now, 2 * kSecond);
    election_.NoteAnswer(NodeId(1));
    EXPECT_LE(timer_.deadline() - node_.now, 2 * timer_.ElectionTimeout());
  }
}

TEST_F(ElectionTest, ARevokedDiskCampaignsByNoPath) {
  election_.HandleTimeout(effects_);
  node_.hard.Revoke(effects_);
  election_.HandlePreVoted(NodeId(1), {.term = 2}, effects_);
  election_.HandleTimeout(effects_);
  election_.HearLeader(NodeId(1), 1, effects_);
  election_.HandleCampaign(NodeId(1), {.term = 1, .node = 0}, effects_);
  EXPECT_EQ(node_.term(), 1u);
}

TEST_F(ElectionTest, ALeaderWithoutAQuorumStepsDown) {
  Lead();
  EXPECT_TRUE(election_.CheckLeadership());
  Pass(timer_.campaign_timeout());
  EXPECT_FALSE(election_.CheckLeadership());
  EXPECT_FALSE(node_.IsLeader());
}

}  // namespace
}  // namespace distdb::raft
