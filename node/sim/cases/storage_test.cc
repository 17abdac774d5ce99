// Long values stay in the write-ahead log: its cleaning, its damage, and a disk that runs short.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "net/resp/client.h"
#include "node/command/database_client.h"
#include "node/sim/cases/machines.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

class StorageFixture {
 protected:
  static constexpr int kKeys = 300;
  static constexpr size_t kValueBytes = 10'000;

  StorageFixture(int nodes, ReplicationMode mode)
      : cluster_(nodes, "segment_bytes: 65536 snapshot_log_bytes: 131072",
                 mode) {
    for (int key = 0; key < kKeys; ++key) EXPECT_TRUE(Put(1, key).ok());
  }

  static std::string KeyOf(int key) { return absl::StrCat("key", key); }
  static std::string ValueOf(int key) {
    std::string value = absl::StrCat("<value ", key, ">");
    value.resize(kValueBytes, 'v');
    return value;
  }
  DatabaseClient Client(int id) { return *cluster_->Connect(id); }
  absl::Status Put(int id, int key) {
    return Client(id).Put(KeyOf(key), ValueOf(key)).status();
  }
  // A read may fail, but never returns anything else.
  bool Serves(int id, int key) {
    absl::StatusOr<DatabaseClient> client = cluster_->Connect(id);
    if (!client.ok()) return false;
    const auto value = client->Get(KeyOf(key), {});
    if (value.ok()) {
      EXPECT_TRUE(*value == ValueOf(key)) << id << " " << key;
    }
    return value.ok();
  }
  bool HasAppended(int id, int key) {
    const auto value = Client(id).Get(KeyOf(key), {});
    return value.ok() && *value == ValueOf(key) + "x";
  }
  void ExpectServes(int id, int step = 1) {
    for (int key = 0; key < kKeys; key += step)
      ASSERT_TRUE(Eventually([&] { return Serves(id, key); }))
          << key << cluster_.Told(id);
  }

  std::string FileOf(int id, int key) const {
    for (const auto& file :
         std::filesystem::directory_iterator(cluster_.NodeDir(id))) {
      if (absl::StartsWith(file.path().filename().string(), "log-") &&
          absl::StrContains(ReadFile(file.path()), ValueOf(key)))
        return file.path();
    }
    ADD_FAILURE() << "no file has " << key;
    return "";
  }
  std::string Corrupt(int id, int key) { return Corrupt(FileOf(id, key), key); }
  static std::string Corrupt(std::string path, int key) {
    const size_t at = ReadFile(path).find(ValueOf(key)) + kValueBytes / 2;
    std::fstream(path, std::ios::in | std::ios::out | std::ios::binary)
        .seekp(static_cast<std::streamoff>(at))
        .put('w');
    return path;
  }

  TestCluster cluster_;
};

class StorageTest : public ::testing::TestWithParam<ReplicationMode>,
                    protected StorageFixture {
 protected:
  StorageTest() : StorageFixture(4, GetParam()) {}

  // Node 2 then needs the value of key 7 for an APPEND.
  void StartWithValueThatPeersHaveDropped() {
    ASSERT_TRUE(Eventually([&] { return Serves(2, kKeys - 1); }));
    cluster_.Kill(2);
    Corrupt(2, 7);
    ASSERT_TRUE(Eventually([&] { return Put(1, 1).ok(); }));
    std::map<int, std::string> files;
    for (const int id : {1, 3, 4}) files[id] = FileOf(id, 7);
    RespClient redis =
        *RespClient::Connect(cluster_->endpoint(1), kTestPatience);
    ASSERT_EQ(redis.Call({"APPEND", KeyOf(7), "x"}, kTestPatience)->integer,
              kValueBytes + 1);
    // They would keep it for ten minutes.
    for (const auto& [id, file] : files) {
      ASSERT_TRUE(Eventually([&, id = id] { return HasAppended(id, 7); }));
      Corrupt(file, 7);
    }
    ASSERT_TRUE(cluster_->Launch(2).ok());
  }

  // A simulated process ends where a real one executes itself again.
  void AwaitRestart() {
    ASSERT_TRUE(Eventually([&] { return cluster_->Running().size() == 3; }));
    ASSERT_THAT(cluster_.Told(2), ::testing::HasSubstr("no peer still has"));
    cluster_.Start(2);
  }

  void DeleteAllButEveryTenth() {
    for (int key = 0; key < kKeys; ++key) {
      if (key % 10 == 0) continue;
      ASSERT_TRUE(Client(1).Delete(KeyOf(key)).ok());
    }
  }
};

