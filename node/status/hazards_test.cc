#include "node/status/hazards.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/testing/cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

TEST(HazardsTest, TombstonesNameTheAbsentMemberFromHalfOfTheMemory) {
  for (const Mode mode : {Mode::kBracha, Mode::kBroadcast}) {
    testing::Cluster cluster(4, [mode](Config& config) { config.mode = mode; });
    cluster.Run();
    cluster.Crash(3);
    EXPECT_EQ(HazardsOf(cluster.replica(0), 100).tombstones, "");
    cluster.Call(
        0, Write{.mutations = {{.kind = MutationKind::kDelete, .key = "a"},
                               {.kind = MutationKind::kDelete, .key = "b"}}});
    EXPECT_EQ(HazardsOf(cluster.replica(0), 49).tombstones, "");
    EXPECT_THAT(HazardsOf(cluster.replica(0), 50).tombstones,
                HasSubstr(mode == Mode::kBracha ? "node 4 is down: start it"
                                                : "never collects"));
  }
}

TEST(HazardsTest, OneWriteFromTheFutureIsReportedUntilTheClocksReachIt) {
  testing::Cluster cluster(4);
  cluster.Run();
  BatchBuilder batch;
  batch.Add({.kind = MutationKind::kPut, .key = "k", .value = "v"});
  const std::string payload = batch.Build(
      Timestamp(cluster.replica(0).wall_now().value() + 100 * kSecond));
  cluster.Silence(3);
  for (const int node : {0, 1, 2})
    cluster.Inject(3, node, testing::SendOf(cluster.Id(3, 1), payload));
  cluster.Run(kSecond);
  EXPECT_THAT(HazardsOf(cluster.replica(0), 0).timestamps,
              HasSubstr("ahead of the clocks"));
  cluster.Run(100 * kSecond);
  cluster.Tick(0);
  EXPECT_EQ(HazardsOf(cluster.replica(0), 0).timestamps, "");
}

}  // namespace
}  // namespace distdb
