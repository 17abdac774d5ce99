#include "node/command/database_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "net/socket.h"
#include "node/command/catch_up.h"
#include "node/command/fake_node_test_util.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

DatabaseClient ConnectTo(std::vector<Endpoint> nodes) {
  return *DatabaseClient::Connect({.nodes = std::move(nodes)});
}

constexpr char kValue[] = "$1\r\nv\r\n";

TEST(DatabaseClientTest, ANodeThatIsDownIsPassedOver) {
  const FakeNode good(kValue);
  const Endpoint nobody{"127.0.0.1", *LocalPort(*Listen({"127.0.0.1", 0}))};
  const Endpoint unknown{"no-such-host.invalid", 1};
  DatabaseClient client = ConnectTo({nobody, unknown, good.endpoint()});
  EXPECT_EQ(*client.Put("k", "v"), "v");
  const absl::Status none =
      DatabaseClient::Connect({.nodes = {nobody, nobody}}).status();
  EXPECT_EQ(none.code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(none.message()), HasSubstr("none of 2 nodes"));
}

TEST(CatchUpTest,
     PeersThatWereHeardOnceConfirmTheDataHoweverSlowLaterRepliesAre) {
  for (const int quick_replies : {0, 1, 2, 3}) {
    int replies = 0;
    const FakeNode node([&](absl::string_view request) {
      std::string text = "mode: bracha\n";
      if (absl::StrContains(request, "NODES")) {
        const int silent_ms = replies++ < quick_replies ? 0 : 60'000;
        text = "1 a up delivered=1 (asked)\n";
        for (int id = 2; id <= 4; ++id)
          absl::StrAppend(&text, id, " a up silent=", silent_ms,
                          "ms delivered=1\n");
      }
      return absl::StrCat("$", text.size(), "\r\n", text, "\r\n");
    });
    DatabaseClient client = ConnectTo({node.endpoint()});
    EXPECT_EQ(CatchUp(client).empty(), quick_replies > 0) << quick_replies;
  }
}

TEST(DatabaseClientTest, AReadGoesOnToTheNextNodeWhateverHappens) {
  const FakeNode good(kValue);
  for (const char* answer :
       {"", "-TIMEOUT late\r\n", "-TRYAGAIN 1 of 3 nodes up\r\n",
        "-UNAVAILABLE shutting down\r\n", "-LOADING 3%\r\n"}) {
    const FakeNode bad(answer);
    DatabaseClient client = ConnectTo({bad.endpoint(), good.endpoint()});
    const absl::StatusOr<absl::optional<std::string>> value =
        client.Get("k", {});
    ASSERT_TRUE(value.ok()) << answer << value.status();
    EXPECT_EQ(*value, "v");
  }
}

TEST(DatabaseClientTest, AWriteGoesOnOnlyIfNothingWasDone) {
  const FakeNode good(kValue);
  for (const char* answer :
       {"-TRYAGAIN 1 of 3 nodes up\r\n", "-UNAVAILABLE shutting down\r\n"}) {
    const FakeNode bad(answer);
    DatabaseClient client = ConnectTo({bad.endpoint(), good.endpoint()});
    const absl::StatusOr<std::string> token = client.Put("k", "v");
    EXPECT_TRUE(token.ok()) << answer << token.status();
  }
  for (const char* answer : {"", "-TIMEOUT late\r\n"}) {
    const FakeNode bad(answer);
    DatabaseClient client = ConnectTo({bad.endpoint(), good.endpoint()});
    const absl::Status put = client.Put("k", "v").status();
    EXPECT_THAT(
        std::string(put.message()),
        HasSubstr(
            "may have been applied, so it was not retried on another node"));
    EXPECT_FALSE(client.Delete("k").ok());
  }
}

TEST(DatabaseClientTest, AReplyLargerThanAnyNodeSendsIsRefused) {
  const FakeNode bad("$200000000\r\n" + std::string(size_t{65} << 20, 'v'));
  DatabaseClient client = ConnectTo({bad.endpoint()});
  EXPECT_THAT(std::string(client.Status().status().message()),
              HasSubstr("sent a reply of more than"));
}

TEST(DatabaseClientTest, WhatIsWrongIsAskedOnce) {
  const FakeNode bad("-ERR syntax error\r\n");
  const FakeNode good(kValue);
  DatabaseClient client = ConnectTo({bad.endpoint(), good.endpoint()});
  EXPECT_EQ(client.Get("k", {}).status().message(), "ERR syntax error");
}

}  // namespace
}  // namespace distdb
