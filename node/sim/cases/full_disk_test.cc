// Nodes on a full disk, and the size of what they keep: writes are
// turned away until there is room, and the log of years stays short.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "node/command/database_client.h"
#include "node/demo/local_cluster.h"
#include "node/sim/cases/machines.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

// What a node says to a write: OK, or its error.
absl::Status Put(LocalCluster& cluster, int id, const std::string& key,
                 const std::string& value) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  if (!client.ok()) return client.status();
  return client->Put(key, value).status();
}

std::string Status(LocalCluster& cluster, int id) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  return client.ok() ? client->Status().value_or("") : "";
}

// Waits until node `id` has applied it, so that none falls far behind.
void AwaitWrite(LocalCluster& cluster, int id, const std::string& token) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  ASSERT_TRUE(client.ok()) << client.status();
  EXPECT_TRUE(client->Get("key0", {.at_least = token}).ok());
}

TEST(FullDiskTest, ANodeTurnsWritesAwayAndTakesThemAgainWhenThereIsRoom) {
  TestCluster cluster(4, "request_timeout_ms: 500");
  const std::unique_ptr<Workload> load = StartWorkload(*cluster, 4);
  EXPECT_TRUE(load->AwaitAnswered(100));
  cluster.FillDisk(1);
  EXPECT_TRUE(Eventually([&] {
    return absl::StartsWith(
        Put(*cluster, 1, "load/x", Workload::ValueOf("load/x")).message(),
        "UNAVAILABLE ");
  }));
  // All say so.
  for (const int id : {1, 2}) {
    EXPECT_TRUE(Eventually([&] {
      return absl::StrContains(Status(*cluster, id), ", 1 with a full disk; ");
    }));
  }
  // It lives, says what it has, and the others go on.
  EXPECT_GT(Contents(*cluster, 1).size(), 0u);
  EXPECT_TRUE(load->AwaitAnswered(100));
  EXPECT_EQ(cluster.Counter(2, "nodes_up"), 4);
  cluster.MakeRoom(1);
  EXPECT_TRUE(Eventually([&] {
    return Put(*cluster, 1, "load/y", Workload::ValueOf("load/y")).ok();
  }));
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(Status(*cluster, 2), "\nhealthy: yes\n");
  }));
  load->Stop();
  std::vector<std::string> keys = load->answered();
  keys.push_back("load/y");
  ExpectAllHold(*cluster, keys);
  cluster.EndAll(SIGKILL);
  cluster.StartAll();
  ExpectAllHold(*cluster, keys);
  EXPECT_THAT(cluster.Told(1),
              HasSubstr("info [node 1] the disk accepts writes again"));
}

// What a node says to a read that is not served.
std::string ReadError(LocalCluster& cluster, int id) {
  absl::StatusOr<DatabaseClient> client = cluster.Connect(id);
  if (!client.ok()) return "";
  return std::string(client->Get("key", {}).status().message());
}

// The time-out is longer than the test waits.
constexpr char kNoTimeout[] = "request_timeout_ms: 3600000";

TEST(FullDiskTest, AReadThatMissesWhatFoundNoRoomSaysSo) {
  TestCluster cluster(3, kNoTimeout, RAFT);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
  const int full = cluster.Counter(1, "leader") == 1 ? 2 : 1;
  cluster.FillDisk(full);
  const std::string value(20'000, 'v');
  EXPECT_TRUE(
      Eventually([&] { return Put(*cluster, 3 - full, "key", value).ok(); }));
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(ReadError(*cluster, full), "disk is full");
  }));
}

TEST(FullDiskTest, AReadWithoutAMajorityIsRefusedLikeAWrite) {
  TestCluster cluster(3, kNoTimeout, RAFT);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
  cluster.Kill(2);
  cluster.Kill(3);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(ReadError(*cluster, 1), "1 of 3 nodes up");
  }));
}

