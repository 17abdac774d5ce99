// What the server does with clients that go wrong or too far.

#include <sys/socket.h>

#include <cstdint>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "net/codec/random_test_util.h"
#include "node/redis/server.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

TEST_F(RespServerTest, ALongPipelineIsAnsweredWholeAndInFlightIsBounded) {
  StartServer();
  Connection c = Connect();
  constexpr int kCount = 10'000;
  std::string pipeline;
  for (int i = 0; i < kCount; ++i) {
    pipeline += Array({"SET", absl::StrCat("k", i), absl::StrCat(i)});
  }
  for (int i = 0; i < kCount; ++i) {
    pipeline += Array({"GET", absl::StrCat("k", i)});
  }
  Send(c, pipeline);
  for (int i = 0; i < kCount; ++i) ASSERT_EQ(Read(c), "+OK");
  for (int i = 0; i < kCount; ++i) {
    ASSERT_EQ(Read(c), absl::StrCat("'", i, "'"));
  }
  EXPECT_LE(backend_.pending_max, 1024u);
  EXPECT_GT(backend_.pending_max, 100u) << "writes are in flight together";
}

TEST_F(RespServerTest, AnAnswerThatIsTooLargeIsRefused) {
  StartServer();
  const std::string value(1024 * 1024, 'v');
  std::vector<std::string> mget = {"MGET"};
  for (int i = 0; i < 100; ++i) {
    backend_.map[absl::StrCat("k", i)] = value;
    mget.push_back(absl::StrCat("k", i));
  }
  Connection c = Connect();
  EXPECT_EQ(Call(c, mget), "-ERR the reply is too large: request fewer keys");
  EXPECT_EQ(Call(c, {"DISTDB.LIST", "", "", "100"}),
            "-ERR the reply is too large: use a smaller limit");
  EXPECT_EQ(Call(c, {"PING"}), "+PONG");
}

