#include "node/redis/multi.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "gtest/gtest.h"
#include "net/resp/request_parser.h"
#include "node/redis/server.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

class TransactionTest : public RespServerTest {
 protected:
  // Sends each request when the one before it is answered, and returns the
  // answer to the last.
  std::string Talk(Connection& c,
                   const std::vector<std::vector<std::string>>& requests) {
    std::string answer;
    for (const std::vector<std::string>& request : requests) {
      answer = Call(c, request);
    }
    return answer;
  }

  static constexpr char kDiscarded[] =
      "-EXECABORT Transaction discarded because of previous errors.";
};

TEST_F(TransactionTest, WritesAreOneBatchAndEachHasItsReply) {
  StartServer();
  Connection c = Connect();
  EXPECT_EQ(Call(c, {"MULTI"}), "+OK");
  EXPECT_EQ(Call(c, {"SET", "a", "1"}), "+QUEUED");
  EXPECT_EQ(Call(c, {"MSET", "b", "2", "c", "3"}), "+QUEUED");
  EXPECT_EQ(Call(c, {"PING"}), "+QUEUED");
  EXPECT_EQ(Call(c, {"DISTDB.PUT", "d", "4"}), "+QUEUED");
  EXPECT_TRUE(backend_.map.empty());
  answers_ = false;
  Send(c, Array({"EXEC"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  Settle();
  ASSERT_EQ(backend_.pending.size(), 1u);
  const Write* write = std::get_if<Write>(&backend_.pending.front().command);
  ASSERT_NE(write, nullptr);
  EXPECT_EQ(write->mutations.size(), 4u);
  answers_ = true;
  EXPECT_EQ(Read(c), "[+OK, +OK, +PONG, '3:1']");
  EXPECT_EQ(backend_.map.size(), 4u);
  // It is over: what follows is done at once.
  EXPECT_EQ(Call(c, {"GET", "a"}), "'1'");
  EXPECT_EQ(Call(c, {"EXEC"}), "-ERR EXEC without MULTI");
}

TEST_F(TransactionTest, DelTellsHowManyKeysExisted) {
  StartServer();
  Connection c = Connect();
  Call(c, {"MSET", "a", "1", "b", "2"});
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"DEL", "a", "x", "b"}, {"EXEC"}}), "[:2]");
  EXPECT_TRUE(backend_.map.empty());
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"DEL", "a"}, {"EXEC"}}), "[:0]");
}

TEST_F(TransactionTest, EachDelCountsItsOwnKeys) {
  StartServer();
  Connection c = Connect();
  Call(c, {"MSET", "a", "1", "b", "2"});
  EXPECT_EQ(Talk(c, {{"MULTI"},
                     {"DEL", "a", "x", "b"},
                     {"MSET", "a", "3", "c", "4"},
                     {"DEL", "x"},
                     {"DEL", "a"},
                     {"EXEC"}}),
            "[:2, +OK, :0, :1]");
  EXPECT_EQ(backend_.map.size(), 1u);
}

