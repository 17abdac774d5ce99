#include "core/replica/write_queue.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/apply/authorize.h"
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

TEST_F(WriteQueueTest, ABurstIsSplitIntoFewBatchesThatAreEachASmallPartOfIt) {
  for (const size_t writes : {100, 1'000, 4'000}) {
    effects_ = {};
    for (size_t i = 0; i < writes; ++i) {
      writes_.Add({},
                  Write{{{MutationKind::kPut, "key", std::string(1'000, 'v')}}},
                  effects_);
    }
    writes_.Flush(effects_);
    EXPECT_LE(effects_.proposed.size(), 3 + writes / 100);
    for (const auto& [instance, payload] : std::vector(effects_.proposed)) {
      EXPECT_LT(payload.size(), writes * 1'000 / 5 * 3);
      writes_.CompleteUnseen(instance.seq, effects_);
    }
    EXPECT_EQ(effects_.replies.size(), writes);
  }
}

TEST_F(WriteQueueTest, ADeniedWriteFailsAloneInItsBatch) {
  const Mutation mutation{MutationKind::kDelete, "key"};
  Put();
  writes_.Add({.account = Account()}, Write{{mutation}}, effects_);
  writes_.Add({.account = Account{"ann"}}, Write{{mutation, mutation}},
              effects_);
  writes_.Add({.account = Account{"ann"}}, Write{{mutation}}, effects_);
  writes_.Flush(effects_);
  ASSERT_EQ(effects_.proposed.size(), 1u);
  EXPECT_EQ(
      DecodeOrderedBatch(effects_.proposed[0].payload.bytes())->accounts.size(),
      2u);
  writes_.Complete({effects_.proposed[0].instance},
                   {.existed = {false, false, true},
                    .transactions = {{.is_denied = true}},
                    .refused = {{1, Applied::Refusal::kDenied}}},
                   effects_);
  ASSERT_EQ(effects_.replies.size(), 4u);
  for (size_t i = 0; i < 4; ++i)
    EXPECT_EQ(effects_.replies[i].status,
              i == 1 || i == 2 ? UsersHaveChanged() : absl::OkStatus());
  EXPECT_EQ(writes_.bytes(), 0u);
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