TEST_P(StorageTest, AnIdleClusterFreesWhatWasDeleted) {
  ASSERT_GT(cluster_.LogBytes(2), kKeys * kValueBytes);
  DeleteAllButEveryTenth();
  for (int id = 1; id <= 4; ++id) {
    EXPECT_TRUE(Eventually([&] {
      return cluster_.LogBytes(id) < kKeys * kValueBytes / 3;
    })) << cluster_.LogBytes(id);
  }
  cluster_.EndAll(SIGKILL);
  cluster_.StartAll();
  for (int id = 1; id <= 4; ++id) ExpectServes(id, 10);
}

TEST_P(StorageTest, SnapshotsThatFreeNothingBackOffAlsoAfterARestart) {
  cluster_.Kill(4);
  for (int key = 0; key < kKeys; ++key)
    ASSERT_TRUE(Eventually([&] { return Put(1, key).ok(); }));
  for (const int id : {1, 2, 3}) cluster_.Kill(id);
  for (const int id : {1, 2, 3}) ASSERT_TRUE(cluster_->Launch(id).ok());
  ExpectServes(1, kKeys);
  // That nothing happens shows only over time, which is virtual here.
  std::this_thread::sleep_for(std::chrono::seconds(40));
  const int64_t before = cluster_.Counter(1, "log_records");
  std::this_thread::sleep_for(std::chrono::seconds(20));
  EXPECT_LT(cluster_.Counter(1, "log_records") - before, 20);
}

TEST_P(StorageTest, EachNodeRepairsAnotherCorruptedValueFromItsPeers) {
  std::vector<std::string> files;
  for (int id = 1; id <= 4; ++id) files.push_back(Corrupt(id, 20 * id));
  for (int id = 1; id <= 4; ++id) {
    EXPECT_FALSE(Serves(id, 20 * id));
    ExpectServes(id, 20);
  }
  for (const std::string& file : files)
    EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(file); }))
        << file;
  cluster_.EndAll(SIGKILL);
  cluster_.StartAll();
  for (int id = 1; id <= 4; ++id) {
    ExpectServes(id, 20);
    EXPECT_LE(cluster_.Counter(id, "log_damaged"), 0);
  }
}

TEST_P(StorageTest, AWriteThatNeedsACorruptedValueWaitsForItsRepair) {
  for (int id = 1; id <= 4; ++id) {
    Corrupt(id, 20 * id);
    RespClient redis =
        *RespClient::Connect(cluster_->endpoint(id % 4 + 1), kTestPatience);
    ASSERT_EQ(
        redis.Call({"APPEND", KeyOf(20 * id), "x"}, kTestPatience)->integer,
        kValueBytes + 1);
    EXPECT_TRUE(Eventually([&] { return HasAppended(id, 20 * id); }))
        << cluster_.Told(id);
  }
}

TEST_P(StorageTest, AReplayThatNeedsACorruptedValueWaitsForItsRepair) {
  // No snapshot may follow the APPEND.
  cluster_.EndAll(SIGTERM);
  for (int id = 1; id <= 4; ++id) {
    const std::string path = cluster_.NodeDir(id) + ".textproto";
    WriteFile(path,
              absl::StrReplaceAll(ReadFile(path), {{"131072", "1000000000"}}));
  }
  cluster_.StartAll();
  ASSERT_TRUE(Eventually([&] { return Put(1, 1).ok(); }));
  RespClient first = *RespClient::Connect(cluster_->endpoint(1), kTestPatience);
  ASSERT_EQ(first.Call({"APPEND", KeyOf(7), "x"}, kTestPatience)->integer,
            kValueBytes + 1);
  ASSERT_TRUE(Eventually([&] { return HasAppended(2, 7); }));
  ASSERT_TRUE(Put(2, 1).ok());
  cluster_.EndAll(SIGTERM);
  Corrupt(2, 7);
  ASSERT_TRUE(cluster_->Launch(2).ok());
  ASSERT_TRUE(Eventually(
      [&] { return absl::StrContains(cluster_.Told(2), "serves no client"); }));

  // Alone it stays up. It serves nobody, since the rest of its log may change the users.
  RespClient redis = *RespClient::Connect(cluster_->endpoint(2), kTestPatience);
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"DBSIZE"},
        {"GET", KeyOf(1)},
        {"DISTDB.BACKUP", "0"}}) {
    EXPECT_THAT(redis.Call(command, kTestPatience)->text,
                ::testing::StartsWith("LOADING"));
  }
  for (const int id : {1, 3, 4}) ASSERT_TRUE(cluster_->Launch(id).ok());
  EXPECT_TRUE(Eventually([&] { return HasAppended(2, 7); }))
      << cluster_.Told(2);
}

