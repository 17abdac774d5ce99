// Authentication and permissions in etcd's API, across the nodes of a cluster.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <list>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/api/users.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kOk[] = "HTTP/1.1 200";

// The users a and b may each read and write the keys that begin with their name.
class EtcdUsersTest : public ::testing::TestWithParam<ReplicationMode> {
 protected:
  void SetUp() override {
    cluster_.EndAll(SIGTERM);
    for (int id = 1; id <= 4; ++id) {
      for (const char* name : {"a", "b"}) {
        std::ofstream(cluster_.NodeDir(id) + ".textproto", std::ios::app)
            << "\nusers { name: '" << name << "' keys: '" << name
            << "*' password: '" << HashPassword("secret", "0123456789abcdef")
            << "' }\n";
      }
      nodes_.emplace_back(std::vector<std::string>{DistdbPath(), "serve",
                                                   cluster_.ConfigFlag(id)});
    }
    for (const Program& node : nodes_) {
      ASSERT_TRUE(Eventually([&] {
        return absl::StrContains(node.Err(), "serving clients on ") &&
               HttpGet(HttpEndpoint(node.Err()), "/readyz").starts_with(kOk);
      })) << node.Err();
      endpoints_.push_back(HttpEndpoint(node.Err()));
    }
  }

  // Sends the request again while the node says that nothing was done.
  std::string Post(int node, const std::string& token,
                   const std::string& method, const std::string& body) {
    std::string answer;
    EXPECT_TRUE(Eventually([&] {
      answer = HttpPoster(endpoints_[node - 1], "/v3/" + method, body,
                          "Authorization: " + token + "\r\n")
                   .Hear();
      return !answer.starts_with("HTTP/1.1 503");
    }));
    return answer;
  }

  std::string TokenOf(const std::string& name) {
    const std::string answer =
        Post(1, "", "auth/authenticate",
             R"({"password":"secret","name":")" + name + "\"}");
    const size_t at = answer.find("\"token\":\"") + 9;
    return answer.substr(at, answer.find('"', at) - at);
  }

 private:
  TestCluster cluster_{4, "http_address: \"127.0.0.1:0\"", GetParam()};
  std::list<Program> nodes_;
  std::vector<Endpoint> endpoints_;
};
INSTANTIATE_TEST_SUITE_P(Modes, EtcdUsersTest,
                         ::testing::Values(RAFT, ORDERED));

TEST_P(EtcdUsersTest, ATokenOfOneNodeIsValidAtAll) {
  const std::string token = TokenOf("a");
  for (int node = 1; node <= 4; ++node) {
    EXPECT_THAT(Post(node, token, "kv/range", R"({"key":"YQ=="})"),
                StartsWith(kOk));
    EXPECT_THAT(Post(node, token, "kv/range", R"({"key":"Yg=="})"),
                StartsWith("HTTP/1.1 403"));
  }
  EXPECT_THAT(Post(1, "", "auth/authenticate", R"({"name":"a"})"),
              HasSubstr("\"etcdserver: authentication failed, invalid user ID "
                        "or password\",\"code\":3"));
}

TEST_P(EtcdUsersTest, ALeaseIsForThoseWhoMayWriteAllItsKeys) {
  const std::string a = TokenOf("a");
  const std::string b = TokenOf("b");
  ASSERT_THAT(Post(1, a, "lease/grant", R"({"ID":7,"TTL":600})"),
              StartsWith(kOk));
  ASSERT_THAT(Post(1, a, "kv/put", R"({"key":"YQ==","lease":7})"),
              StartsWith(kOk));
  const auto denied = HasSubstr("etcdserver: permission denied");
  const std::string put = R"({"key":"Yg==","lease":7})";
  const std::string txn = R"({"failure":[{"request_put":)" + put + "}]}";
  EXPECT_THAT(Post(2, b, "lease/revoke", R"({"ID":7})"), denied);
  EXPECT_THAT(Post(2, b, "kv/put", put), denied);
  EXPECT_THAT(Post(3, b, "kv/txn", txn), denied);
  EXPECT_THAT(
      Post(3, b, "kv/txn", R"({"success":[{"request_txn":)" + txn + "}]}"),
      denied);
  EXPECT_THAT(Post(4, a, "lease/revoke", R"({"ID":7})"), StartsWith(kOk));
}

}  // namespace
}  // namespace distdb
