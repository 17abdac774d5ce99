#include "node/redis/commands/slow_log.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/event_loop.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

using ::testing::ElementsAre;
using ::testing::MatchesRegex;

class SlowLogTest : public testing::Test {
 protected:
  void Take(Duration time, const std::vector<std::string>& arguments) {
    RequestNote request(arguments);
    request.set_started(log_.turn());
    now_ = now_ + time;
    log_.Answered(ClientId(7), request);
  }

  Time now_{kSecond};
  SlowLog log_{[this] { return now_; }, [this] { return now_; },
               [](ClientId client) {
                 return SlowLog::Client{absl::StrCat(client.value()), "me"};
               }};
};

TEST_F(SlowLogTest, KeepsTheLastThatTookLong) {
  Take(SlowLog::kSlow - 1, {"GET", "quick"});
  EXPECT_TRUE(log_.entries().empty());
  for (size_t i = 0; i <= SlowLog::kEntriesMax; ++i) {
    Take(SlowLog::kSlow, {"GET", absl::StrCat(i)});
  }
  ASSERT_EQ(log_.entries().size(), SlowLog::kEntriesMax);
  EXPECT_THAT(log_.entries().back().words, ElementsAre("GET", "1"));
  const SlowLog::Entry& last = log_.entries().front();
  EXPECT_THAT(last.words, ElementsAre("GET", "128"));
  EXPECT_EQ(last.id, 128);
  EXPECT_EQ(last.took, SlowLog::kSlow);
  EXPECT_EQ(last.client.address, "7");
  EXPECT_EQ(last.client.name, "me");
  log_.Clear();
  Take(kSecond, {"PING"});
  EXPECT_EQ(log_.entries().front().id, 129) << "numbers are used once";
}

TEST(SlowLogTurnTest, WhoComesBehindASlowOneInItsTurnIsNotSlow) {
  Time now{kSecond};
  SlowLog log([] { return Time(kSecond); }, [&] { return now; },
              [](ClientId) { return SlowLog::Client(); });
  for (const Duration time : {2 * SlowLog::kSlow, Duration{1}, Duration{1}}) {
    RequestNote request({"GET", absl::StrCat(time)});
    request.set_started(log.turn());
    now = now + time;
    log.Answered(ClientId(7), request);
  }
  EXPECT_EQ(log.entries().size(), 1);
}

TEST_F(SlowLogTest, TellsLittleOfARequest) {
  Take(kSecond, {"MSET", std::string(70, 'k'), "v", "l", "w"});
  EXPECT_THAT(log_.entries().front().words,
              ElementsAre("MSET", std::string(64, 'k') + "... (6 more bytes)",
                          "... (3 more arguments)"));
}

TEST_F(RespServerTest, SlowlogShowsWhatWaitedForTheOtherNodes) {
  StartServer();
  Connection c = Connect();
  EXPECT_EQ(Call(c, {"CLIENT", "SETNAME", "me"}), "+OK");
  EXPECT_EQ(Call(c, {"SLOWLOG", "LEN"}), ":0");
  answers_ = false;
  Send(c, Array({"SET", "k", "v"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  const Time started = EventLoop::ReadClock();
  ASSERT_TRUE(RunUntil(
      [&] { return EventLoop::ReadClock() - started > 2 * SlowLog::kSlow; }));
  answers_ = true;
  EXPECT_EQ(Read(c), "+OK");
  EXPECT_EQ(Call(c, {"SLOWLOG", "LEN"}), ":1");
  EXPECT_THAT(
      Call(c, {"slowlog", "get"}),
      MatchesRegex(
          R"(\[\[:0, :[0-9]+, :[0-9]{5,}, \['SET', 'k', '\.\.\. )"
          R"(\(1 more arguments\)'\], '127\.0\.0\.1:[0-9]+', 'me'\]\])"));
  EXPECT_EQ(Call(c, {"SLOWLOG", "GET", "0"}), "[]");
  EXPECT_EQ(Call(c, {"SLOWLOG", "GET", "-2"}),
            "-ERR count should be greater than or equal to -1");
  EXPECT_EQ(Call(c, {"SLOWLOG", "DROP"}),
            "-ERR unknown subcommand 'DROP' of SLOWLOG; supported: GET, LEN "
            "and RESET");
  EXPECT_EQ(Call(c, {"SLOWLOG", "RESET"}), "+OK");
  EXPECT_EQ(Call(c, {"SLOWLOG", "GET", "-1"}), "[]");
}

}  // namespace
}  // namespace distdb
