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

TEST(FullDiskTest, ALeaderWhoseDataOutgrowsItsReserveKeepsItsLog) {
  for (const int batches : {40, 60, 80}) {
    TestCluster cluster(4, "segment_bytes: 65536 http_address: '127.0.0.1:0'",
                        ORDERED);
    const int full = cluster.AwaitLeader();
    const int other = full == 1 ? 2 : 1;
    const Endpoint http = HttpEndpoint(cluster.Told(other));
    ASSERT_TRUE(
        Eventually([&] { return Put(*cluster, other, "key", "a").ok(); }));
    RevisionAt(http);
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(other), kTestPatience);
    WriteBatches(redis, "MSET", 0, 80);
    WriteBatches(redis, "DEL", 0, 80);
    MachineOf(cluster.ConfigFlag(full)).disk.LeaveFree(0);
    WriteBatches(redis, "MSET", 0, batches);
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(Status(*cluster, other),
                               ", 1 with a full disk; ");
    })) << batches
        << cluster.Told(full);
    WriteBatches(redis, "DEL", 1, batches);
    HttpPoster(http, "/v3/kv/compaction",
               absl::StrCat(R"({"revision":")", RevisionAt(http), "\"}"))
        .Hear();
    EXPECT_TRUE(Eventually([&] {
      return Put(*cluster, full, "key", "b").ok();
    })) << cluster.Told(full);
    EXPECT_THAT(cluster.Told(full),
                ::testing::Not(HasSubstr("deletes its log")));
  }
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
    ASSERT_TRUE(Eventually([&] { return write("MSET", 80); }));
    MachineOf(cluster.ConfigFlag(1)).disk.LeaveFree(0);
    for (int calls = 40; calls <= 130; calls += 10) {
      CutPowerAtCall(cluster.ConfigFlag(1), calls, [&] { write("MSET", 40); });
      cluster.Kill(1);
      cluster->Start(1).IgnoreError();
    }
    ASSERT_TRUE(
        Eventually([&] { return Contents(*cluster, 1).size() == 4000; }));
    ASSERT_TRUE(Eventually([&] { return write("DEL", 40); }))
        << cluster.Told(1);
    // The disk has no room for a log of all the data, so a snapshot may refuse some batch.
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    for (int batch = 0; batch < 40; ++batch) {
      ASSERT_TRUE(Eventually([&] {
        return Succeeds(redis, BatchOf("MSET", batch));
      })) << cluster.Told(1);
    }
  }
}

TEST(FullDiskTest, RestartsLendNoMoreOfTheReserveToWritesThatAddData) {
  for (const ReplicationMode mode : {RAFT, ORDERED, BRACHA}) {
    TestCluster cluster(1, "segment_bytes: 65536", mode);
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

// A load balancer sends no write to a node that is not ready. Mode ordered refuses no write here.
TEST(FullDiskTest, ANodeThatHasMadeRoomIsReadyWithoutAnotherWrite) {
  for (const auto& [mode, nodes] : {std::pair(RAFT, 1),
                                    {RAFT, 3},
                                    {BRACHA, 1},
                                    {BRACHA, 4},
                                    {BROADCAST, 1},
                                    {BROADCAST, 4}}) {
    TestCluster cluster(nodes,
                        "segment_bytes: 65536 snapshot_log_bytes: 16777216 "
                        "http_address: '127.0.0.1:0'",
                        mode);
    RespClient redis =
        *RespClient::Connect(cluster->endpoint(1), kTestPatience);
    const auto write = [&] { return Succeeds(redis, BatchOf("MSET", 0)); };
    for (int batch = 0; batch < 80; ++batch) ASSERT_TRUE(Eventually(write));
    for (int id = 1; id <= nodes; ++id)
      MachineOf(cluster.ConfigFlag(id)).disk.LeaveFree(0);
    const auto is_refused = [&] {
      return absl::StrContains(cluster.Told(1), "No space left");
    };
    for (int batch = 0; batch < 200 && !is_refused(); ++batch) write();
    ASSERT_TRUE(is_refused()) << mode << " of " << nodes;
    for (int id = 1; id <= nodes; ++id) {
      const Endpoint http = HttpEndpoint(cluster.Told(id));
      EXPECT_TRUE(Eventually([&] {
        return absl::StartsWith(HttpGet(http, "/readyz"), "HTTP/1.1 200 ");
      })) << mode
          << " of " << nodes << cluster.Told(id);
    }
  }
}

enum class Stall { kFull, kOnReserve, kHangs };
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
  if (stall == Stall::kOnReserve) {
    machine.disk.LeaveFree(0);
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(
          Put(*cluster, stalled, "key", std::string(50'000, 'v')).message(),
          "or when keys are deleted");
    })) << cluster.Told(stalled);
  } else {
    if (stall == Stall::kFull) cluster.FillDisk(stalled);
    if (stall == Stall::kHangs) machine.disk.faults().hangs_until = kNever;
    ASSERT_TRUE(Eventually([&] {
      return put() && absl::StrContains(Status(*cluster, server),
                                        stall == Stall::kHangs
                                            ? "with an unresponsive disk"
                                            : "with a full disk");
    }));
  }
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
                                                              Stall::kOnReserve,
                                                              Stall::kHangs)));

