#include "node/redis/server.h"

#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "net/resp/reply_parser.h"
#include "node/redis/command_stats.h"
#include "node/redis/fake_backend_test_util.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(RespServerTest, AnswersEveryCommand) {
  StartServer();
  Connection c = Connect();
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{"PING"}, "+PONG"},
      {{"ping", "hi"}, "'hi'"},
      {{"ECHO", "hi"}, "'hi'"},
      {{"GET", "a"}, "nil"},
      {{"SET", "a", "1"}, "+OK"},
      {{"GET", "a"}, "'1'"},
      {{"MSET", "b", "2", "c", "3"}, "+OK"},
      {{"MGET", "a", "x", "c"}, "['1', nil, '3']"},
      {{"EXISTS", "a", "x", "b", "a"}, ":3"},
      {{"DBSIZE"}, ":3"},
      {{"KEYS", "*"}, "['a', 'b', 'c']"},
      {{"KEYS", "[ac]"}, "['a', 'c']"},
      {{"DEL", "a", "x"}, ":1"},
      {{"DEL", "a"}, ":0"},
      {{"INFO"}, "'# Section \n'"},
      {{"INFO", "Server"}, "'# Section server\n'"},
      {{"CONFIG", "GET", "save"}, "['save', '']"},
      {{"CONFIG", "GET", "appendonly"}, "['appendonly', 'yes']"},
      {{"CLIENT", "SETNAME", "me"}, "+OK"},
      {{"CLIENT", "ID"}, ":1"},
      {{"SELECT", "0"}, "+OK"},
      {{"DISTDB.PUT", "d", "4"}, "'3:5'"},
      {{"DISTDB.GET", "d"}, "'4'"},
      {{"DISTDB.GET", "d", "AT_LEAST", "3:5"}, "'4'"},
      {{"DISTDB.DELETE", "d", "x"}, "['3:6', :1]"},
      {{"DISTDB.LIST", "", "", "1"}, "[:1, 'b', '2']"},
      {{"DISTDB.LIST", "", "c", "10", "at_least", "3:5"}, "[:0, 'c', '3']"},
      {{"DISTDB.NODES"}, "'node-1\n'"},
      {{"DISTDB.STATUS"}, "'well\n'"},
      {{"DISTDB.BACKUP", "0"}, "[:1, :0, 'page', '18446744073709551615', :3]"},
      {{"DISTDB.BACKUP", "1"}, "[:1, :1, 'page', '18446744073709551615', :3]"},
      {{"DISTDB.BACKUP", "2"}, "-ERR no such backup"},
      {{"QUIT"}, "+OK"},
  };
  for (const auto& [arguments, reply] : cases) {
    EXPECT_EQ(Call(c, arguments), reply) << arguments[0];
  }
  EXPECT_EQ(ReadToTheEnd(c), "");
  EXPECT_EQ(server_->Stats().clients, 0u);
  EXPECT_EQ(server_->Stats().commands, std::size(cases));
}

TEST_F(RespServerTest, WhatIsWrongIsRefusedAndTheConnectionGoesOn) {
  StartServer();
  Connection c = Connect();
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{"NONSENSE", "x"}, "-ERR unknown command 'NONSENSE'"},
      {{""}, "-ERR unknown command ''"},
      {{"GET"}, "-ERR wrong number of arguments for 'get' command"},
      {{"GET", "a", "b"}, "-ERR wrong number of arguments for 'get' command"},
      {{"MSET", "a"}, "-ERR wrong number of arguments for 'mset' command"},
      {{"MSET", "a", "1", "b"},
       "-ERR wrong number of arguments for 'mset' command"},
      {{"SET", "a", "1", "WHAT"}, "-ERR syntax error"},
      {{"SELECT", "1"}, "-ERR only database 0 is supported"},
      {{"SELECT", "0"}, "+OK"},
      {{"CONFIG", "SET", "save", ""},
       "-ERR CONFIG supports only GET: edit the node's configuration file "
       "instead"},
      {{"SCAN", "x"}, "-ERR invalid cursor"},
      {{"SCAN", "77"},
       "-ERR cursor 77 is no longer valid: restart the scan from 0"},
      {{"SCAN", "0", "COUNT"}, "-ERR syntax error"},
      {{"SCAN", "0", "COUNT", "0"}, "-ERR syntax error"},
      {{"DISTDB.GET", "a", "AT_LEAST", "9"},
       "-ERR invalid token '9': expected ORIGIN:SEQ as printed by a put, such "
       "as 1:42"},
      {{"DISTDB.GET", "a", "AT"},
       "-ERR syntax error: expected AT_LEAST TOKEN or STALE"},
      {{"DISTDB.LIST", "", "", "10001"},
       "-ERR limit '10001': must be between 1 and 10000"},
  };
  for (const auto& [arguments, reply] : cases) {
    EXPECT_EQ(Call(c, arguments), reply);
  }
  EXPECT_TRUE(backend_.map.empty());
  EXPECT_EQ(Call(c, {"PING"}), "+PONG");
}

