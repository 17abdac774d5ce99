#include "core/ordered/view_changer.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"
#include "core/ordered/messages.h"

namespace distdb::ordered {
namespace {

using ViewChangerTest = ComponentTest;

TEST_F(ViewChangerTest, TheViewChangeMessageShowsTheVoteAndWaitsForTheDisk) {
  AcceptEntries(2);
  EnterNextView();
  view_changer_.Retransmit(node_.others(), effects_);
  EXPECT_TRUE(TakeSent<Left>().empty());
  view_changes_.Add(NodeId(0), 2,
                    effects_.send_after_persist.at(0).message.payload);
  ASSERT_NE(view_changes_.WitnessOf(NodeId(0)), nullptr);
  EXPECT_EQ(view_changes_.WitnessOf(NodeId(0))->LastPlace(), Head());
}

TEST_F(ViewChangerTest, RejectsAProposalWithoutProof) {
  EnterNextView();
  view_changer_.HandleProposal(
      NodeId(2),
      Tell(Choice{2, 0}, {}, Payload(Signed(2, Purpose::kOrder, 2, {}))));
  EXPECT_FALSE(view_changer_.Advance(effects_));
  EXPECT_TRUE(view_changer_.has_rejected());
  EXPECT_TRUE(monitor_.Suspects());
}

TEST_F(ViewChangerTest, TwoValidEndorsementsInstallTheView) {
  AcceptEntries(2);
  EnterNextView();
  const auto endorse = [&](int from, int signer) {
    view_changer_.HandleEndorsement(
        NodeId(from), Tell(Safe{2, 1}, {},
                           Payload(Signed(signer, Purpose::kSafe, 2,
                                          log_.chain().PlaceAt(1)))));
    return view_changer_.Advance(effects_);
  };
  EXPECT_FALSE(endorse(1, 2));
  EXPECT_FALSE(endorse(2, 2));
  EXPECT_TRUE(endorse(3, 3));
  EXPECT_EQ(log_.last_index(), 1u);
  EXPECT_EQ(log_.commit_index(), 0u);
}

}  // namespace
}  // namespace distdb::ordered
