#include "sim/observe/verdict.h"

#include <gtest/gtest.h>

namespace distdb::sim {
namespace {

TEST(VerdictTest, AnObstacleExplainsOnlyALackOfProgress) {
  for (const Property property : {Property::kLiveness, Property::kAgreement}) {
    Verdict verdict;
    verdict.SetObstacle(Violation{.property = Property::kInitialLogBound});
    verdict.Report({.property = property});
    EXPECT_TRUE(verdict.EndsRun());
    EXPECT_EQ(verdict.violation().value().property,
              property == Property::kLiveness ? Property::kInitialLogBound
                                              : property);
  }
}

}  // namespace
}  // namespace distdb::sim
