// A member that asks for a large payload again and again gets its share, and
// the others go on.

#include "node/testing/greedy_peer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/config.h"
#include "net/event_loop.h"
#include "node/command/database_client.h"
#include "node/config/cluster_files.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

TEST(GreedyPeerTest, WhoAsksAgainAndAgainGetsAShareAndWritesGoOn) {
  TestCluster cluster;
  cluster.Kill(4);
  GreedyPeer greedy(ConfigPath(cluster->dir(), 4), /*peers=*/3);
  absl::StatusOr<DatabaseClient> client = cluster->Connect(1);
  ASSERT_TRUE(client.ok()) << client.status();
  constexpr uint64_t kValueBytes = 1'000'000;
  const auto put = [&](const std::string& key, const std::string& value) {
    const absl::Status status = client->Put(key, value).status();
    EXPECT_TRUE(status.ok()) << status;
  };
  put("large", std::string(kValueBytes, 'v'));

  // Its share at once (core/bracha/payload_share.h), and as much again in each
  // of these times, as the node's clock shows them.
  const Config config;
  const uint64_t share =
      2 * (config.window_bytes_max + config.payload_bytes_max);
  const Time begin = EventLoop::ReadClock();
  greedy.Ask(/*node=*/1, kValueBytes, /*per_second=*/10'000);
  uint64_t writes = 0;
  while (greedy.asked() * kValueBytes < 100 * share && !HasFailure()) {
    put("small", std::to_string(++writes));
  }
  EXPECT_TRUE(Eventually([&] { return greedy.bytes_got() > 0; }));
  const uint64_t got = greedy.bytes_got();
  const Duration time = EventLoop::ReadClock() - begin;
  const auto periods =
      static_cast<uint64_t>(time / config.resend_interval_max) + 2;
  EXPECT_LE(got, periods * (share + share / 100 + config.payload_bytes_max));
  EXPECT_GT(writes, 0u);
}

}  // namespace
}  // namespace distdb
