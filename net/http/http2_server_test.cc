#include "net/http/http2_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/http/grpc_test_client.h"
#include "net/http/http2_session.h"
#include "net/http/http2_test_util.h"
#include "net/http/http_server.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"

namespace distdb::http2_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_P(Http2ServerTest, RefusesOnlyCallsWhoseDeadlinePassesInTheSocket) {
  const auto client = Connect();
  ASSERT_EQ(CodeOfACall(*client), 0);
  message_cost_ = 2 * kMillisecond;
  const std::string message =
      std::string("\0\0\0\x10\0", 5) + std::string(4096, 'x');
  std::vector<int32_t> calls;
  for (int i = 0; i < 600; ++i) {
    calls.push_back(
        client->Request("POST", "/a", message,
                        {{"content-type", "application/grpc"},
                         {"grpc-timeout", i % 2 == 0 ? "" : "50m"}}));
    client->Go();
  }
  int refused = 0;
  for (size_t i = 0; i < calls.size(); ++i) {
    ASSERT_TRUE(Ends(*client, calls[i]));
    if (client->At(calls[i]).code == 0) continue;
    ++refused;
    EXPECT_EQ(i % 2, 1u);
    EXPECT_THAT(client->At(calls[i]).why, HasSubstr("too many requests"));
  }
  EXPECT_GT(refused, 0);
  EXPECT_EQ(calls_.size() + refused, 1 + calls.size());
}

TEST_P(Http2ServerTest, AnswersCallsOfOneConnectionSideBySide) {
  const auto client = Connect();
  const int32_t small = client->Call("/a.B/C", "secret");
  const int32_t large = client->Call("/a.B/D");
  const std::string text(2'500'000, 'x');
  client->Say(large, text, /*is_last=*/true);
  client->Say(small, "", /*is_last=*/true);
  ASSERT_TRUE(Ends(*client, small));
  ASSERT_TRUE(Ends(*client, large));
  EXPECT_THAT(calls_, ElementsAre("/a.B/C secret", "/a.B/D "));
  EXPECT_THAT(client->At(small).messages, ElementsAre(""));
  EXPECT_EQ(client->At(small).code, 0);
  ASSERT_EQ(client->At(large).messages.size(), 1u);
  EXPECT_TRUE(client->At(large).messages[0] == text);
  EXPECT_TRUE(gone_.empty());
  EXPECT_TRUE(Turn([&] { return grpc_->IsIdle(); }));
}

TEST_P(Http2ServerTest, TellsWhyACallFails) {
  const auto client = Connect();
  const int32_t refused = client->Call("/refused");
  client->Say(refused, "", /*is_last=*/true);
  ASSERT_TRUE(Ends(*client, refused));
  EXPECT_EQ(client->At(refused).code, 5);
  EXPECT_EQ(client->At(refused).why, "no 100%25 \"caf%C3%A9\"%0A");
  const int32_t large = client->Call("/a.B/C");
  client->Say(large, std::string(kMessageMax + 1, 'x'), /*is_last=*/true);
  ASSERT_TRUE(Turn(
      [&] { return !client->Go() || client->At(large).code.has_value(); }));
  EXPECT_EQ(client->At(large).code, 8);
  EXPECT_THAT(client->At(large).why, HasSubstr("the limit is 3000000"));
}

TEST_P(Http2ServerTest, LargeMessagesWaitForEachOtherAndOnlyStalledOnesFail) {
  const auto client = Connect();
  std::vector<int32_t> calls;
  for (size_t i = 0; i < 2 * Http2Server::kMessagesMax + 2; ++i) {
    calls.push_back(client->Call("/a.B/C"));
    client->Say(calls.back(), std::string(kMessageMax, 'x'), /*is_last=*/true);
    if (i < Http2Server::kMessagesMax) client->KeepBack(calls.back(), 1);
  }
  const int32_t small = client->Call("/a.B/C");
  client->Say(small, "small", /*is_last=*/true);
  ASSERT_TRUE(Ends(*client, small));
  EXPECT_FALSE(client->At(calls.back()).is_over);
  for (size_t i = Http2Server::kMessagesMax; i < calls.size(); ++i) {
    ASSERT_TRUE(Ends(*client, calls[i]));
    EXPECT_EQ(client->At(calls[i]).code, 0);
  }
  EXPECT_FALSE(gone_.empty());
}

