#include "core/replica/read_queue.h"

#include <gtest/gtest.h>

#include "core/replica/component_test_util.h"

namespace distdb {
namespace {

using ReadQueueTest = ComponentTest;

TEST_F(ReadQueueTest, OnlyALinearizableReadWaitsAndOnlyWithinTheBudget) {
  config_.waiting_reads_bytes_max = kWaitingReadBytes + 1;
  for (const bool stale : {false, false, true}) {
    reads_.Add({.command = Get{"k"}}, {}, stale, effects_);
  }
  ASSERT_EQ(effects_.replies.size(), 2u);
  EXPECT_TRUE(absl::IsResourceExhausted(effects_.replies[0].status));
  protocol_.readable = 1;
  reads_.Poll(effects_);
  EXPECT_TRUE(effects_.replies.at(2).status.ok());
  EXPECT_EQ(reads_.bytes(), 0u);
}

}  // namespace
}  // namespace distdb