// The flag says whether the store keeps an MVCC history.
using TinyKeysTest = ::testing::TestWithParam<std::pair<ReplicationMode, bool>>;

// Their snapshot is larger than the log that it replaces, and with a history deletes enlarge it.
TEST_P(TinyKeysTest, DeletesFreeTheDiskWheneverItWasFilled) {
  const auto [mode, has_history] = GetParam();
  for (int filled_at = 50; filled_at <= 290; filled_at += 30) {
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
    MachineOf(cluster.ConfigFlag(1)).disk.LeaveFree(0);
    while (write("MSET", batches++)) {
    }
    for (int batch = 0; batch < batches; ++batch) {
      ASSERT_TRUE(Eventually([&] { return write("DEL", batch); }))
          << batch << " of " << filled_at << cluster.Told(1);
    }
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

// All disks are full. If there are several nodes, one is down.
class DeadlockTest
    : public ::testing::TestWithParam<std::pair<ReplicationMode, int>> {
 protected:
  static constexpr int kKeys = 6'000;

  void StartAndWriteKeys(const std::string& settings) {
    const auto [mode, nodes] = GetParam();
    cluster_.reset();
    cluster_ = std::make_unique<TestCluster>(
        nodes, "segment_bytes: 65536 http_address: '127.0.0.1:0' " + settings,
        mode);
    ASSERT_TRUE(Eventually([&] { return TryToWrite("MSET", 0, 1); }));
    if (nodes > 1) cluster().Kill(nodes);
    ASSERT_TRUE(Write("MSET", kKeys, /*batch_keys=*/100));
  }
  host::Disk& DiskOf(int id) {
    return MachineOf(cluster().ConfigFlag(id)).disk;
  }
  void FillDisks() {
    for (int id = 1; id <= GetParam().second; ++id) DiskOf(id).LeaveFree(0);
  }
  // Another program takes all that the node frees of it, except for so much.
  void ShrinkReserve(int id, uint64_t bytes) {
    DiskOf(id).faults().capacity =
        DiskOf(id).UsedBytes() - cluster().ReserveBytes(id) + bytes;
  }
  // The keys are long, so deleting them takes as much log as writing them.
  bool TryToWrite(const std::string& command, int first, int end,
                  Duration patience = kTestPatience) {
    std::vector<std::string> words{command};
    for (int key = first; key < end; ++key) {
      words.push_back(absl::StrCat(key, std::string(300, 'k')));
      if (command == "MSET") words.emplace_back("v");
    }
    auto redis = RespClient::Connect(cluster()->endpoint(1), kTestPatience);
    if (!redis.ok()) return false;
    const auto reply = redis->Call(words, patience);
    if (reply.ok()) error_ = reply->text;
    return reply.ok() && reply->type != RespType::kError;
  }
  const std::string& error() const { return error_; }
  ::testing::AssertionResult Write(const std::string& command, int keys,
                                   int batch_keys) {
    for (int key = 0; key < keys; key += batch_keys) {
      if (!Eventually(
              [&] { return TryToWrite(command, key, key + batch_keys); }))
        return ::testing::AssertionFailure() << key << cluster().Told(1);
    }
    return ::testing::AssertionSuccess();
  }
  TestCluster& cluster() { return *cluster_; }

 private:
  std::unique_ptr<TestCluster> cluster_;
  std::string error_;
};

// They copy their keys into the history, so no snapshot fits before the compaction.
TEST_P(DeadlockTest, LargeDeletesAndTheirCompactionGetThrough) {
  for (const int requests : {1, 2, 3, 6}) {
    ASSERT_NO_FATAL_FAILURE(StartAndWriteKeys("snapshot_log_bytes: 262144"));
    RevisionAt(HttpEndpoint(cluster().Told(1)));
    FillDisks();
    ASSERT_TRUE(Write("DEL", kKeys, kKeys / requests)) << requests;
    ASSERT_TRUE(Write("MSET", kKeys / 3, 100)) << requests;
    EXPECT_THAT(cluster().Told(1), ::testing::Not(HasSubstr("restarts")));
  }
}

TEST_P(DeadlockTest, ADeleteThatExceedsTheReserveIsRefusedAndSmallerOnesWork) {
  ASSERT_NO_FATAL_FAILURE(StartAndWriteKeys("snapshot_log_bytes: 16777216"));
  for (int id = 1; id <= GetParam().second; ++id) ShrinkReserve(id, 1'500'000);
  ASSERT_TRUE(Eventually([&] { return !TryToWrite("MSET", 0, 100); }));
  ASSERT_TRUE(Eventually([&] { return TryToWrite("DEL", 0, 100); }));
  EXPECT_FALSE(TryToWrite("DEL", 0, kKeys));
  EXPECT_THAT(error(), HasSubstr("send fewer keys at once"));
  ASSERT_TRUE(Write("DEL", kKeys / 2, 100));
  ASSERT_TRUE(Eventually([&] { return TryToWrite("FLUSHALL", 0, 0); }));
  EXPECT_TRUE(Write("MSET", kKeys / 10, 100));
}

TEST_P(DeadlockTest, NoDeleteIsTooLargeOnceSpaceIsFreed) {
  ASSERT_NO_FATAL_FAILURE(StartAndWriteKeys("snapshot_log_bytes: 16777216"));
  for (int id = 1; id <= GetParam().second; ++id) ShrinkReserve(id, 1'500'000);
  ASSERT_TRUE(Eventually([&] { return !TryToWrite("MSET", 0, 100); }));
  ASSERT_TRUE(Eventually([&] { return TryToWrite("DEL", 0, 100); }));
  ASSERT_FALSE(TryToWrite("DEL", 0, kKeys));
  for (int id = 1; id <= GetParam().second; ++id) DiskOf(id).LeaveFree(1 << 30);
  // A snapshot may still come first.
  EXPECT_TRUE(Eventually([&] {
    const bool is_done = TryToWrite("DEL", 0, kKeys);
    EXPECT_THAT(error(), ::testing::Not(HasSubstr("fewer keys")));
    return is_done;
  }));
}

TEST_P(DeadlockTest, ASnapshotThatRunsOutOfRoomGivesWayToDeletes) {
  ASSERT_NO_FATAL_FAILURE(StartAndWriteKeys("snapshot_log_bytes: 16777216"));
  ASSERT_TRUE(Write("MSET", kKeys, 100));
  FillDisks();
  while (TryToWrite("MSET", 0, 100, 50 * kMillisecond)) continue;
  const uint64_t before = cluster().LogBytes(1);
  ASSERT_TRUE(
      Eventually([&] { return cluster().LogBytes(1) > before + 1'400'000; }));
  ShrinkReserve(1, 100'000);
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(cluster().Told(1), "restarts from its log");
  })) << cluster().Told(1);
  ASSERT_TRUE(Eventually([&] { return TryToWrite("FLUSHALL", 0, 0); }));
  EXPECT_TRUE(Write("MSET", kKeys / 10, 100));
}

