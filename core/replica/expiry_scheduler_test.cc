#include "core/replica/expiry_scheduler.h"

#include <gtest/gtest.h>

#include "core/replica/component_test_util.h"

namespace distdb {
namespace {

using ExpirySchedulerTest = ComponentTest;

TEST_F(ExpirySchedulerTest, OnlyTheLeaderAdvancesTheLogAndOnlyOnce) {
  store_.Restore("key", {.expires_at = 3'000});
  protocol_.leader = NodeId(1);
  expiry_.Reschedule();
  EXPECT_EQ(expiry_.deadline(), kNever);
  protocol_.leader = NodeId(0);
  expiry_.Expire(effects_);
  EXPECT_EQ(expiry_.deadline(), Time(3 * kSecond));
  Pass(2 * kSecond);
  expiry_.Expire(effects_);
  expiry_.Expire(effects_);
  EXPECT_EQ(effects_.proposed.size(), 1u);
}

}  // namespace
}  // namespace distdb
