// The clients of Redis, unmodified, against a cluster of real processes.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "node/command/child_process.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kCli[] = "/usr/bin/redis-cli";
constexpr char kBenchmark[] = "/usr/bin/redis-benchmark";

class RedisTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char* tool : {kCli, kBenchmark})
      ASSERT_EQ(access(tool, X_OK), 0) << "install redis-tools";
    LocalClusterOptions options;
    options.dir = dir_.path();
    options.program = DistdbPath();
    absl::StatusOr<std::unique_ptr<LocalCluster>> cluster =
        LocalCluster::Create(options);
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    cluster_ = *std::move(cluster);
    const absl::Status started = cluster_->StartAll();
    ASSERT_TRUE(started.ok()) << started;
  }

  std::string Port(int id) const {
    return absl::StrCat(cluster_->endpoint(id).port);
  }

  // What redis-cli prints.
  std::string Cli(int id, const std::vector<std::string>& arguments) {
    std::vector<std::string> words{kCli, "-p", Port(id)};
    words.insert(words.end(), arguments.begin(), arguments.end());
    const Finished cli = RunProgram(words);
    EXPECT_EQ(cli.exit, (ChildExit{0, 0})) << cli.err;
    return cli.out;
  }

  TempDir dir_;
  std::unique_ptr<LocalCluster> cluster_;
};

TEST_F(RedisTest, AWriteAtOneNodeIsReadAtAnother) {
  EXPECT_EQ(Cli(1, {"SET", "k", "v"}), "OK\n");
  EXPECT_TRUE(Eventually([&] { return Cli(3, {"GET", "k"}) == "v\n"; }));
}

TEST_F(RedisTest, AnswersTheCommandsOfEveryDay) {
  EXPECT_EQ(Cli(1, {"PING"}), "PONG\n");
  EXPECT_EQ(Cli(1, {"MSET", "a", "1", "b", "2"}), "OK\n");
  EXPECT_EQ(Cli(1, {"MGET", "a", "b", "c"}), "1\n2\n\n");
  EXPECT_EQ(Cli(1, {"EXISTS", "a", "b", "c"}), "2\n");
  EXPECT_EQ(Cli(1, {"KEYS", "*"}), "a\nb\n");
  EXPECT_EQ(Cli(1, {"DEL", "a"}), "1\n");
  EXPECT_EQ(Cli(1, {"DBSIZE"}), "1\n");
  EXPECT_THAT(Cli(1, {"INFO"}), HasSubstr("mode:bracha"));
}

TEST_F(RedisTest, TheBenchmarkRunsThrough) {
  const Finished benchmark =
      RunProgram({kBenchmark, "-p", Port(1), "-t", "ping,set,get", "-n",
                  "20000", "-P", "16", "-q"});
  EXPECT_EQ(benchmark.exit, (ChildExit{0, 0})) << benchmark.err;
  EXPECT_THAT(benchmark.out, HasSubstr("SET: "));
  EXPECT_THAT(benchmark.out, HasSubstr("GET: "));
  EXPECT_THAT(benchmark.out + benchmark.err, Not(HasSubstr("rror")));
}

TEST_F(RedisTest, ToolsThatLookAtAllKeysRunThrough) {
  EXPECT_EQ(Cli(1, {"MSET", "a", "1", "longest", "12345"}), "OK\n");
  EXPECT_THAT(Cli(1, {"--bigkeys"}),
              AllOf(HasSubstr("Sampled 2 keys"),
                    ContainsRegex("\"longest\"'? has 5 bytes")));
  EXPECT_THAT(Cli(1, {"--memkeys"}), HasSubstr("Sampled 2 keys"));
  EXPECT_EQ(Cli(1, {"--scan", "--pattern", "l*"}), "longest\n");
}

// Behind a load balancer each call of a scan may meet another node.
TEST_F(RedisTest, AScanGoesOnAtAnotherNode) {
  std::vector<std::string> mset{"MSET"};
  for (int i = 0; i < 100; ++i) {
    mset.push_back(absl::StrCat("session:user:", 100 + i));
    mset.emplace_back("v");
  }
  EXPECT_EQ(Cli(1, mset), "OK\n");
  for (int id = 1; id <= 4; ++id) {
    ASSERT_TRUE(Eventually([&] { return Cli(id, {"DBSIZE"}) == "100\n"; }));
  }
  std::vector<std::string> keys;
  std::string cursor = "0";
  int id = 1;
  do {
    const std::vector<std::string> lines = absl::StrSplit(
        Cli(id, {"SCAN", cursor, "COUNT", "30"}), '\n', absl::SkipEmpty());
    ASSERT_FALSE(lines.empty());
    cursor = lines[0];
    keys.insert(keys.end(), lines.begin() + 1, lines.end());
    id = id % 4 + 1;
  } while (cursor != "0");
  ASSERT_EQ(keys.size(), 100u);
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(keys[i], absl::StrCat("session:user:", 100 + i));
  }
}

TEST_F(RedisTest, TheDefaultBenchmarkEndsWithTheArgumentsThatItNeeds) {
  const Finished benchmark =
      RunProgram({kBenchmark, "-p", Port(1), "-n", "100", "-q"});
  EXPECT_THAT(benchmark.out + benchmark.err, HasSubstr("-t ping,set,get,mset"));
}

}  // namespace
}  // namespace distdb
