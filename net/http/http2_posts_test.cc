// Many POSTs on one HTTP/2 connection.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/http/grpc_test_client.h"
#include "net/http/http2_session.h"
#include "net/http/http2_test_util.h"

namespace distdb::http2_test {
namespace {

class Http2PostsTest : public Http2ServerTest {
 protected:
  static constexpr size_t kBodyBytes = 140'000;

  Http2PostsTest() { grpc_->SetPartialBytesMax(0); }

  // These bodies never end, and together they exceed all limits.
  std::vector<int32_t> Flood(GrpcTestClient& client) {
    std::vector<int32_t> posts(1'000);
    for (int32_t& post : posts) {
      post = client.Request("POST", "/echo", std::string(kBodyBytes, 'x'),
                            {{"content-length", absl::StrCat(kMessageMax)}});
      client.KeepBack(post, kBodyBytes / 2);
    }
    return posts;
  }
  bool IsNarrowed(GrpcTestClient& client) {
    return Turn([&] {
      return client.Go() &&
             client.InitialWindow() == Http2Session::kNarrowWindowBytes;
    });
  }
};

INSTANTIATE_TEST_SUITE_P(Speeches, Http2PostsTest,
                         ::testing::Values(Speech::kClear, Speech::kTls));

TEST_P(Http2PostsTest, MultiplexedPostsOfAnySizeWaitAndAreNeverRefused) {
  for (const auto& [bytes, has_length] :
       {std::pair(140'000u, true), std::pair(140'000u, false),
        std::pair(60'000u, true), std::pair(60'000u, false)}) {
    const auto client = Connect();
    const std::string body(bytes, 'x');
    int32_t last = 0;
    for (int i = 0; i < 600; ++i) {
      last = client->Request(
          "POST", "/echo", body,
          {{"content-length", has_length ? absl::StrCat(bytes) : ""}});
    }
    for (int32_t post = 1; post <= last; post += 2) {
      ASSERT_EQ(StatusOf(*client, post), "201") << bytes << " " << has_length;
      ASSERT_TRUE(std::exchange(client->At(post).body, {}) == body);
      posts_.clear();
    }
    EXPECT_EQ(client->InitialWindow(), Http2Session::kNarrowWindowBytes);
  }
}

TEST_P(Http2PostsTest, FurtherBodiesStayAtTheClientAndHoldUpNoSmallOne) {
  const auto greedy = Connect();
  Flood(*greedy);
  ASSERT_TRUE(IsNarrowed(*greedy));
  const std::vector<int32_t> later = Flood(*greedy);
  EXPECT_EQ(StatusOf(*greedy, greedy->Request("POST", "/echo", "{}")), "201");
  for (const int32_t post : later) {
    ASSERT_GE(greedy->UnsentBytes(post),
              kBodyBytes - Http2Session::kNarrowWindowBytes);
  }
  const auto modest = Connect();
  EXPECT_EQ(StatusOf(*modest, modest->Request("POST", "/echo",
                                              std::string(60'000, 'x'))),
            "201");
  EXPECT_GT(modest->InitialWindow(), Http2Session::kNarrowWindowBytes);
}

TEST_P(Http2PostsTest, OtherStreamsOfANarrowedConnectionGoOn) {
  const auto client = Connect();
  const std::string message(60'000, 'x');
  const int32_t begun = client->Call("/a");
  client->Say(begun, message, /*is_last=*/true);
  client->KeepBack(begun, 40'000);
  Flood(*client);
  ASSERT_TRUE(IsNarrowed(*client));
  client->KeepBack(begun, 0);
  const int32_t later = client->Call("/a");
  for (int i = 0; i < 20'000; ++i) client->Say(later, "more", false);
  client->Say(later, message, /*is_last=*/true);
  for (const int32_t call : {begun, later}) {
    ASSERT_TRUE(Ends(*client, call));
    EXPECT_EQ(client->At(call).code, 0);
  }
  // Some clients read the refusal only after they have sent the whole body.
  EXPECT_EQ(StatusOf(*client, client->Request("POST", "/get",
                                              std::string(300'000, 'x'))),
            "405");
}

TEST_P(Http2PostsTest, AClientThatIgnoresItsNarrowWindowsIsRefused) {
  const auto client = Connect();
  client->IgnoreInitialWindow();
  const std::vector<int32_t> posts = Flood(*client);
  EXPECT_TRUE(Turn([&] {
    return client->Go() && std::ranges::any_of(posts, [&](int32_t post) {
             return absl::StrContains(client->At(post).body, "flow control");
           });
  }));
}

}  // namespace
}  // namespace distdb::http2_test
