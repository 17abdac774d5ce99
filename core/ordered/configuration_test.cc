#include "core/ordered/configuration.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace distdb::ordered