TEST_P(Http2ServerTest, AStreamGoesOnUntilTheClientLeaves) {
  auto client = Connect();
  const int32_t stream = client->Call("/a.B/C");
  for (size_t said = 1; said <= 3; ++said) {
    client->Say(stream, "more", /*is_last=*/false);
    ASSERT_TRUE(Turn([&] {
      return !client->Go() || client->At(stream).messages.size() == said;
    }));
  }
  client->Cancel(stream);
  ASSERT_TRUE(Turn([&] { return !client->Go() || !gone_.empty(); }));
  EXPECT_THAT(gone_, ElementsAre(last_));
  grpc_->Say(last_, "to nobody");
  const int32_t other = client->Call("/a.B/C");
  client->Say(other, "more", /*is_last=*/false);
  ASSERT_TRUE(Turn(
      [&] { return !client->Go() || !client->At(other).messages.empty(); }));
  client.reset();
  EXPECT_TRUE(Turn([&] { return gone_.size() == 2; }));
}

TEST_P(Http2ServerTest, OnlyAClientThatAsksWithoutReadingIsCutOff) {
  const auto client = Connect();
  const int32_t stream = client->Call("/a.B/C");
  client->Say(stream, "more", /*is_last=*/false);
  ASSERT_TRUE(Turn(
      [&] { return !client->Go() || !client->At(stream).messages.empty(); }));
  const auto burst = [&] {
    for (int i = 0; i < 40; ++i) grpc_->Say(last_, std::string(1'000'000, 'x'));
  };
  burst();
  ASSERT_TRUE(Turn([&] {
    return client->Go() && client->At(stream).messages.size() == 41;
  }));
  client->SetReads(false);
  burst();
  // These fit the stream's window, which the client does not see reopen.
  for (int i = 0; i <= Http2Server::kIgnoredMax; ++i)
    client->Say(stream, "more", /*is_last=*/false);
  EXPECT_TRUE(Turn([&] { return client->Go() && !gone_.empty(); }));
}

TEST_P(Http2ServerTest, PagesAreOnTheSamePort) {
  if (GetParam() == Speech::kTls) GTEST_SKIP() << "ALPN selects HTTP/2";
  PlainStream client(StartConnect({"127.0.0.1", port_}).value());
  std::string answer;
  // Letter by letter, as it begins like HTTP/2.
  for (const char letter :
       std::string("PROPFIND / HTTP/1.1\r\nHost: a\r\n\r\n")) {
    ASSERT_TRUE(Turn([&] {
      const auto wrote = client.Write(absl::string_view(&letter, 1));
      return wrote.ok() && wrote->bytes == 1;
    }));
    loop_->RunOnce(0);
  }
  EXPECT_TRUE(Turn([&] {
    char bytes[1000];
    const auto read = client.Read(bytes, sizeof(bytes));
    if (read.ok()) answer.append(bytes, read->bytes);
    return !answer.empty();
  }));
  EXPECT_THAT(answer, HasSubstr("HTTP/1.1 405"));
}

INSTANTIATE_TEST_SUITE_P(Speeches, Http2ServerTest,
                         ::testing::Values(Speech::kClear, Speech::kTls),
                         [](const auto& each) {
                           return each.param == Speech::kClear ? "Clear"
                                                               : "Tls";
                         });

