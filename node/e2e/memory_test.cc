// Real processes whose memory is limited: they refuse data before it ends, take
// deletes, start again with all that they have, and give back what is free.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "node/command/database_client.h"
#include "node/config/config.pb.h"
#include "node/demo/local_cluster.h"
#include "node/testing/line_client.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr size_t kMiB = 1024 * 1024;
constexpr size_t kLimit = 48 * kMiB;
constexpr char kOutOfMemory[] =
    "OOM command not allowed when used memory > 'maxmemory'.";

std::string Settings(size_t memory_max) {
  return absl::StrCat("memory_max: ", memory_max);
}

absl::Status Put(LocalCluster& cluster, int id, const std::string& key,
                 size_t bytes) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  if (!client.ok()) return client.status();
  return client->Put(key, std::string(bytes, 'v')).status();
}

// Makes a value that stays in memory. In mode raft only a computed one does.
absl::Status Occupy(LocalCluster& cluster, ReplicationMode mode, int id,
                    const std::string& key) {
  if (mode != RAFT) return Put(cluster, id, key, kMiB / 2);
  absl::StatusOr<RespClient> redis =
      RespClient::Connect(cluster.endpoint(id), kTestPatience);
  if (!redis.ok()) return redis.status();
  const absl::StatusOr<RespValue> reply = redis->Call(
      {"SETRANGE", key, absl::StrCat(kMiB / 2 - 1), "v"}, kTestPatience);
  if (!reply.ok() || reply->text.empty()) return reply.status();
  return absl::ResourceExhaustedError(reply->text);
}

absl::Status Delete(LocalCluster& cluster, int id, const std::string& key) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  if (!client.ok()) return client.status();
  return client->Delete(key).status();
}

// Several clients write large values until each is refused. Returns how many keys
// there are.
size_t Fill(LocalCluster& cluster, ReplicationMode mode) {
  std::vector<std::thread> clients;
  for (int id = 1; id <= cluster.nodes(); ++id) {
    clients.emplace_back([&cluster, mode, id] {
      for (int i = 0; i < 1000; ++i) {
        const absl::Status put =
            Occupy(cluster, mode, id, absl::StrCat("key", id, ":", i));
        if (put.message() == kOutOfMemory) return;
      }
      ADD_FAILURE() << "node " << id << " takes all that there is";
    });
  }
  for (std::thread& client : clients) client.join();
  return Contents(cluster, 1).size();
}

class MemoryTest : public testing::TestWithParam<ReplicationMode> {};

INSTANTIATE_TEST_SUITE_P(, MemoryTest, testing::Values(BRACHA, RAFT),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

TEST_P(MemoryTest, AFullClusterTakesDeletesAndStartsAgain) {
  TestCluster cluster(GetParam() == RAFT ? 3 : 4, Settings(kLimit), GetParam());
  const size_t keys = Fill(*cluster, GetParam());
  EXPECT_GT(keys, kLimit / kMiB / 2);
  EXPECT_LT(keys, 3 * kLimit / kMiB);
  EXPECT_EQ(cluster.Counter(1, "nodes_up"), cluster->nodes());
  EXPECT_EQ(cluster.Counter(1, "memory_max"), static_cast<int64_t>(kLimit));

  cluster.EndAll(SIGKILL);
  cluster.StartAll();
  EXPECT_EQ(Contents(*cluster, 2).size(), keys);
  const std::vector<std::string> all = [&] {
    std::vector<std::string> names;
    for (const auto& [key, value] : Contents(*cluster, 2)) names.push_back(key);
    return names;
  }();
  for (const std::string& key : all) {
    EXPECT_TRUE(Eventually([&] { return Delete(*cluster, 1, key).ok(); }));
  }
  EXPECT_TRUE(
      Eventually([&] { return Put(*cluster, 2, "new", kMiB / 2).ok(); }));
}

TEST_P(MemoryTest, ANodeWithLessThanItsDataStartsAndTakesDeletes) {
  TestCluster cluster(1, "", GetParam());
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(Occupy(*cluster, GetParam(), 1, absl::StrCat("key", i)).ok());
  }
  cluster.EndAll(SIGTERM);
  std::ofstream(cluster.ConfigFlag(1).substr(sizeof("--config=") - 1),
                std::ios::app)
      << Settings(4 * kMiB) << "\n";
  cluster.StartAll();
  EXPECT_EQ(Put(*cluster, 1, "more", 1).message(), kOutOfMemory);
  EXPECT_THAT(cluster.Told(1), HasSubstr("of its memory_max in use"));
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(Delete(*cluster, 1, absl::StrCat("key", i)).ok());
  }
  EXPECT_TRUE(Eventually([&] { return Put(*cluster, 1, "more", 1).ok(); }));
}

// All of these are under way before the first one is done. Together they are a gigabyte.
TEST(MemoryOfRaftTest, APipelineOfShortWritesThatMakeLongValuesIsHeldToIt) {
  TestCluster cluster(1, Settings(kLimit), RAFT);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "first", 1).ok(); }));
  constexpr int kWrites = 1'000;
  std::string requests;
  for (int i = 0; i < kWrites; ++i) {
    absl::StrAppend(&requests, "SETRANGE k", i, " ", kMiB - 1, " x\r\n");
  }
  LineClient client(cluster->endpoint(1));
  client.Say(requests);
  size_t done = 0;
  for (int i = 0; i < kWrites; ++i) {
    const std::string answer = client.Hear();
    if (answer == absl::StrCat(":", kMiB, "\r\n")) {
      ++done;
    } else {
      ASSERT_THAT(answer, HasSubstr(kOutOfMemory));
    }
  }
  EXPECT_GT(done, kLimit / kMiB / 4);
  EXPECT_LE(done, kLimit / kMiB);
  client.Say("FLUSHALL\r\n");
  EXPECT_EQ(client.Hear(), "+OK\r\n");
  EXPECT_TRUE(
      Eventually([&] { return Put(*cluster, 1, "new", kMiB / 2).ok(); }));
}

// After a start it still has the log that the others may lack.
TEST_P(MemoryTest, ANodeWithRoomHasItAlsoRightAfterAStart) {
  // What a node takes beside its data weighs little in this.
  constexpr size_t kRoom = 64 * kMiB;
  TestCluster cluster(1, Settings(kRoom), GetParam());
  const size_t keys = kRoom / kMiB * 11 / 10;  // 55%
  for (size_t i = 0; i < keys; ++i) {
    ASSERT_TRUE(Put(*cluster, 1, absl::StrCat("key", i), kMiB / 2).ok());
  }
  cluster.EndAll(SIGTERM);
  cluster.StartAll();
  bool is_refused = false;
  EXPECT_TRUE(Eventually([&] {
    const absl::Status put = Put(*cluster, 1, "more", 1);
    is_refused |= put.message() == kOutOfMemory;
    return put.ok();
  }));
  EXPECT_FALSE(is_refused);
  EXPECT_THAT(cluster.Told(1), Not(HasSubstr("of its memory_max in use")));
}

}  // namespace
}  // namespace distdb