TEST(FullDiskTest, AllDisksMayBeFullAtOnce) {
  TestCluster cluster(4, "request_timeout_ms: 500");
  const std::unique_ptr<Workload> load = StartWorkload(*cluster, 4);
  EXPECT_TRUE(load->AwaitAnswered(100));
  for (int id = 1; id <= 4; ++id) cluster.FillDisk(id);
  const uint64_t failed = load->failed();
  EXPECT_TRUE(Eventually([&] { return load->failed() >= failed + 20; }));
  for (int id = 1; id <= 4; ++id) cluster.MakeRoom(id);
  EXPECT_TRUE(load->AwaitAnswered(100));
  load->Stop();
  ExpectAllHold(*cluster, load->answered());
  cluster.EndAll(SIGKILL);
  cluster.StartAll();
  ExpectAllHold(*cluster, load->answered());
}

// Each batch has 100 keys, with values that stay in memory.
std::vector<std::string> BatchOf(const std::string& command, int batch,
                                 size_t value_bytes = 300) {
  std::vector<std::string> words{command};
  for (int key = 0; key < 100; ++key) {
    words.push_back(absl::StrCat(batch, "/", key));
    if (command == "MSET") words.emplace_back(value_bytes, 'v');
  }
  return words;
}

bool Succeeds(RespClient& redis, const std::vector<std::string>& words,
              Duration patience = kTestPatience) {
  const auto reply = redis.Call(words, patience);
  return reply.ok() && reply->type != RespType::kError;
}

void WriteBatches(RespClient& redis, const std::string& command, int first,
                  int end) {
  for (int batch = first; batch < end; ++batch)
    ASSERT_TRUE(redis.Call(BatchOf(command, batch), kTestPatience).ok());
}

// The first call begins the history.
std::string RevisionAt(const Endpoint& http) {
  const std::string reply =
      HttpPoster(http, "/v3/kv/range", R"({"key":"AA=="})").Hear();
  const size_t at = reply.find(R"("revision":")") + 12;
  return reply.substr(at, reply.find('"', at) - at);
}

void Compact(const Endpoint& http) {
  ASSERT_TRUE(Eventually([&] {
    const std::string reply =
        HttpPoster(http, "/v3/kv/compaction",
                   absl::StrCat(R"({"revision":")", RevisionAt(http), "\"}"))
            .Hear();
    return absl::StrContains(reply, R"("header")") ||
           absl::StrContains(reply, "has been compacted");
  }));
}

TEST(FullDiskTest, ItMayLosePowerDuringEverySnapshotThatUsesTheReserve) {
  for (const ReplicationMode mode : {RAFT, ORDERED, BRACHA}) {
    TestCluster cluster(1, "segment_bytes: 65536 snapshot_log_bytes: 16777216",
                        mode);
    // Returns whether all batches were written.
    const auto write = [&](const std::string& command, int batches) {
      auto redis = RespClient::Connect(cluster->endpoint(1), kTestPatience);
      for (int batch = 0; batch < batches; ++batch) {
        if (!redis.ok() ||
            !Succeeds(*redis, BatchOf(command, batch % 40), kSecond))
          return false;
      }
      return true;
    };
    const auto is_freed = [&] { return cluster.LogBytes(1) < 2'000'000; };
    ASSERT_TRUE(Eventually([&] { return write("MSET", 80); }));
    MachineOf(cluster.ConfigFlag(1)).disk.LeaveFree(0);
    for (int calls = 10; calls <= 130; calls += 10) {
      CutPowerAtCall(cluster.ConfigFlag(1), calls, [&] {
        Eventually([&] { return !cluster->Connect(1).ok() || is_freed(); });
      });
      cluster.Kill(1);
      cluster->Start(1).IgnoreError();
    }
    ASSERT_TRUE(
        Eventually([&] { return Contents(*cluster, 1).size() == 4000; }));
    EXPECT_TRUE(Eventually(is_freed)) << cluster.Told(1);
    EXPECT_TRUE(write("DEL", 40)) << cluster.Told(1);
  }
}