TEST_P(Http2ServerTest, AnAnswerCountsUntilItIsSentResetOrAbandoned) {
  auto client = Connect();
  const auto stall = [&] {
    const int32_t call = client->Call("/a");
    client->Say(call, "more", /*is_last=*/true);
    EXPECT_TRUE(Turn(
        [&] { return !client->Go() || !client->At(call).messages.empty(); }));
    grpc_->Say(last_, std::string(1'000'000, 'x'));
    grpc_->Finish(last_, absl::OkStatus());
    grpc_->ResetStalled(SIZE_MAX, kPatience);
    EXPECT_GE(grpc_->unsent_bytes(), 1'000'000u);
    return call;
  };
  const int32_t reset = stall();
  grpc_->ResetStalled(SIZE_MAX, 0);
  EXPECT_EQ(grpc_->unsent_bytes(), 0u);
  ASSERT_TRUE(Ends(*client, reset));
  EXPECT_NE(client->At(reset).code, 0);

  const int32_t sent = stall();
  ASSERT_TRUE(Ends(*client, sent));
  EXPECT_EQ(client->At(sent).code, 0);
  EXPECT_EQ(grpc_->unsent_bytes(), 0u);

  stall();
  client.reset();
  EXPECT_TRUE(Turn([&] { return grpc_->unsent_bytes() == 0; }));
}

TEST_P(Http2ServerTest, PartsThatHaveLeftDoNotCountThoughTheCallStaysBehind) {
  constexpr size_t kBytes = 1'000'000;
  const auto client = Connect();
  const int32_t call = client->Call("/a");
  client->Say(call, "more", /*is_last=*/true);
  ASSERT_TRUE(Turn(
      [&] { return !client->Go() || !client->At(call).messages.empty(); }));
  for (int i = 0; i < 40; ++i)
    grpc_->SayPart(last_, std::string(kBytes, 'x'), /*bytes_after=*/0);
  ASSERT_TRUE(Turn(
      [&] { return !client->Go() || grpc_->Unread(last_) < 30 * kBytes; }));
  ASSERT_GT(grpc_->Unread(last_), 0u);
  EXPECT_GE(grpc_->unsent_bytes(), grpc_->Unread(last_));
  EXPECT_LE(grpc_->unsent_bytes(), grpc_->Unread(last_) + kBytes);
}

TEST_P(Http2ServerTest, AClientMayCancelAnyNumberOfCalls) {
  const auto client = Connect();
  for (size_t done = 100; done <= 3'000; done += 100) {
    std::vector<int32_t> calls;
    while (calls.size() < 100) calls.push_back(client->Call("/a"));
    ASSERT_TRUE(Turn([&] { return !client->Go() || calls_.size() == done; }));
    for (const int32_t call : calls) client->Cancel(call);
    ASSERT_TRUE(Turn([&] { return !client->Go() || gone_.size() == done; }));
    ASSERT_EQ(gone_.size(), done);
  }
  EXPECT_EQ(CodeOfACall(*client), 0);
}

TEST_P(Http2ServerTest, AClientThatCancelsCallsWithoutReadingIsCutOff) {
  if (GetParam() == Speech::kTls) GTEST_SKIP() << "it does not use the port";
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
  grpc_->Take({std::make_unique<PlainStream>(UniqueFd(ends[1]))});
  GrpcTestClient client(std::make_unique<PlainStream>(UniqueFd(ends[0])));
  EXPECT_EQ(StatusOf(client, client.Request("PUT", "/")), "405");
  client.SetReads(false);
  size_t sent = 0;
  for (; sent < 3 * Http2Session::kQueuedFramesMax && client.Go();
       sent += 100) {
    std::vector<int32_t> requests;
    while (requests.size() < 100)
      requests.push_back(client.Request("PUT", "/"));
    client.Go();
    for (const int32_t request : requests) client.Cancel(request);
    loop_->RunOnce(0);
  }
  EXPECT_GT(sent, Http2Session::kQueuedFramesMax);
  EXPECT_LT(sent, 3 * Http2Session::kQueuedFramesMax);
}