INSTANTIATE_TEST_SUITE_P(Modes, DeadlockTest,
                         ::testing::Values(std::pair(RAFT, 1),
                                           std::pair(RAFT, 3),
                                           std::pair(ORDERED, 1),
                                           std::pair(ORDERED, 4)));

// One voter dies, so no other node can commit the deletes. The flag says whether the full node
// is an endpoint, or else a voter.
using NeededFullNodeTest = ::testing::TestWithParam<bool>;

TEST_P(NeededFullNodeTest, DeletesGetThroughAlthoughItsPeersAreAhead) {
  const bool is_endpoint = GetParam();
  for (const int batches : {60, 90, 120}) {
    TestCluster cluster(4, "segment_bytes: 65536 http_address: '127.0.0.1:0'",
                        ORDERED, /*endpoints=*/is_endpoint ? 1 : 0);
    const int server = is_endpoint ? 5 : 1;
    const int full = is_endpoint ? 5 : 3;
    const Endpoint http = HttpEndpoint(cluster.Told(server));
    const auto write = [&](const std::string& command, int batch) {
      std::vector<std::string> words = BatchOf(command, batch, 1);
      for (size_t key = 1; key < words.size(); key += command == "DEL" ? 1 : 2)
        words[key].append(300, 'k');
      return Eventually([&] {
        auto redis =
            RespClient::Connect(cluster->endpoint(server), kTestPatience);
        return redis.ok() && Succeeds(*redis, words);
      });
    };
    ASSERT_TRUE(write("MSET", 0));
    RevisionAt(http);
    for (int batch = 1; batch < batches; ++batch)
      ASSERT_TRUE(write("MSET", batch));
    MachineOf(cluster.ConfigFlag(full)).disk.LeaveFree(0);
    for (int batch = 0; batch < batches; ++batch) {
      ASSERT_TRUE(write("DEL", batch)) << batches << cluster.Told(full);
      if (batch == batches / 2) cluster.Kill(4);
    }
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(
          HttpPoster(http, "/v3/kv/compaction",
                     absl::StrCat(R"({"revision":")", RevisionAt(http), "\"}"))
              .Hear(),
          R"("header")");
    })) << cluster.Told(full);
    for (int batch = 0; batch < batches / 3; ++batch)
      ASSERT_TRUE(write("MSET", batch)) << batches << cluster.Told(full);
    EXPECT_THAT(cluster.Told(full),
                ::testing::Not(HasSubstr("deletes its log")));
  }
}

