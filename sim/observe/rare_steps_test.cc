#include "sim/observe/rare_steps.h"

#include <gtest/gtest.h>

namespace distdb::sim {
namespace {

TEST(RareStepsTest, OnlyANodesFirstStepsOfAShapeAreRare) {
  RareSteps steps;
  Effects effects;
  const auto is_rare = [&](uint32_t node) {
    return steps.Note(NodeId(node), Tick(), effects).has_value();
  };
  EXPECT_FALSE(is_rare(0));
  for (int i = 0; i < 5; ++i) {
    effects.persist.push_back({.kind = RecordKind::kEntry});
    EXPECT_EQ(is_rare(0), i < 3);
  }
  EXPECT_TRUE(is_rare(1));
  effects.persist.push_back({.kind = RecordKind::kBallot});
  EXPECT_TRUE(is_rare(0));
}

}  // namespace
}  // namespace distdb::sim
