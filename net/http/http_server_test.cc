#include "net/http/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <cstddef>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/http/door.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr Duration kPatience = 60 * kSecond;
constexpr size_t kBodyMax = 1000;

enum class Speech { kClear, kTls };

class HttpServerTest : public ::testing::TestWithParam<Speech>,
                       protected HttpPosts {
 protected:
  HttpServerTest() : loop_(EventLoop::Create().value()) {
    const PrivateKey key = PrivateKey::Generate().value();
    const std::string trusted = testing::TempDir() + "/http_ca.pem";
    std::ofstream(trusted) << CertificateOf(key, {"127.0.0.1"});
    trusts_ = Trust(trusted).value();
    UniqueFd listener = Listen({"127.0.0.1", 0}).value();
    port_ = LocalPort(listener).value();
    server_ = HttpServer::Create(
                  std::move(listener), loop_.get(), &budget_,
                  [](const HttpRequest& request) {
                    return HttpAnswer{.body = "got " + request.path + "\n"};
                  },
                  this, ServeWith(key, {"127.0.0.1"}).value())
                  .value();
  }

  bool Takes(absl::string_view path) const override { return path != "/get"; }
  bool IsLong(absl::string_view path) const override {
    return path == "/watch";
  }
  size_t BodyBytesMax() const override { return kBodyMax; }
  HttpAnswer Refusal(int code, std::string why) const override {
    return {.code = code, .body = std::move(why)};
  }
  void OnPost(HttpId id, HttpPost post) override {
    posts_.emplace_back(id, std::move(post));
  }
  void OnHangUp(HttpId id) override { hung_up_.push_back(id); }
  void OnEnd(HttpId id) override { ended_.push_back(id); }

  // Turns of the loop until it holds.
  template <typename Holds>
  bool Turn(Holds holds) {
    const Time end = EventLoop::ReadClock() + kPatience;
    while (!holds()) {
      if (EventLoop::ReadClock() > end) return false;
      loop_->RunOnce(10 * kMillisecond);
      if (server_ != nullptr) server_->Flush();
    }
    return true;
  }

  std::unique_ptr<Stream> Connect(Speech speech) {
    UniqueFd socket = StartConnect({"127.0.0.1", port_}).value();
    if (speech == Speech::kClear) {
      return std::make_unique<PlainStream>(std::move(socket));
    }
    auto stream =
        NewClientStream(std::move(socket), trusts_, "127.0.0.1").value();
    EXPECT_TRUE(Turn([&] { return stream->Establish().value_or(false); }));
    return stream;
  }

  std::unique_ptr<Stream> Say(const std::string& request) {
    return Say(request, GetParam());
  }
  std::unique_ptr<Stream> Say(const std::string& request, Speech speech) {
    std::unique_ptr<Stream> client = Connect(speech);
    size_t sent = 0;
    EXPECT_TRUE(Turn([&] {
      const absl::StatusOr<Transfer> wrote =
          client->Write(absl::string_view(request).substr(sent));
      if (wrote.ok()) sent += wrote->bytes;
      return sent == request.size();
    }));
    return client;
  }
  static std::string Post(const std::string& path, const std::string& body) {
    return absl::StrCat("POST ", path, " HTTP/1.1\r\nHost: a\r\nOrigin: b\r\n",
                        "Content-Length: ", body.size(), "\r\n\r\n", body);
  }

  // Posts ranges until no further connection would be accepted.
  void FillPort(std::vector<std::unique_ptr<Stream>>& clients) {
    while (budget_.Available(DescriptorUse::kShortHttp) >=
           HttpDoor::kTlsDescriptors) {
      clients.push_back(Say(Post("/range", "")));
      ASSERT_TRUE(Turn([&] { return posts_.size() == clients.size(); }));
    }
  }

  // What comes until it has `end`; or all, until the server hangs up.
  std::string Hear(const std::unique_ptr<Stream>& client,
                   const std::string& end = "") {
    std::string heard;
    EXPECT_TRUE(Turn([&] {
      char bytes[16 * 1024];
      const absl::StatusOr<Transfer> got = client->Read(bytes, sizeof(bytes));
      if (!got.ok() || got->closed) return true;
      heard.append(bytes, got->bytes);
      return !end.empty() && absl::StrContains(heard, end);
    })) << heard;
    return heard;
  }

  // How many connections fit.
  size_t Places(DescriptorUse use) const {
    return DescriptorBudget(budget_.total()).Available(use) /
           (GetParam() == Speech::kTls ? HttpDoor::kTlsDescriptors : 1);
  }

  std::unique_ptr<EventLoop> loop_;
  DescriptorBudget budget_{256};
  ClientTls trusts_;
  uint16_t port_ = 0;
  std::unique_ptr<HttpServer> server_;
  std::vector<std::pair<HttpId, HttpPost>> posts_;
  std::vector<HttpId> hung_up_;
  std::vector<HttpId> ended_;
};