TEST_P(Http2ServerTest, APageHasItsOwnStatusAndTheHeadersOfHttp1) {
  const auto client = Connect();
  const int32_t page =
      client->Request("GET", "/a%20b?x&verbose&serializable=true");
  const int32_t head = client->Request("HEAD", "/page");
  const int32_t unready = client->Request(
      "GET", "/readyz", "", {{"content-type", "application/grpc"}});
  EXPECT_EQ(StatusOf(*client, page), "200");
  EXPECT_EQ(client->At(page).body, "/a b verbose serializable");
  EXPECT_EQ(client->At(page).headers["x-frame-options"], "SAMEORIGIN");
  EXPECT_EQ(client->At(page).headers["cache-control"], "no-store");
  EXPECT_EQ(StatusOf(*client, head), "200");
  EXPECT_EQ(client->At(head).headers["content-length"], "5");
  EXPECT_EQ(client->At(head).body, "");
  EXPECT_EQ(StatusOf(*client, unready), "503");
  EXPECT_EQ(StatusOf(*client, client->Request("OPTIONS", "/page")), "200");
  EXPECT_EQ(StatusOf(*client, client->Request("OPTIONS", "/readyz")), "503");
  EXPECT_TRUE(calls_.empty());
}

TEST_P(Http2ServerTest, AClientThatDoesNotReadIsMadeOnlyOnePage) {
  const auto client = Connect();
  client->SetReads(false);
  std::vector<int32_t> pages;
  while (pages.size() < 20) pages.push_back(client->Request("GET", "/large"));
  client->Call("/last");
  ASSERT_TRUE(Turn([&] { return !client->Go() || !calls_.empty(); }));
  EXPECT_EQ(CodeOfACall(*Connect()), 0);
  EXPECT_EQ(pages_, 1);
  client->SetReads(true);
  for (const int32_t page : pages) EXPECT_EQ(StatusOf(*client, page), "200");
}

TEST_P(Http2ServerTest, APostBringsAllThatItsPermissionChecksNeed) {
  const auto client = Connect();
  const std::string body(kMessageMax, 'x');
  const int32_t request =
      client->Request("POST", "/echo?a", body,
                      {{"origin", "o"},
                       {"content-type", "application/grpc-web"},
                       {"authorization", "a"},
                       {"grpc-metadata-hasleader", "true"},
                       {"grpc-timeout", "1S"}});
  EXPECT_EQ(StatusOf(*client, request), "201");
  EXPECT_TRUE(client->At(request).body == body);
  ASSERT_EQ(posts_.size(), 1u);
  const HttpPost& post = posts_[0];
  EXPECT_THAT((std::vector{post.host, post.origin, post.content_type,
                           post.authorization, post.has_leader, post.timeout,
                           post.address}),
              ElementsAre("127.0.0.1", "o", "application/grpc-web", "a", "true",
                          "1S", "127.0.0.1"));
  EXPECT_EQ(post.is_encrypted, GetParam() == Speech::kTls);
  EXPECT_THAT(ended_, ElementsAre(last_));
}

TEST_P(Http2ServerTest, ARequestThatIsNotServedGetsAnHttpError) {
  const auto client = Connect();
  const auto status = [&](const std::string& method, const std::string& path,
                          const std::string& body,
                          const std::string& length = "") {
    return StatusOf(*client, client->Request(method, path, body,
                                             {{"content-length", length}}));
  };
  EXPECT_EQ(status("POST", "/get", "{}"), "405");
  EXPECT_EQ(status("DELETE", "/echo", ""), "405");
  EXPECT_EQ(status("POST", "/echo", "{}", "1"), "400");
  EXPECT_EQ(status("POST", "/echo", "{}", "3"), "400");
  EXPECT_EQ(status("POST", "/echo", "{}", "1000000000"), "413");
  EXPECT_EQ(status("POST", "/echo", std::string(kMessageMax + 1, 'x')), "413");
  EXPECT_TRUE(posts_.empty());
}

TEST_P(Http2ServerTest, AStreamOfLinesGoesOnUntilEitherSideEndsIt) {
  const auto client = Connect();
  for (const size_t count : {1, 2}) {
    const int32_t watch = client->Request("POST", "/watch", "{}");
    ASSERT_TRUE(Turn([&] { return !client->Go() || posts_.size() == count; }));
    grpc_->Say(last_, "one\n");
    ASSERT_TRUE(Turn(
        [&] { return !client->Go() || client->At(watch).body == "one\n"; }));
    if (count == 1) {
      grpc_->Say(last_, "two\n");
      grpc_->End(last_);
      EXPECT_EQ(StatusOf(*client, watch), "200");
      EXPECT_EQ(client->At(watch).body, "one\ntwo\n");
    } else {
      client->Cancel(watch);
    }
    EXPECT_TRUE(Turn([&] { return client->Go() && ended_.size() == count; }));
  }
}

