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
  // One for a later configuration does not displace it.
  view_changer_.HandleEndorsement(NodeId(3), Tell(Safe{FirstViewOf(2), 1}, {}));
  EXPECT_FALSE(endorse(1, 2));
  EXPECT_FALSE(endorse(2, 2));
  EXPECT_TRUE(endorse(3, 3));
  EXPECT_EQ(log_.last_index(), 1u);
  EXPECT_EQ(log_.commit_index(), 0u);
}

// The entries of view 1 may have been replaced everywhere, and each new view would start that
// fetch anew before it has failed.
TEST_F(ViewChangerTest, ACertifiedViewInterruptsAFetchForAnEarlierOne) {
  EnterNextView();
  EnterNextView();
  ASSERT_EQ(node_.view(), 3u);
  fetcher_.Fetch({1, After(Head(), Opening(1))}, NodeId(1), effects_);
  Beginning certificate{.view = 2, .place = After(Head(), Opening(2))};
  for (const int voter : {1, 2, 3}) {
    certificate.safes.emplace_back(
        NodeId(voter),
        NotaryOf(voter).Sign(Purpose::kSafe, 2, certificate.place));
  }
  view_changer_.HandleCertificate(NodeId(2), certificate, effects_);
  EXPECT_FALSE(view_changer_.Advance(effects_));
  EXPECT_TRUE(fetcher_.IsFetching(certificate.place));
}

}  // namespace
}  // namespace distdb::ordered
