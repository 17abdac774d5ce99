#include "core/replica/expiry_scheduler.h"

#include <gtest/gtest.h>

#include <cstdint>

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

TEST_F(ExpirySchedulerTest, TheTimeOfEachRevisionIsRecordedWithinAMinute) {
  uint64_t position = 0;
  const auto apply_entry = [&] {
    const Version version{.timestamp = Timestamp(++position)};
    store_.LetTimeGoOn(time_.LogTime(), version);
    return version;
  };
  const auto write = [&] {
    const Version version = apply_entry();
    store_.BeginHistory(1);
    store_.Put("key", version, "value");
    expiry_.Reschedule();
  };
  for (const int idle_seconds : {0, 1, 59, 60, 61, 86'400, 0}) {
    SCOPED_TRACE(idle_seconds);
    Pass(idle_seconds * kSecond);
    write();
    ASSERT_LE(expiry_.deadline(), time_.now() + 60 * kSecond);
    Pass(expiry_.deadline() - time_.now());
    apply_entry();
    EXPECT_EQ(store_.history()->marks().back().revision,
              store_.history()->now());
    expiry_.Reschedule();
    EXPECT_EQ(expiry_.deadline(), kNever) << "an idle log does not grow";
  }
  write();
  Pass(60 * kSecond);
  expiry_.Expire(effects_);
  expiry_.Expire(effects_);
  EXPECT_EQ(effects_.proposed.size(), 1u);
}

}  // namespace
}  // namespace distdb
