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

TEST_F(ReadQueueTest, EachRequestTimesOutAtItsOwnDeadline) {
  for (const int seconds : {3, 5, 1, 6, 2, 4}) {
    reads_.Add({.request = RequestId(seconds),
                .command = Get{"k"},
                .timeout = seconds * kSecond},
               {}, false, effects_);
  }
  for (size_t seconds = 1; seconds <= 6; ++seconds) {
    Pass(kSecond);
    EXPECT_EQ(reads_.timeout_at(), time_.now());
    reads_.TimeOut(effects_);
    ASSERT_EQ(effects_.replies.size(), seconds);
    EXPECT_EQ(effects_.replies.back().request, RequestId(seconds));
  }
}

TEST_F(ReadQueueTest, TheWorkPerReadDoesNotGrowWithTheQueue) {
  constexpr size_t kReads = 1000;
  for (size_t i = 0; i < kReads; ++i) {
    reads_.Add({.command = Get{"k"}}, {}, false, effects_);
    Pass(kMicrosecond);
  }
  while (reads_.timeout_at() != kNever) {
    Pass(reads_.timeout_at() - time_.now());
    reads_.ServeReady(effects_);
    reads_.TimeOut(effects_);
  }
  EXPECT_EQ(effects_.replies.size(), kReads);
  EXPECT_LT(protocol_.read_checks, 10 * kReads);
}

TEST_F(ReadQueueTest, JoinedGetsAreLimitedByWhatTheyReturn) {
  store_.Put("k", {.timestamp = Timestamp(1)},
             Value::InMemory(
                 {}, 0, "head" + std::string(kValueBytesMax, '.') + "tail"));
  const auto last_reply = [&](ByteRange part) {
    effects_.replies.clear();
    for (size_t i = 0; i <= kJoinedGetsBytesMax / kValueBytesMax; ++i)
      reads_.Add({.command = Get{.key = "k", .is_joined = i > 0, .part = part}},
                 {}, /*stale=*/true, effects_);
    return effects_.replies.back();
  };
  EXPECT_TRUE(absl::IsInvalidArgument(last_reply({}).status));
  EXPECT_EQ(last_reply({0, 3}).entries.at(0).value, "head");
  EXPECT_EQ(last_reply({-4, -1}).entries.at(0).value, "tail");
  EXPECT_LT(effects_.replies[0].entries[0].value.capacity(), 100u);
}

TEST_F(ReadQueueTest, AStaleReadOvertakesUnconfirmedOnes) {
  for (const bool stale : {false, false, true}) {
    reads_.Add({.command = Get{"k"}}, {NodeId(0), Seq(1)}, stale, effects_);
    Pass(kMicrosecond);
  }
  EXPECT_TRUE(effects_.replies.empty());
  protocol_.seen = Seq(1);
  reads_.ServeReady(effects_);
  EXPECT_EQ(effects_.replies.size(), 1u);
}

}  // namespace
}  // namespace distdb
