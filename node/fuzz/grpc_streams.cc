#include "node/fuzz/grpc_streams.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/gzip_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <sys/socket.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "net/event_loop.h"
#include "net/http/http2_server.h"
#include "net/http/http_server.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

class EchoService : public GrpcCalls, public HttpPosts {
 public:
  void OnCall(GrpcId /*id*/, GrpcCall /*call*/) override {}
  void OnMessage(GrpcId id, std::string message) override {
    has_read = true;
    server.Say(id, message);
  }
  void OnHalfClose(GrpcId id) override { server.Finish(id, absl::OkStatus()); }
  void OnGone(GrpcId /*id*/, absl::StatusCode /*code*/) override {}

  bool Takes(absl::string_view /*path*/) const override { return true; }
  bool IsLong(absl::string_view /*path*/) const override { return false; }
  size_t BodyBytesMax() const override { return 100'000; }
  HttpAnswer Refusal(int code, std::string why) const override {
    return {.code = code, .body = std::move(why)};
  }
  void OnPost(HttpId id, HttpPost post) override {
    has_read = true;
    server.Answer(id, {.body = post.body});
  }
  void OnEnd(HttpId /*id*/) override {}

  bool has_read = false;
  const std::unique_ptr<EventLoop> loop = EventLoop::Create().value();
  Http2Server server{loop.get(), this, /*message_bytes_max=*/100'000};
};

// These three are for fewer than 127 bytes.
std::string WithLength(const std::string& text) {
  return static_cast<char>(text.size()) + text;
}
std::string HeaderField(const std::string& name, const std::string& value) {
  return '\0' + WithLength(name) + WithLength(value);
}
std::string Http2Frame(char type, char flags, char stream,
                       const std::string& payload) {
  return std::string{0,    0,     static_cast<char>(payload.size()),
                     type, flags, 0,
                     0,    0,     stream} +
         payload;
}

std::string Gzip(const std::string& text) {
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream sink(&bytes);
    google::protobuf::io::GzipOutputStream gzip(&sink);
    google::protobuf::io::CodedOutputStream(&gzip).WriteString(text);
  }
  return bytes;
}

}  // namespace

bool ReadsGrpc(absl::string_view bytes) {
  int ends[2];
  DISTDB_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0,
               "there are descriptors");
  const UniqueFd client(ends[0]);
  EchoService echo;
  echo.server.ServeHttp(
      [](const HttpRequest& page) { return HttpAnswer{.body = page.path}; },
      &echo);
  echo.server.Take({std::make_unique<PlainStream>(UniqueFd(ends[1]))});
  const size_t half = bytes.size() / 2;
  for (const absl::string_view piece :
       {absl::string_view("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
        bytes.substr(0, half), bytes.substr(half)}) {
    if (!piece.empty()) WriteSome(client, piece).IgnoreError();
    echo.loop->RunOnce(0);
  }
  return echo.has_read;
}

std::vector<std::string> GrpcSamples() {
  constexpr char kData = 0, kHeaders = 1, kSettings = 4;
  constexpr char kEndStream = 1, kEndHeaders = 4;
  const std::string call =
      Http2Frame(kSettings, 0, 0, "") +
      Http2Frame(kHeaders, kEndHeaders, 1,
                 HeaderField(":method", "POST") +
                     HeaderField(":path", "/a.B/C") +
                     HeaderField("content-type", "application/grpc") +
                     HeaderField("grpc-timeout", "500m") +
                     HeaderField("grpc-encoding", "gzip"));
  const std::string plain = std::string{0, 0, 0, 0} + WithLength("message");
  const std::string compressed =
      std::string{1, 0, 0, 0} + WithLength(Gzip(std::string(5'000, 'x')));
  const std::string page_and_post =
      Http2Frame(kSettings, 0, 0, "") +
      Http2Frame(kHeaders, kEndHeaders | kEndStream, 1,
                 HeaderField(":method", "GET") +
                     HeaderField(":path", "/a%20b?verbose")) +
      Http2Frame(kHeaders, kEndHeaders, 3,
                 HeaderField(":method", "POST") + HeaderField(":path", "/a") +
                     HeaderField("content-length", "2")) +
      Http2Frame(kData, kEndStream, 3, "{}");
  return {page_and_post, call + Http2Frame(kData, 0, 1, plain + plain),
          call + Http2Frame(kData, kEndStream, 1, compressed)};
}

}  // namespace distdb