TEST_F(TransactionTest, ReadsLookAtOneMoment) {
  StartServer();
  Connection c = Connect();
  std::vector<std::string> mget = {"MGET"};
  for (int i = 0; i < 200; ++i) mget.push_back(absl::StrCat("k", i));
  Call(c, {"MSET", "a", "1", "k7", "2"});
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"GET", "a"}, {"GET", "x"}, mget}), "+QUEUED");
  EXPECT_EQ(Talk(c, {{"EXISTS", "a", "x"}, {"DBSIZE"}, {"STRLEN", "a"}}),
            "+QUEUED");
  answers_ = false;
  Send(c, Array({"EXEC"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  // All at once, although an MGET alone asks for fewer at a time.
  EXPECT_EQ(backend_.pending.size(), 206u);
  answers_ = true;
  const std::string reply = Read(c);
  EXPECT_TRUE(absl::StartsWith(reply, "['1', nil, [nil, ")) << reply;
  EXPECT_TRUE(absl::EndsWith(reply, "nil], :1, :2, :1]")) << reply;
}

TEST_F(TransactionTest, OnlyWhatIsToldMakesAnAnswerLarge) {
  StartServer();
  Connection c = Connect();
  std::vector<std::string> command = {"EXISTS"};
  for (int i = 0; i < 40; ++i) {
    command.push_back(absl::StrCat("k", i));
    backend_.map[command.back()] = std::string(kValueBytesMax, 'v');
  }
  EXPECT_EQ(Talk(c, {{"MULTI"}, command, {"STRLEN", "k1"}, {"EXEC"}}),
            "[:40, :1048576]");
  command[0] = "MGET";
  EXPECT_EQ(Talk(c, {{"MULTI"}, command, {"EXEC"}}),
            "-ERR the reply is too large: read less in one transaction");
}

TEST_F(TransactionTest, WhatCannotBeDoneIsRefusedAndNothingIsDone) {
  StartServer();
  const std::vector<std::string> refused[] = {
      {"INCR", "a"},
      {"SET", "a", "1", "NX"},
      {"NONSENSE"},
      {"GET"},
      {"EXEC", "now"},
      {"GET", "a"},  // Beside a write.
      {"KEYS", "*"},
      {"HELLO", "3"},
      {"CLIENT", "SETNAME", "me"},
      {"SELECT", "1"},
      // The parser throws these away.
      {"SET", "c", std::string(kBulkBytesMax + 1, 'x')},
      {"MSET", "c", std::string(kValueBytesMax, 'x'), "d",
       std::string(kValueBytesMax, 'x')},
  };
  for (const std::vector<std::string>& request : refused) {
    Connection c = Connect();
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "a", "50"}}), "+QUEUED");
    const std::string answer = Call(c, request);
    EXPECT_TRUE(absl::StartsWith(answer, "-ERR ")) << answer;
    EXPECT_EQ(Call(c, {"SET", "b", "50"}), "+QUEUED");
    EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded) << request[0];
    EXPECT_TRUE(backend_.map.empty()) << request[0];
    // The client goes on.
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"EXEC"}}), "[]");
  }
}

TEST_F(TransactionTest, ItsReadsCountAsHitsAndMisses) {
  for (const bool transacts : {false, true}) {
    backend_.transacts = transacts;
    StartServer();
    Connection c = Connect();
    Call(c, {"SET", "a", "1"});
    Talk(c, {{"MULTI"}, {"GET", "a"}, {"MGET", "a", "x"}, {"EXEC"}});
    EXPECT_EQ(server_->Stats().keyspace_hits, 2u);
    EXPECT_EQ(server_->Stats().keyspace_misses, 1u);
    if (!transacts) continue;
    Talk(c,
         {{"MULTI"}, {"SET", "b", "2"}, {"GET", "b"}, {"GET", "x"}, {"EXEC"}});
    EXPECT_EQ(server_->Stats().keyspace_hits, 3u);
    EXPECT_EQ(server_->Stats().keyspace_misses, 2u);
  }
}

TEST_F(TransactionTest, AWriteAfterAReadIsRefused) {
  StartServer();
  Connection c = Connect();
  const std::string answer = Talk(c, {{"MULTI"}, {"GET", "a"}, {"DEL", "a"}});
  EXPECT_TRUE(absl::StartsWith(answer, "-ERR a transaction cannot write after"))
      << answer;
  EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded);
}

TEST_F(TransactionTest, WhatTheReplicaRefusesIsTheAnswer) {
  StartServer();
  Connection c = Connect();
  const std::pair<absl::Status, std::string> cases[] = {
      {absl::InvalidArgumentError("a write of 9 bytes"),
       "-EXECABORT Transaction discarded: a write of 9 bytes"},
      {absl::ResourceExhaustedError("full"), "-TRYAGAIN full"},
      {absl::DeadlineExceededError("late"), "-TIMEOUT late"},
  };
  for (const auto& [status, reply] : cases) {
    backend_.status = status;
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "a", "1"}, {"EXEC"}}), reply);
  }
}

