// What only the modes ordered and raft have, with real processes: counters that
// outlive their leader, writers that watch a key, keys that expire.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "net/resp/reply_parser.h"
#include "net/socket.h"
#include "node/command/child_process.h"
#include "node/command/database_client.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

using Words = std::vector<std::string>;

class TransactionsTest : public ::testing::TestWithParam<ReplicationMode> {
 protected:
  std::unique_ptr<LocalCluster> StartCluster(ReplicationMode mode) {
    LocalClusterOptions options;
    options.nodes = mode == ORDERED ? 4 : 3;
    options.mode = mode;
    options.dir = absl::StrCat(dir_.path(), "/", static_cast<int>(mode));
    options.program = DistdbPath();
    absl::StatusOr<std::unique_ptr<LocalCluster>> cluster =
        LocalCluster::Create(options);
    EXPECT_TRUE(cluster.ok()) << cluster.status();
    const absl::Status started = (*cluster)->StartAll();
    EXPECT_TRUE(started.ok()) << started;
    return *std::move(cluster);
  }

  static RespClient Connect(LocalCluster& cluster, int id) {
    return *RespClient::Connect(cluster.endpoint(id), kTestPatience);
  }

  static RespValue Call(RespClient& client, const Words& words) {
    absl::StatusOr<RespValue> answer = client.Call(words, kTestPatience);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.ok() ? *std::move(answer) : RespValue();
  }

  // As node `id` says; 0: it knows none.
  static int LeaderAt(LocalCluster& cluster, int id) {
    absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
    if (!client.ok()) return 0;
    const absl::StatusOr<std::string> status = client->Status();
    if (!status.ok()) return 0;
    int leader = 0;
    return absl::SimpleAtoi(ValueInStatus(*status, "leader"), &leader) ? leader
                                                                       : 0;
  }

  TempDir dir_;
};

TEST_P(TransactionsTest, ACounterCountsEachOnceWhileItsLeaderDies) {
  const auto cluster = StartCluster(GetParam());
  int leader = 0;
  ASSERT_TRUE(Eventually([&] {
    leader = LeaderAt(*cluster, 1);
    return leader != 0;
  }));
  RespClient client = Connect(*cluster, leader % 3 + 1);
  constexpr int64_t kRounds = 20;
  constexpr int64_t kAtOnce = 500;
  std::vector<RespValue> answers;
  std::thread counting([&] {
    const std::vector<Words> pipeline(kAtOnce, Words{"INCR", "n"});
    for (int64_t i = 0; i < kRounds; ++i) {
      const auto some = client.CallAll(pipeline, kTestPatience);
      ASSERT_TRUE(some.ok()) << some.status();
      answers.insert(answers.end(), some->begin(), some->end());
    }
  });
  const absl::Status killed = cluster->Kill(leader);
  counting.join();
  EXPECT_TRUE(killed.ok()) << killed;
  int64_t last = 0;
  int64_t counted = 0;
  for (const RespValue& answer : answers) {
    // An error may mean either: it has been counted, or will be, or never.
    if (answer.type != RespType::kInteger) continue;
    ++counted;
    ASSERT_GT(answer.integer, last);
    last = answer.integer;
  }
  EXPECT_GT(counted, kRounds * kAtOnce / 2);
  const int64_t sum = Call(client, {"INCR", "n"}).integer - 1;
  EXPECT_GE(sum, counted);
  EXPECT_LE(sum, kRounds * kAtOnce);
}

TEST_P(TransactionsTest, WritersAtAllNodesThatWatchAKeyLoseNoWrite) {
  const auto cluster = StartCluster(GetParam());
  constexpr int kTimes = 20;
  std::vector<std::thread> writers;
  for (int id = 1; id <= 3; ++id) {
    writers.emplace_back([&, client = Connect(*cluster, id)]() mutable {
      for (int done = 0; done < kTimes;) {
        Call(client, {"WATCH", "n"});
        int64_t n = 0;
        static_cast<void>(
            absl::SimpleAtoi(Call(client, {"GET", "n"}).text, &n));
        Call(client, {"MULTI"});
        Call(client, {"SET", "n", absl::StrCat(n + 1)});
        const RespValue answer = Call(client, {"EXEC"});
        ASSERT_NE(answer.type, RespType::kError) << answer.text;
        if (answer.type == RespType::kArray) ++done;
      }
    });
  }
  for (std::thread& writer : writers) writer.join();
  RespClient client = Connect(*cluster, 1);
  EXPECT_EQ(Call(client, {"GET", "n"}).text, absl::StrCat(3 * kTimes));
}

// Whoever takes it away, at whatever node: two workers must not take one job.
TEST_P(TransactionsTest, AWatchedKeyThatCameAndWentElsewhereHasChanged) {
  const std::unique_ptr<LocalCluster> cluster = StartCluster(GetParam());
  RespClient other = Connect(*cluster, 1);
  const Words ends[] = {{"DEL", "job"},
                        {"GETDEL", "job"},
                        {"RENAME", "job", "old"},
                        {"FLUSHALL"},
                        {"PEXPIRE", "job", "1"}};
  for (const Words& end : ends) {
    for (int id = 1; id <= 3; ++id) {
      RespClient worker = Connect(*cluster, id);
      Call(worker, {"WATCH", "job"});
      Call(other, {"SET", "job", "mail"});
      Call(other, end);
      ASSERT_TRUE(Eventually([&] {
        return Call(other, {"EXISTS", "job"}).integer == 0;
      }));
      Call(worker, {"MULTI"});
      Call(worker, {"SET", "done", "yes"});
      EXPECT_EQ(Call(worker, {"EXEC"}).type, RespType::kNil)
          << end[0] << " at node " << id;
    }
  }
}

