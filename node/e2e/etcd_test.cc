// etcd's JSON API of real nodes, as a program with an HTTP client uses it.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/config/client_users.h"
#include "node/testing/http_client.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kHttp[] = "http_address: \"127.0.0.1:0\"";

std::string Key(const std::string& key) {
  return absl::StrCat("\"key\":\"", absl::Base64Escape(key), "\"");
}
std::string KeyValue(const std::string& key, const std::string& value) {
  return absl::StrCat("{", Key(key), ",\"value\":\"", absl::Base64Escape(value),
                      "\"}");
}

class EtcdTest : public ::testing::TestWithParam<ReplicationMode> {
 protected:
  std::string Post(int id, const std::string& path, const std::string& body) {
    return HttpPoster(HttpEndpoint(cluster_.Told(id)), path, body).Hear();
  }

  TestCluster cluster_{4, kHttp, GetParam()};
};

using AllModesTest = EtcdTest;

TEST_P(AllModesTest, WhatIsPutAtOneNodeIsReadAtAnother) {
  ASSERT_TRUE(Eventually([&] {
    return absl::StartsWith(Post(1, "/v3/kv/put", KeyValue("app/a", "1")),
                            "HTTP/1.1 200 ");
  }));
  const std::string all = absl::StrCat("{", Key("app/"), ",\"range_end\":\"",
                                       absl::Base64Escape("app0"), "\"}");
  const std::string local = "{\"serializable\":true," + all.substr(1);
  EXPECT_TRUE(Eventually([&] {
    return absl::StrContains(Post(2, "/v3/kv/range", local), "\"count\":\"1\"");
  }));
  EXPECT_THAT(Post(2, "/v3/kv/range", all),
              HasSubstr(GetParam() == BRACHA ? "no linearizable reads"
                                             : "\"count\":\"1\""));
  EXPECT_THAT(Post(2, "/v3/kv/deleterange", all),
              HasSubstr("\"deleted\":\"1\""));
  EXPECT_THAT(
      Post(2, "/v3/maintenance/snapshot", "{}"),
      HasSubstr(GetParam() == BRACHA ? "`distdb backup`" : "\"blob\":"));
  EXPECT_THAT(Post(2, "/v3/maintenance/downgrade", "{}"),
              StartsWith("HTTP/1.1 501 "));
  EXPECT_THAT(Post(2, "/v3/kv/put", std::string(5'000'000, ' ')),
              StartsWith("HTTP/1.1 413 "));

  for (const int id : {2, 3, 4}) cluster_.Kill(id);
  const std::string refused = Post(1, "/v3/kv/put", KeyValue("app/a", "1"));
  EXPECT_THAT(refused, StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(refused, HasSubstr("1 of 4 nodes up"));
}

INSTANTIATE_TEST_SUITE_P(Modes, AllModesTest,
                         ::testing::Values(BRACHA, RAFT, ORDERED));

using OneOrderTest = EtcdTest;

TEST_P(OneOrderTest, OneOfTwoCreatesAKeyAndAWatchHearsOfIt) {
  HttpPoster watch(HttpEndpoint(cluster_.Told(3)), "/v3/watch",
                   absl::StrCat("{\"create_request\":{", Key("lock"), "}}"));
  EXPECT_THAT(watch.Hear("}\n"), HasSubstr("\"created\":true"));
  const auto create = [&](int id) {
    return Post(id, "/v3/kv/txn",
                absl::StrCat("{\"compare\":[{", Key("lock"),
                             ",\"target\":\"CREATE\",\"create_revision\":0}],"
                             "\"success\":[{\"request_put\":",
                             KeyValue("lock", "mine"), "}]}"));
  };
  EXPECT_THAT(create(1), HasSubstr("\"succeeded\":true"));
  EXPECT_THAT(create(2), ::testing::Not(HasSubstr("succeeded")));
  EXPECT_THAT(watch.Hear("events"),
              HasSubstr(KeyValue("lock", "mine").substr(1, 12)));
  // It ends in order.
  cluster_.EndAll(SIGTERM);
  EXPECT_THAT(watch.Hear(), HasSubstr("shutting down"));
}

INSTANTIATE_TEST_SUITE_P(Modes, OneOrderTest, ::testing::Values(RAFT, ORDERED));

TEST(EtcdUsersTest, ARequestNeedsATokenWhereThereAreUsers) {
  const TempDir dir;
  const std::string cluster = dir.path() + "/cluster";
  const Finished init = RunDistdb({"init", "--nodes=1", "--base_port=0",
                                   "--http_base_port=0", "--dir=" + cluster});
  ASSERT_EQ(init.exit, (ChildExit{0, 0})) << init.err;
  const std::string config = cluster + "/node-1.textproto";
  std::ofstream(config, std::ios::app) << TextOf(MakeUser("app", "secret"));
  const Program node({DistdbPath(), "serve", "--config=" + config});
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(node.Err(), "monitoring on http://");
  })) << node.Err();
  const Endpoint http = HttpEndpoint(node.Err());

  const std::string put = KeyValue("a", "1");
  EXPECT_THAT(HttpPoster(http, "/v3/kv/put", put).Hear(),
              StartsWith("HTTP/1.1 401 "));
  const std::string signed_in =
      HttpPoster(http, "/v3/auth/authenticate",
                 "{\"name\":\"app\",\"password\":\"secret\"}")
          .Hear();
  const std::string word = "\"token\":\"";
  const size_t at = signed_in.find(word) + word.size();
  const std::string token = signed_in.substr(at, signed_in.find('"', at) - at);
  EXPECT_THAT(HttpPoster(http, "/v3/kv/put", put,
                         absl::StrCat("Authorization: ", token, "\r\n"))
                  .Hear(),
              StartsWith("HTTP/1.1 200 "));
}

}  // namespace
}  // namespace distdb