TEST_P(HttpServerTest, AGetIsAnsweredAtOnce) {
  const std::unique_ptr<Stream> client =
      Say("GET /path HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_THAT(Hear(client, "/path\n"), StartsWith("HTTP/1.1 200 OK\r\n"));
}

TEST_P(HttpServerTest, OptionsGetsThePageAndPermitsNoOtherOrigin) {
  const std::string answer = Hear(Say("OPTIONS /health HTTP/1.0\r\n\r\n"));
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, EndsWith("got /health\n"));
  EXPECT_THAT(answer, ::testing::Not(HasSubstr("Access-Control")));
}

TEST_P(HttpServerTest, NoOtherSiteMayShowAnAnswerInAFrame) {
  const std::unique_ptr<Stream> client =
      Say("GET /path HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_THAT(Hear(client, "/path\n"),
              HasSubstr("\r\nX-Frame-Options: SAMEORIGIN\r\n"));
}

TEST_P(HttpServerTest, APostIsAnsweredLaterAndTheConnectionGoesOn) {
  const std::unique_ptr<Stream> client = Say(Post("/a", "one"));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  EXPECT_EQ(posts_[0].second.path, "/a");
  EXPECT_EQ(posts_[0].second.body, "one");
  EXPECT_EQ(posts_[0].second.origin, "b");
  EXPECT_EQ(posts_[0].second.address, "127.0.0.1");
  EXPECT_EQ(posts_[0].second.is_encrypted, GetParam() == Speech::kTls);
  // Others are served meanwhile.
  Hear(Say("GET /path HTTP/1.1\r\nHost: a\r\n\r\n"), "/path\n");
  server_->Answer(posts_[0].first, {.code = 201, .body = "answer"});
  EXPECT_THAT(Hear(client, "answer"), StartsWith("HTTP/1.1 201 "));
  ASSERT_TRUE(Turn([&] { return ended_.size() == 1; }));

  ASSERT_TRUE(client->Write(Post("/b", "two")).ok());
  ASSERT_TRUE(Turn([&] { return posts_.size() == 2; }));
  server_->Answer(posts_[1].first, {.body = "again"});
  EXPECT_THAT(Hear(client, "again"), StartsWith("HTTP/1.1 200 "));
}

TEST_P(HttpServerTest, ALargeBodyIsRefusedBeforeItComes) {
  const std::unique_ptr<Stream> client =
      Say("POST /a HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000000\r\n\r\n{");
  EXPECT_THAT(Hear(client, "bytes"), StartsWith("HTTP/1.1 413 "));
  EXPECT_TRUE(posts_.empty());
}

TEST_P(HttpServerTest, ALargeBodyOfUnknownLengthIsRefusedToo) {
  const std::string piece(600, 'x');
  const std::unique_ptr<Stream> client =
      Say(absl::StrCat("POST /a HTTP/1.1\r\nHost: a\r\n",
                       "Transfer-Encoding: chunked\r\n\r\n258\r\n", piece,
                       "\r\n258\r\n", piece, "\r\n0\r\n\r\n"));
  EXPECT_THAT(Hear(client, "bytes"), StartsWith("HTTP/1.1 413 "));
  EXPECT_TRUE(posts_.empty());
}

TEST_P(HttpServerTest, WhereNothingIsPostedThatIsSaid) {
  EXPECT_THAT(Hear(Say(Post("/get", "")), "here"), StartsWith("HTTP/1.1 405 "));
}