TEST_P(TransactionsTest, KeysExpireAtAllNodesWithoutFurtherWrites) {
  const auto cluster = StartCluster(GetParam());
  RespClient writer = Connect(*cluster, 1);
  EXPECT_EQ(Call(writer, {"SET", "k", "v", "PX", "300"}).text, "OK");
  EXPECT_EQ(Call(writer, {"SET", "stays", "v"}).text, "OK");
  for (int id = 1; id <= 3; ++id) {
    RespClient client = Connect(*cluster, id);
    EXPECT_TRUE(Eventually([&] {
      return Call(client, {"DISTDB.GET", "stays", "STALE"}).text == "v" &&
             Call(client, {"DBSIZE"}).integer == 1;
    }));
    EXPECT_EQ(Call(client, {"GET", "k"}).type, RespType::kNil);
  }
}

TEST_P(TransactionsTest, ABackupSaysWhenKeysExpire) {
  const auto cluster = StartCluster(GetParam());
  RespClient client = Connect(*cluster, 1);
  constexpr char kTime[] = "4102444800000";  // The year 2100.
  EXPECT_EQ(Call(client, {"SET", "k", "v", "PXAT", kTime}).text, "OK");
  EXPECT_EQ(Call(client, {"SET", "stays", "v"}).text, "OK");
  const std::string path = dir_.path() + "/backup";
  const auto run = [&](const std::string& command, LocalCluster& at) {
    return RunDistdb(
        {command, path, absl::StrCat("--addr=", ToString(at.endpoint(1)))});
  };
  const Finished backup = run("backup", *cluster);
  EXPECT_EQ(backup.exit, (ChildExit{0, 0})) << backup.err;
  EXPECT_EQ(Call(client, {"FLUSHALL"}).text, "OK");
  const Finished restore = run("restore", *cluster);
  EXPECT_EQ(restore.exit, (ChildExit{0, 0})) << restore.err;
  EXPECT_EQ(absl::StrCat(Call(client, {"PEXPIRETIME", "k"}).integer), kTime);
  EXPECT_EQ(Call(client, {"PEXPIRETIME", "stays"}).integer, -1);

  const auto other = StartCluster(BRACHA);
  const Finished elsewhere = run("restore", *other);
  EXPECT_EQ(elsewhere.exit, (ChildExit{0, 0})) << elsewhere.err;
  RespClient there = Connect(*other, 1);
  EXPECT_EQ(absl::StrCat(Call(there, {"PEXPIRETIME", "k"}).integer), kTime);
}

TEST_P(TransactionsTest, AReadOfManyKeysSeesOneState) {
  const std::unique_ptr<LocalCluster> cluster = StartCluster(GetParam());
  Words keys;
  for (int i = 0; i < 2'500; ++i) keys.push_back(absl::StrCat("k", i));
  const auto with_keys = [&](const std::string& name, ptrdiff_t count) {
    Words words = {name};
    words.insert(words.end(), keys.begin(), keys.begin() + count);
    return words;
  };
  const ptrdiff_t all = std::ssize(keys);
  std::atomic<int> writes = 0;
  const std::jthread writer([&](const std::stop_token& stop) {
    RespClient client = Connect(*cluster, 1);
    Words set_all = {"MSET"};
    for (const std::string& key : keys)
      set_all.insert(set_all.end(), {key, "v"});
    for (; !stop.stop_requested(); ++writes)
      Call(client, writes % 2 == 0 ? set_all : with_keys("DEL", all));
  });
  RespClient client = Connect(*cluster, 2);
  const auto expect_all_or_none = [&](const Words& words, int64_t count) {
    const RespValue reply = Call(client, words);
    const int64_t found =
        reply.integer +
        std::ranges::count(reply.elements, RespType::kBulk, &RespValue::type);
    EXPECT_TRUE(found == 0 || found == count) << words[0] << ": " << found;
  };
  while (writes < 100 && !HasFailure()) {
    expect_all_or_none(with_keys("MGET", 500), 500);
    for (const char* name : {"MGET", "EXISTS", "TOUCH"})
      expect_all_or_none(with_keys(name, all), all);
    expect_all_or_none({"KEYS", "k*"}, all);
    expect_all_or_none({"DBSIZE"}, all);
    const Finished list =
        RunDistdb({"list", "--addr=" + ToString(cluster->endpoint(2))});
    EXPECT_EQ(list.exit, (ChildExit{0, 0})) << list.err;
    EXPECT_THAT(std::ranges::count(list.out, '\n'), ::testing::AnyOf(0, all));
  }
}

INSTANTIATE_TEST_SUITE_P(Modes, TransactionsTest,
                         ::testing::Values(RAFT, ORDERED),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

}  // namespace
}  // namespace distdb
