// A refusal leaves no gap in a pipeline, and has a code that libraries retry only if that is safe.

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/client/out_of_memory.h"
#include "core/store/restore_state.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/redis/pipeline.h"
#include "node/redis/server_test_util.h"
#include "node/redis/session.h"

namespace distdb {
namespace {

class RefusalTest : public RespServerTest {
 protected:
  void SetUp() override {
    RespServerTest::SetUp();
    backend_.transacts = true;
    StartServer();
    client_ = Connect();
  }

  // The backend refuses the first request once it has `in_flight` of them, and serves all others.
  void SendAndRefuseFirst(const std::string& bytes, const absl::Status& why,
                          size_t in_flight = 1) {
    answers_ = false;
    Send(client_, bytes);
    ASSERT_TRUE(RunUntil([&] { return backend_.pending.size() == in_flight; }));
    backend_.status = why;
    backend_.AnswerOne(*server_);
    backend_.status = absl::OkStatus();
    answers_ = true;
  }
  void Pause() {
    bool has_passed = false;
    loop_->AddTimer(loop_->now() + kRefusalDelayMax,
                    [&] { has_passed = true; });
    ASSERT_TRUE(RunUntil([&] { return has_passed; }));
  }
  // The first words of the next replies.
  std::string Codes(int count) {
    std::string codes;
    for (int i = 0; i < count; ++i) {
      const std::string reply = Read(client_);
      absl::StrAppend(&codes, i == 0 ? "" : " ",
                      reply.substr(0, reply.find(' ')));
    }
    return codes;
  }

  const absl::Status overload_ = absl::ResourceExhaustedError("overload");
  Connection client_;
};

TEST_F(RefusalTest, NoKindOfWriteIsAppliedBehindARefusedOne) {
  const std::pair<std::string, std::string> tails[] = {
      {"INCR n\r\n", "-TRYAGAIN"},
      {"MSET n 1 m 2\r\n", "-TRYAGAIN"},
      {"FLUSHALL\r\n", "-TRYAGAIN"},
      {"EVAL \"return redis.call('incr', 'n')\" 0\r\n", "-TRYAGAIN"},
      {"MULTI\r\nINCR n\r\nEXEC\r\n", "+OK +QUEUED -TRYAGAIN"},
      {"WATCH n\r\nMULTI\r\nINCR n\r\nEXEC\r\n", "+OK +OK +QUEUED -TRYAGAIN"}};
  const std::pair<absl::Status, std::string> refusals[] = {
      {overload_, "-TRYAGAIN"},
      {RestoreInProgress(), "-LOADING"},
      {absl::UnavailableError("no quorum"), "-UNAVAILABLE"}};
  backend_.map["kept"] = "1";
  for (const auto& [why, code] : refusals) {
    for (const auto& [tail, codes] : tails) {
      SendAndRefuseFirst("INCR n\r\nEXISTS n\r\n" + tail, why);
      const auto count = std::ranges::count(tail, '\n');
      EXPECT_EQ(Codes(2 + static_cast<int>(count)),
                absl::StrCat(code, " :0 ", codes));
      EXPECT_EQ(backend_.map.size(), 1u) << tail;
    }
  }
  EXPECT_EQ(Call(client_, {"INCR", "n"}), ":1");
}

TEST_F(RefusalTest, AWriteThatIsStillArrivingIsRefusedToo) {
  SendAndRefuseFirst("INCR n\r\nINC", overload_);
  // The reply does not wait for ever, but nothing shows where this pipeline ends.
  EXPECT_EQ(Read(client_), "-UNAVAILABLE overload");
  Send(client_, "R n\r\n");
  EXPECT_EQ(Codes(1), "-TRYAGAIN");
  Pause();
  EXPECT_EQ(Call(client_, {"INCR", "n"}), ":1");
}

TEST_F(RefusalTest, APipelineThatOutlastsItsRefusalHasNoGap) {
  SendAndRefuseFirst("INCR n\r\nINC", overload_);
  EXPECT_EQ(Codes(1), "-UNAVAILABLE");
  // Each read ends between two requests, but the next follows without a pause.
  Send(client_, "R n\r\n");
  EXPECT_EQ(Codes(1), "-TRYAGAIN");
  Send(client_, "INCR n\r\nINC");
  EXPECT_EQ(Codes(1), "-TRYAGAIN");
  EXPECT_THAT(ReadToTheEnd(client_), testing::HasSubstr("reconnect"));
  EXPECT_TRUE(backend_.map.empty());
}

TEST_F(RefusalTest, ARefusalWaitsForTheRestOfItsPipeline) {
  const Time sent = loop_->now();
  SendAndRefuseFirst("INCR n\r\n", overload_);
  EXPECT_EQ(Codes(1), "-TRYAGAIN");
  EXPECT_GE(loop_->now() - sent, kPipelinePause);
  EXPECT_EQ(Call(client_, {"INCR", "n"}), ":1");
}

TEST_F(RefusalTest, TheFenceCoversAPipelineThatIsNotParsedAtOnce) {
  std::string bytes = "INCR n\r\nEXISTS n\r\n";
  const size_t writes = 20 * kPipelineMax;
  for (size_t i = 0; i < writes; ++i) bytes += "INCR n\r\n";
  SendAndRefuseFirst(bytes, overload_);
  EXPECT_EQ(Codes(2), "-UNAVAILABLE :0");
  for (size_t i = 0; i < writes; ++i) ASSERT_EQ(Codes(1), "-TRYAGAIN");
  Pause();
  EXPECT_EQ(Call(client_, {"INCR", "n"}), ":1");
}

TEST_F(RefusalTest, ARefusedReadInvitesNoRetryOfAWriteThatOvertookIt) {
  SendAndRefuseFirst("GET other\r\nINCR n\r\n", overload_, /*in_flight=*/2);
  EXPECT_EQ(Codes(2), "-UNAVAILABLE :1");
  SendAndRefuseFirst("GET n\r\nINCR n\r\n", overload_);
  EXPECT_EQ(Codes(2), "-TRYAGAIN -TRYAGAIN");
}

TEST_F(RefusalTest, LoadingIsNotSentOnAConnectionThatHasWritten) {
  EXPECT_EQ(Call(client_, {"INCR", "n"}), ":1");
  backend_.status = RestoreInProgress();
  Send(client_, "GET n\r\nINCR n\r\nINCR m\r\n");
  EXPECT_THAT(Codes(3), testing::Not(testing::HasSubstr("LOADING")));
  Send(client_, "INCR n\r\nINCR m\r\n");
  EXPECT_EQ(Codes(2), "-UNAVAILABLE -UNAVAILABLE");
}

TEST_F(RefusalTest, OtherErrorsDoNotStopAPipeline) {
  for (const absl::Status& error :
       {OutOfMemory(), absl::InvalidArgumentError("too long")}) {
    backend_.map["n"] = "1";
    SendAndRefuseFirst("SET n 2\r\nEXISTS n\r\nDEL n\r\n", error);
    EXPECT_THAT(Codes(3), testing::EndsWith(" :1 :1"));
  }
  Send(client_,
       "EVAL \"return redis.error_reply('TRYAGAIN mine')\" 0\r\nINCR n\r\n");
  EXPECT_EQ(Codes(2), "-TRYAGAIN :1");
}

}  // namespace
}  // namespace distdb
