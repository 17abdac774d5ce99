#include "sim/observe/verdict.h"

#include <gtest/gtest.h>

namespace distdb::sim {
namespace {

TEST(VerdictTest, AKnownLimitHidesNoOtherViolation) {
  Verdict verdict;
  verdict.Tolerate(Property::kNoEarlyExpiry);
  verdict.Report({.property = Property::kNoEarlyExpiry});
  EXPECT_FALSE(verdict.EndsRun());
  verdict.Report({.property = Property::kAgreement});
  EXPECT_EQ(verdict.known().value().property, Property::kNoEarlyExpiry);
  EXPECT_EQ(verdict.violation().value().property, Property::kAgreement);
}

TEST(VerdictTest, AnObstacleExcusesOnlyALackOfProgress) {
  for (const Property property : {Property::kLiveness, Property::kAgreement}) {
    Verdict verdict;
    verdict.Tolerate(Property::kInitialLogBound);
    verdict.SetObstacle(Violation{.property = Property::kInitialLogBound});
    verdict.Report({.property = property});
    EXPECT_TRUE(verdict.EndsRun());
    EXPECT_EQ(verdict.violation().has_value(),
              property == Property::kAgreement);
  }
}

}  // namespace
}  // namespace distdb::sim