TEST_F(RespServerTest, AClientOfAnotherDatabaseDoesNotReachDatabase0) {
  backend_.transacts = true;
  backend_.map["k"] = "v";
  StartServer();
  Connection c = Connect();
  for (const char* remedy : {"SELECT 0\r\n", "RESET\r\n"}) {
    Call(c, {"SELECT", "2"});
    for (const char* command : {"GET k", "SET k 2", "FLUSHDB", "KEYS *",
                                "SCAN 0", "DBSIZE", "EVAL x 0"}) {
      Send(c, absl::StrCat(command, "\r\n"));
      EXPECT_TRUE(absl::StrContains(Read(c), "send SELECT 0")) << command;
    }
    EXPECT_EQ(Call(c, {"PING"}), "+PONG");
    Send(c, remedy);
    Read(c);
    EXPECT_EQ(Call(c, {"GET", "k"}), "'v'");
  }
}

TEST_F(RespServerTest, TheReplicasErrorsHaveTheirCode) {
  StartServer();
  Connection c = Connect();
  const std::pair<absl::Status, std::string> cases[] = {
      {absl::InvalidArgumentError("too long"), "-ERR too long"},
      {absl::ResourceExhaustedError("full"), "-TRYAGAIN full"},
      {absl::UnavailableError("disk"), "-UNAVAILABLE disk"},
      {absl::DeadlineExceededError("late"), "-TIMEOUT late"},
  };
  for (const auto& [status, reply] : cases) {
    backend_.status = status;
    EXPECT_EQ(Call(c, {"SET", "a", "1"}), reply);
    EXPECT_EQ(Call(c, {"GET", "a"}), reply);
    EXPECT_EQ(Call(c, {"MGET", "a", "b"}), reply);
    EXPECT_EQ(Call(c, {"KEYS", "*"}), reply);
    EXPECT_EQ(Call(c, {"SCAN", "0"}), reply);
  }
}

TEST_F(RespServerTest, InlineCommandsWork) {
  StartServer();
  Connection c = Connect();
  Send(c, "SET name \"alice b\"\r\nget name\nPING\r\n");
  EXPECT_EQ(Read(c), "+OK");
  EXPECT_EQ(Read(c), "'alice b'");
  EXPECT_EQ(Read(c), "+PONG");
}

