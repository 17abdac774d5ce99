#include "core/ordered/entry_validator.h"

#include <gtest/gtest.h>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using EntryValidatorTest = ComponentTest;

TEST_F(EntryValidatorTest, RefusesForgedRepeatedAndRelabelledEntries) {
  const EntryValidator& validator = node_.validator;
  EXPECT_TRUE(validator.IsSigned(Opening(1)));
  EXPECT_FALSE(validator.IsSigned(Opening(1, /*signer=*/1)));
  AcceptEntries(1);
  const auto& sessions = log_.entries().sessions();
  EXPECT_TRUE(validator.CanFollow(Opening(2), sessions));
  EXPECT_FALSE(validator.CanFollow(Opening(1), sessions));
  EXPECT_FALSE(validator.CanFollow(Opening(UINT32_MAX), sessions));
  Entry relabelled = Opening(1);
  relabelled.life = 2;
  EXPECT_FALSE(validator.CanFollow(relabelled, sessions));
}

}  // namespace
}  // namespace distdb::ordered
