// Http2ServerTest: an Http2Server and its clients, in the clear or with TLS.

#ifndef DISTDB_NET_HTTP_HTTP2_TEST_UTIL_H_
#define DISTDB_NET_HTTP_HTTP2_TEST_UTIL_H_

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/http/grpc_test_client.h"
#include "net/http/http2_server.h"
#include "net/http/http_server.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"

namespace distdb::http2_test {

inline constexpr Duration kPatience = 60 * kSecond;
inline constexpr size_t kMessageMax = 3'000'000;

enum class Speech { kClear, kTls };

// On the port of an HttpServer. It answers each message with the same one.
class Http2ServerTest : public ::testing::TestWithParam<Speech>,
                        public GrpcCalls,
                        public HttpPosts {
 protected:
  Http2ServerTest()
      : loop_(EventLoop::Create().value()),
        grpc_(std::make_unique<Http2Server>(loop_.get(), this, kMessageMax)) {
    const PrivateKey key = PrivateKey::Generate().value();
    const std::string trusted = testing::TempDir() + "/grpc_ca.pem";
    std::ofstream(trusted) << CertificateOf(key, {"127.0.0.1"});
    trusts_ = Trust(trusted).value();
    const unsigned char offers[] = "\x08http/1.1\x02h2";
    SSL_CTX_set_alpn_protos(trusts_.get(), offers, sizeof(offers) - 1);
    grpc_->ServeHttp(
        [this](const HttpRequest& request) {
          ++pages_;
          return HttpAnswer{
              .code = request.path == "/readyz" ? 503 : 200,
              .body = request.path == "/large"
                          ? std::string(1'000'000, 'x')
                          : absl::StrCat(
                                request.path, request.verbose ? " verbose" : "",
                                request.serializable ? " serializable" : "")};
        },
        this);
    UniqueFd listener = Listen({"127.0.0.1", 0}).value();
    port_ = LocalPort(listener).value();
    http_ = HttpServer::Create(
                std::move(listener), loop_.get(), &budget_,
                [](const HttpRequest&) { return HttpAnswer{.body = "page"}; },
                this, ServeWith(key, {"127.0.0.1"}).value(),
                [this](Http2Connection connection) {
                  grpc_->Take(std::move(connection));
                })
                .value();
  }

  void OnCall(GrpcId id, GrpcCall call) override {
    calls_.push_back(absl::StrCat(call.path, " ", call.token));
    EXPECT_EQ(call.is_encrypted, GetParam() == Speech::kTls);
    EXPECT_EQ(call.address, "127.0.0.1");
    if (call.path == "/refused") {
      grpc_->Finish(id, absl::NotFoundError("no 100% \"café\"\n"));
    }
  }
  void OnMessage(GrpcId id, std::string message) override {
    last_ = id;
    const bool is_last = message != "more";
    std::this_thread::sleep_for(std::chrono::nanoseconds(message_cost_));
    grpc_->Say(id, std::string(message));
    if (is_last) grpc_->Finish(id, absl::OkStatus());
  }
  void OnHalfClose(GrpcId /*id*/) override {}
  void OnGone(GrpcId id, absl::StatusCode /*code*/) override {
    gone_.push_back(id);
  }

  bool Takes(absl::string_view path) const override { return path != "/get"; }
  bool IsLong(absl::string_view path) const override {
    return path == "/watch";
  }
  size_t BodyBytesMax() const override { return kMessageMax; }
  HttpAnswer Refusal(int code, std::string why) const override {
    return {.code = code, .body = std::move(why)};
  }
  void OnPost(HttpId id, HttpPost post) override {
    last_ = id;
    if (post.path == "/echo")
      grpc_->Answer(id, {.code = 201, .body = post.body});
    posts_.push_back(std::move(post));
  }
  void OnEnd(HttpId id) override { ended_.push_back(id); }

  template <typename Holds>
  bool Turn(Holds holds) {
    const Time end = EventLoop::ReadClock() + kPatience;
    while (!holds()) {
      if (EventLoop::ReadClock() > end) return false;
      loop_->RunOnce(kMillisecond);
      http_->Flush();
    }
    return true;
  }

  std::unique_ptr<GrpcTestClient> Connect() {
    UniqueFd socket = StartConnect({"127.0.0.1", port_}).value();
    if (GetParam() == Speech::kClear) {
      return std::make_unique<GrpcTestClient>(
          std::make_unique<PlainStream>(std::move(socket)));
    }
    auto stream =
        NewClientStream(std::move(socket), trusts_, "127.0.0.1").value();
    EXPECT_TRUE(Turn([&] { return stream->Establish().value_or(false); }));
    return std::make_unique<GrpcTestClient>(std::move(stream));
  }
  bool Ends(GrpcTestClient& client, int32_t call) {
    return Turn([&] { return !client.Go() || client.At(call).is_over; });
  }
  // The HTTP status of the answer, once all of it has come.
  std::string StatusOf(GrpcTestClient& client, int32_t request) {
    GrpcTestClient::Answer& answer = client.At(request);
    EXPECT_TRUE(Ends(client, request));
    return answer.headers[":status"];
  }
  int CodeOfACall(GrpcTestClient& client) {
    const int32_t call = client.Call("/a");
    client.Say(call, "x", /*is_last=*/true);
    EXPECT_TRUE(Ends(client, call));
    return client.At(call).code.value_or(-1);
  }

  DescriptorBudget budget_{256};
  Duration message_cost_ = 0;
  int pages_ = 0;
  std::vector<HttpPost> posts_;
  std::vector<HttpId> ended_;
  std::vector<std::string> calls_;
  std::vector<GrpcId> gone_;
  GrpcId last_ = 0;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Http2Server> grpc_;
  std::unique_ptr<HttpServer> http_;
  uint16_t port_ = 0;
  ClientTls trusts_;
};

}  // namespace distdb::http2_test

#endif  // DISTDB_NET_HTTP_HTTP2_TEST_UTIL_H_
