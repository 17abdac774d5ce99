#include "core/ordered/proposer.h"

#include <gtest/gtest.h>

#include "core/node_set.h"
#include "core/ordered/component_test_util.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ProposerTest = ComponentTest;

TEST_F(ProposerTest, BroadcastsAfterHalfATimeout) {
  proposer_.Propose(Payload(testing::PutPayload("k", "v")), effects_);
  EXPECT_EQ(effects_.send.back().to, NodeSet::Of(NodeId(1)));
  Pass(monitor_.Timeout() / 2);
  proposer_.Tick(effects_);
  EXPECT_EQ(effects_.send.back().to, node_.others());
}

TEST_F(ProposerTest, ForwardsASignedProposalOnceAndAForgedOneNever) {
  proposer_.HandleProposal(NodeId(2), 1, Opening(1, /*signer=*/2), effects_);
  EXPECT_TRUE(monitor_.forwarded().empty());
  proposer_.HandleProposal(NodeId(3), 1, Opening(1), effects_);
  proposer_.HandleProposal(NodeId(2), 1, Opening(1), effects_);
  EXPECT_EQ(TakeSent<sequence::Propose>().size(), 1u);
}

TEST_F(ProposerTest, NoSessionNumberThatAPeerNamesLowersItsOwn) {
  node_.disk.Revoke();
  node_.disk.MarkLost(/*replaces=*/0);
  for (const uint32_t named : {5000u, 0u, ~0u - 1, ~0u}) {
    const uint32_t before = node_.proposals.session();
    proposer_.RenewSession(named);
    EXPECT_GE(node_.proposals.session(), before);
  }
}

TEST_F(ProposerTest, NoOtherSessionRestartsTheTimerOfAWatchedProposal) {
  for (const uint32_t session : {2, 1, 3}) {
    if (session == 3) UseFormat4();  // Protocol 1 lets a later one do so.
    proposer_.HandleProposal(NodeId(3), 1, Opening(session), effects_);
    EXPECT_EQ(monitor_.forwarded().at(NodeId(3)).session, 2u);
  }
}

TEST_F(ProposerTest, TheOpeningOfAnotherProcessOpensNoSession) {
  node_.proposals.Renew(1, node_.now);
  const Entry other{0, 1, {Epoch(1)}, Opening(1).payload};
  Apply(other);
  proposer_.NoteApplied(&other);
  EXPECT_EQ(node_.proposals.session(), 2u);
}

}  // namespace
}  // namespace distdb::ordered