TEST_F(TransactionTest, WhatIsTooMuchIsRefusedAsItIsQueued) {
  StartServer();
  Connection c = Connect();
  const std::string value(kValueBytesMax, 'v');
  EXPECT_EQ(Call(c, {"MULTI"}), "+OK");
  std::string answer = "+QUEUED";
  size_t queued = 0;
  for (; answer == "+QUEUED" && queued < 100; ++queued) {
    answer = Call(c, {"SET", "a", value});
  }
  EXPECT_TRUE(absl::StartsWith(answer, "-ERR the transaction exceeds"));
  EXPECT_EQ(queued, kTransactionBytesMax / kValueBytesMax);
  EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded);

  std::vector<std::string> mget(kTransactionValuesMax, "k");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"GET", "a"}}), "+QUEUED");
  mget[0] = "MGET";
  EXPECT_EQ(Call(c, mget), "+QUEUED");
  answer = Call(c, {"GET", "a"});
  EXPECT_TRUE(absl::StartsWith(answer, "-ERR the transaction reads more"));
  EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded);
}

TEST_F(TransactionTest, WithLargerValuesOneMayBeLarger) {
  RespServerOptions options;
  options.value_bytes_max = kValueBytesCeiling;
  StartServer(std::move(options));
  Connection c = Connect();
  const std::string value(kValueBytesCeiling, 'v');
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "a", value}, {"EXEC"}}), "[+OK]");
  std::vector<std::string> del(600'000, "k");
  del[0] = "DEL";
  EXPECT_EQ(Talk(c, {{"MULTI"}, del}), "+QUEUED");
}

TEST_F(TransactionTest, DiscardAndResetForget) {
  StartServer();
  Connection c = Connect();
  EXPECT_EQ(Call(c, {"DISCARD"}), "-ERR DISCARD without MULTI");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "a", "1"}, {"DISCARD"}}), "+OK");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "a", "1"}, {"RESET"}}), "+RESET");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"EXEC"}}), "[]");
  EXPECT_TRUE(backend_.map.empty());
}

TEST_F(TransactionTest, ANestedMultiLeavesTheFirstAsItIs) {
  StartServer();
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "a", "1"}, {"MULTI"}}),
            "-ERR MULTI calls can not be nested");
  EXPECT_EQ(Call(c, {"EXEC"}), "[+OK]");
}

// A client that does not look at the answer to WATCH must not write as if it
// were kept.
TEST_F(TransactionTest, AKeyWhoseWatchWasRefusedIsNotWritten) {
  StartServer();
  Connection c = Connect();
  const std::string answer = Call(c, {"WATCH", "balance"});
  EXPECT_TRUE(absl::StartsWith(
      answer, "-ERR WATCH: supported only in clusters created"))
      << answer;
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "balance", "50"}, {"EXEC"}}),
            kDiscarded);
  EXPECT_TRUE(backend_.map.empty());
  // Others may, and so may one that has given up the watch.
  Call(c, {"WATCH", "balance"});
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "other", "1"}, {"EXEC"}}), "[+OK]");
  Call(c, {"WATCH", "balance"});
  EXPECT_EQ(Call(c, {"UNWATCH"}), "+OK");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "balance", "1"}, {"EXEC"}}), "[+OK]");
}

TEST_F(TransactionTest, APipelineOfATransactionKeepsItsPlace) {
  StartServer();
  Connection c = Connect();
  Send(c, Array({"SET", "a", "0"}) + Array({"MULTI"}) +
              Array({"SET", "a", "1"}) + Array({"EXEC"}) + Array({"GET", "a"}));
  for (const char* reply : {"+OK", "+OK", "+QUEUED", "[+OK]", "'1'"}) {
    EXPECT_EQ(Read(c), reply);
  }
}