TEST(FullDiskTest, RestartsLendNoMoreOfTheReserveToWritesThatAddData) {
  for (const ReplicationMode mode : {RAFT, ORDERED, BRACHA}) {
    TestCluster cluster(1, "segment_bytes: 65536 snapshot_log_bytes: 131072",
                        mode);
    int batches = 0;
    const auto add = [&] {
      RespClient redis =
          *RespClient::Connect(cluster->endpoint(1), kTestPatience);
      return Succeeds(redis, BatchOf("MSET", batches++));
    };
    while (batches < 40) ASSERT_TRUE(Eventually(add));
    MachineOf(cluster.ConfigFlag(1)).disk.LeaveFree(0);
    for (int start = 0; start < 30; ++start) {
      while (add()) {
      }
      cluster.Kill(1);
      cluster->Start(1).IgnoreError();
    }
    ASSERT_TRUE(Eventually([&] {
      RespClient redis =
          *RespClient::Connect(cluster->endpoint(1), kTestPatience);
      for (int batch = 0; batch < batches; ++batch)
        redis.Call(BatchOf("DEL", batch), kTestPatience).IgnoreError();
      return add();
    })) << mode
        << cluster.Told(1);
  }
}

TEST(FullDiskTest, OverwritesOnASmallDiskWaitForSnapshotsAndNoneFails) {
  for (const auto& [mode, nodes] : {std::pair(RAFT, 1),
                                    {RAFT, 3},
                                    {ORDERED, 4},
                                    {BRACHA, 1},
                                    {BRACHA, 4},
                                    {BROADCAST, 4}}) {
    TestCluster cluster(
        nodes, "segment_bytes: 65536 snapshot_log_bytes: 4194304", mode);
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    const auto write = [&] {
      return redis.Call(BatchOf("MSET", 0), kTestPatience)->text;
    };
    ASSERT_TRUE(Eventually([&] { return write() == "OK"; }));
    for (int id = 1; id <= nodes; ++id)
      MachineOf(cluster.ConfigFlag(id)).disk.LeaveFree(6 << 20);
    for (int batch = 0; batch < 300; ++batch)
      ASSERT_EQ(write(), "OK") << mode << " of " << nodes << cluster.Told(1);
  }
}

enum class Stall { kFull, kHangs };
using StalledDiskTest =
    ::testing::TestWithParam<std::tuple<ReplicationMode, Stall>>;

TEST_P(StalledDiskTest, TheScarceMemoryOfItsNodeCompactsNoHistory) {
  const ReplicationMode mode = std::get<ReplicationMode>(GetParam());
  const Stall stall = std::get<Stall>(GetParam());
  constexpr uint64_t kMemoryMax = 64 << 20;
  TestCluster cluster(4,
                      absl::StrCat("segment_bytes: 65536 memory_max: ",
                                   kMemoryMax, " http_address: '127.0.0.1:0'"),
                      mode);
  const int server = cluster.AwaitLeader();
  const int stalled = server % 4 + 1;
  const Endpoint http = HttpEndpoint(cluster.Told(server));
  const auto put = [&] {
    return Put(*cluster, server, "key", std::string(50'000, 'v')).ok();
  };
  ASSERT_TRUE(Eventually(put));
  const std::string first_revision = RevisionAt(http);
  const auto read_first = [&] {
    return HttpPoster(http, "/v3/kv/range",
                      absl::StrCat(R"({"key":"AA==","revision":")",
                                   first_revision, "\"}"))
        .Hear();
  };
  RespClient redis =
      *RespClient::Connect(cluster->endpoint(server), kTestPatience);
  WriteBatches(redis, "MSET", 0, 80);
  WriteBatches(redis, "DEL", 0, 80);

  host::Machine& machine = MachineOf(cluster.ConfigFlag(stalled));
  if (stall == Stall::kFull) cluster.FillDisk(stalled);
  if (stall == Stall::kHangs) machine.disk.faults().hangs_until = kNever;
  ASSERT_TRUE(Eventually([&] {
    return put() && absl::StrContains(Status(*cluster, server),
                                      stall == Stall::kHangs
                                          ? "with an unresponsive disk"
                                          : "with a full disk");
  }));
  machine.heap_bytes += kMemoryMax;
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(cluster.Told(stalled), "of its memory_max in use");
  }));
  EXPECT_TRUE(Eventually(put));
  EXPECT_THAT(cluster.Told(stalled), ::testing::Not(HasSubstr("compacting")));
  EXPECT_THAT(read_first(), HasSubstr(R"("header")"));

  // With a working disk, the same shortage does.
  machine.disk.faults().hangs_until = Time(0);
  machine.disk.LeaveFree(1 << 30);
  cluster.MakeRoom(stalled);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(read_first(), "has been compacted");
  })) << cluster.Told(stalled);
}

