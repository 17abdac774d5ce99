// Nodes whose links are slow. `./bazelw run //node/benchmark:slow_links` tries real ones.

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/resp/client.h"
#include "net/resp/reply_parser.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"
#include "sim/host/host.h"

namespace distdb {
namespace {

constexpr size_t kValueBytes = 1'000'000;
// What nodes say beside the payloads, and the frames around these.
constexpr double kMore = 1.2;

// From now on 40 Mbit/s.
void SlowDown() { host::Host::Current()->network().SlowDown(200); }

uint64_t BytesSent() { return host::Host::Current()->network().bytes_sent(); }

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
  SlowDown();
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
  SlowDown();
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
