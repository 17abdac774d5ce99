#include "core/replica/write_queue.h"

#include <gtest/gtest.h>

#include "absl/status/status.h"
#include "core/apply/permits.h"
#include "core/replica/component_test_util.h"
#include "core/store/batch.h"

namespace distdb {
namespace {

using WriteQueueTest = ComponentTest;

TEST_F(WriteQueueTest, WritesOfOneIterationShareABatchAndAreAnsweredOnce) {
  Put();
  Pass(config_.request_timeout);
  Put();
  writes_.Poll(effects_);
  EXPECT_TRUE(effects_.proposed.empty());
  writes_.Flush(effects_);
  ASSERT_EQ(effects_.proposed.size(), 1u);
  writes_.TimeOut(effects_);
  writes_.Complete({effects_.proposed[0].instance}, {.existed = {false, true}},
                   effects_);
  ASSERT_EQ(effects_.replies.size(), 2u);
  EXPECT_TRUE(absl::IsDeadlineExceeded(effects_.replies[0].status));
  EXPECT_EQ(effects_.replies[1].existed, 1u);
  EXPECT_EQ(writes_.bytes(), 0u);
}

TEST_F(WriteQueueTest, OneAnonymousWriteMarksItsBatchAndSharesItsRefusal) {
  Put();
  writes_.Add({.is_anonymous = true}, Write{{{MutationKind::kDelete, "key"}}},
              effects_);
  writes_.Flush(effects_);
  Put();
  writes_.Flush(effects_);
  ASSERT_EQ(effects_.proposed.size(), 2u);
  EXPECT_TRUE(IsAnonymousBatch(effects_.proposed[0].payload.bytes()));
  EXPECT_FALSE(IsAnonymousBatch(effects_.proposed[1].payload.bytes()));
  writes_.Complete({effects_.proposed[0].instance}, {.lacks_credentials = true},
                   effects_);
  ASSERT_EQ(effects_.replies.size(), 2u);
  for (const Reply& reply : effects_.replies)
    EXPECT_EQ(reply.status, UsersHaveChanged());
}

TEST_F(WriteQueueTest, AFullDiskRefusesWaitingWritesAfterAMoment) {
  Put();
  protocol_.admission = absl::UnavailableError("full");
  writes_.Flush(effects_);
  EXPECT_TRUE(effects_.replies.empty());
  Pass(config_.resend_interval);
  writes_.Flush(effects_);
  EXPECT_EQ(effects_.replies.at(0).status, protocol_.admission);
  EXPECT_TRUE(writes_.empty());
}

TEST_F(WriteQueueTest, EachRequestTimesOutAtItsOwnDeadline) {
  for (const int seconds : {3, 5, 1, 6, 2, 4}) {
    writes_.Add({.request = RequestId(seconds), .timeout = seconds * kSecond},
                Write{{{MutationKind::kPut, "key", "value"}}}, effects_);
    if (seconds == 1) writes_.Flush(effects_);
  }
  for (size_t seconds = 1; seconds <= 6; ++seconds) {
    Pass(kSecond);
    EXPECT_EQ(writes_.timeout_at(), time_.now());
    writes_.TimeOut(effects_);
    ASSERT_EQ(effects_.replies.size(), seconds);
    EXPECT_EQ(effects_.replies.back().request, RequestId(seconds));
  }
}

}  // namespace
}  // namespace distdb
