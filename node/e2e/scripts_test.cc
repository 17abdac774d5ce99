// Lua scripts at a real cluster in mode raft.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "net/resp/reply_parser.h"
#include "net/socket.h"
#include "node/command/child_process.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

using Words = std::vector<std::string>;

class ScriptsTest : public ::testing::TestWithParam<ReplicationMode> {
 protected:
  void SetUp() override {
    LocalClusterOptions options;
    options.nodes = GetParam() == ORDERED ? 4 : 3;
    options.mode = GetParam();
    options.dir = absl::StrCat(dir_.path(), "/cluster");
    options.program = DistdbPath();
    absl::StatusOr<std::unique_ptr<LocalCluster>> cluster =
        LocalCluster::Create(options);
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    cluster_ = *std::move(cluster);
    const absl::Status started = cluster_->StartAll();
    ASSERT_TRUE(started.ok()) << started;
  }

  RespClient Connect(int id) {
    return *RespClient::Connect(cluster_->endpoint(id), kTestPatience);
  }
  static RespValue Call(RespClient& client, const Words& words) {
    absl::StatusOr<RespValue> answer = client.Call(words, kTestPatience);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.ok() ? *std::move(answer) : RespValue();
  }

  TempDir dir_;
  std::unique_ptr<LocalCluster> cluster_;
};

// A script is one step, wherever it runs. Each of them gets on, and none counts twice.
TEST_P(ScriptsTest, AHundredClientsOfAllNodesCountUpOneKey) {
  constexpr int kClients = 100;
  constexpr int kCounts = 5;
  const std::string count =
      "local n = tonumber(redis.call('get', KEYS[1]) or 0) + 1 "
      "redis.call('set', KEYS[1], n) return n";
  std::vector<std::vector<int64_t>> told(kClients);
  std::vector<std::thread> clients;
  for (int i = 0; i < kClients; ++i) {
    clients.emplace_back([&, i] {
      RespClient client = Connect(1 + i % 3);
      for (int j = 0; j < kCounts; ++j) {
        const RespValue answer = Call(client, {"EVAL", count, "1", "n"});
        EXPECT_EQ(answer.type, RespType::kInteger) << answer.text;
        told[static_cast<size_t>(i)].push_back(answer.integer);
      }
    });
  }
  for (std::thread& client : clients) client.join();
  std::set<int64_t> all;
  for (const std::vector<int64_t>& each : told) {
    all.insert(each.begin(), each.end());
  }
  EXPECT_EQ(all.size(), size_t{kClients} * kCounts);
  EXPECT_EQ(*all.rbegin(), kClients * kCounts);
}

TEST_P(ScriptsTest, ANodeKeepsTheScriptsThatItWasSent) {
  RespClient one = Connect(1);
  RespClient two = Connect(2);
  const std::string sha = Call(one, {"SCRIPT", "LOAD", "return ARGV[1]"}).text;
  EXPECT_EQ(Call(one, {"EVALSHA", sha, "0", "x"}).text, "x");
  EXPECT_THAT(Call(two, {"EVALSHA", sha, "0", "x"}).text,
              StartsWith("NOSCRIPT "));
  EXPECT_EQ(Call(two, {"EVAL", "return ARGV[1]", "0", "y"}).text, "y");
  EXPECT_EQ(Call(two, {"EVALSHA", sha, "0", "x"}).text, "x");
  EXPECT_EQ(Call(two, {"SCRIPT", "EXISTS", sha}).elements.front().integer, 1);
  EXPECT_EQ(Call(two, {"SCRIPT", "FLUSH"}).text, "OK");
  EXPECT_EQ(Call(two, {"SCRIPT", "EXISTS", sha}).elements.front().integer, 0);
}