TEST_P(StorageTest,
       ANodeThatNeedsAValueWhichAllPeersHaveDroppedGetsTheirState) {
  StartWithValueThatPeersHaveDropped();
  AwaitRestart();
  EXPECT_TRUE(Eventually([&] { return HasAppended(2, 7); }))
      << cluster_.Told(2);
  EXPECT_TRUE(Serves(2, 8));
  EXPECT_TRUE(std::filesystem::exists(cluster_.NodeDir(2) + "/differs"));
}

TEST_P(StorageTest, ALogThatWasMovedAsideLeavesRoomForTheStateTransfer) {
  StartWithValueThatPeersHaveDropped();
  MachineOf(cluster_.ConfigFlag(2)).disk.faults().free_bytes =
      kKeys * kValueBytes * 3 / 2;
  AwaitRestart();
  EXPECT_TRUE(Eventually([&] { return HasAppended(2, 7); }))
      << cluster_.Told(2);
  EXPECT_FALSE(std::filesystem::exists(cluster_.NodeDir(2) + "/differs"));
}

TEST_P(StorageTest, NoNodeDiscardsItsLogWhileAnotherIsDown) {
  StartWithValueThatPeersHaveDropped();
  std::this_thread::sleep_for(std::chrono::seconds(10));
  cluster_.Kill(3);
  std::this_thread::sleep_for(std::chrono::seconds(15));
  EXPECT_THAT(cluster_.Told(2), ::testing::HasSubstr("serves no client"));
  EXPECT_FALSE(std::filesystem::exists(cluster_.NodeDir(2) + "/differs"));
}

TEST_P(StorageTest, ANodeStartsWithoutAFileOfValuesAndFetchesThem) {
  cluster_.Kill(2);
  for (const int key : {0, 100}) std::filesystem::remove(FileOf(2, key));
  cluster_.Start(2);
  ExpectServes(2);
}

TEST_P(StorageTest, ANodeWithoutItsLogGetsAllValues) {
  cluster_.Kill(2);
  ASSERT_TRUE(cluster_->LoseDisk(2).ok());
  cluster_.Start(2);
  ExpectServes(2);
  cluster_.Kill(2);
  cluster_.Start(2);
  ExpectServes(2);
}

TEST_P(StorageTest, AStateTransferOutlastsTheRepairsOfItsSources) {
  for (const int id : {1, 3, 4}) Corrupt(id, 20 * id);
  cluster_.Kill(2);
  ASSERT_TRUE(cluster_->LoseDisk(2).ok());
  cluster_.Start(2);
  ExpectServes(2, 20);
}

TEST_P(StorageTest, AReadOfManyKeysIsAtomicThoughSomeAreNotCached) {
  const auto connect = [&] {
    return *RespClient::Connect(cluster_->endpoint(1), kTestPatience);
  };
  const std::jthread writer([&](const std::stop_token& stop) {
    RespClient redis = connect();
    for (int round = 0; !stop.stop_requested(); ++round) {
      const std::string value = ValueOf(round);
      EXPECT_TRUE(
          redis.Call({"MSET", "a", value, "b", value}, kTestPatience).ok());
    }
  });
  RespClient redis = connect();
  for (int read = 0; read < 300; ++read) {
    const auto reply = redis.Call({"MGET", "a", "b"}, kTestPatience);
    ASSERT_TRUE(reply.ok() && reply->elements.size() == 2);
    ASSERT_TRUE(reply->elements[0].text == reply->elements[1].text) << read;
  }
}

TEST_P(StorageTest, NearlyFullDisksRefuseNewDataButTakeDeletes) {
  const auto fill = [&](int id) {
    MachineOf(cluster_.ConfigFlag(id)).disk.LeaveFree(0);
  };
  int key = kKeys;
  const auto refuses = [&](int id) {
    return absl::StrContains(Put(id, key++).message(), "is nearly full");
  };
  fill(4);
  EXPECT_TRUE(Eventually([&] { return refuses(4); }));
  EXPECT_TRUE(Put(1, 0).ok()) << "one such disk is tolerated";
  for (const int id : {2, 3}) fill(id);
  EXPECT_TRUE(Eventually([&] { return refuses(1); }));
  DeleteAllButEveryTenth();
  EXPECT_TRUE(Eventually([&] { return Put(1, 0).ok() && Put(4, 0).ok(); }));
}

TEST_P(StorageTest, AFastWriterLeavesANeededNodeTheRoomForDeletes) {
  cluster_.Kill(4);
  ASSERT_TRUE(Eventually([&] { return Put(1, 0).ok(); }));
  MachineOf(cluster_.ConfigFlag(2)).disk.LeaveFree(0);
  DatabaseClient writer = Client(1);
  absl::Status status;
  for (int key = kKeys; status.ok(); ++key)
    status = writer.Put(KeyOf(key), ValueOf(key)).status();
  EXPECT_THAT(std::string(status.message()),
              ::testing::HasSubstr("is nearly full"));
  DeleteAllButEveryTenth();
  EXPECT_TRUE(Eventually([&] { return Put(1, 0).ok() && Put(2, 0).ok(); }));
}