TEST_F(RespServerTest, AWriteOfTooManyKeysIsRefusedBeforeItBecomesACommand) {
  StartServer();
  Connection c = Connect();
  for (const char* const name :
       {"DEL", "unlink", "DISTDB.DELETE", "MSET", "MSETNX"}) {
    for (const size_t key_bytes : {0, 7, 10'000}) {
      std::vector<std::string> request = {name};
      request.resize(1 + 2 * (kValueBytesMax / (key_bytes + 4) + 1),
                     std::string(key_bytes, 'k'));
      EXPECT_EQ(Call(c, request),
                "-ERR a write of more than 2097152 bytes is too large, and was "
                "not applied: split it into smaller writes")
          << name << " " << key_bytes;
    }
  }
  std::vector<std::string> read(300, std::string(10'000, 'k'));
  read[0] = "EXISTS";
  EXPECT_EQ(Call(c, read), ":0");
}

TEST_F(RespServerTest, MalformedRequestsAreAnsweredAndClosed) {
  StartServer();
  const std::pair<std::string, std::string> cases[] = {
      {"*1\r\nPING\r\n", "-ERR Protocol error: expected '$', got 'P'\r\n"},
      {"PING\r\n*x\r\nPING\r\n",
       "+PONG\r\n-ERR Protocol error: invalid multibulk length\r\n"},
      {"*1\r\n$999999999\r\n", "-ERR Protocol error: invalid bulk length\r\n"},
  };
  for (const auto& [bytes, reply] : cases) {
    Connection c = Connect();
    Send(c, bytes);
    EXPECT_EQ(ReadToTheEnd(c), reply);
  }
  EXPECT_EQ(server_->Stats().protocol_errors, std::size(cases));
  EXPECT_TRUE(RunUntil([&] { return server_->Stats().clients == 0; }));
}

TEST_F(RespServerTest, AWebPageCannotSendCommands) {
  StartServer();
  Connection c = Connect();
  Send(c, "POST / HTTP/1.1\r\nHost: a\r\n\r\nSET a 1\r\n");
  EXPECT_EQ(ReadToTheEnd(c), "-ERR unknown command 'POST'\r\n");
  EXPECT_TRUE(backend_.map.empty());
}

TEST_F(RespServerTest, RandomBytesNeverCrashAndOthersAreServed) {
  StartServer();
  Connection good = Connect();
  for (uint64_t seed = 0; seed < 100; ++seed) {
    TestRandom random(seed);
    Connection bad = Connect();
    const std::string garbage = random.Bytes(random.Below(5000));
    Send(bad, garbage);
    if (seed % 2 == 0) Receive(bad);
    if (seed % 10 == 0) {
      EXPECT_EQ(Call(good, {"PING"}), "+PONG");
    }
  }
  EXPECT_TRUE(RunUntil([&] { return server_->Stats().clients == 1; }));
}

TEST_F(RespServerTest, AClientThatEndsItsSideIsStillAnswered) {
  StartServer();
  Connection c = Connect();
  answers_ = false;
  Send(c, "SET a 1\r\nGET a\r\n");
  ASSERT_EQ(shutdown(c.socket.get(), SHUT_WR), 0);
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  Settle();
  answers_ = true;
  EXPECT_EQ(ReadToTheEnd(c), "+OK\r\n$1\r\n1\r\n");
}

TEST_F(RespServerTest, RepliesToAClientThatHasLeftAreDropped) {
  StartServer();
  answers_ = false;
  {
    Connection c = Connect();
    // Unread replies make the close abrupt.
    Send(c, "PING\r\nSET a 1\r\n");
    ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  }
  ASSERT_TRUE(RunUntil([&] { return server_->Stats().clients == 0; }));
  backend_.AnswerAll(*server_);
  Settle();
  EXPECT_EQ(backend_.map.size(), 1u);
}

TEST_F(RespServerTest, AnswersAreNotMadeLongBeforeTheyAreRead) {
  StartServer();
  backend_.map["k"] = std::string(200'000, 'v');
  Connection c = Connect();
  constexpr int kCount = 200;
  std::string pipeline;
  for (int i = 0; i < kCount; ++i) pipeline += Array({"GET", "k"});
  Send(c, pipeline);
  Settle();
  EXPECT_LE(backend_.pending_max, 64u);
  EXPECT_LE(server_->Stats().held_bytes, 20 * backend_.map["k"].size());
  // Then it reads, and gets all of them.
  const std::string reply = absl::StrCat("'", backend_.map["k"], "'");
  for (int i = 0; i < kCount; ++i) ASSERT_EQ(Read(c), reply);
  EXPECT_EQ(server_->Stats().held_bytes, 0u);
}

TEST_F(RespServerTest, AClientMaySendAllBeforeItReads) {
  StartServer();
  Connection c = Connect();
  // More than the system's buffers take.
  constexpr int kCount = 40;
  const std::string value(1'000'000, 'v');
  for (int i = 0; i < kCount; ++i) {
    Send(c, Array({"SET", "k", absl::StrCat(i, value)}) + Array({"GET", "k"}));
  }
  for (int i = 0; i < kCount; ++i) {
    ASSERT_EQ(Read(c), "+OK");
    ASSERT_EQ(Read(c), absl::StrCat("'", i, value, "'"));
  }
  EXPECT_EQ(server_->Stats().held_bytes, 0u);
}

TEST_F(RespServerTest, APipelineThatDoesNotFitIsCutOffWithAnError) {
  const std::string echo = Array({"ECHO", std::string(100'000, 'e')});
  const struct {
    bool alone;
    std::string request;
  } cases[] = {{true, echo + Array({"GET", "k"})},
               {false, echo + Array({"GET", "k"})},
               {true, echo}};
  for (const auto& [alone, request] : cases) {
    RespServerOptions options;
    (alone ? options.client_bytes_max : options.all_clients_bytes_max) =
        2'000'000;
    options.stuck_timeout = 20 * kMillisecond;
    StartServer(std::move(options));
    backend_.map["k"] = std::string(100'000, 'v');
    Connection other = Connect();
    Connection c = Connect();
    for (int i = 0; i < 500; ++i) Send(c, request);
    EXPECT_EQ(server_->Stats().pipelines_cut_off, 1u);
    EXPECT_EQ(Call(other, {"PING"}), "+PONG");
    // What was answered before comes first, and nothing is lost on the way.
    std::string last;
    int answers = 0;
    for (std::string next = Read(c); !next.empty(); next = Read(c)) {
      last = std::move(next);
      ++answers;
    }
    EXPECT_GT(answers, 10);
    EXPECT_LT(answers, 500);
    EXPECT_EQ(last,
              absl::StrCat("-ERR the pipeline was aborted here, and later "
                           "commands were not executed: ",
                           alone ? "it" : "the pipelines of all clients",
                           " used 2000000 bytes, and no reply was read; read "
                           "replies while you send, or send less at once"));
    EXPECT_EQ(server_->Stats().held_bytes, 0u);
  }
}

TEST_F(RespServerTest, AValueThatIsTooLargeIsRefusedAndTheConnectionGoesOn) {
  StartServer();
  Connection c = Connect();
  EXPECT_EQ(Call(c, {"SET", "k", std::string(20'000'000, 'v')}),
            "-ERR an argument of 20000000 bytes is too large, so the request "
            "was not applied: a value is limited to 1048576 bytes and a key to "
            "65536; split larger values");
  EXPECT_EQ(Call(c, {"PING"}), "+PONG");
}

TEST_F(RespServerTest, AnErrorIsReadByWhoSendsOnBehindIt) {
  StartServer();
  Connection c = Connect();
  Send(c, "*x\r\n" + std::string(30'000'000, 'x'));
  EXPECT_EQ(ReadToTheEnd(c),
            "-ERR Protocol error: invalid multibulk length\r\n");
}

// The timers of this machine's connections at `port`, as the system tells them:
// "02" is a keepalive.
std::string TimerOfConnection(uint16_t port) {
  std::ifstream table("/proc/self/net/tcp");
  const std::string local = absl::StrFormat(":%04X", port);
  std::string line;
  while (std::getline(table, line)) {
    const std::vector<std::string> fields =
        absl::StrSplit(line, ' ', absl::SkipEmpty());
    const bool is_established = fields.size() > 5 && fields[3] == "01";
    if (is_established && absl::EndsWith(fields[1], local)) {
      return fields[5].substr(0, 2);
    }
  }
  return "none";
}

TEST_F(RespServerTest, AClientWhoseMachineHasVanishedWillBeMissed) {
  StartServer();
  Connection c = Connect();
  EXPECT_EQ(Call(c, {"PING"}), "+PONG");
  // Until the answer is acknowledged another timer is shown.
  EXPECT_TRUE(
      RunUntil([&] { return TimerOfConnection(endpoint_.port) == "02"; }));
}

TEST_F(RespServerTest, LargeValuesAreReadAFewAtATimeAndSmallOnesMany) {
  StartServer();
  backend_.map["large"] = std::string(250'000, 'v');
  backend_.map["small"] = "v";
  Connection c = Connect();
  constexpr int kCount = 100;
  for (const char* key : {"large", "small"}) {
    backend_.pending_max = 0;
    std::string pipeline;
    for (int i = 0; i < kCount; ++i) pipeline += Array({"GET", key});
    Send(c, pipeline);
    const std::string reply = absl::StrCat("'", backend_.map[key], "'");
    for (int i = 0; i < kCount; ++i) ASSERT_EQ(Read(c), reply);
    if (backend_.map[key].size() > 1) {
      EXPECT_LE(backend_.pending_max, 16u) << "the first ones; then four";
    } else {
      EXPECT_GT(backend_.pending_max, 30u);
    }
  }
}

TEST_F(RespServerTest, AClientThatNeverReadsIsClosedInTheEnd) {
  RespServerOptions options;
  options.stall_timeout = 20 * kMillisecond;
  StartServer(std::move(options));
  backend_.map["k"] = std::string(1024 * 1024, 'v');
  Connection idle = Connect();
  Connection stalled = Connect();
  std::string pipeline;
  for (int i = 0; i < 100; ++i) pipeline += Array({"GET", "k"});
  Send(stalled, pipeline);
  EXPECT_TRUE(
      RunUntil([&] { return server_->Stats().slow_readers_closed == 1; }));
  EXPECT_EQ(Call(idle, {"PING"}), "+PONG");
}

TEST_F(RespServerTest, AStalledClientLosesItsSlotOnlyToOneThatWasRefused) {
  for (const bool is_redis : {true, false}) {
    DescriptorBudget budget(16);
    RespServerOptions options{.descriptors = &budget};
    options.clients_max = is_redis ? 2 : 10;
    options.crowded_stall_timeout = 20 * kMillisecond;
    options.stall_timeout = 3'600 * kSecond;
    StartServer(std::move(options));
    backend_.map["k"] = std::string(1024 * 1024, 'v');
    Connection idle = Connect();
    Connection stalled = Connect();
    for (int i = 0; i < 16; ++i) Send(stalled, Array({"GET", "k"}));
    ASSERT_TRUE(RunUntil([&] { return server_->Stats().bytes_out > 0; }));
    EXPECT_EQ(Call(idle, {"PING"}), "+PONG");
    EXPECT_EQ(server_->Stats().slow_readers_closed, 0u);
    std::vector<Connection> refused;
    EXPECT_TRUE(RunUntil([&] {
      if (is_redis) {
        refused.clear();
        refused.push_back(Connect());
      } else {
        budget.Admits(DescriptorUse::kHttp2, budget.total());
      }
      return server_->Stats().slow_readers_closed == 1;
    }));
    EXPECT_EQ(Call(idle, {"PING"}), "+PONG");
    server_.reset();
  }
}

TEST_F(RespServerTest, BeyondTheLimitTheNewestClientIsToldAndClosed) {
  RespServerOptions options;
  options.clients_max = 2;
  StartServer(std::move(options));
  Connection a = Connect();
  Connection b = Connect();
  EXPECT_EQ(Call(a, {"PING"}), "+PONG");
  EXPECT_EQ(Call(b, {"PING"}), "+PONG");
  Connection c = Connect();
  EXPECT_EQ(ReadToTheEnd(c), "-ERR max number of clients reached\r\n");
  EXPECT_EQ(server_->Stats().refused_connections, 1u);
  a.socket.Close();
  ASSERT_TRUE(RunUntil([&] { return server_->Stats().clients == 1; }));
  Connection d = Connect();
  EXPECT_EQ(Call(d, {"PING"}), "+PONG");
}

TEST_F(RespServerTest, APipelineStartsOneWriteAtATimeWhileTheNodeIsBacklogged) {
  StartServer();
  Connection client = Connect();
  for (const bool is_backlogged : {true, false}) {
    backend_.is_backlogged = is_backlogged;
    Send(client, "SET a 1\r\nSET b 2\r\nSET c 3\r\n");
    for (int i = 0; i < 3; ++i) EXPECT_EQ(Read(client), "+OK");
    EXPECT_EQ(backend_.pending_max, is_backlogged ? 1u : 3u);
  }
}

TEST_F(RespServerTest, OnlyTheWaitBeforeItsCloseShowsThatAClientHasGivenUp) {
  StartServer();
  answers_ = false;
  Connection pipelined = Connect();
  Send(pipelined, "SET a 1\r\nSET b 2\r\nSET c 3\r\n");
  pipelined = {};
  ASSERT_TRUE(RunUntil([&] { return backend_.pending.size() == 3; }));
  Settle();
  backend_.AnswerOne(*server_);
  Settle();
  backend_.AnswerOne(*server_);
  ASSERT_TRUE(RunUntil([&] { return backend_.abandons_after < kPatience; }));
  const Duration noticed_late = backend_.abandons_after;

  Connection single = Connect();
  Send(single, "SET d 4\r\n");
  single = {};
  EXPECT_TRUE(RunUntil([&] { return backend_.abandons_after < noticed_late; }));
}

TEST_F(RespServerTest, AClientAtTheLimitCanCloseAndReconnectAtOnce) {
  RespServerOptions options;
  options.clients_max = 1;
  StartServer(std::move(options));
  for (int i = 0; i < 3; ++i) {
    Connection client = Connect();
    EXPECT_EQ(Call(client, {"PING"}), "+PONG");
  }
}

TEST_F(RespServerTest, ClientsShareTheirDescriptorsWithOtherPorts) {
  DescriptorBudget budget(16);
  DescriptorBudget::Share grpc(&budget, DescriptorUse::kHttp2,
                               budget.Available(DescriptorUse::kHttp2));
  StartServer({.descriptors = &budget});
  Connection reserved = Connect();
  EXPECT_EQ(Call(reserved, {"PING"}), "+PONG");
  Connection refused = Connect();
  EXPECT_EQ(ReadToTheEnd(refused), "-ERR max number of clients reached\r\n");
  grpc.ShrinkTo(0);
  Connection later = Connect();
  EXPECT_EQ(Call(later, {"PING"}), "+PONG");
  EXPECT_EQ(
      budget.Available(DescriptorUse::kRedis),
      DescriptorBudget(budget.total()).Available(DescriptorUse::kRedis) - 2);
  server_.reset();
}

}  // namespace
}  // namespace distdb