TEST_P(ScriptsTest, AScriptSeesWhatItWroteAndTheTimeStandsStill) {
  RespClient client = Connect(2);
  const std::string text =
      "redis.call('set', KEYS[1], 'a', 'PX', 60000) "
      "redis.call('append', KEYS[1], 'b') "
      "local before = redis.call('time') "
      "for i = 1, 100000 do end "
      "local after = redis.call('time') "
      "return {redis.call('get', KEYS[1]), redis.call('pttl', KEYS[1]), "
      "before[1] == after[1] and before[2] == after[2]}";
  const RespValue answer = Call(client, {"EVAL", text, "1", "k"});
  ASSERT_EQ(answer.elements.size(), 3u) << answer.text;
  EXPECT_EQ(answer.elements[0].text, "ab");
  EXPECT_EQ(answer.elements[1].integer, 60'000);
  EXPECT_EQ(answer.elements[2].integer, 1);
  const int64_t left = Call(client, {"PTTL", "k"}).integer;
  EXPECT_GT(left, 50'000);
  EXPECT_LE(left, 60'000);
}

TEST_P(ScriptsTest, AfterAnErrorEarlierWritesStay) {
  RespClient client = Connect(3);
  EXPECT_THAT(
      Call(client,
           {"EVAL", "redis.call('set', 'k', 'a') redis.call('incr', 'k')", "0"})
          .text,
      StartsWith("ERR value is not an integer or out of range script: "));
  EXPECT_EQ(Call(client, {"GET", "k"}).text, "a");
  for (const char* text :
       {"return redis.call('keys', '*')", "return redis.call('flushall')",
        "return redis.call('dbsize')", "return redis.call('scan', '0')"}) {
    EXPECT_THAT(Call(client, {"EVAL", text, "0"}).text,
                HasSubstr("not allowed from script"));
  }
  EXPECT_THAT(
      Call(client, {"EVAL_RO", "return redis.call('del', 'k')", "0"}).text,
      HasSubstr("Write commands are not allowed from read-only scripts"));
}

// As the pipelines of many libraries are.
TEST_P(ScriptsTest, ATransactionMayHaveScriptsInIt) {
  RespClient client = Connect(1);
  RespClient other = Connect(2);
  const Words count = {"EVAL", "return redis.call('incr', KEYS[1])", "1", "n"};
  const auto transaction = [&] {
    Call(client, {"MULTI"});
    Call(client, {"SET", "n", "5"});
    Call(client, count);
    Call(client, {"GET", "n"});
    return Call(client, {"EXEC"});
  };
  const RespValue done = transaction();
  ASSERT_EQ(done.elements.size(), 3u) << done.text;
  EXPECT_EQ(done.elements[1].integer, 6);
  EXPECT_EQ(done.elements[2].text, "6");
  Call(client, {"WATCH", "n", "absent"});
  Call(other, {"SET", "n", "7"});
  EXPECT_EQ(transaction().type, RespType::kNil);
  Call(client, {"WATCH", "absent"});
  Call(other, {"SET", "absent", "1"});
  Call(other, {"DEL", "absent"});
  EXPECT_EQ(transaction().type, RespType::kNil);
  EXPECT_EQ(Call(other, {"GET", "n"}).text, "7");
  Call(client, {"WATCH", "absent"});
  const char* const come_and_go =
      "redis.call('set', KEYS[1], '1') return redis.call('del', KEYS[1])";
  EXPECT_EQ(Call(other, {"EVAL", come_and_go, "1", "absent"}).integer, 1);
  EXPECT_EQ(transaction().type, RespType::kNil);

  Call(client, {"MULTI"});
  Call(client, {"FLUSHALL"});
  Call(client, count);
  EXPECT_EQ(Call(client, {"EXEC"}).elements.back().integer, 1);
  EXPECT_EQ(Call(other, {"KEYS", "*"}).elements.size(), 1u);
}

INSTANTIATE_TEST_SUITE_P(Modes, ScriptsTest, ::testing::Values(RAFT, ORDERED),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

}  // namespace
}  // namespace distdb