INSTANTIATE_TEST_SUITE_P(Modes, StalledDiskTest,
                         ::testing::Combine(::testing::Values(RAFT, ORDERED),
                                            ::testing::Values(Stall::kFull,
                                                              Stall::kHangs)));

// The flag says whether the store keeps an MVCC history.
using TinyKeysTest = ::testing::TestWithParam<std::pair<ReplicationMode, bool>>;

// Their snapshot is larger than the log that it replaces.
TEST_P(TinyKeysTest, DeletesFreeTheDiskWheneverItWasFilled) {
  const auto [mode, has_history] = GetParam();
  for (int filled_at = 50; filled_at <= 290; filled_at += 80) {
    TestCluster cluster(1,
                        "segment_bytes: 65536 snapshot_log_bytes: 262144 "
                        "http_address: '127.0.0.1:0'",
                        mode);
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    const auto write = [&](const std::string& command, int batch) {
      return Succeeds(redis, BatchOf(command, batch, /*value_bytes=*/1));
    };
    int batches = 0;
    for (; batches < filled_at; ++batches) {
      ASSERT_TRUE(Eventually([&] { return write("MSET", batches); }));
      if (batches == 0 && has_history)
        RevisionAt(HttpEndpoint(cluster.Told(1)));
    }
    MachineOf(cluster.ConfigFlag(1)).disk.LeaveFree(1 << 20);
    while (write("MSET", batches++)) {
    }
    for (int batch = 0; batch < batches; ++batch) {
      ASSERT_TRUE(Eventually([&] { return write("DEL", batch); }))
          << batch << " of " << filled_at << cluster.Told(1);
    }
    if (has_history) Compact(HttpEndpoint(cluster.Told(1)));
    for (int batch = 0; batch < 10; ++batch) {
      ASSERT_TRUE(Eventually([&] { return write("MSET", batch); }))
          << filled_at << cluster.Told(1);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(
    Modes, TinyKeysTest,
    ::testing::Values(std::pair(BRACHA, false), std::pair(BROADCAST, false),
                      std::pair(RAFT, false), std::pair(RAFT, true),
                      std::pair(ORDERED, false), std::pair(ORDERED, true)));

// Clients fill all disks. If there are several nodes, one is down.
class AllDisksFullTest
    : public ::testing::TestWithParam<std::pair<ReplicationMode, int>> {
 protected:
  void StartAndFill(uint64_t free_bytes = 16 << 20) {
    const auto [mode, nodes] = GetParam();
    cluster_.reset();
    cluster_ = std::make_unique<TestCluster>(
        nodes,
        "segment_bytes: 65536 snapshot_log_bytes: 262144 "
        "http_address: '127.0.0.1:0'",
        mode);
    ASSERT_TRUE(Eventually([&] { return TryToWrite("MSET", 0, 1); }));
    RevisionAt(http());
    if (nodes > 1) cluster().Kill(nodes);
    ASSERT_TRUE(Eventually([&] { return TryToWrite("MSET", 0, 1); }));
    LeaveFree(free_bytes);
    for (keys_ = 0; TryToWrite("MSET", keys_, keys_ + 100);) keys_ += 100;
    ASSERT_THAT(error_, HasSubstr("is nearly full"));
    ASSERT_GT(keys_, 500);
  }
  void LeaveFree(uint64_t bytes) {
    for (int id = 1; id <= GetParam().second; ++id)
      MachineOf(cluster().ConfigFlag(id)).disk.LeaveFree(bytes);
  }
  // The keys are long, so deleting them takes as much log as writing them.
  bool TryToWrite(const std::string& command, int first, int end) {
    std::vector<std::string> words{command};
    for (int key = first; key < end; ++key) {
      words.push_back(absl::StrCat(key, std::string(300, 'k')));
      if (command == "MSET") words.emplace_back("v");
    }
    auto redis = RespClient::Connect(cluster()->endpoint(1), kTestPatience);
    if (!redis.ok()) return false;
    const auto reply = redis->Call(words, kTestPatience);
    if (reply.ok()) error_ = reply->text;
    return reply.ok() && reply->type != RespType::kError;
  }
  void ExpectRoomAfterACompaction() {
    Compact(http());
    for (int key = 0; key < keys_ / 4; key += 100) {
      ASSERT_TRUE(Eventually([&] {
        return TryToWrite("MSET", key, key + 100);
      })) << error_
          << cluster().Told(1);
    }
    EXPECT_THAT(cluster().Told(1), ::testing::Not(HasSubstr("No space left")));
  }
  Endpoint http() { return HttpEndpoint(cluster().Told(1)); }
  TestCluster& cluster() { return *cluster_; }

  int keys_ = 0;
  std::string error_;

 private:
  std::unique_ptr<TestCluster> cluster_;
};

TEST_P(AllDisksFullTest, NoDeleteFailsAndTheCompactionFreesSpace) {
  for (const int batch : {100, 1'000}) {
    ASSERT_NO_FATAL_FAILURE(StartAndFill());
    for (int key = 0; key < keys_; key += batch)
      ASSERT_TRUE(TryToWrite("DEL", key, key + batch)) << error_;
    ExpectRoomAfterACompaction();
  }
}

TEST_P(AllDisksFullTest, ARangeDeleteDoesNotEnlargeTheNextSnapshot) {
  ASSERT_NO_FATAL_FAILURE(StartAndFill());
  const uint64_t reserve = cluster().ReserveBytes(1);
  ASSERT_THAT(HttpPoster(http(), "/v3/kv/deleterange",
                         R"({"key":"AA==","range_end":"AA=="})")
                  .Hear(),
              HasSubstr("deleted"));
  ASSERT_TRUE(TryToWrite("DEL", 0, 1));
  EXPECT_LE(cluster().ReserveBytes(1), reserve + reserve / 32);
  ExpectRoomAfterACompaction();
}

TEST_P(AllDisksFullTest, ADeleteThatWouldBlockTheLogIsRefusedUntilThereIsRoom) {
  ASSERT_NO_FATAL_FAILURE(StartAndFill(/*free_bytes=*/3 << 20));
  constexpr int kKeys = 6'000;
  EXPECT_FALSE(TryToWrite("DEL", 0, kKeys));
  EXPECT_THAT(error_, HasSubstr("send fewer keys at once"));
  EXPECT_TRUE(TryToWrite("DEL", 0, 100));
  LeaveFree(1 << 30);
  EXPECT_TRUE(Eventually([&] { return TryToWrite("DEL", 0, kKeys); }));
}

INSTANTIATE_TEST_SUITE_P(Modes, AllDisksFullTest,
                         ::testing::Values(std::pair(RAFT, 1),
                                           std::pair(RAFT, 3),
                                           std::pair(ORDERED, 1),
                                           std::pair(ORDERED, 4)));

TEST(FullDiskTest, AFullFollowerKeepsItsLogAndSaysHowMuchSpaceItNeeds) {
  for (const ReplicationMode mode : {RAFT, ORDERED}) {
    TestCluster cluster(4, "segment_bytes: 65536 snapshot_log_bytes: 131072",
                        mode);
    const int full = cluster.AwaitLeader() == 4 ? 3 : 4;
    ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    WriteBatches(redis, "MSET", 0, 100);
    host::Disk& disk = MachineOf(cluster.ConfigFlag(full)).disk;
    disk.LeaveFree(0);
    WriteBatches(redis, "MSET", 100, 400);
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(Status(*cluster, 1), ", 1 with a full disk; ");
    }));
    EXPECT_THAT(cluster.Told(full),
                ::testing::ContainsRegex("needs at least [0-9]+ MiB more"));
    WriteBatches(redis, "DEL", 50, 400);
    cluster.Kill(full);
    cluster->Start(full).IgnoreError();
    EXPECT_GT(cluster.LogBytes(full), 3'000'000u);
    disk.LeaveFree(1 << 30);
    EXPECT_TRUE(Eventually([&] {
      return Put(*cluster, full, "key", "b").ok();
    })) << cluster.Told(full);
    EXPECT_EQ(Contents(*cluster, full).size(), 5'001u);
  }
}

// Its disk has no room for three snapshots, so the peers' one must go into the reserve.
TEST(FullDiskTest, AVoterThatMissedTheDeletesInstallsItsPeersSnapshot) {
  for (const ReplicationMode mode : {RAFT, ORDERED}) {
    TestCluster cluster(4, "segment_bytes: 65536 snapshot_log_bytes: 131072",
                        mode);
    const int away = cluster.AwaitLeader() == 4 ? 3 : 4;
    ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
    for (int id = 1; id <= 4; ++id)
      MachineOf(cluster.ConfigFlag(id)).disk.LeaveFree(16 << 20);
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    int batches = 0;
    while (Succeeds(redis, BatchOf("MSET", batches))) ++batches;
    cluster.Kill(away);
    WriteBatches(redis, "DEL", 0, batches / 5);
    for (int round = 0; round < 200; ++round)
      ASSERT_TRUE(Eventually(
          [&] { return Succeeds(redis, BatchOf("MSET", batches - 1)); }));
    ASSERT_LT(cluster.LogBytes(1), cluster.LogBytes(away) + 200 * 30'000)
        << "it has shed the entries";
    cluster->Start(away).IgnoreError();
    EXPECT_TRUE(Eventually([&] {
      return Put(*cluster, away, "key", "b").ok();
    })) << cluster.Told(away);
    EXPECT_EQ(Contents(*cluster, away), Contents(*cluster, 1));
  }
}

TEST(FullDiskTest, LeasesAndTombstonesLeaveTheRoomForDeletes) {
  for (const auto& [mode, nodes] : {std::pair(RAFT, 1), {BRACHA, 4}}) {
    TestCluster cluster(nodes,
                        "segment_bytes: 65536 snapshot_log_bytes: 65536 "
                        "http_address: '127.0.0.1:0'",
                        mode);
    if (nodes > 1) cluster.Kill(nodes);
    ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
    for (int id = 1; id <= std::min(nodes, 3); ++id)
      MachineOf(cluster.ConfigFlag(id)).disk.LeaveFree(2 << 20);
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    int batches = 0;
    while (Succeeds(redis, BatchOf("MSET", batches))) ++batches;
    const Endpoint http = HttpEndpoint(cluster.Told(1));
    std::string reply;
    for (int i = 1'000; !absl::StrContains(reply, "space exceeded") &&
                        !absl::StrContains(reply, "nearly full");
         ++i) {
      ASSERT_LT(i, 5'000) << reply;
      reply =
          mode == RAFT
              ? HttpPoster(http, "/v3/lease/grant", R"({"TTL":86400})").Hear()
              : redis.Call(BatchOf("DEL", i), kTestPatience)->text;
    }
    for (int batch = 0; batch < batches; ++batch)
      ASSERT_TRUE(Succeeds(redis, BatchOf("DEL", batch))) << cluster.Told(1);
    if (mode == RAFT) Compact(http);
    EXPECT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "b").ok(); }));
  }
}

