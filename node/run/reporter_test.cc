#include "node/run/reporter.h"

#include <gtest/gtest.h>

#include "node/run/component_test_util.h"

namespace distdb {
namespace {

using ReporterTest = NodeComponentTest;

TEST_F(ReporterTest, ReportsEachPhaseOfTheNode) {
  EXPECT_TRUE(reporter_.View().loading.has_value());
  Load();
  ASSERT_TRUE(Put("k").ok());
  const NodeView view = reporter_.View();
  EXPECT_FALSE(view.loading.has_value() || view.is_draining);
  EXPECT_EQ(view.keys, 1u);
  ASSERT_EQ(view.members.size(), 1u);
  EXPECT_TRUE(view.members[0].up);
  request_gate_.BeginDrain(loop_->now());
  EXPECT_TRUE(reporter_.View().is_draining);
}

}  // namespace
}  // namespace distdb