TEST_F(RespServerTest, APipelineSeesItsOwnWritesAndNoneFromItsFuture) {
  StartServer();
  answers_ = false;
  Connection c = Connect();
  Send(c, Array({"SET", "k", "1"}) + Array({"SET", "j", "1"}) +
              Array({"GET", "k"}) + Array({"GET", "j"}) + Array({"PING"}) +
              Array({"SET", "k", "2"}) + Array({"GET", "k"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  Settle();
  // The two writes are in flight together; each read waits for its own.
  EXPECT_EQ(backend_.pending.size(), 2u);
  backend_.AnswerOne(*server_);
  Settle();
  ASSERT_EQ(backend_.pending.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<Write>(backend_.pending[0].command));
  EXPECT_TRUE(std::holds_alternative<Get>(backend_.pending[1].command));
  backend_.AnswerOne(*server_);
  Settle();
  // The two reads together; the third write waits.
  ASSERT_EQ(backend_.pending.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<Get>(backend_.pending[0].command));
  EXPECT_TRUE(std::holds_alternative<Get>(backend_.pending[1].command));
  answers_ = true;
  for (const char* reply :
       {"+OK", "+OK", "'1'", "'1'", "+PONG", "+OK", "'2'"}) {
    EXPECT_EQ(Read(c), reply);
  }
}

TEST_F(RespServerTest, RepliesLeaveInTheOrderOfTheRequests) {
  StartServer();
  answers_ = false;
  Connection c = Connect();
  std::string pipeline;
  for (int i = 0; i < 5; ++i) {
    pipeline += Array({"DISTDB.PUT", absl::StrCat(i), "v"});
  }
  pipeline += Array({"PING"});
  Send(c, pipeline);
  ASSERT_TRUE(RunUntil([&] { return backend_.pending.size() == 5; }));
  // Answered in the reverse order.
  std::vector<FakeBackend::Pending> pending(backend_.pending.begin(),
                                            backend_.pending.end());
  for (uint64_t i = 5; i > 0; --i) {
    Reply reply;
    reply.client = pending[i - 1].client;
    reply.request = pending[i - 1].request;
    reply.token = Dot{NodeId(0), Seq(i)};
    server_->OnReply(std::move(reply));
  }
  backend_.pending.clear();
  for (const char* reply :
       {"'1:1'", "'1:2'", "'1:3'", "'1:4'", "'1:5'", "+PONG"}) {
    EXPECT_EQ(Read(c), reply);
  }
}

TEST_F(RespServerTest, ScanFindsEveryKeyOnceAndAnyConnectionMayGoOn) {
  StartServer();
  for (int i = 0; i < 100; ++i) backend_.map[absl::StrCat("k", i)] = "v";
  backend_.map["other"] = "v";
  std::string cursor = "0";
  std::vector<std::string> keys;
  int rounds = 0;
  do {
    Connection c = Connect();
    Send(c, Array({"SCAN", cursor, "MATCH", "k*", "COUNT", "7"}));
    const std::optional<RespValue> reply = ReadReply(c);
    ASSERT_TRUE(reply.has_value());
    ASSERT_EQ(reply->elements.size(), 2u);
    cursor = reply->elements[0].text;
    for (const RespValue& key : reply->elements[1].elements) {
      keys.push_back(key.text);
    }
    ASSERT_LT(++rounds, 20);
  } while (cursor != "0");
  std::vector<std::string> expected;
  for (const auto& [key, value] : backend_.map) {
    if (key[0] == 'k') expected.push_back(key);
  }
  EXPECT_EQ(keys, expected);
}

TEST_F(RespServerTest, KeysGoesThroughManyPages) {
  StartServer();
  for (int i = 0; i < 2000; ++i) backend_.map[absl::StrCat("k", i)] = "v";
  Connection c = Connect();
  Send(c, Array({"KEYS", "k*9"}));
  const std::optional<RespValue> reply = ReadReply(c);
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(reply->elements.size(), 200u);
}

TEST_F(RespServerTest, ItCountsKeysThatAreThereAndBytes) {
  StartServer();
  backend_.map["a"] = "1";
  Connection c = Connect();
  EXPECT_EQ(Call(c, {"GET", "a"}), "'1'");
  EXPECT_EQ(Call(c, {"EXISTS", "a", "b"}), ":1");
  EXPECT_EQ(Call(c, {"SET", "b", "2"}), "+OK");
  EXPECT_EQ(Call(c, {"GET"}).substr(0, 4), "-ERR");
  const RespServerStats stats = server_->Stats();
  EXPECT_EQ(stats.keyspace_hits, 2u);
  EXPECT_EQ(stats.keyspace_misses, 1u);
  EXPECT_EQ(stats.error_replies, 1u);
  EXPECT_GT(stats.bytes_in, 50u);
  EXPECT_GT(stats.bytes_out, 20u);
}

TEST_F(RespServerTest, ItCountsEachCommandThatThereIs) {
  StartServer();
  Connection c = Connect();
  for (const char* name : {"GET", "get", "PING", "NONSENSE"}) {
    Call(c, absl::StartsWithIgnoreCase(name, "get")
                ? std::vector<std::string>{name, "a"}
                : std::vector<std::string>{name});
  }
  Call(c, {"GET"});
  const std::vector<CommandStats::Use> uses = server_->Stats().uses;
  ASSERT_EQ(uses.size(), 2u);
  EXPECT_EQ(uses[0].name, "get");
  EXPECT_EQ(uses[0].calls, 2u);
  EXPECT_EQ(uses[0].rejected, 1u);
  EXPECT_EQ(uses[1].name, "ping");
}

TEST_F(RespServerTest, ClientListShowsWhoIsConnected) {
  StartServer();
  Connection first = Connect();
  {
    Connection second = Connect();
    EXPECT_EQ(Call(first, {"CLIENT", "SETNAME", "one"}), "+OK");
    EXPECT_EQ(Call(second, {"CLIENT", "SETNAME", "two"}), "+OK");
    const std::string both = Call(first, {"CLIENT", "LIST"});
    EXPECT_THAT(both, AllOf(HasSubstr(" name=one "), HasSubstr(" name=two "),
                            HasSubstr(" addr=127.0.0.1:")));
  }
  ASSERT_TRUE(RunUntil([&] { return server_->Stats().clients == 1; }));
  EXPECT_THAT(Call(first, {"CLIENT", "LIST"}), Not(HasSubstr("name=two")));
}

}  // namespace
}  // namespace distdb
