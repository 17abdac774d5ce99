// JSON clients of the etcd API that pause, or whose node has no quorum.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <list>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kHttp[] = "http_address: \"127.0.0.1:0\"\n";
constexpr char kAllKeys[] = R"({"key":"AA==","range_end":"AA=="})";
constexpr char kLease[] = R"({"ID":7,"TTL":600})";

bool Succeeds(const Endpoint& http, const std::string& path,
              const std::string& body) {
  return absl::StartsWith(HttpPoster(http, path, body).Hear(), "HTTP/1.1 200");
}

void PassVirtualTime(Duration time) {
  const Time end = EventLoop::ReadClock() + time;
  EXPECT_TRUE(Eventually([&] { return EventLoop::ReadClock() > end; }));
}

// With 6 MB, and a last key that is "enp6" in base64.
void Fill(const Endpoint& http) {
  const std::string value = absl::Base64Escape(std::string(1'000'000, 'v'));
  for (const char* const key :
       {"YQ==", "Yg==", "Yw==", "ZA==", "ZQ==", "Zg=="}) {
    ASSERT_TRUE(Eventually([&] {
      return Succeeds(
          http, "/v3/kv/put",
          absl::StrCat(R"({"key":")", key, R"(","value":")", value, "\"}"));
    }));
  }
  ASSERT_TRUE(Succeeds(http, "/v3/kv/put", R"({"key":"enp6"})"));
}

TEST(JsonClientsTest, APausedReaderKeepsItsResponseWhileMemoryIsPlentiful) {
  TestCluster cluster(1, kHttp, RAFT);
  const Endpoint http = HttpEndpoint(cluster.Told(1));
  Fill(http);
  HttpPoster range(http, "/v3/kv/range", kAllKeys);
  range.Hear("kvs");
  HttpPoster watch(
      http, "/v3/watch",
      R"({"create_request":{"key":"AA==","range_end":"AA==","prev_kv":true}})");
  watch.Hear("created");
  ASSERT_TRUE(Succeeds(http, "/v3/kv/deleterange", kAllKeys));
  PassVirtualTime(25 * kSecond);
  EXPECT_TRUE(absl::StrContains(range.Hear(), "enp6"));
  EXPECT_TRUE(absl::StrContains(watch.Hear("enp6"), "enp6"));
}

TEST(JsonClientsTest, APausedReaderKeepsAResponseThatIsNotStreamed) {
  TestCluster cluster(1, kHttp, BRACHA);
  const Endpoint http = HttpEndpoint(cluster.Told(1));
  Fill(http);
  HttpPoster range(http, "/v3/kv/range",
                   R"({"key":"AA==","range_end":"AA==","serializable":true})");
  PassVirtualTime(25 * kSecond);
  EXPECT_TRUE(absl::StrContains(range.Hear(), "enp6"));
}

TEST(JsonClientsTest, PausedReadersYieldTheMemoryThatAnotherWaitsFor) {
  TestCluster cluster(1, absl::StrCat(kHttp, "memory_max: 67108864"), RAFT);
  const Endpoint http = HttpEndpoint(cluster.Told(1));
  Fill(http);
  std::list<HttpPoster> paused;
  while (paused.size() < 24)
    paused.emplace_back(http, "/v3/kv/range", kAllKeys);
  PassVirtualTime(kSecond);
  EXPECT_TRUE(absl::StrContains(
      HttpPoster(http, "/v3/kv/range", kAllKeys).Hear(), "enp6"));
  PassVirtualTime(2 * kSecond);
  EXPECT_FALSE(absl::StrContains(paused.front().Hear(), "enp6"));
}

TEST(JsonClientsTest, ANodeThatStopsAnswersTheCallsThatWaitForAQuorum) {
  TestCluster cluster(3, kHttp, RAFT);
  cluster.Kill(2);
  cluster.Kill(3);
  PassVirtualTime(3 * kSecond);
  HttpPoster grant(HttpEndpoint(cluster.Told(1)), "/v3/lease/grant", kLease);
  PassVirtualTime(kSecond);
  cluster->Signal(1, SIGTERM);
  EXPECT_THAT(grant.Hear(), StartsWith("HTTP/1.1 503"));
}

TEST(JsonClientsTest, CallsForALeaseWaitForAQuorumAndOthersAreRefusedAtOnce) {
  TestCluster cluster(3, kHttp, RAFT);
  const Endpoint http = HttpEndpoint(cluster.Told(1));
  ASSERT_TRUE(
      Eventually([&] { return Succeeds(http, "/v3/lease/grant", kLease); }));
  cluster.Kill(2);
  cluster.Kill(3);
  PassVirtualTime(3 * kSecond);
  const auto refused_after = [&](const std::string& path,
                                 const std::string& body,
                                 const std::string& headers = "") {
    const Time began = EventLoop::ReadClock();
    EXPECT_THAT(HttpPoster(http, path, body, headers).Hear(),
                AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("\"code\":14,")));
    return EventLoop::ReadClock() - began;
  };
  EXPECT_LT(refused_after("/v3/kv/put", R"({"key":"YQ=="})"), kSecond);
  for (const char* const path : {"/v3/lease/keepalive", "/v3/lease/grant"}) {
    EXPECT_GT(refused_after(path, kLease), 6 * kSecond);
    EXPECT_LT(refused_after(path, kLease, "Grpc-Timeout: 2S\r\n"), 3 * kSecond);
    EXPECT_LT(refused_after(path, kLease, "Grpc-Metadata-Hasleader: true\r\n"),
              kSecond);
  }
  HttpPoster renewal(http, "/v3/lease/keepalive", kLease);
  PassVirtualTime(kSecond);
  cluster.Start(2);
  EXPECT_THAT(renewal.Hear(), HasSubstr("\"TTL\":\"600\""));
}

}  // namespace
}  // namespace distdb