// Else a client could fill the memory with what is behind a slow EXEC.
TEST_F(TransactionTest, WhatWaitsWithItsExecCountsAsHeld) {
  StartServer();
  Connection c = Connect();
  answers_ = false;
  constexpr int kCount = 20;
  const std::string transaction =
      Array({"MULTI"}) + Array({"SET", "a", std::string(kValueBytesMax, 'v')}) +
      Array({"EXEC"});
  for (int i = 0; i < kCount; ++i) Send(c, transaction);
  // The backend has a few.
  EXPECT_TRUE(RunUntil(
      [&] { return server_->Stats().held_bytes >= 10 * kValueBytesMax; }));
  answers_ = true;
  for (int i = 0; i < kCount; ++i) {
    for (const char* reply : {"+OK", "+QUEUED", "[+OK]"}) {
      ASSERT_EQ(Read(c), reply);
    }
  }
  EXPECT_EQ(server_->Stats().held_bytes, 0u);
}

// Else clients could fill the memory with transactions that never come to EXEC.
TEST_F(TransactionTest, WhatIsQueuedTakesOfTheMemoryOfAllClients) {
  RespServerOptions options;
  options.all_clients_bytes_max = 9 * kValueBytesMax;
  StartServer(std::move(options));
  const std::vector<std::string> large = {"SET", "a",
                                          std::string(kValueBytesMax, 'v')};
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"MULTI"}, large, large, large, large}), "+QUEUED");
  EXPECT_GT(server_->Stats().held_bytes, 4 * kValueBytesMax);
  Connection d = Connect();
  const std::string rest(kValueBytesMax * 3 / 4, 'v');
  EXPECT_EQ(Talk(d, {{"MULTI"}, {"SET", "b", rest}}), "+QUEUED");
  // Now half of the memory is taken.
  Connection small = Connect();
  EXPECT_EQ(Talk(small, {{"MULTI"}, {"SET", "c", "1"}, {"EXEC"}}), "[+OK]");
  const std::string answer = Call(d, large);
  EXPECT_TRUE(absl::StartsWith(answer, "-TRYAGAIN the queued transactions"))
      << answer;
  EXPECT_EQ(Call(d, {"EXEC"}), kDiscarded);
  EXPECT_FALSE(backend_.map.contains("b"));
  EXPECT_EQ(Call(c, {"EXEC"}), "[+OK, +OK, +OK, +OK]");
  EXPECT_EQ(Talk(d, {{"MULTI"}, large, large, {"EXEC"}}), "[+OK, +OK]");
  EXPECT_EQ(server_->Stats().held_bytes, 0u);
}

// Else a client could fill the memory with keys that have no bytes.
TEST_F(TransactionTest, EachKeyCountsHoweverShortItIs) {
  StartServer();
  Connection c = Connect();
  std::vector<std::string> del(100'000);
  del[0] = "DEL";
  EXPECT_EQ(Talk(c, {{"MULTI"}, del}), "+QUEUED");
  EXPECT_GT(server_->Stats().held_bytes, 3'000'000u);
  std::string answer = "+QUEUED";
  for (int i = 0; i < 10 && answer == "+QUEUED"; ++i) answer = Call(c, del);
  EXPECT_TRUE(absl::StartsWith(answer, "-ERR the transaction exceeds"))
      << answer;
  EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded);
  // The same where they wait for an earlier request of the pipeline.
  std::vector<std::string> mget = del;
  mget[0] = "MGET";
  answers_ = false;
  Send(c, Array(mget) + Array(mget));
  EXPECT_TRUE(
      RunUntil([&] { return server_->Stats().held_bytes > 3'000'000; }));
}

class MixedTransactionTest : public TransactionTest {
 protected:
  void SetUp() override {
    TransactionTest::SetUp();
    backend_.transacts = true;
    StartServer();
  }
};

