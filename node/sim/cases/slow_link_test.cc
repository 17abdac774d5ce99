// Real processes whose links are slow: loopback in a network of this test's own, with a
// limit. Where that cannot be made (it takes root and iproute2), the test says so and is
// skipped. `./bazelw run //node/benchmark:slow_links` tries more.

#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "net/resp/reply_parser.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

constexpr size_t kValueBytes = 1'000'000;
// What nodes say beside the payloads, and frames and packets around these.
constexpr double kMore = 1.2;

bool MakeOwnNetwork() {
  static const bool made =
      access("/sbin/ip", X_OK) == 0 && access("/sbin/tc", X_OK) == 0 &&
      unshare(CLONE_NEWNET) == 0 &&
      RunProgram({"/sbin/ip", "link", "set", "lo", "up"}).exit ==
          ChildExit{0, 0};
  return made;
}

// From now on 40 Mbit/s, and a queue in which half a second has room.
bool SlowDown() {
  return RunProgram({"/sbin/tc", "qdisc", "add", "dev", "lo", "root", "tbf",
                     "rate", "40mbit", "burst", "128kb", "latency", "500ms"})
             .exit == ChildExit{0, 0};
}
void SpeedUp() {
  RunProgram({"/sbin/tc", "qdisc", "del", "dev", "lo", "root"});
}

// Not from /sys: that shows the network of the machine, where other tests talk.
uint64_t BytesSent() {
  std::ifstream file("/proc/thread-self/net/dev");
  std::string word;
  while (file >> word && word != "lo:") continue;
  uint64_t bytes = 0;
  file >> bytes;  // Those that have arrived.
  EXPECT_GT(bytes, 0u);
  return bytes;
}

bool Set(TestCluster& cluster, int id, const std::string& key, char c) {
  absl::StatusOr<RespClient> client =
      RespClient::Connect(cluster->endpoint(id), kTestPatience);
  if (!client.ok()) return false;
  const absl::StatusOr<RespValue> answer =
      client->Call({"SET", key, std::string(kValueBytes, c)}, kTestPatience);
  return answer.ok() && answer->text == "OK";
}

class SlowLinkTest : public ::testing::TestWithParam<ReplicationMode> {
 protected:
  void SetUp() override {
    if (MakeOwnNetwork() && SlowDown()) return SpeedUp();
    std::printf("SKIPPED: no network with a limit can be made here\n");
    GTEST_SKIP();
  }
  void TearDown() override { SpeedUp(); }

  static int Nodes() { return GetParam() == RAFT ? 3 : 4; }
  static bool HaveAll(TestCluster& cluster, int64_t keys) {
    for (int id = 1; id <= Nodes(); ++id) {
      if (cluster.Counter(id, "keys") != keys) return false;
    }
    return true;
  }
};

TEST_P(SlowLinkTest, ALargeValueIsSentOnceAndNobodyIsElected) {
  TestCluster cluster(Nodes(), "request_timeout_ms: 60000", GetParam());
  ASSERT_TRUE(Set(cluster, 1, "first", 'a'));
  ASSERT_TRUE(Eventually([&] { return HaveAll(cluster, 1); }));
  const int follower = cluster.Counter(1, "leader") == 1 ? 2 : 1;
  const int64_t term = cluster.Counter(1, "term");
  ASSERT_TRUE(SlowDown());
  const uint64_t before = BytesSent();
  for (const char c : {'b', 'c', 'd'}) {
    EXPECT_TRUE(Set(cluster, follower, std::string("key-") + c, c));
  }
  EXPECT_TRUE(Eventually([&] { return HaveAll(cluster, 4); }));
  // From the client, and to the others; in mode raft by way of the leader.
  const int copies = 4;
  EXPECT_LT(static_cast<double>(BytesSent() - before),
            kMore * 3 * copies * kValueBytes);
  EXPECT_EQ(cluster.Counter(1, "term"), term);
}

TEST_P(SlowLinkTest, ANodeThatWasAwayIsSentOnceWhatItLacks) {
  TestCluster cluster(Nodes(), "", GetParam());
  ASSERT_TRUE(Set(cluster, 1, "first", 'a'));
  ASSERT_TRUE(Eventually([&] { return HaveAll(cluster, 1); }));
  cluster.Kill(Nodes());
  constexpr int kKeys = 6;
  for (int key = 0; key < kKeys; ++key) {
    ASSERT_TRUE(Set(cluster, 1, absl::StrCat("key-", key), 'b'));
  }
  ASSERT_TRUE(SlowDown());
  const uint64_t before = BytesSent();
  cluster.Start(Nodes());
  EXPECT_TRUE(Eventually([&] { return HaveAll(cluster, kKeys + 1); }));
  EXPECT_LT(static_cast<double>(BytesSent() - before),
            kMore * kKeys * kValueBytes);
}

INSTANTIATE_TEST_SUITE_P(Modes, SlowLinkTest, ::testing::Values(RAFT, BRACHA),
                         [](const auto& mode) {
                           return ReplicationMode_Name(mode.param);
                         });

}  // namespace
}  // namespace distdb
