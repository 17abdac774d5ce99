// Real processes that are killed at random moments under load lose no acknowledged write.
// node/sim/cases has more such tests, on a simulated host.
//
//   --test_env=DISTDB_CYCLES=200   kills so often; by default 10 times
//   --test_env=DISTDB_SEED=7       with other draws of who dies, and when

#include <gtest/gtest.h>
#include <signal.h>

#include <cstdlib>
#include <memory>
#include <random>

#include "absl/strings/numbers.h"
#include "node/testing/test_cluster.h"
#include "node/testing/workload.h"

namespace distdb {
namespace {

unsigned FromEnvironment(const char* name, unsigned otherwise) {
  const char* text = std::getenv(name);
  unsigned value = 0;
  if (text == nullptr) return otherwise;
  EXPECT_TRUE(absl::SimpleAtoi(text, &value)) << name << "=" << text;
  return value;
}

TEST(CrashTest, NodesThatAreKilledAtRandomLoseNoAcknowledgedWrite) {
  std::mt19937 random(FromEnvironment("DISTDB_SEED", 1));
  const unsigned cycles = FromEnvironment("DISTDB_CYCLES", 10);
  TestCluster cluster(4, "segment_bytes: 65536 snapshot_log_bytes: 131072");
  const std::unique_ptr<Workload> load = StartWorkload(*cluster, 6);
  for (unsigned cycle = 0; cycle < cycles; ++cycle) {
    ASSERT_TRUE(load->AwaitAnswered(1 + random() % 60));
    if (cycle % 5 == 4) {
      cluster.EndAll(SIGKILL);
      cluster.StartAll();
    } else {
      const int id = 1 + static_cast<int>(random() % 4);
      cluster.Kill(id);
      ASSERT_TRUE(load->AwaitAnswered(1 + random() % 60));
      cluster.Start(id);
    }
  }
  load->Stop();
  ExpectAllHold(*cluster, load->answered());
}

}  // namespace
}  // namespace distdb