TEST_F(MixedTransactionTest, ReadsAndWritesAreOneStep) {
  backend_.map = {{"a", "1"}, {"b", "22"}};
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"MULTI"},
                     {"GET", "a"},
                     {"SET", "a", "5"},
                     {"INCR", "a"},
                     {"MGET", "a", "b", "x"},
                     {"APPEND", "a", "0"},
                     {"INCR", "c"},
                     {"DEL", "b", "x"},
                     {"EXISTS", "a", "b", "c"},
                     {"PING"},
                     {"MSETNX", "a", "1", "d", "1"},
                     {"STRLEN", "a"},
                     {"TYPE", "b"},
                     {"DISTDB.PUT", "e", "1"}}),
            "+QUEUED");
  answers_ = false;
  Send(c, Array({"EXEC"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  Settle();
  EXPECT_EQ(backend_.pending.size(), 1u);
  answers_ = true;
  EXPECT_EQ(Read(c),
            "['1', +OK, :6, ['6', '22', nil], :2, :1, :1, :2, +PONG, :0, :2, "
            "+none, '3:1']");
  EXPECT_EQ(Call(c, {"MGET", "a", "b", "c", "d"}), "['60', nil, '1', nil]");
}

TEST_F(MixedTransactionTest, AnErrorUndoesNothingElse) {
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"MULTI"},
                     {"SET", "a", "x"},
                     {"INCR", "a"},
                     {"SET", "b", "1"},
                     {"EXEC"}}),
            "[+OK, -ERR value is not an integer or out of range, +OK]");
  EXPECT_EQ(Talk(c, {{"MULTI"},
                     {"SET", "a", "x", "EX", "0"},
                     {"SET", "b", "2"},
                     {"EXEC"}}),
            "[-ERR invalid expire time in 'set' command, +OK]");
  for (const std::vector<std::string>& unknown :
       {std::vector<std::string>{"INCR"}, {"NONSENSE"}, {"LPUSH", "l", "1"}}) {
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "b", "3"}, unknown, {"EXEC"}}),
              kDiscarded);
  }
  EXPECT_EQ(Call(c, {"GET", "b"}), "'2'");
}

// As where the values take too much. The key is there, and nobody may take it for one
// that is not.
TEST_F(MixedTransactionTest, AValueThatIsNotToldIsAnError) {
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"MULTI"},
                     {"SET", "a", "1"},
                     {"GET", "b"},
                     {"MGET", "a", "b"},
                     {"STRLEN", "b"}}),
            "+QUEUED");
  answers_ = false;
  Send(c, Array({"EXEC"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  const Result error{.kind = Result::Kind::kError, .bytes = "ERR too much"};
  Reply reply;
  reply.client = backend_.pending.front().client;
  reply.request = backend_.pending.front().request;
  reply.executed = true;
  reply.results = {Result(), error, Result(), error, error};
  backend_.pending.clear();
  server_->OnReply(std::move(reply));
  EXPECT_EQ(Read(c), "[+OK, -ERR too much, -ERR too much, -ERR too much]");
}

// The values that one transaction tells have a limit.
TEST_F(MixedTransactionTest, WhatNeedsNoValueAsksForNone) {
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"SET", "a", "1", "PX", "5000"},
                     {"MULTI"},
                     {"SET", "b", "1"},
                     {"EXISTS", "a", "x"},
                     {"TYPE", "a"},
                     {"PTTL", "a"},
                     {"PTTL", "x"},
                     {"OBJECT", "ENCODING", "a"},
                     {"STRLEN", "a"}}),
            "+QUEUED");
  answers_ = false;
  Send(c, Array({"EXEC"}));
  ASSERT_TRUE(RunUntil([&] { return !backend_.pending.empty(); }));
  const auto* all = std::get_if<Transaction>(&backend_.pending.front().command);
  ASSERT_NE(all, nullptr);
  const auto count = [&](OperationKind kind) {
    return std::count_if(
        all->operations.begin(), all->operations.end(),
        [kind](const Operation& each) { return each.kind == kind; });
  };
  EXPECT_EQ(count(OperationKind::kLook), 6);
  EXPECT_EQ(count(OperationKind::kGet), 1) << "of STRLEN";
  answers_ = true;
  EXPECT_EQ(Read(c), "[+OK, :1, +string, :5000, :-2, 'raw', :1]");
}