TEST(FullDiskTest, WhatIsKeptForADeadNodeGivesWayToDeletes) {
  for (const auto& [mode, nodes] :
       {std::pair(BRACHA, 4), {BRACHA, 7}, {BROADCAST, 4}}) {
    TestCluster cluster(
        nodes, "segment_bytes: 65536 snapshot_log_bytes: 262144", mode);
    ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
    cluster.Kill(4);
    for (int id = 1; id <= nodes; ++id) {
      if (id != 4) MachineOf(cluster.ConfigFlag(id)).disk.LeaveFree(3 << 20);
    }
    const std::string value(10'000, 'v');
    int keys = 0;
    for (int refusals = 0; refusals < 5; ++keys)
      refusals += Put(*cluster, 1, absl::StrCat(keys), value).ok() ? 0 : 1;
    std::vector<std::string> words{"DEL"};
    for (int key = 0; key < keys; ++key) words.push_back(absl::StrCat(key));
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    ASSERT_TRUE(Eventually([&] {
      redis.Call(words, kTestPatience).IgnoreError();
      return Contents(*cluster, 1).size() == 1;
    })) << cluster.Told(1);
    for (int key = 0; key < 60; ++key) {
      ASSERT_TRUE(Eventually([&] {
        return Put(*cluster, 1 + key % 3, absl::StrCat(key), value).ok();
      })) << cluster.Told(1 + key % 3);
    }
    cluster.Start(4);
    EXPECT_TRUE(Eventually([&] { return Contents(*cluster, 4).size() == 61; }));
  }
}

TEST(LogBoundTest, WritingFiftySegmentsLeavesAFew) {
  constexpr uint64_t kSegmentBytes = 65536;
  // A snapshot, the log since, and those of the next ones under way, each
  // rounded up to segments.
  constexpr uint64_t kLogBytesMax = 12 * kSegmentBytes;
  TestCluster cluster(4, absl::StrCat("segment_bytes: ", kSegmentBytes,
                                      " snapshot_log_bytes: ", kSegmentBytes));
  // The same few keys again and again: what is kept does not grow.
  const std::string value(5000, 'v');
  absl::StatusOr<DatabaseClient> client = cluster->Connect(1);
  ASSERT_TRUE(client.ok()) << client.status();
  uint64_t largest = 0;
  uint64_t reserve = 0;
  for (uint64_t i = 0; i * value.size() < 50 * kSegmentBytes; ++i) {
    const absl::StatusOr<std::string> token =
        client->Put(absl::StrCat("key", i % 10), value);
    ASSERT_TRUE(token.ok()) << token.status();
    if (i % 10 != 0) continue;
    for (int id = 1; id <= 4; ++id) {
      AwaitWrite(*cluster, id, *token);
      largest = std::max(largest, cluster.LogBytes(id));
      reserve = std::max(reserve, cluster.ReserveBytes(id));
    }
  }
  EXPECT_LE(largest, kLogBytesMax);
  EXPECT_GT(largest, kSegmentBytes) << "it has been looked at";
  // A snapshot with the writes in flight, its growth, and seven segments.
  EXPECT_LE(reserve, 10 * kSegmentBytes);
  EXPECT_GT(reserve, kSegmentBytes) << "there is one";
  cluster.EndAll(SIGKILL);
  cluster.StartAll();
  EXPECT_EQ(Contents(*cluster, 2).size(), 10u);
  EXPECT_LE(cluster.LogBytes(2), kLogBytesMax);
}

}  // namespace
}  // namespace distdb
