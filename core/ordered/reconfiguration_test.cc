#include "core/ordered/reconfiguration.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/digest.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/quorums.h"
#include "core/protocol/next_members.h"

namespace distdb::ordered {
namespace {

using ReconfigurationTest = ComponentTest;

TEST_F(ReconfigurationTest, TwoVotersProveWhereTheConfigurationEnds) {
  const Place end{5, Digest()};
  const auto endorse = [&](int from, int signer) {
    reconfiguration_.HandleEndorsement(
        NodeId(from),
        {end, NotaryOf(signer).Sign(Purpose::kSafe, FirstViewOf(1), end)},
        effects_);
    return reconfiguration_.IsFetchingEnd();
  };
  EXPECT_FALSE(endorse(1, 1));
  EXPECT_FALSE(endorse(2, 1));
  EXPECT_TRUE(endorse(3, 3));
  EXPECT_FALSE(
      reconfiguration_.MaybeSwitch());  // The entry is not applied yet.
}

TEST_F(ReconfigurationTest, SilentVotersDoNotEndorseTheEmptyLog) {
  reconfiguration_.HandleEndorsement(
      NodeId(1), {{}, NotaryOf(1).Sign(Purpose::kSafe, FirstViewOf(1), {})},
      effects_);
  EXPECT_FALSE(node_.configuration.certificate().has_value());
}

// The removal of this node is applied and certified, and all its links are down.
class LeavingVoterTest : public ComponentTest {
 protected:
  LeavingVoterTest() {
    const Entry entry{
        .payload =
            Payload(WriteMembers({.number = 1, .voters = node_.others()}) +
                    std::string(sizeof(Signature::bytes), 0))};
    Apply(entry);
    reconfiguration_.NoteApplied(entry, effects_);
    node_.configuration.Certify({FirstViewOf(1), Head()});
    for (const NodeId peer : node_.others()) node_.peers.SetLink(peer, false);
  }
};

TEST_F(LeavingVoterTest, SwitchesAfterTheConnectedOnes) {
  Vote(1, {9, Digest()});
  Vote(2, {}, 0, FirstViewOf(1));
  EXPECT_FALSE(reconfiguration_.MaybeSwitch());
  node_.peers.SetLink(NodeId(3), true);
  Vote(1, Head(), 0, FirstViewOf(1));
  EXPECT_FALSE(reconfiguration_.MaybeSwitch());
  Vote(3, Head(), 0, FirstViewOf(1));
  EXPECT_TRUE(reconfiguration_.MaybeSwitch());
}

TEST_F(LeavingVoterTest, TakesAViewWithoutAQueuedVoteForNoSwitch) {
  Vote(1, Head(), 0, FirstViewOf(1));
  node_.votes.Count(FirstViewOf(1));
  ASSERT_TRUE(node_.votes.Unmatched(NodeId(1)).empty());
  EXPECT_FALSE(reconfiguration_.MaybeSwitch());
}

TEST_F(ReconfigurationTest, TheLeaderOrdersAChangeOnlyIfAQuorumIsLive) {
  node_.views.Install({.view = 4});
  node_.views.Lead();
  Members first{.voters = NodeSet::FirstN(4)};
  for (const NodeId node : first.voters)
    first.machines[node].key = std::to_string(node.value());
  std::string bytes = WriteMembers(ListAgain(first, NodeId(0)));
  AppendSignature(
      bytes,
      DigestSigner(&digester_, kOperator).Sign(OperatorsText(Epoch(1), bytes)));
  node_.peers.SetLink(NodeId(3), false);
  for (const bool is_up : {false, true}) {
    node_.peers.SetLink(NodeId(2), is_up);
    reconfiguration_.HandleRequest(
        {.instance = {Epoch(1)}, .payload = Payload(bytes)}, effects_);
    EXPECT_EQ(log_.last_index(), is_up ? 1u : 0u);
  }
}

}  // namespace
}  // namespace distdb::ordered