INSTANTIATE_TEST_SUITE_P(Modes, StorageTest, ::testing::Values(RAFT, ORDERED));

class LoneStorageTest : public ::testing::Test, protected StorageFixture {
 protected:
  LoneStorageTest() : StorageFixture(1, RAFT) {}
};

TEST_F(LoneStorageTest, CommandsAboutKeysReadNoValue) {
  for (int key = 0; key < kKeys; key += 30) Corrupt(1, key);
  ASSERT_FALSE(Serves(1, 0));
  RespClient redis = *RespClient::Connect(cluster_->endpoint(1), kTestPatience);
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"KEYS", "*"},
        {"SCAN", "0"},
        {"RANDOMKEY"},
        {"EXISTS", KeyOf(0)},
        {"TTL", KeyOf(0)},
        {"TYPE", KeyOf(0)},
        {"STRLEN", KeyOf(0)},
        {"MEMORY", "USAGE", KeyOf(0)},
        {"WATCH", KeyOf(0)}}) {
    EXPECT_NE(redis.Call(command, kTestPatience)->type, RespType::kError)
        << command[0];
  }
}

// The corrupted value lies beyond the script's limit, and would give another error.
TEST_F(LoneStorageTest, ATransactionReadsAllHeadsAndAScriptStopsAtItsLimit) {
  std::vector<std::vector<std::string>> multi{{"MULTI"}};
  std::vector<std::string> script{
      "EVAL", "return redis.call('DEL', unpack(KEYS))", "71"};
  for (int i = 0; i < 70; ++i) {
    script.push_back(absl::StrCat("large", i));
    ASSERT_TRUE(Client(1).Put(script.back(), std::string(1'000'000, 'x')).ok());
    multi.push_back({"GETRANGE", script.back(), "0", "1"});
  }
  Corrupt(1, 7);
  script.push_back(KeyOf(7));
  multi.push_back({"GETRANGE", KeyOf(7), "0", "1"});
  multi.push_back({"STRLEN", KeyOf(7)});
  multi.push_back({"EXEC"});
  RespClient redis = *RespClient::Connect(cluster_->endpoint(1), kTestPatience);
  for (int round = 0; round < 2; ++round) {
    const std::vector<RespValue> replies =
        redis.CallAll(multi, kTestPatience)->back().elements;
    EXPECT_EQ(replies.at(69).text, "xx");
    EXPECT_EQ(replies.back().integer, kValueBytes);
    EXPECT_THAT(replies.at(70).text, ::testing::HasSubstr("is damaged"));
  }
  EXPECT_THAT(redis.Call(script, kTestPatience)->text,
              ::testing::HasSubstr("accesses more than"));
}

TEST_F(LoneStorageTest, NoRecordingCopiesDataThatExceedsMemory) {
  for (int i = 0; i < 70; ++i)
    ASSERT_TRUE(Client(1)
                    .Put(absl::StrCat("large", i), std::string(1'000'000, 'x'))
                    .ok());
  cluster_.Kill(1);
  const std::string path = cluster_.NodeDir(1) + ".textproto";
  WriteFile(path,
            ReadFile(path) + "\nmemory_max: 67108864 record_file: 'recording'");
  cluster_.Start(1);
  ExpectServes(1, kKeys);
  EXPECT_THAT(
      cluster_.Told(1),
      ::testing::HasSubstr("recording has stopped: the data is larger"));
}

TEST_F(LoneStorageTest, ACorruptedValueFailsOnlyItsKeyUntilThatIsOverwritten) {
  const std::string file = Corrupt(1, 7);
  absl::StatusOr<RespClient> redis =
      RespClient::Connect(cluster_->endpoint(1), kTestPatience);
  ASSERT_TRUE(redis.ok());
  EXPECT_THAT(redis->Call({"APPEND", KeyOf(7), "x"}, kTestPatience)->text,
              ::testing::HasSubstr("is damaged"));
  EXPECT_THAT(redis->Call({"RENAME", KeyOf(7), "other"}, kTestPatience)->text,
              ::testing::HasSubstr("is damaged"));
  cluster_.Kill(1);
  cluster_.Start(1);
  for (int key = 0; key < 20; ++key) EXPECT_EQ(Serves(1, key), key != 7);
  ASSERT_TRUE(Put(1, 7).ok());
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(file); }));
  ExpectServes(1);
}

}  // namespace
}  // namespace distdb
