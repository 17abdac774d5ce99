#include "node/run/client_backend.h"

#include <gtest/gtest.h>

#include "absl/status/status.h"
#include "node/run/component_test_util.h"

namespace distdb {
namespace {

using ClientBackendTest = NodeComponentTest;

TEST_F(ClientBackendTest, WritesOnlyBetweenLoadingAndDraining) {
  EXPECT_TRUE(absl::IsUnavailable(Put("early")));
  Load();
  EXPECT_TRUE(Put("k").ok());
  request_gate_.BeginDrain(loop_->now());
  EXPECT_TRUE(absl::IsUnavailable(Put("late")));
  EXPECT_EQ(backend_.KeyCount(), 1u);
}

}  // namespace
}  // namespace distdb