TEST_F(MixedTransactionTest, WhatNamesNoKeysIsRefusedBesideWrites) {
  Connection c = Connect();
  const std::vector<std::string> looks[] = {
      {"DBSIZE"}, {"DISTDB.LIST", "", "", "9"}, {"INFO"}};
  for (const std::vector<std::string>& look : looks) {
    EXPECT_EQ(Talk(c, {{"MULTI"}, look}), "+QUEUED");
    EXPECT_TRUE(absl::StartsWith(Call(c, {"INCR", "a"}), "-ERR a transaction"));
    EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded);
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"INCR", "a"}}), "+QUEUED");
    EXPECT_TRUE(absl::StartsWith(Call(c, look), "-ERR a transaction"));
    EXPECT_EQ(Call(c, {"EXEC"}), kDiscarded);
  }
  EXPECT_TRUE(backend_.map.empty());
}

TEST_F(MixedTransactionTest, NothingIsDoneOnceAWatchedKeyHasChanged) {
  Connection c = Connect();
  Connection other = Connect();
  const std::vector<std::string> changes[] = {
      {"SET", "a", "2"}, {"DEL", "a"}, {"INCR", "b"}, {"FLUSHALL"}};
  const std::vector<std::vector<std::string>> transactions[] = {
      {{"MULTI"}, {"SET", "c", "1"}, {"EXEC"}},
      {{"MULTI"}, {"GET", "a"}, {"EXEC"}},
      {{"MULTI"}, {"EXEC"}}};
  for (const std::vector<std::string>& change : changes) {
    for (const auto& transaction : transactions) {
      Talk(other, {{"FLUSHALL"}, {"SET", "a", "1"}});
      EXPECT_EQ(Call(c, {"WATCH", "a", "b"}), "+OK");
      Call(other, change);
      EXPECT_EQ(Talk(c, transaction), "nil") << change[0];
      EXPECT_FALSE(backend_.map.contains("c"));
      EXPECT_NE(Talk(c, transaction), "nil") << "EXEC has ended the watch";
    }
  }
}

TEST_F(MixedTransactionTest, AWatchedKeyThatIsAsItWasLetsTheTransactionPass) {
  Connection c = Connect();
  EXPECT_EQ(Talk(c, {{"SET", "a", "1"},
                     {"WATCH", "a"},
                     {"WATCH", "x", "y"},
                     {"MULTI"},
                     {"INCR", "a"},
                     {"EXEC"}}),
            "[:2]");
  EXPECT_EQ(Talk(c, {{"WATCH", "a"}, {"MULTI"}, {"GET", "a"}, {"EXEC"}}),
            "['2']");
  EXPECT_EQ(Talk(c, {{"WATCH", "a"}, {"MULTI"}, {"EXEC"}}), "[]");
}

TEST_F(MixedTransactionTest, AWatchedKeyThatCameAndWentHasChanged) {
  Connection c = Connect();
  Connection other = Connect();
  const std::vector<std::string> ends[] = {
      {"DEL", "a"}, {"GETDEL", "a"}, {"RENAME", "a", "z"}, {"FLUSHALL"}};
  for (const std::vector<std::string>& end : ends) {
    Call(other, {"FLUSHALL"});
    EXPECT_EQ(Call(c, {"WATCH", "b", "a"}), "+OK");
    Talk(other, {{"SET", "a", "1"}, end});
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "c", "1"}, {"EXEC"}}), "nil")
        << end[0];
    EXPECT_FALSE(backend_.map.contains("c"));
  }
  // What was so before the watch, and what takes nothing away, changes nothing.
  Talk(other, {{"SET", "a", "1"}, {"DEL", "a"}});
  EXPECT_EQ(Call(c, {"WATCH", "a"}), "+OK");
  Talk(other, {{"DEL", "a"}, {"FLUSHALL"}, {"SET", "d", "1"}});
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "c", "1"}, {"EXEC"}}), "[+OK]");
}

