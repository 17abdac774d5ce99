#include "core/ordered/readmission.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using ReadmissionTest = ComponentTest;

TEST_F(ReadmissionTest, ANewDiskVotesOnceTwoOthersAgreeAndThatIsDurable) {
  readmission_.Revoke(effects_);
  readmission_.HandleKnow(NodeId(1), {Know::kIsKnown, 7}, effects_);
  readmission_.HandleKnow(NodeId(2), {Know::kIsNew}, effects_);
  EXPECT_FALSE(node_.disk.is_admitted());
  readmission_.HandleKnow(NodeId(3), {Know::kIsNew}, effects_);
  EXPECT_FALSE(node_.CanVote());
  Sync();
  EXPECT_TRUE(node_.CanVote());
}

TEST_F(ReadmissionTest, ALostDiskSkipsTheSessionsThatACorrectNodeKnows) {
  readmission_.Revoke(effects_);
  readmission_.HandleKnow(NodeId(1), {Know::kIsKnown, UINT32_MAX}, effects_);
  readmission_.HandleKnow(NodeId(2), {Know::kIsKnown, 7}, effects_);
  EXPECT_TRUE(node_.disk.NeedsReadmission());
  EXPECT_EQ(node_.proposals.session(), 8u);
}

TEST_F(ReadmissionTest, OnlyVotersOfThisConfigurationAnswerAndOnlyIfAsked) {
  node_.configuration.Adopt(
      {.voters = NodeSet::FirstN(3), .observers = NodeSet::Of(NodeId(3))}, {});
  node_.disk.Revoke();
  readmission_.HandleKnow(NodeId(1), {Know::kIsKnown, 7}, effects_);
  readmission_.Start(effects_);
  readmission_.HandleKnow(NodeId(3), {Know::kIsKnown, 7}, effects_);
  for (const int peer : {1, 2})
    readmission_.HandleKnow(NodeId(peer), {Know::kIsNew, 5}, effects_);
  EXPECT_FALSE(node_.disk.is_lost() || node_.disk.is_admitted());
}

TEST_F(ReadmissionTest, AReadmittedDiskNeitherAsksNorHeedsAnswers) {
  node_.disk.Revoke();
  node_.disk.MarkLost(/*replaces=*/0);
  node_.disk.NoteReadmission(/*generation=*/2, /*index=*/1);
  readmission_.Start(effects_);
  EXPECT_TRUE(TakeSent<Know>().empty());
  for (const int peer : {1, 2})
    readmission_.HandleKnow(NodeId(peer), {Know::kIsKnown, 7}, effects_);
  EXPECT_EQ(node_.proposals.session(), 1u);
}

TEST_F(ReadmissionTest, AnObserverAsksOnlyForStateAndKeepsAnAdmittedDisk) {
  node_.configuration.Adopt(
      {.voters = node_.others(), .observers = NodeSet::Of(NodeId(0))}, {});
  node_.disk.Revoke();
  readmission_.Start(effects_);
  EXPECT_FALSE(readmission_.IsAsking());
  node_.disk.Admit(/*generation=*/1, /*record=*/0);
  readmission_.NoteLacksState(effects_);
  EXPECT_TRUE(readmission_.IsAsking());
  readmission_.HandleKnow(NodeId(1), {Know::kIsKnown, 7}, effects_);
  EXPECT_FALSE(node_.disk.is_lost());
}

TEST_F(ReadmissionTest, OnlyAReadmissionAfterTheInitialLogEndsTheView) {
  node_.views.Install({1, After({}, Opening(1))});
  for (const uint32_t session : {1, 2}) {
    Apply(Opening(session));
    readmission_.NoteApplied(Opening(session), effects_);
    EXPECT_EQ(monitor_.MustViewEnd(), session == 2);
  }
}

TEST_F(ReadmissionTest, AVoteOfAnEarlierConfigurationShowsNoAdmission) {
  node_.configuration.Adopt({.number = 1, .voters = NodeSet::FirstN(4)}, {});
  readmission_.HandleKnow(NodeId(1), {Know::kAsks}, effects_);
  for (const uint32_t number : {0, 1}) {
    readmission_.NoteVote(NodeId(1), FirstViewOf(number));
    EXPECT_EQ(readmission_.IsAwaited(NodeId(1)), number == 0);
  }
}

}  // namespace
}  // namespace distdb::ordered
