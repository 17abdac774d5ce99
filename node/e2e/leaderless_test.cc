// Operating a cluster in modes bracha and broadcast, when nodes are absent or have lost their
// disks.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/socket.h"
#include "net/tls/keys.h"
#include "node/command/node_lines.h"
#include "node/config/cluster_files.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

bool StatusComesToSay(TestCluster& cluster, int id, const std::string& text) {
  return Eventually([&] {
    absl::StatusOr<DatabaseClient> client = cluster->Connect(id);
    return client.ok() &&
           absl::StrContains(client->Status().value_or(""), text);
  });
}

TEST(LeaderlessTest, ALogRefusesAConfigurationWithAnotherMember) {
  for (const ReplicationMode mode : {BRACHA, BROADCAST}) {
    TestCluster cluster(1, "", mode);
    cluster.Kill(1);
    const std::string config = ConfigPath(cluster->dir(), 1);
    std::ofstream(config, std::ios::app)
        << "members { id: 2 public_key: \""
        << ToString(PrivateKey::Generate()->public_key())
        << "\" peer_address: \"127.0.0.1:1\" client_address: \"127.0.0.1:2\" "
           "}\n";
    const Finished check = RunDistdb({"check", config});
    ASSERT_EQ(check.exit, (ChildExit{2, 0}));
    EXPECT_THAT(check.err, HasSubstr("`distdb members add`"));
    EXPECT_EQ(RunDistdb({"serve", cluster.ConfigFlag(1)}).err, check.err);
    ASSERT_TRUE(cluster->LoseDisk(1).ok());
    EXPECT_EQ(RunDistdb({"check", config}).exit, (ChildExit{0, 0}));
  }
}

TEST(LeaderlessTest, TwoNewNodesOfThreeNameTheThird) {
  TestCluster cluster(3);
  cluster.EndAll(SIGKILL);
  for (const int id : {1, 2}) {
    ASSERT_TRUE(cluster->LoseDisk(id).ok());
    ASSERT_TRUE(cluster->Launch(id).ok());
  }
  ASSERT_TRUE(StatusComesToSay(cluster, 1, "start node 3"));
  for (const absl::Status& refusal :
       {cluster->Connect(1)->Put("k", "v").status(),
        cluster->Connect(1)->Get("k", {}).status()})
    EXPECT_THAT(refusal.ToString(),
                ::testing::ContainsRegex("TRYAGAIN.*start node 3"));
  cluster.Start(3);
  EXPECT_TRUE(cluster->Connect(1)->Put("k", "v").ok());
}

TEST(LeaderlessTest, AWriteRefusedForTombstonesNamesTheAbsentMember) {
  TestCluster cluster(4, "memory_max: 67108864\n");
  cluster.Kill(4);
  absl::StatusOr<DatabaseClient> client = cluster->Connect(1);
  absl::Status put;
  int keys = 0;
  ASSERT_TRUE(Eventually([&] {
    std::vector<Mutation> deletes;
    for (int i = 0; i < 50; ++i)
      deletes.push_back(
          {.kind = MutationKind::kDelete,
           .key = absl::StrCat(++keys, std::string(10'000, 'x'))});
    client->Write(deletes).IgnoreError();
    put = client->Put("k", "v").status();
    return absl::StartsWith(put.message(), "OOM");
  }));
  const std::string cause = "take memory while node 4 is down";
  EXPECT_THAT(put.ToString(), HasSubstr(cause));
  EXPECT_TRUE(StatusComesToSay(cluster, 1, cause));
  EXPECT_TRUE(
      Eventually([&] { return absl::StrContains(cluster.Told(1), cause); }));
}

TEST(LeaderlessTest, ABackupOrRestoreAtANodeThatIsCutOffSaysSo) {
  for (const ReplicationMode mode : {BRACHA, BROADCAST}) {
    TestCluster cluster(2, "", mode);
    const TempDir files;
    const std::string dir = "--dir=" + cluster->dir();
    ASSERT_TRUE(cluster->Connect(2)->Put("k", "v").ok());
    const Finished whole = RunDistdb({"backup", files.path() + "/whole", dir});
    EXPECT_THAT(whole.out, HasSubstr("1 entries"));
    EXPECT_EQ(whole.err, "");
    cluster.Kill(2);
    const Finished alone = RunDistdb({"backup", files.path() + "/alone", dir});
    EXPECT_EQ(alone.exit, (ChildExit{1, 0}));
    EXPECT_THAT(alone.err, HasSubstr("node 2 is unreachable"));
    if (mode == BRACHA) continue;  // It refuses writes.
    EXPECT_THAT(
        RunDistdb({"restore", files.path() + "/whole", dir, "--force"}).err,
        HasSubstr("has not reached node 2"));
  }
}

TEST(LeaderlessTest, ABackupAtAnEmptiedNodeNamesTheSurvivor) {
  TestCluster cluster;
  ASSERT_TRUE(cluster->Connect(3)->Put("old", "v").ok());
  ASSERT_TRUE(Eventually([&] {
    return std::ranges::all_of(
        ParseNodeLines(*cluster->Connect(4)->Nodes()),
        [](const NodeLine& line) { return line.delivered[2] == 1; });
  }));
  for (const int id : {1, 2, 3}) cluster.Kill(id);
  for (const int id : {1, 2, 3}) {
    ASSERT_TRUE(cluster->LoseDisk(id).ok());
    // As on a machine that is restored from an image of its first day.
    ASSERT_TRUE(
        WriteFoundingMarker(FoundingMarkerBeside(KeyPath(
                                cluster->dir(), static_cast<uint32_t>(id))))
            .ok());
    ASSERT_TRUE(cluster->Launch(id).ok());
  }
  ASSERT_TRUE(StatusComesToSay(cluster, 4, "nodes 1, 2 and 3 have lost data"));
  ASSERT_TRUE(
      Eventually([&] { return cluster->Connect(1)->Put("new", "v").ok(); }));
  const TempDir files;
  EXPECT_THAT(
      RunDistdb({"backup", files.path() + "/a", "--dir=" + cluster->dir()}).err,
      HasSubstr("back it up with --addr=" + ToString(cluster->endpoint(4))));
  EXPECT_THAT(RunDistdb({"backup", files.path() + "/b",
                         "--addr=" + ToString(cluster->endpoint(1))})
                  .err,
              HasSubstr("node 4 is ahead of node 1"));
  // After a restart it only claims to be ahead, as a Byzantine member could.
  ASSERT_TRUE(cluster->Kill(4).ok() && cluster->Launch(4).ok());
  ASSERT_TRUE(Eventually([&] {
    auto client = cluster->Connect(4);
    return client.ok() && client->Nodes().ok();
  }));
  EXPECT_THAT(
      RunDistdb({"backup", files.path() + "/c", "--dir=" + cluster->dir()}).err,
      HasSubstr("may lack acknowledged writes"));
}

}  // namespace
}  // namespace distdb