// It has to hear of all that was answered first; what follows keeps its place.
TEST_F(MixedTransactionTest, WhatFollowsAnExecThatAsksIsDoneAfterIt) {
  Connection c = Connect();
  Send(c, Array({"WATCH", "a"}) + Array({"MULTI"}) + Array({"SET", "b", "1"}) +
              Array({"EXEC"}) + Array({"SET", "b", "2"}) + Array({"GET", "b"}));
  for (const char* reply : {"+OK", "+OK", "+QUEUED", "[+OK]", "+OK", "'2'"}) {
    EXPECT_EQ(Read(c), reply);
  }
}

TEST_F(MixedTransactionTest, DiscardUnwatchAndResetEndAWatch) {
  Connection c = Connect();
  const std::vector<std::vector<std::string>> ends[] = {
      {{"UNWATCH"}}, {{"MULTI"}, {"DISCARD"}}, {{"RESET"}}};
  for (const auto& end : ends) {
    Talk(c, {{"WATCH", "a"}, {"INCR", "a"}});
    Talk(c, end);
    EXPECT_EQ(Talk(c, {{"MULTI"}, {"SET", "b", "1"}, {"EXEC"}}), "[+OK]");
  }
  Talk(c, {{"WATCH", "a"}, {"INCR", "a"}});
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"UNWATCH"}, {"EXEC"}}), "nil")
      << "as part of the transaction it comes too late";
}

// All in one pipeline: EXEC waits for what WATCH finds.
TEST_F(MixedTransactionTest, AWatchKeepsItsPlaceInAPipeline) {
  Connection c = Connect();
  const std::string transaction =
      Array({"MULTI"}) + Array({"INCR", "b"}) + Array({"EXEC"});
  Send(c, Array({"SET", "a", "0"}) + Array({"WATCH", "a"}) + transaction +
              Array({"WATCH", "a"}) + Array({"SET", "a", "1"}) + transaction);
  for (const char* reply : {"+OK", "+OK", "+OK", "+QUEUED", "[:1]", "+OK",
                            "+OK", "+OK", "+QUEUED", "nil"}) {
    EXPECT_EQ(Read(c), reply);
  }
}

TEST_F(MixedTransactionTest, AWatchThatFailedCountsAsChanged) {
  Connection c = Connect();
  backend_.status = absl::DeadlineExceededError("late");
  EXPECT_EQ(Call(c, {"WATCH", "a"}), "-TIMEOUT late");
  backend_.status = absl::OkStatus();
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"INCR", "a"}, {"EXEC"}}), "nil");
  std::vector<std::string> watch(30, std::string(kKeyBytesMax, 'k'));
  watch[0] = "WATCH";
  EXPECT_TRUE(absl::StartsWith(Call(c, watch), "-ERR more than 1048576 bytes"));
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"INCR", "a"}, {"EXEC"}}), "nil");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"INCR", "a"}, {"EXEC"}}), "[:1]");
}

TEST_F(MixedTransactionTest, AWatchOfAKeyThatIsTooLargeCountsAsChanged) {
  Connection c = Connect();
  const std::string key(20 * kKeyBytesMax, 'k');
  EXPECT_TRUE(
      absl::StartsWith(Call(c, {"WATCH", key}), "-ERR more than 1048576"));
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"EXEC"}}), "nil");
  Call(c, {"WATCH", key});
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"PING"}, {"EXEC"}}), "nil");
  EXPECT_EQ(Talk(c, {{"MULTI"}, {"PING"}, {"EXEC"}}), "[+PONG]");
}

}  // namespace
}  // namespace distdb
