// One of four nodes lies, and one loses its disk.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "node/command/database_client.h"
#include "node/demo/local_cluster.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

TEST(LiarTest, ANodeGetsItsDataBackFromThreeOfWhichOneLies) {
  TestCluster cluster(4);
  cluster.Kill(3);
  cluster->UseProgram(3, "node/testing/lying_node");
  cluster.Start(3);
  const auto write = [&cluster] {
    Workload load({cluster->endpoint(1), cluster->endpoint(2)}, 8);
    EXPECT_TRUE(load.AwaitAnswered(1'000));
    load.Stop();
    return load.answered();
  };
  std::vector<std::string> written = write();
  EXPECT_TRUE(Eventually([&] {
    return Contents(*cluster, 4) == Contents(*cluster, 1) &&
           Contents(*cluster, 2) == Contents(*cluster, 1);
  }));

  cluster.Kill(4);
  EXPECT_TRUE(cluster->LoseDisk(4).ok());
  cluster.Start(4);
  EXPECT_TRUE(Eventually(
      [&] { return Contents(*cluster, 4) == Contents(*cluster, 1); }));
  for (std::string& key : write()) written.push_back(std::move(key));
  EXPECT_TRUE(Eventually([&] {
    return Contents(*cluster, 4) == Contents(*cluster, 1) &&
           Contents(*cluster, 2) == Contents(*cluster, 1);
  }));

  const auto contents = Contents(*cluster, 4);
  ExpectValuesAreRight(contents);
  for (const std::string& key : written) {
    EXPECT_TRUE(contents.contains(key)) << key;
  }
  // It did lie: nobody has written so much.
  absl::StatusOr<DatabaseClient> client = cluster->Connect(1);
  ASSERT_TRUE(client.ok()) << client.status();
  const absl::StatusOr<std::string> nodes = client->Nodes();
  ASSERT_TRUE(nodes.ok()) << nodes.status();
  EXPECT_TRUE(absl::StrContains(*nodes, "delivered=100")) << *nodes;
}

}  // namespace
}  // namespace distdb
