// A node whose log is gone, or an old copy of it, gets its data back from its
// peers, while clients go on to write.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

namespace fs = std::filesystem;

void RemoveLog(const std::string& node_dir) {
  for (const auto& entry : fs::directory_iterator(node_dir)) {
    const std::string path = entry.path();
    if (absl::StartsWith(entry.path().filename().string(), "log")) {
      fs::remove(path);
    }
  }
}

TEST(LostDiskTest, ANodeGetsItsDataBackWhileWritesGoOn) {
  TestCluster cluster(4, "segment_bytes: 65536 snapshot_log_bytes: 131072");
  {
    const std::unique_ptr<Workload> load = StartWorkload(*cluster, 4);
    EXPECT_TRUE(load->AwaitAnswered(800));
    load->Stop();
    ExpectAllHold(*cluster, load->answered());
  }
  const std::string copy = cluster.NodeDir(4) + ".old";
  cluster.Kill(4);
  fs::copy(cluster.NodeDir(4), copy, fs::copy_options::recursive);
  for (const bool is_empty : {true, false}) {
    SCOPED_TRACE(is_empty ? "an empty disk" : "an old one");
    RemoveLog(cluster.NodeDir(4));
    if (!is_empty) {
      fs::copy(
          copy, cluster.NodeDir(4),
          fs::copy_options::recursive | fs::copy_options::overwrite_existing);
    }
    const std::unique_ptr<Workload> load = StartWorkload(*cluster, 3);
    cluster.Start(4);
    EXPECT_TRUE(load->AwaitAnswered(400));
    load->Stop();
    ExpectAllHold(*cluster, load->answered());
    EXPECT_EQ(Contents(*cluster, 4), Contents(*cluster, 1));
    for (int id = 1; id <= 4; ++id) {
      EXPECT_EQ(cluster.Counter(id, "faults_proven"), 0) << id;
    }
    cluster.Kill(4);
  }
}

// The others keep 2 MiB of what each of them has written, and then no more.
TEST(LostDiskTest, WritesGoOnForAsLongAsANodeIsAway) {
  TestCluster cluster(4, "retained_bytes_max: 16777216");
  cluster.Kill(4);
  absl::StatusOr<RespClient> client =
      RespClient::Connect(cluster->endpoint(1), kTestPatience);
  ASSERT_TRUE(client.ok()) << client.status();
  for (int i = 0; i < 40; ++i) {
    const auto answer = client->Call(
        {"SET", absl::StrCat("k", i), std::string(512 * 1024, 'x')},
        kTestPatience);
    ASSERT_TRUE(answer.ok()) << answer.status();
    ASSERT_EQ(answer->text, "OK") << i;
  }
  cluster.Start(4);
  EXPECT_TRUE(Eventually(
      [&] { return Contents(*cluster, 4) == Contents(*cluster, 1); }));
}

}  // namespace
}  // namespace distdb
