#include "node/redis/commands/step_commands.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/transaction.h"
#include "gtest/gtest.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

class StepCommandsTest : public RespServerTest {
 protected:
  void SetUp() override {
    RespServerTest::SetUp();
    backend_.transacts = true;
    StartServer();
  }

  void Check(
      const std::vector<std::pair<std::vector<std::string>, std::string>>&
          cases) {
    Connection c = Connect();
    for (const auto& [arguments, reply] : cases) {
      EXPECT_EQ(Call(c, arguments), reply)
          << arguments[0] << " " << arguments.back();
    }
  }
};

TEST_F(StepCommandsTest, ReadsAndWritesAreOneStep) {
  Check({
      {{"INCR", "n"}, ":1"},
      {{"INCRBY", "n", "41"}, ":42"},
      {{"DECR", "n"}, ":41"},
      {{"decrby", "n", "40"}, ":1"},
      {{"INCRBY", "n", "+1"}, "-ERR value is not an integer or out of range"},
      {{"DECRBY", "n", "-9223372036854775808"},
       "-ERR decrement would overflow"},
      {{"INCRBYFLOAT", "n", "0.5"}, "'1.5'"},
      {{"INCR", "n"}, "-ERR value is not an integer or out of range"},
      {{"APPEND", "s", "Hello"}, ":5"},
      {{"APPEND", "s", " you"}, ":9"},
      {{"SETRANGE", "s", "6", "all!"}, ":10"},
      {{"SETRANGE", "s", "-1", "x"}, "-ERR offset is out of range"},
      {{"SETRANGE", "s", "x", "x"},
       "-ERR value is not an integer or out of range"},
      {{"GETSET", "s", "new"}, "'Hello all!'"},
      {{"GETDEL", "s"}, "'new'"},
      {{"GETDEL", "s"}, "nil"},
      {{"GETSET", "s", "first"}, "nil"},
      {{"SETNX", "s", "second"}, ":0"},
      {{"SETNX", "t", "third"}, ":1"},
      {{"MSETNX", "u", "1", "t", "2"}, ":0"},
      {{"MSETNX", "t", "1", "u", "2"}, ":0"},
      {{"MSETNX", "u", "1", "v", "2"}, ":1"},
      {{"MSETNX", "w", "1", "x"},
       "-ERR wrong number of arguments for 'msetnx' command"},
      {{"MGET", "s", "t", "u", "v", "w"}, "['first', 'third', '1', '2', nil]"},
      {{"RENAME", "s", "t"}, "+OK"},
      {{"RENAME", "s", "t"}, "-ERR no such key"},
      {{"RENAMENX", "t", "u"}, ":0"},
      {{"RENAMENX", "t", "s"}, ":1"},
      {{"GET", "s"}, "'first'"},
      {{"FLUSHALL", "NOW"}, "-ERR syntax error"},
      {{"FLUSHALL", "async"}, "+OK"},
      {{"DBSIZE"}, ":0"},
      {{"FLUSHDB"}, "+OK"},
  });
}

TEST_F(StepCommandsTest, WritesOfOneKeyAreUnderWayTogether) {
  Connection c = Connect();
  answers_ = false;
  constexpr int kCount = 1000;
  std::string requests;
  for (int i = 0; i < kCount; ++i) requests += Array({"INCR", "n"});
  Send(c, requests);
  ASSERT_TRUE(RunUntil([&] { return backend_.pending.size() == kCount; }));
  answers_ = true;
  for (int i = 1; i <= kCount; ++i) EXPECT_EQ(Read(c), absl::StrCat(":", i));
}

// Each may be large, so that they are under way a few at a time.
TEST_F(StepCommandsTest, ValuesThatWritesTellAreBounded) {
  Connection c = Connect();
  backend_.map["k"] = std::string(1'000'000, 'v');
  std::string requests;
  for (int i = 0; i < 100; ++i) {
    requests += Array({"SET", "k", "v", "XX", "GET"});
  }
  answers_ = false;
  Send(c, requests);
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  Settle();
  EXPECT_LT(backend_.pending.size(), 20u);
  answers_ = true;
  EXPECT_EQ(Read(c).size(), 1'000'002u);
  for (int i = 1; i < 100; ++i) EXPECT_EQ(Read(c), "'v'");
}

TEST_F(StepCommandsTest, AFlushSeparatesWhatCameBeforeFromWhatComesBehind) {
  Connection c = Connect();
  backend_.map["a"] = "1";
  answers_ = false;
  Send(c, Array({"GET", "a"}) + Array({"FLUSHALL"}) + Array({"GET", "a"}) +
              Array({"SET", "b", "2"}) + Array({"DBSIZE"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  Settle();
  EXPECT_EQ(backend_.pending.size(), 1u) << "the flush waits for the read";
  backend_.AnswerOne(*server_);
  Settle();
  ASSERT_EQ(backend_.pending.size(), 2u) << "the second read waits for it";
  EXPECT_TRUE(
      std::holds_alternative<Transaction>(backend_.pending.front().command));
  answers_ = true;
  for (const char* reply : {"'1'", "+OK", "nil", "+OK", ":1"}) {
    EXPECT_EQ(Read(c), reply);
  }
}

}  // namespace
}  // namespace distdb
