#include "core/ordered/reconfiguration.h"

#include <gtest/gtest.h>

#include "core/digest.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/quorums.h"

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

TEST_F(ReconfigurationTest, AVoterThatLeavesSwitchesAfterTheConnectedOnes) {
  const Entry entry{
      .payload = Payload(WriteMembers({.number = 1, .voters = node_.others()}) +
                         std::string(sizeof(Signature::bytes), 0))};
  Apply(entry);
  reconfiguration_.NoteApplied(entry, effects_);
  node_.configuration.Certify({FirstViewOf(1), Head()});
  for (const NodeId peer : node_.others()) node_.peers.SetLink(peer, false);
  Vote(1, {9, Digest()});
  Vote(2, {}, 0, FirstViewOf(1));
  EXPECT_FALSE(reconfiguration_.MaybeSwitch());
  node_.peers.SetLink(NodeId(3), true);
  Vote(1, Head(), 0, FirstViewOf(1));
  EXPECT_FALSE(reconfiguration_.MaybeSwitch());
  Vote(3, Head(), 0, FirstViewOf(1));
  EXPECT_TRUE(reconfiguration_.MaybeSwitch());
}

}  // namespace
}  // namespace distdb::ordered