TEST_P(HttpServerTest, AStreamHasAChunkForEachLineUntilItEnds) {
  const std::unique_ptr<Stream> client = Say(Post("/a", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  const HttpId id = posts_[0].first;
  server_->Say(id, "one\n");
  EXPECT_THAT(Hear(client, "one\n\r\n"), HasSubstr("\r\n\r\n4\r\none\n\r\n"));
  const std::string large(100'000, 'x');
  server_->Say(id, large + "\n");
  EXPECT_THAT(Hear(client, "x\n\r\n"), StartsWith("186a1\r\nxxx"));
  server_->End(id);
  EXPECT_EQ(Hear(client, "0\r\n\r\n"), "0\r\n\r\n");
  EXPECT_TRUE(Turn([&] { return ended_.size() == 1; }));
}

TEST_P(HttpServerTest, OnlyALargeBacklogOfAWatchCountsAsUnsent) {
  const std::unique_ptr<Stream> client = Say(Post("/watch", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  server_->Say(posts_[0].first, std::string(kLongBacklogBytes / 2, 'x'));
  EXPECT_EQ(server_->UnsentBytes(), 0u);
  server_->Say(posts_[0].first, std::string(kLongBacklogBytes, 'x'));
  EXPECT_GT(server_->UnsentBytes(), kLongBacklogBytes);
}

TEST_P(HttpServerTest, OnlyAStalledStreamLosesItsMemoryOrItsDescriptors) {
  const std::unique_ptr<Stream> quiet = Say(Post("/watch", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  server_->Say(posts_[0].first, "one\n");
  Hear(quiet, "one\n\r\n");
  for (const bool lacks_memory : {true, false}) {
    posts_.clear();
    ended_.clear();
    const std::unique_ptr<Stream> paused = Say(Post("/watch", ""));
    ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
    server_->Say(posts_[0].first, std::string(512 * kLongBacklogBytes, 'x'));
    Hear(paused, "xxx");
    server_->ResetStalled(SIZE_MAX, kPatience);
    server_->CloseStalled(DescriptorUse::kLongHttp, /*count=*/2, kPatience);
    server_->CloseStalled(DescriptorUse::kShortHttp, /*count=*/2, 0);
    server_->Flush();
    EXPECT_GT(server_->UnsentBytes(), 0u);
    if (lacks_memory) {
      server_->ResetStalled(SIZE_MAX, 0);
    } else {
      server_->CloseStalled(DescriptorUse::kLongHttp, /*count=*/2, 0);
    }
    ASSERT_TRUE(Turn([&] { return server_->UnsentBytes() == 0; }));
    EXPECT_THAT(ended_, ::testing::ElementsAre(posts_[0].first));
  }
}

TEST_P(HttpServerTest, AConnectionThatEndsReturnsAllItsDescriptors) {
  for (const char* const path : {"/a", "/watch"}) {
    posts_.clear();
    const std::unique_ptr<Stream> client = Say(Post(path, ""));
    ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
    server_->Say(posts_[0].first, "one\n");
  }
  for (const DescriptorUse use :
       {DescriptorUse::kShortHttp, DescriptorUse::kLongHttp})
    EXPECT_TRUE(Turn([&] {
      return budget_.Available(use) ==
             DescriptorBudget(budget_.total()).Available(use);
    }));
}

TEST_P(HttpServerTest, AnAbortedStreamLacksItsLastChunk) {
  const std::unique_ptr<Stream> client = Say(Post("/a", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  server_->Say(posts_[0].first, "{");
  Hear(client, "{\r\n");
  server_->Abort(posts_[0].first);
  EXPECT_EQ(Hear(client), "");
  EXPECT_TRUE(Turn([&] { return ended_.size() == 1; }));
}

TEST_P(HttpServerTest, AStreamToAnOldProxyHasNoChunksAndIsNotBuffered) {
  const std::unique_ptr<Stream> client =
      Say("POST /a HTTP/1.0\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  server_->Say(posts_[0].first, "one\n");
  server_->Say(posts_[0].first, "two\n");
  server_->End(posts_[0].first);
  EXPECT_THAT(Hear(client), ::testing::AllOf(HasSubstr("X-Accel-Buffering: no"),
                                             HasSubstr("\r\n\r\none\ntwo\n")));
}

TEST_P(HttpServerTest, AStreamEndsWhenItsClientHasGone) {
  {
    const std::unique_ptr<Stream> client = Say(Post("/a", ""));
    ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
    server_->Say(posts_[0].first, "one\n");
    Hear(client, "one\n");
  }
  EXPECT_TRUE(Turn([&] { return ended_.size() == 1; }));
  server_->Say(posts_[0].first, "nobody hears it\n");
}

TEST_P(HttpServerTest, AStreamEndsWhenItsConnectionBreaksAfterMoreHadCome) {
  {
    const std::unique_ptr<Stream> client = Say(Post("/a", ""));
    ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
    server_->Say(posts_[0].first, "one\n");
    Hear(client, "one\n");
    ASSERT_TRUE(client->Write("\r\n").ok());
    for (int i = 0; i < 10; ++i) loop_->RunOnce(0);
    const linger breaks{.l_onoff = 1, .l_linger = 0};
    setsockopt(client->socket().get(), SOL_SOCKET, SO_LINGER, &breaks,
               sizeof(breaks));
  }
  EXPECT_TRUE(Turn([&] { return ended_.size() == 1; }));
}

TEST_P(HttpServerTest, AStreamNeedsNoFurtherDescriptor) {
  const std::unique_ptr<Stream> client = Say(Post("/a", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{0, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  server_->Say(posts_[0].first, "one\n");
  EXPECT_THAT(Hear(client, "one\n"), HasSubstr("one\n"));
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST_P(HttpServerTest, AServerEndsWhileClientsWait) {
  const std::unique_ptr<Stream> waits = Say(Post("/a", ""));
  const std::unique_ptr<Stream> listens = Say(Post("/b", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 2; }));
  server_->Say(posts_[1].first, "one\n");
  Hear(listens, "one\n");
  server_.reset();
}

TEST_P(HttpServerTest, WhatWasSaidHasLeftOnceItIsIdle) {
  const std::unique_ptr<Stream> waits = Say(Post("/a", ""));
  const std::unique_ptr<Stream> listens = Say(Post("/b", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 2; }));
  server_->Say(posts_[1].first, "one\n");
  EXPECT_TRUE(Turn([&] { return server_->IsIdle(); })) << "others are to speak";
  server_->Answer(posts_[0].first, {.body = std::string(100'000, 'x') + "end"});
  server_->Say(posts_[1].first, "two\n");
  server_->End(posts_[1].first);
  EXPECT_FALSE(server_->IsIdle());
  EXPECT_TRUE(Turn([&] { return server_->IsIdle(); }));
  server_.reset();
  EXPECT_THAT(Hear(waits, "end"), EndsWith("xend"));
  EXPECT_THAT(Hear(listens, "0\r\n\r\n"), EndsWith("two\n\r\n0\r\n\r\n"));
}

TEST_P(HttpServerTest, AnAnswerOfAnySizeComesWholeToWhoReadsLate) {
  const std::unique_ptr<Stream> client = Say(Post("/a", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  const std::string large(2'000'000, 'x');
  server_->Answer(posts_[0].first, {.body = large + "end"});
  for (int i = 0; i < 100; ++i) loop_->RunOnce(0);
  const std::string heard = Hear(client, "end");
  EXPECT_EQ(heard.size() - heard.find("\r\n\r\n"), 4 + large.size() + 3);
}

TEST_P(HttpServerTest, WhoSaysThatNothingFollowsIsStillAnswered) {
  const std::unique_ptr<Stream> client =
      Say("GET /path HTTP/1.0\r\nHost: a\r\n\r\n");
  shutdown(client->socket().get(), SHUT_WR);
  EXPECT_THAT(Hear(client), HasSubstr("got /path\n"));
}

TEST_P(HttpServerTest, KeptConnectionsAndWatchesLeaveRoomForAHealthCheck) {
  std::vector<std::unique_ptr<Stream>> clients;
  const size_t places = Places(DescriptorUse::kShortHttp);
  while (clients.size() < Places(DescriptorUse::kLongHttp)) {
    clients.push_back(Say(Post("/watch", "{}")));
    ASSERT_TRUE(Turn([&] { return posts_.size() == clients.size(); }));
  }
  EXPECT_THAT(Hear(Say(Post("/watch", "{}"))), StartsWith("HTTP/1.1 503"));
  std::string last;
  while (clients.size() < places + 10) {
    clients.push_back(Say("GET /livez HTTP/1.1\r\nHost: a\r\n\r\n"));
    last = Hear(clients.back(), "/livez\n");
  }
  EXPECT_THAT(last, HasSubstr("Connection: close"));

  server_->Answer(posts_[0].first, {.body = "done"});
  ASSERT_TRUE(Turn([&] { return !ended_.empty(); }));
  const std::unique_ptr<Stream> next = Say(Post("/watch", "next"));
  EXPECT_TRUE(Turn([&] { return posts_.back().second.body == "next"; }));
}

TEST_P(HttpServerTest, LargeResponsesAreServedUpToTheLastDescriptor) {
  const size_t places = Places(DescriptorUse::kShortHttp);
  // A new connection needs room for TLS.
  const size_t readers = GetParam() == Speech::kTls ? places : places - 2;
  std::vector<std::unique_ptr<Stream>> clients;
  while (clients.size() < readers) {
    clients.push_back(Say(Post("/range", "{}")));
    ASSERT_TRUE(Turn([&] { return posts_.size() == clients.size(); }));
  }
  ASSERT_LT(budget_.Available(DescriptorUse::kShortHttp),
            HttpDoor::kTlsDescriptors);
  const std::string large = std::string(16 * kLongBacklogBytes, 'x') + "end";
  for (const auto& [id, post] : posts_) {
    id % 2 == 0 ? server_->Say(id, large)
                : server_->Answer(id, {.body = large});
  }
  for (const std::unique_ptr<Stream>& client : clients)
    ASSERT_THAT(Hear(client, "\r\n"), StartsWith("HTTP/1.1 200"));

  const std::unique_ptr<Stream> queued =
      Say("GET /livez HTTP/1.1\r\nHost: a\r\n\r\n", Speech::kClear);
  server_->End(posts_.back().first);
  Hear(clients.back(), "xend");
  EXPECT_THAT(Hear(queued, "/livez\n"), StartsWith("HTTP/1.1 200"));
}

TEST_P(HttpServerTest, AFullPortAsksForOneSlotForEachQueuedConnection) {
  std::vector<std::unique_ptr<Stream>> clients;
  ASSERT_NO_FATAL_FAILURE(FillPort(clients));
  EXPECT_EQ(server_->AwaitedDescriptors(), 0u);
  EXPECT_EQ(budget_.TakeDemandFor(DescriptorUse::kShortHttp), 0u);
  for (size_t queued = 1; queued <= 20; ++queued) {
    clients.push_back(Connect(Speech::kClear));
    ASSERT_TRUE(Turn([&] {
      return server_->AwaitedDescriptors() ==
             queued * HttpDoor::kTlsDescriptors;
    }));
  }
}

TEST_P(HttpServerTest, TheLongestStallLosesItsDescriptorsFirstAndAtOnce) {
  const std::string large(32 * 1024 * 1024, 'x');
  for (const bool is_stream : {true, false}) {
    ASSERT_TRUE(Turn([&] { return ended_.size() == posts_.size(); }));
    posts_.clear();
    ended_.clear();
    std::vector<std::unique_ptr<Stream>> clients;
    while (clients.size() < 2) {
      clients.push_back(Say(Post("/range", "")));
      ASSERT_TRUE(Turn([&] { return posts_.size() == clients.size(); }));
      is_stream ? server_->Say(posts_.back().first, large)
                : server_->Answer(posts_.back().first, {.body = large});
      Hear(clients.back(), "x");
    }
    const auto read_first = [&] {
      for (size_t read = 0; read < large.size() / 4;)
        read += Hear(clients[0], "x").size();
    };
    read_first();
    read_first();
    server_->CloseStalled(DescriptorUse::kShortHttp, /*count=*/1, 0);
    ASSERT_TRUE(Turn([&] { return !ended_.empty(); }));
    read_first();
    EXPECT_THAT(ended_, ::testing::ElementsAre(posts_[1].first));
    EXPECT_EQ(
        budget_.Available(DescriptorUse::kShortHttp),
        DescriptorBudget(budget_.total()).Available(DescriptorUse::kShortHttp) -
            (GetParam() == Speech::kTls ? HttpDoor::kTlsDescriptors : 1));
  }
}

TEST_P(HttpServerTest, ACrowdedPortClosesTheConnectionAfterAStreamToo) {
  std::vector<std::unique_ptr<Stream>> clients;
  ASSERT_NO_FATAL_FAILURE(FillPort(clients));
  server_->Say(posts_.back().first, "part");
  EXPECT_THAT(Hear(clients.back(), "part"), HasSubstr("Connection: close"));
}

TEST_P(HttpServerTest, AResponseThatTheSocketHoldsEndsWithoutAReader) {
  const std::unique_ptr<Stream> client = Say(Post("/range", ""));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  server_->Answer(posts_[0].first, {.body = std::string(1024 * 1024, 'x')});
  EXPECT_TRUE(Turn([&] { return ended_.size() == 1; }));
}

TEST_P(HttpServerTest, AReaderIsNotStalledWhileItDrainsTheSocket) {
  constexpr Duration kTimeout = kSecond;
  for (const bool is_stream : {true, false}) {
    posts_.clear();
    ended_.clear();
    const std::unique_ptr<Stream> client = Say(Post("/range", ""));
    ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
    const std::string large(32 * 1024 * 1024, 'x');
    is_stream ? server_->Say(posts_[0].first, large)
              : server_->Answer(posts_[0].first, {.body = large});
    const Time overdue = EventLoop::ReadClock() + 2 * kTimeout;
    Turn([&] { return loop_->now() > overdue; });
    // This is too little to make the server's socket writable.
    for (size_t read = 0; read < 512 * 1024;) read += Hear(client, "x").size();
    server_->CloseStalled(DescriptorUse::kShortHttp, /*count=*/1, kTimeout);
    for (size_t read = 0; read < large.size() / 4;) {
      read += Hear(client, "x").size();
      ASSERT_TRUE(ended_.empty()) << is_stream;
    }
    EXPECT_TRUE(Turn([&] {
      server_->CloseStalled(DescriptorUse::kShortHttp, /*count=*/1,
                            kTimeout / 10);
      return ended_.size() == 1;
    }));
  }
}

TEST_P(HttpServerTest, ALongPostEndsWhenItsClientHangsUpBeforeAnyAnswer) {
  std::unique_ptr<Stream> client = Say(Post("/watch", "{}"));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  client.reset();
  EXPECT_TRUE(Turn([&] { return ended_.size() == 1; }));
}

TEST_P(HttpServerTest, OnlyAClientThatHasWaitedHangsUpAndItIsStillAnswered) {
  const std::unique_ptr<Stream> early = Say(Post("/put", "{}"));
  shutdown(early->socket().get(), SHUT_WR);
  ASSERT_TRUE(Turn([&] { return posts_.size() == 1; }));
  const std::unique_ptr<Stream> late = Say(Post("/put", "{}"));
  ASSERT_TRUE(Turn([&] { return posts_.size() == 2; }));
  bool has_waited = false;
  loop_->AddTimer(EventLoop::ReadClock() + 200 * kMillisecond,
                  [&] { has_waited = true; });
  ASSERT_TRUE(Turn([&] { return has_waited; }));
  shutdown(late->socket().get(), SHUT_WR);
  ASSERT_TRUE(Turn([&] { return !hung_up_.empty(); }));
  EXPECT_THAT(hung_up_, ::testing::ElementsAre(posts_[1].first));
  server_->Answer(posts_[1].first, {.body = "done"});
  EXPECT_THAT(Hear(late, "done"), StartsWith("HTTP/1.1 200"));
}

TEST_P(HttpServerTest, SilentClientsLoseTheReserveBeforeTheOthersTimeOut) {
  std::vector<std::unique_ptr<Stream>> clients;
  const size_t places = Places(DescriptorUse::kShortHttp);
  while (clients.size() < places) {
    clients.push_back(Say("GET /"));
    loop_->RunOnce(0);
  }
  EXPECT_THAT(Hear(Say("GET /livez HTTP/1.0\r\n\r\n")), EndsWith("/livez\n"));
  ASSERT_TRUE(clients[0]->Write("first HTTP/1.0\r\n\r\n").ok());
  EXPECT_THAT(Hear(clients[0]), EndsWith("/first\n"));
}

INSTANTIATE_TEST_SUITE_P(Speeches, HttpServerTest,
                         ::testing::Values(Speech::kClear, Speech::kTls),
                         [](const auto& each) {
                           return each.param == Speech::kTls ? "Tls" : "Clear";
                         });

}  // namespace
}  // namespace distdb
