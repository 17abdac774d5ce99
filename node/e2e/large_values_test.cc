// Values as large as a cluster may be made for, with real processes.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "net/resp/client.h"
#include "net/resp/reply_parser.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

std::string Settings(size_t value_bytes_max) {
  return absl::StrCat("value_bytes_max: ", value_bytes_max,
                      "\nrequest_timeout_ms: 60000\n");
}

// An error, where there is no answer.
RespValue Call(TestCluster& cluster, int id,
               const std::vector<std::string>& words) {
  RespValue failed;
  failed.type = RespType::kError;
  absl::StatusOr<RespClient> client =
      RespClient::Connect(cluster->endpoint(id), kTestPatience);
  if (!client.ok()) return failed;
  const absl::StatusOr<RespValue> answer = client->Call(words, kTestPatience);
  return answer.ok() ? *answer : failed;
}

std::string ValueOf(char c) { return std::string(kValueBytesCeiling, c); }

class LargeValuesTest : public ::testing::TestWithParam<ReplicationMode> {};

TEST_P(LargeValuesTest, AreOnAllNodesAndOutliveThem) {
  TestCluster cluster(4, Settings(kValueBytesCeiling), GetParam());
  EXPECT_EQ(Call(cluster, 1, {"SET", "k", ValueOf('a')}).text, "OK");
  const auto all_have_it = [&] {
    for (int id = 1; id <= 4; ++id) {
      if (Call(cluster, id, {"GET", "k"}).text != ValueOf('a')) return false;
    }
    return true;
  };
  EXPECT_TRUE(Eventually(all_have_it));
  const RespValue refused = Call(cluster, 2, {"SET", "k", ValueOf('a') + "a"});
  EXPECT_EQ(refused.type, RespType::kError);
  EXPECT_THAT(refused.text, HasSubstr("16777216"));
  cluster.EndAll(SIGKILL);
  cluster.StartAll();
  EXPECT_TRUE(Eventually(all_have_it));
}

// Each write begins another file of the log, which gets its name in the middle
// of a sync.
TEST_P(LargeValuesTest, NodesThatAreToldToStopWhileTheyWriteEndInOrder) {
  TestCluster cluster(4, Settings(kValueBytesCeiling) + "segment_bytes: 65536",
                      GetParam());
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(Call(cluster, 1, {"SET", "k", "v"}).text, "OK");
    std::atomic<int> written = 0;
    std::vector<std::thread> writers;
    for (int i = 0; i < 3; ++i) {
      writers.emplace_back([&] {
        const std::string value(kValueBytesCeiling / 8, 'x');
        while (Call(cluster, 1, {"SET", "k", value}).text == "OK") ++written;
      });
    }
    EXPECT_TRUE(Eventually([&] { return written >= 5; }));
    cluster.EndAll(SIGTERM);
    for (std::thread& writer : writers) writer.join();
    cluster.StartAll();
  }
}

INSTANTIATE_TEST_SUITE_P(All, LargeValuesTest,
                         ::testing::Values(BROADCAST, BRACHA, RAFT),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

// What the others forget while a node is away, it gets in a snapshot.
TEST(LargeValuesTest, ComeInASnapshotToWhoWasAway) {
  TestCluster cluster(
      3,
      absl::StrCat(Settings(kValueBytesCeiling), "snapshot_log_bytes: 65536"),
      RAFT);
  // A new cluster begins with all of its nodes.
  ASSERT_EQ(Call(cluster, 1, {"SET", "k", "v"}).text, "OK");
  cluster.Kill(3);
  for (const char c : std::string("abcd")) {
    const std::string key(1, c);
    ASSERT_EQ(Call(cluster, 1, {"SET", key, ValueOf(c)}).text, "OK") << key;
  }
  cluster.Start(3);
  EXPECT_TRUE(Eventually([&] {
    return Call(cluster, 3, {"GET", "a"}).text == ValueOf('a');
  }));
}

}  // namespace
}  // namespace distdb