TEST_P(Http2ServerTest, AnAbortedStreamIsReset) {
  const auto client = Connect();
  const int32_t range = client->Request("POST", "/watch", "{}");
  ASSERT_TRUE(Turn([&] { return !client->Go() || posts_.size() == 1; }));
  grpc_->Say(last_, "{");
  grpc_->Abort(last_);
  EXPECT_TRUE(Turn([&] { return client->Go() && client->At(range).is_over; }));
  EXPECT_TRUE(Turn([&] { return client->Go() && ended_.size() == 1; }));
}

TEST_P(Http2ServerTest, WhatGoawayTellsTheClientToRepeatIsNotExecuted) {
  const auto client = Connect();
  EXPECT_EQ(CodeOfACall(*client), 0);
  client->Call("/late");
  const int32_t post = client->Request("POST", "/echo", "{}");
  ASSERT_TRUE(client->Go());
  grpc_->SayGoodbye();
  EXPECT_EQ(StatusOf(*client, post), "");
  EXPECT_EQ(calls_.size(), 1u);
  EXPECT_TRUE(posts_.empty());
}

TEST_P(Http2ServerTest, PagesAreServedWhileGrpcIsHeldBack) {
  grpc_->HoldGrpc();
  const auto client = Connect();
  const int32_t call = client->Call("/a");
  client->Say(call, std::string(200'000, 'x'), /*is_last=*/true);
  EXPECT_EQ(StatusOf(*client, client->Request("GET", "/livez")), "200");
  EXPECT_TRUE(calls_.empty());
  grpc_->ReleaseGrpc();
  ASSERT_TRUE(Ends(*client, call));
  EXPECT_EQ(client->At(call).code, 0);
}

TEST_P(Http2ServerTest, WatchesLeaveRoomForConnectionsAndBothForHealthChecks) {
  const auto http1 = [&](absl::string_view request) {
    UniqueFd socket = StartConnect({"127.0.0.1", port_}).value();
    EXPECT_TRUE(WriteSome(socket, request).ok());
    return socket;
  };
  const auto status_line = [&](const UniqueFd& socket) {
    std::string line(12, ' ');
    EXPECT_TRUE(Turn(
        [&] { return ReadSome(socket, line.data(), line.size())->bytes > 0; }));
    return line;
  };
  constexpr absl::string_view kWatch =
      "POST /watch HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
  std::vector<UniqueFd> watches;
  while (
      watches.size() <
      DescriptorBudget(budget_.total()).Available(DescriptorUse::kLongHttp)) {
    watches.push_back(http1(kWatch));
    ASSERT_TRUE(Turn([&] { return posts_.size() == watches.size(); }));
  }
  std::vector<std::unique_ptr<GrpcTestClient>> clients;
  while (clients.size() < budget_.ReserveOf(DescriptorUse::kHttp2))
    ASSERT_EQ(CodeOfACall(*clients.emplace_back(Connect())), 0);

  EXPECT_EQ(CodeOfACall(*Connect()), 14);
  EXPECT_EQ(status_line(http1(kWatch)), "HTTP/1.1 503");
  const auto watcher = Connect();
  EXPECT_EQ(StatusOf(*watcher, watcher->Request("POST", "/watch")), "503");
  EXPECT_EQ(status_line(http1("GET /livez HTTP/1.0\r\n\r\n")), "HTTP/1.1 200");
  const auto probe = Connect();
  EXPECT_EQ(StatusOf(*probe, probe->Request("GET", "/livez")), "200");
  const auto silent = Connect();
  EXPECT_TRUE(Turn([&] { return !silent->Go(); }));

  clients.pop_back();
  EXPECT_TRUE(Turn([&] { return CodeOfACall(*Connect()) == 0; }));
}

TEST_P(Http2ServerTest, ALargeResponseDelaysNoOtherOnItsConnection) {
  constexpr size_t kBytes = 8'000'000;
  const auto client = Connect();
  // As gRPC for Go does. Otherwise flow control alone would make the streams take turns.
  client->SetStreamWindow(kBytes);
  const int32_t large = client->Request("POST", "/range");
  ASSERT_TRUE(Turn([&] { return client->Go() && !posts_.empty(); }));
  grpc_->Say(last_, std::string(kBytes, 'x'));
  EXPECT_EQ(CodeOfACall(*client), 0);
  EXPECT_EQ(StatusOf(*client, client->Request("POST", "/echo", "{}")), "201");
  EXPECT_EQ(StatusOf(*client, client->Request("GET", "/livez")), "200");
  EXPECT_LT(client->At(large).body.size(), kBytes / 4);
}

TEST_P(Http2ServerTest, TheBacklogOfAPausedWatchCountsAndCanBeReset) {
  const auto client = Connect();
  client->SetStreamWindow(0);
  for (const bool is_grpc : {true, false}) {
    const GrpcId before = last_;
    const int32_t watch =
        is_grpc ? client->Call("/a") : client->Request("POST", "/watch");
    if (is_grpc) client->Say(watch, "more", /*is_last=*/false);
    ASSERT_TRUE(Turn([&] { return client->Go() && last_ != before; }));
    grpc_->Say(last_, std::string(200'000, 'x'));
    EXPECT_GE(grpc_->unsent_bytes(), 200'000u);
    grpc_->ResetStalled(SIZE_MAX, 0);
    EXPECT_EQ(grpc_->unsent_bytes(), 0u);
    EXPECT_TRUE(Ends(*client, watch));
  }
}

TEST_P(Http2ServerTest, APageThatIsNotReadDelaysNoOther) {
  const auto client = Connect();
  client->SetStreamWindow(0);
  client->Request("GET", "/metrics");
  EXPECT_EQ(StatusOf(*client, client->Request("HEAD", "/livez")), "200");
}

TEST_P(Http2ServerTest, HeadersMayBeAsLargeAsInHttp1) {
  const auto client = Connect();
  EXPECT_EQ(StatusOf(*client,
                     client->Request("GET", "/", "",
                                     {{"cookie", std::string(32'000, 'x')}})),
            "200");
}

TEST_P(Http2ServerTest, AClientThatExpectsContinueIsAskedForItsBody) {
  const auto client = Connect();
  const int32_t post =
      client->Request("POST", "/echo", "{}", {{"expect", "100-continue"}});
  client->KeepBack(post, 2);
  ASSERT_TRUE(Turn([&] {
    return client->Go() && client->At(post).headers[":status"] == "100";
  }));
  client->KeepBack(post, 0);
  EXPECT_EQ(StatusOf(*client, post), "201");
  const int32_t eager =
      client->Request("POST", "/echo", "{}", {{"expect", "100-continue"}});
  EXPECT_EQ(StatusOf(*client, eager), "201");
}

TEST_P(Http2ServerTest, AStartingNodeSendsItsSettingsOnlyIfHttp1WasOffered) {
  grpc_->HoldGrpc();
  const auto client = Connect();
  ASSERT_TRUE(client->Go());
  const auto later = Connect();
  ASSERT_EQ(StatusOf(*later, later->Request("GET", "/livez")), "200");
  ASSERT_TRUE(client->Go());
  EXPECT_EQ(client->HasSettings(), GetParam() == Speech::kTls);
}

TEST_P(Http2ServerTest, OnlyAConnectionThatAwaitsNothingLosesItsDescriptor) {
  const auto idle = Connect();
  const auto mute = Connect();
  const auto watcher = Connect();
  EXPECT_EQ(CodeOfACall(*idle), 0);
  mute->Call("/a");
  watcher->Request("POST", "/watch");
  ASSERT_TRUE(Turn([&] {
    return mute->Go() && watcher->Go() && calls_.size() == 2 && !posts_.empty();
  }));
  const size_t before = budget_.Available(DescriptorUse::kHttp2);
  grpc_->CloseStalled(/*count=*/3, kPatience);
  EXPECT_EQ(budget_.Available(DescriptorUse::kHttp2), before);
  grpc_->CloseStalled(/*count=*/1, 0);
  EXPECT_EQ(budget_.Available(DescriptorUse::kHttp2), before + 1);
  grpc_->CloseStalled(/*count=*/3, 0);
  EXPECT_EQ(budget_.Available(DescriptorUse::kHttp2), before + 2);
  EXPECT_EQ(CodeOfACall(*watcher), 0);
}

TEST_P(Http2ServerTest, StalledSmallUploadsYieldTheirMemoryToOthers) {
  constexpr size_t kBytes = 60'000;
  grpc_->SetPartialBytesMax(0);
  const auto stalled = Connect();
  for (size_t held = 0; held <= Http2Server::kMessagesMax * kMessageMax;
       held += kBytes) {
    const int32_t call = stalled->Call("/a");
    stalled->Say(call, std::string(kBytes, 'x'), /*is_last=*/true);
    stalled->KeepBack(call, 1);
  }
  ASSERT_TRUE(Turn([&] { return stalled->Go() && !gone_.empty(); }));
  const auto client = Connect();
  const std::string body(kBytes, 'x');
  EXPECT_TRUE(Turn([&] {
    // One alone may fit into what the stalled calls have left.
    const int32_t calls[] = {client->Call("/a"), client->Call("/a"),
                             client->Call("/a")};
    for (const int32_t call : calls) client->Say(call, body, /*is_last=*/true);
    bool are_served = true;
    for (const int32_t call : calls)
      are_served &= Ends(*client, call) && client->At(call).code == 0;
    return stalled->Go() && are_served && stalled->At(1).code.has_value();
  }));
}

TEST_P(Http2ServerTest,
       AnUploadThatWaitsForItsTurnOnABusyConnectionHasNotStalled) {
  const auto busy = Connect();
  const auto stalled = Connect();
  const auto begin = [](GrpcTestClient& client) {
    const int32_t call = client.Call("/a");
    client.Say(call, std::string(kMessageMax, 'x'), /*is_last=*/true);
    client.KeepBack(call, kMessageMax - 100);
    return call;
  };
  const int32_t patient = begin(*busy);
  const int32_t moving = begin(*busy);
  ASSERT_EQ(CodeOfACall(*busy), 0);
  for (size_t i = 0; i < Http2Server::kMessagesMax; ++i) begin(*stalled);
  ASSERT_TRUE(Turn([&, start = loop_->now()] {
    // 40 kB a second, which lasts for longer than kPatience.
    const auto sent =
        static_cast<size_t>((loop_->now() - start) / kMillisecond * 40);
    busy->KeepBack(moving, kMessageMax - 100 - sent);
    return busy->Go() && stalled->Go() && !gone_.empty();
  }));
  busy->KeepBack(patient, 0);
  ASSERT_TRUE(Ends(*busy, patient));
  EXPECT_EQ(busy->At(patient).code, 0);
}

TEST_P(Http2ServerTest, NoMoreStalledCallsAreResetThanTheMemoryRequires) {
  const auto client = Connect();
  client->SetStreamWindow(0);
  for (size_t i = 0; i < 3; ++i) {
    client->Request("POST", "/range");
    ASSERT_TRUE(Turn([&] { return client->Go() && posts_.size() > i; }));
    grpc_->Say(last_, std::string(200'000, 'x'));
  }
  grpc_->ResetStalled(300'000, 0);
  EXPECT_EQ(ended_.size(), 2u);
}

TEST(GrpcTimeoutTest, ReadsEachUnitAndNeverOverflows) {
  EXPECT_EQ(ParseGrpcTimeout("4999873u"), 4'999'873 * kMicrosecond);
  EXPECT_EQ(ParseGrpcTimeout("2M"), 120 * kSecond);
  EXPECT_EQ(ParseGrpcTimeout("99999999H"), 86'400 * kSecond);
  for (const char* bad : {"", "S", "5", "-1S", "1.5S"})
    EXPECT_EQ(ParseGrpcTimeout(bad), 0) << bad;
}

}  // namespace
}  // namespace distdb::http2_test
