#include "core/ordered/configuration.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using ConfigurationTest = ComponentTest;

TEST_F(ConfigurationTest, QuorumsAndViewsFollowTheConfiguration) {
  Configuration& configuration = node_.configuration;
  configuration.Adopt({.number = 2, .voters = NodeSet::FirstN(3)},
                      {.index = 7});
  EXPECT_EQ(configuration.quorums().faults, 0);
  EXPECT_EQ(configuration.first_view().view, FirstViewOf(2));
  EXPECT_DEATH(configuration.Adopt({.number = 1}, {}), "never decreases");
}

TEST_F(ConfigurationTest, AReplacementExpectsAByzantineNodeAmongTheOtherThree) {
  Config config = node_.config;
  config.members = node_.others();
  EXPECT_FALSE(Configuration(config).IsVoter());
  EXPECT_EQ(Configuration(config).Attesters().faults, 1);
}

TEST_F(ConfigurationTest, NoMachineJoinsUnderTheKeyOfAnother) {
  EXPECT_FALSE(node_.configuration.MayJoin(
      {.number = 1, .machines = {{NodeId(0), {.key = "another"}}}}));
}

TEST_F(ConfigurationTest, NoConfigurationFollowsTheLastThatAViewCanName) {
  for (const uint32_t number : {kListsMax, kListsMax + 1}) {
    node_.configuration.Adopt(
        {.number = number - 1, .voters = NodeSet::FirstN(4)}, {});
    const Entry next{.payload =
                         Payload(WriteMembers({.number = number}) +
                                 std::string(sizeof(Signature::bytes), 0))};
    EXPECT_EQ(node_.configuration.IsNext(next), number == kListsMax);
  }
}

class JoiningMachineTest : public ComponentTest {
 protected:
  JoiningMachineTest()
      : ComponentTest({.members = NodeSet::FirstN(4).Without(NodeId(0))}) {}
};

TEST_F(JoiningMachineTest, NeitherCheckpointsNorAbstainsNorVouchesForADisk) {
  checkpoints_.TakeHere();
  checkpoints_.MaybeStart(effects_);
  normal_case_.Abstain(effects_);
  readmission_.HandleKnow(NodeId(1), {Know::kAsks}, effects_);
  EXPECT_TRUE(effects_.persist.empty());
  EXPECT_TRUE(effects_.send.empty());
}

}  // namespace
}  // namespace distdb::ordered
