// Backup and restore with real processes: what a cluster holds at one moment,
// writes going on, is what another one holds afterwards.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/store/restore_state.h"
#include "net/resp/client.h"
#include "node/command/child_process.h"
#include "node/command/database_client.h"
#include "node/command/restore.h"
#include "node/demo/local_cluster.h"
#include "node/testing/files.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/test_cluster.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

class BackupTest : public ::testing::Test {
 protected:
  std::string path() const { return dir_.path() + "/backup"; }

  static std::string Addr(TestCluster& cluster, int id) {
    return absl::StrCat("--addr=127.0.0.1:", cluster->endpoint(id).port);
  }

  Finished Backup(TestCluster& cluster, int id) {
    return RunDistdb({"backup", path(), Addr(cluster, id)});
  }
  Finished Restore(TestCluster& cluster,
                   const std::string& flag = "--force=0") {
    return RunDistdb({"restore", path(), Addr(cluster, 1), flag});
  }

  // Pairs of keys that are always written together, with values that are never
  // used twice. Far more than a page.
  static void WritePairs(TestCluster& cluster, int round) {
    absl::StatusOr<RespClient> client =
        RespClient::Connect(cluster->endpoint(1), kTestPatience);
    ASSERT_TRUE(client.ok()) << client.status();
    for (int i = 0; i < 20; ++i) {
      const std::string value = absl::StrCat(round, std::string(100'000, 'v'));
      const absl::StatusOr<RespValue> written = client->Call(
          {"MSET", absl::StrCat("a/", i), value, absl::StrCat("z/", i), value},
          kTestPatience);
      ASSERT_TRUE(written.ok()) << written.status();
      ASSERT_EQ(written->text, "OK");
    }
  }

  TempDir dir_;
};

TEST_F(BackupTest, ARestoredClusterHoldsWhatTheOtherHeld) {
  TestCluster one;
  WritePairs(one, 1);
  std::map<std::string, std::string> held = Contents(*one, 1);
  ASSERT_EQ(held.size(), 40u);
  const Finished backup = Backup(one, 1);
  EXPECT_EQ(backup.exit, (ChildExit{0, 0})) << backup.err;
  EXPECT_THAT(backup.out, HasSubstr("40 entries, "));

  TestCluster other;  // Of another id, with other keys.
  const Finished restore = Restore(other);
  EXPECT_EQ(restore.exit, (ChildExit{0, 0})) << restore.err;
  EXPECT_EQ(restore.out, "40 entries restored\n");
  EXPECT_THAT(restore.err, HasSubstr("%, 40 entries\n"));
  for (int id = 1; id <= 4; ++id) {
    EXPECT_TRUE(Eventually([&] { return Contents(*other, id) == held; })) << id;
  }
}

TEST_F(BackupTest, WithWritesGoingOnEachIsWholeOrNotThere) {
  TestCluster one;
  WritePairs(one, 0);
  Program backup({DistdbPath(), "backup", path(), Addr(one, 1)});
  for (int round = 1; !backup.Poll().has_value(); ++round) {
    WritePairs(one, round);
  }
  EXPECT_EQ(backup.Wait(), (ChildExit{0, 0})) << backup.Err();

  TestCluster other(1);
  const Finished restore = Restore(other);
  EXPECT_EQ(restore.exit, (ChildExit{0, 0})) << restore.err;
  const std::map<std::string, std::string> held = Contents(*other, 1);
  EXPECT_EQ(held.size(), 40u);
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(held.at(absl::StrCat("a/", i)) ==
                held.at(absl::StrCat("z/", i)))
        << "half of write " << i;
  }
}

TEST_F(BackupTest, ItGoesThroughPipes) {
  TestCluster one(1);
  WritePairs(one, 1);
  TestCluster other(1);
  const std::string pipe =
      absl::StrCat(DistdbPath(), " backup - ", Addr(one, 1), " | cat | ",
                   DistdbPath(), " restore - ", Addr(other, 1));
  const Finished both = RunProgram({"/bin/sh", "-c", pipe});
  EXPECT_EQ(both.exit, (ChildExit{0, 0})) << both.err;
  EXPECT_EQ(both.out, "40 entries restored\n");
  EXPECT_THAT(both.err, HasSubstr("standard input: 40 entries of node 1 "));
  EXPECT_EQ(Contents(*other, 1), Contents(*one, 1));
}

TEST_F(BackupTest, AKilledBackupLeavesNoFileAndTheNextOneWorks) {
  TestCluster one(1);
  WritePairs(one, 1);
  // It waits for a stopped node, in the middle.
  one->Signal(1, SIGSTOP);
  Program backup({DistdbPath(), "backup", path(), Addr(one, 1)});
  EXPECT_TRUE(
      Eventually([&] { return std::filesystem::exists(path() + ".partial"); }));
  backup.Signal(SIGKILL);
  EXPECT_EQ(backup.Wait(), (ChildExit{0, SIGKILL}));
  EXPECT_FALSE(std::filesystem::exists(path()));
  one->Signal(1, SIGCONT);
  const Finished again = Backup(one, 1);
  EXPECT_EQ(again.exit, (ChildExit{0, 0})) << again.err;
  EXPECT_FALSE(std::filesystem::exists(path() + ".partial"));
}

TEST_F(BackupTest, ANodeThatDiesLeavesNoFile) {
  TestCluster one(1);
  one.EndAll(SIGKILL);
  EXPECT_EQ(Backup(one, 1).exit, (ChildExit{1, 0}));
  EXPECT_TRUE(std::filesystem::is_empty(dir_.path()));
}

TEST_F(BackupTest, DamageIsRefusedBeforeAnythingIsWritten) {
  TestCluster one(1);
  WritePairs(one, 1);
  EXPECT_EQ(Backup(one, 1).exit, (ChildExit{0, 0}));
  const std::string whole = ReadFile(path());
  TestCluster other(1);
  std::string bytes = whole;
  bytes[bytes.size() - 100'000] ^= 1;
  for (const std::string& bad :
       {bytes, whole.substr(0, whole.size() - 1), std::string("text")}) {
    WriteFile(path(), bad);
    const Finished restore = Restore(other);
    EXPECT_EQ(restore.exit, (ChildExit{2, 0}));
    EXPECT_THAT(restore.err, HasSubstr(path() + ": "));
    EXPECT_THAT(restore.err, HasSubstr("byte "));
  }
  EXPECT_TRUE(Contents(*other, 1).empty());
}

TEST_F(BackupTest, WhatAClusterCannotHoldIsRefusedBeforeAnythingIsWritten) {
  TestCluster one(1, "value_bytes_max: 2097152", RAFT);
  absl::StatusOr<RespClient> client =
      RespClient::Connect(one->endpoint(1), kTestPatience);
  ASSERT_TRUE(client.ok()) << client.status();
  ASSERT_EQ(client->Call({"SET", "a", "first"}, kTestPatience)->text, "OK");
  ASSERT_EQ(
      client->Call({"SET", "x", std::string(2'000'000, 'v')}, kTestPatience)
          ->text,
      "OK");
  ASSERT_EQ(Backup(one, 1).exit, (ChildExit{0, 0}));
  TestCluster other(1);
  const Finished restore = Restore(other);
  EXPECT_EQ(restore.exit, (ChildExit{2, 0}));
  EXPECT_THAT(restore.err, HasSubstr("init --value_max=2MiB"));
  EXPECT_TRUE(Contents(*other, 1).empty());
}

TEST_F(BackupTest, KeysExpireAtTheSameTimeInAnotherMode) {
  for (const auto& [from, to] :
       {std::pair(RAFT, BRACHA), std::pair(BRACHA, RAFT),
        std::pair(RAFT, ORDERED), std::pair(ORDERED, BRACHA)}) {
    std::filesystem::remove(path());
    TestCluster one(1, "", from);
    absl::StatusOr<RespClient> client =
        RespClient::Connect(one->endpoint(1), kTestPatience);
    ASSERT_TRUE(client.ok()) << client.status();
    ASSERT_EQ(client->Call({"SET", "a", "stays"}, kTestPatience)->text, "OK");
    ASSERT_EQ(client->Call({"SET", "b", "ends", "PX", "1000000"}, kTestPatience)
                  ->text,
              "OK");
    const int64_t end =
        client->Call({"PEXPIRETIME", "b"}, kTestPatience)->integer;
    ASSERT_EQ(Backup(one, 1).exit, (ChildExit{0, 0}));
    TestCluster other(1, "", to);
    const Finished restore = Restore(other);
    ASSERT_EQ(restore.exit, (ChildExit{0, 0})) << restore.err;
    absl::StatusOr<RespClient> there =
        RespClient::Connect(other->endpoint(1), kTestPatience);
    ASSERT_TRUE(there.ok()) << there.status();
    EXPECT_EQ(there->Call({"GET", "b"}, kTestPatience)->text, "ends");
    EXPECT_EQ(there->Call({"PEXPIRETIME", "b"}, kTestPatience)->integer, end);
    EXPECT_EQ(there->Call({"TTL", "a"}, kTestPatience)->integer, -1);
  }
}

TEST_F(BackupTest, AClusterThatHoldsKeysIsWrittenOverByForceAlone) {
  TestCluster one(1);
  WritePairs(one, 1);
  EXPECT_EQ(Backup(one, 1).exit, (ChildExit{0, 0}));
  EXPECT_EQ(Backup(one, 1).exit, (ChildExit{2, 0})) << "the file is there";
  const std::map<std::string, std::string> held = Contents(*one, 1);
  WritePairs(one, 2);
  const Finished refused = Restore(one);
  EXPECT_EQ(refused.exit, (ChildExit{2, 0}));
  EXPECT_THAT(refused.err, HasSubstr("holds 40 keys"));
  EXPECT_EQ(Restore(one, "--dry_run").exit, (ChildExit{0, 0}));
  EXPECT_NE(Contents(*one, 1), held) << "nothing was written";
  EXPECT_EQ(Restore(one, "--force").exit, (ChildExit{0, 0}));
  EXPECT_EQ(Contents(*one, 1), held);
}

TEST_F(BackupTest, LeasesStartOnlyWhenAllOtherKeysAreRestored) {
  const auto post = [](TestCluster& at, const std::string& method,
                       const std::string& body) {
    return HttpPoster(HttpEndpoint(at.Told(1)), "/v3/" + method, body).Hear();
  };
  TestCluster one(1, "http_address: \"127.0.0.1:0\"", RAFT);
  WritePairs(one, 1);
  post(one, "lease/grant", R"({"ID":7,"TTL":600})");
  post(one, "lease/grant", R"({"ID":8,"TTL":600})");
  post(one, "kv/put", R"({"key":"YQ==","lease":7})");
  ASSERT_EQ(Backup(one, 1).exit.code, 0);

  TestCluster other(1, "http_address: \"127.0.0.1:0\"", ORDERED);
  const Demands demands =
      ReadDemands(*BackupReader::Open(path()).value()).value();
  DatabaseClient client = DatabaseClient::Connect(other->endpoint(1)).value();
  int reports = 0;
  const absl::StatusOr<uint64_t> written =
      WriteBackup(*BackupReader::Open(path()).value(), demands,
                  /*overwrites=*/false, client, [&](const std::string&) {
                    ++reports;
                    EXPECT_THAT(post(other, "lease/timetolive", R"({"ID":7})"),
                                HasSubstr(kRestoreInProgress));
                  });
  ASSERT_TRUE(written.ok()) << written.status();
  EXPECT_GT(reports, 1);
  EXPECT_TRUE(Contents(*other, 1) == Contents(*one, 1));
  EXPECT_THAT(post(other, "kv/range", R"({"key":"YQ=="})"),
              HasSubstr(R"("lease":"7")"));
  EXPECT_THAT(post(other, "lease/leases", "{}"), HasSubstr(R"("ID":"8")"));
}

TEST_F(BackupTest, ALoneSurvivorBacksUpAllThatItHasAcknowledged) {
  for (const ReplicationMode mode : {RAFT, ORDERED}) {
    TestCluster lost(4, "", mode);
    lost.AwaitLeader();
    WritePairs(lost, 1);
    const std::map<std::string, std::string> held = Contents(*lost, 1);
    lost.EndAll(SIGKILL);
    lost.Start(1);
    std::filesystem::remove(path());
    EXPECT_THAT(Backup(lost, 1).err, HasSubstr("not known to be committed"));
    TestCluster next(1, "", RAFT);
    ASSERT_EQ(Restore(next).exit, (ChildExit{0, 0}));
    EXPECT_TRUE(Contents(*next, 1) == held);
  }
}

TEST_F(BackupTest, TwoRunAtOnce) {
  TestCluster cluster(1);
  WritePairs(cluster, 1);
  RespClient client =
      RespClient::Connect(cluster->endpoint(1), kTestPatience).value();
  for (const char* session : {"0", "0", "1", "2"}) {
    const RespValue page =
        client.Call({"DISTDB.BACKUP", session}, kTestPatience).value();
    EXPECT_EQ(page.elements.size(), 5u) << page.text;
  }
}

TEST_F(BackupTest, AHalfRestoredClusterIsNotReadyInAnyMode) {
  TestCluster one(1);
  WritePairs(one, 1);
  ASSERT_EQ(Backup(one, 1).exit.code, 0);
  const Demands demands =
      ReadDemands(*BackupReader::Open(path()).value()).value();
  for (const ReplicationMode mode : {BRACHA, RAFT, ORDERED}) {
    TestCluster next(1, "http_address: \"127.0.0.1:0\"", mode);
    const auto readiness = [&] {
      return HttpGet(HttpEndpoint(next.Told(1)), "/readyz");
    };
    DatabaseClient client = DatabaseClient::Connect(next->endpoint(1)).value();
    std::string meanwhile;
    ASSERT_TRUE(
        WriteBackup(*BackupReader::Open(path()).value(), demands,
                    /*overwrites=*/false, client,
                    [&](const std::string&) { meanwhile = readiness(); })
            .ok());
    EXPECT_THAT(meanwhile, HasSubstr("[-]restore"));
    EXPECT_THAT(readiness(), HasSubstr("200 OK"));
    EXPECT_TRUE(Contents(*next, 1) == Contents(*one, 1));
  }
}

}  // namespace
}  // namespace distdb