// It gets an overdraft while it is needed, and then others write far more than its reserve.
TEST_P(NeededFullNodeTest, ItCatchesUpAfterLaterWritesAndDeletesElsewhere) {
  const bool is_endpoint = GetParam();
  TestCluster cluster(4, "segment_bytes: 65536", ORDERED,
                      /*endpoints=*/is_endpoint ? 2 : 0);
  const int server = is_endpoint ? 6 : 1;
  const int full = is_endpoint ? 5 : 3;
  const auto write = [&](int id, const std::string& command, int batch) {
    return Eventually([&] {
      auto redis = RespClient::Connect(cluster->endpoint(id), kTestPatience);
      return redis.ok() && Succeeds(*redis, BatchOf(command, batch));
    });
  };
  const auto has_told = [&](absl::string_view text) {
    return absl::StrContains(cluster.Told(full), text);
  };
  int batches = 0;
  while (batches < 100) ASSERT_TRUE(write(server, "MSET", batches++));
  MachineOf(cluster.ConfigFlag(full)).disk.LeaveFree(0);
  while (batches < 200) ASSERT_TRUE(write(server, "MSET", batches++));
  ASSERT_TRUE(Eventually([&] { return has_told("is nearly full"); }));
  const uint64_t reserve = cluster.ReserveBytes(full);
  cluster.Kill(4);
  ASSERT_TRUE(Eventually(
      [&] { return cluster.ReserveBytes(full) + 200'000 < reserve; }));
  if (!is_endpoint) {
    cluster.Start(4);
    ASSERT_TRUE(write(4, "DEL", 0));
  }
  while (batches < 400) ASSERT_TRUE(write(server, "MSET", batches++));
  while (batches > 5) ASSERT_TRUE(write(server, "DEL", --batches));
  if (is_endpoint) {
    ASSERT_TRUE(Eventually([&] { return has_told("deletes its log"); }));
    // A simulated process ends where a real one executes itself again.
    ASSERT_TRUE(Eventually([&] { return cluster.LogBytes(full) == 0; }));
    cluster->Kill(full).IgnoreError();
    cluster.Start(full);
  }
  EXPECT_TRUE(write(full, "MSET", 0)) << cluster.Told(full);
  EXPECT_TRUE(is_endpoint || !has_told("deletes its log"));
}

INSTANTIATE_TEST_SUITE_P(Roles, NeededFullNodeTest, ::testing::Bool());

struct FullFollower {
  ReplicationMode mode = RAFT;
  bool has_dead_node = false;
};

class FullFollowerTest : public ::testing::TestWithParam<FullFollower> {};

TEST_P(FullFollowerTest, WithOnlyShortValuesItCatchesUpAndKeepsItsLog) {
  TestCluster cluster(4, "segment_bytes: 65536 snapshot_log_bytes: 131072",
                      GetParam().mode);
  ASSERT_TRUE(Eventually([&] { return Put(*cluster, 1, "key", "a").ok(); }));
  const int full = cluster.Counter(1, "leader") == 4 ? 3 : 4;
  RespClient redis = *RespClient::Connect(cluster->endpoint(1), kTestPatience);
  WriteBatches(redis, "MSET", 0, 100);
  MachineOf(cluster.ConfigFlag(full)).disk.LeaveFree(0);
  WriteBatches(redis, "MSET", 100, 200);
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(Status(*cluster, 1), ", 1 with a full disk; ");
  }));
  WriteBatches(redis, "DEL", 50, 200);
  if (GetParam().has_dead_node)
    cluster.Kill(cluster.Counter(1, "leader") == 2 ? 1 : 2);
  EXPECT_TRUE(Eventually([&] { return Put(*cluster, full, "key", "b").ok(); }))
      << cluster.Told(full);
  EXPECT_EQ(Contents(*cluster, full).size(), 5'001u);
  EXPECT_THAT(cluster.Told(full), ::testing::Not(HasSubstr("deletes its log")));
}

enum class Gap { kEntries, kNewLeader, kCompacted };
// The number is the free bytes of its disk.
using ReturningFollowerTest =
    ::testing::TestWithParam<std::tuple<ReplicationMode, int, Gap>>;

TEST_P(ReturningFollowerTest, ItHasMissedMoreThanItsDiskHoldsAndKeepsItsLog) {
  const auto& [mode, free_bytes, gap] = GetParam();
  TestCluster cluster(
      4,
      absl::StrCat(
          "segment_bytes: 65536 snapshot_log_bytes: 131072",
          gap == Gap::kCompacted ? " retained_bytes_max: 16777216" : ""),
      mode);
  const int leader = cluster.AwaitLeader();
  const int full = leader == 4 ? 3 : 4;
  const int server = leader == 1 ? 2 : 1;
  const int keys = gap == Gap::kCompacted ? 460 : 260;
  const auto put = [&](int id, int key) {
    return Eventually([&] {
      return Put(*cluster, id, absl::StrCat(key),
                 absl::StrCat(key, std::string(50'000, 'v')))
          .ok();
    });
  };
  // A new leader's log makes the node reopen its own, which must work more than once.
  for (int round = 0; round < (gap == Gap::kNewLeader ? 2 : 1); ++round) {
    MachineOf(cluster.ConfigFlag(full)).disk.LeaveFree(1 << 30);
    for (int key = 0; key < 60; ++key) ASSERT_TRUE(put(full, key));
    cluster.Kill(full);
    MachineOf(cluster.ConfigFlag(full)).disk.LeaveFree(free_bytes);
    for (int key = 60; key < keys; ++key) ASSERT_TRUE(put(server, key));
    if (gap == Gap::kNewLeader) {
      const auto last_leader =
          static_cast<int>(cluster.Counter(server, "leader"));
      cluster.Kill(last_leader);
      cluster.Start(last_leader);
      ASSERT_TRUE(put(server, 0));
    }
    EXPECT_FALSE(cluster->Start(full).ok()) << "it cannot catch up yet";
    ASSERT_TRUE(Eventually([&] {
      return absl::StrContains(Status(*cluster, server),
                               ", 1 with a full disk; ");
    })) << cluster.Told(full);
    std::vector<std::string> words{"DEL"};
    for (int key = 5; key < keys; ++key) words.push_back(absl::StrCat(key));
    ASSERT_TRUE(RespClient::Connect(cluster->endpoint(server), kTestPatience)
                    ->Call(words, kTestPatience)
                    .ok());
    ASSERT_TRUE(put(full, 0)) << cluster.Told(full);
    EXPECT_TRUE(
        Eventually([&] { return cluster->Connect(full)->List("", {}).ok(); }));
    EXPECT_EQ(Contents(*cluster, full), Contents(*cluster, server));
  }
  EXPECT_THAT(cluster.Told(full), ::testing::Not(HasSubstr("deletes its log")));
}

INSTANTIATE_TEST_SUITE_P(
    Gaps, ReturningFollowerTest,
    ::testing::Combine(::testing::Values(RAFT, ORDERED),
                       ::testing::Values(0, 1'000'000),
                       ::testing::Values(Gap::kEntries, Gap::kNewLeader,
                                         Gap::kCompacted)));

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

INSTANTIATE_TEST_SUITE_P(
    Modes, FullFollowerTest,
    ::testing::Values(FullFollower{RAFT}, FullFollower{ORDERED},
                      FullFollower{RAFT, /*has_dead_node=*/true}));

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
  // The last snapshot, the log since, and three segments.
  EXPECT_LE(reserve, 7 * kSegmentBytes);
  EXPECT_GT(reserve, kSegmentBytes) << "there is one";
  cluster.EndAll(SIGKILL);
  cluster.StartAll();
  EXPECT_EQ(Contents(*cluster, 2).size(), 10u);
  EXPECT_LE(cluster.LogBytes(2), kLogBytesMax);
}

}  // namespace
}  // namespace distdb
