// HttpServer: answers HTTP on the event loop: requests for pages at once, and POST when the
// answer is there.
//
//   auto server = HttpServer::Create(std::move(listener), &loop,
//                                    [](const HttpRequest& request) {
//                                      return HttpAnswer{.body = "ok\n"};
//                                    });
//
// An answer to a POST may also be a stream, to which lines are added until somebody
// ends it. Each line is a chunk of its own (RFC 9112, 7.1), as clients expect who
// read one JSON document from each.
//
// libmicrohttpd reads the requests and writes the answers. It is small, wants no
// thread of its own, and both releases of Debian have it. A stream's lines are written
// here: the library would cut them, and would not notice that a silent client has gone.
//
// With `tls` clients may speak HTTPS, too, on the same port (door.h). Connections with HTTP/2
// are handed on to `take_http2` (http2_server.h).
//
// Bounds, and what happens:
//   - each connection has a share of the DescriptorBudget (door.h). Without room there, a long POST
//     gets 503, and an HTTP/2 connection may not stay. While the port is crowded, an HTTP/1
//     connection ends with its answer;
//   - a connection that is idle for kPatienceSeconds is closed, unless it waits for an answer or
//     is sent a stream or a large answer. Unread, these stay until ResetStalled or CloseStalled;
//   - a body beyond HttpPosts::BodyBytesMax is answered with 413, at once where the
//     request says how long it is; none of it is kept;
//   - large bodies share kBodiesMax times that, and wait for it (upload_budget.h);
//   - whoever writes a stream must pace itself by Unread.
//
// Not thread-safe. Flush at the end of each loop turn.

#ifndef DISTDB_NET_HTTP_HTTP_SERVER_H_
#define DISTDB_NET_HTTP_HTTP_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/descriptor_budget.h"
#include "net/event_loop.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/unique_fd.h"

namespace distdb {

struct HttpRequest {
  std::string path;           // Without what follows a "?".
  bool verbose = false;       // "?verbose"
  bool serializable = false;  // "?serializable=true"
};

struct HttpAnswer {
  int code = 200;
  const char* type = "text/plain; charset=utf-8";
  std::string body;
};

struct HttpPost {
  std::string path;  // Without what follows a "?".
  std::string body;
  bool is_encrypted = false;  // It has come with TLS.
  std::string client;         // See Stream::certified_name.
  std::string address;        // Of the client, without the port.
  // Headers; empty where there are none.
  std::string host;
  std::string origin;
  std::string content_type;
  std::string authorization;
  std::string has_leader;  // Grpc-Metadata-Hasleader
  std::string timeout;     // Grpc-Timeout
};

// Up to so many unread bytes of a watch do not count as unsent, and so are not worth a reset.
inline constexpr size_t kLongBacklogBytes = 64 * 1024;

// Names a POST that is under way; never used again.
using HttpId = uint64_t;

// Who answers POSTs.
class HttpPosts {
 public:
  virtual ~HttpPosts() = default;

  // Whether anything is to be posted there; else the answer is 405.
  virtual bool Takes(absl::string_view path) const = 0;
  // Whether such a request may stay open without limit. It ends when its client closes
  // its side of the connection; others are still answered.
  virtual bool IsLong(absl::string_view path) const = 0;
  virtual size_t BodyBytesMax() const = 0;
  // An answer to what is wrong with the size of a body.
  virtual HttpAnswer Refusal(int code, std::string why) const = 0;

  // All of it has come. HttpServer::Answer or Say answers it, now or later.
  virtual void OnPost(HttpId id, HttpPost post) = 0;
  // The client of a short request has waited for a while, and then closed its side of the
  // connection. It has probably timed out, but is still sent the answer.
  virtual void OnHangUp(HttpId /*id*/) {}
  // The request is over, whichever side has ended it.
  virtual void OnEnd(HttpId id) = 0;
};

// GET, HEAD, and OPTIONS, with which HAProxy checks a server's health. No answer has CORS headers,
// so a browser's preflight still fails.
bool AsksForPage(absl::string_view method);

// The answers that HTTP/1 and HTTP/2 give by themselves.
HttpAnswer MethodNotAllowed();
HttpAnswer BodyTooLarge(const HttpPosts& posts, size_t bytes_max);

struct Http2Connection {
  std::unique_ptr<Stream> stream;
  std::shared_ptr<DescriptorBudget::Share> descriptors;
  // Why it may not stay, which is what its gRPC calls and long POSTs are told. Empty: it may.
  std::string refusal;
};

// Where the answers to requests go. What is over already is ignored by all of these.
class HttpReplies {
 public:
  virtual ~HttpReplies() = default;

  virtual void Answer(HttpId id, HttpAnswer answer) = 0;
  // Adds `line` to a stream, which the first one begins. It may be part of a long line.
  virtual void Say(HttpId id, std::string line) = 0;
  // Ends a stream behind what has been said.
  virtual void End(HttpId id) = 0;
  // Breaks a stream off, so that the client does not take what it has for the whole answer.
  virtual void Abort(HttpId id) = 0;
  // The bytes of a stream that have not been sent yet.
  virtual size_t Unread(HttpId id) const = 0;
  // Equal for the requests that share a connection at one time, and below 2^63.
  virtual uint64_t ConnectionKey(HttpId id) const { return id; }
};

class HttpServer : public HttpReplies {
 public:
  static constexpr unsigned kPatienceSeconds = 10;
  static constexpr size_t kBodiesMax = 8;

  using Handler = std::function<HttpAnswer(const HttpRequest&)>;

  using TakeHttp2 = std::function<void(Http2Connection connection)>;

  // `loop`, `budget` and `posts` outlive it. Null: nothing is to be posted, or taken.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Create(
      UniqueFd listener, EventLoop* loop, DescriptorBudget* budget,
      Handler handler, HttpPosts* posts = nullptr, ClientTls tls = nullptr,
      TakeHttp2 take_http2 = nullptr);

  // For connections that come from now on. Only where there was one before.
  virtual void SetTls(ClientTls tls) = 0;
  // Hears of limits that are reached, and of failed TLS handshakes.
  virtual void SetLog(std::function<void(absl::string_view)> log) = 0;

  // The memory of answers that are still being sent. See kLongBacklogBytes.
  virtual size_t UnsentBytes() const = 0;
  // Frees that memory: aborts answers whose clients have read nothing for `timeout`, until they add
  // up to `bytes`. Returns what is still missing.
  virtual size_t ResetStalled(size_t bytes, Duration timeout) = 0;
  // Frees `count` descriptors of kShortHttp or kLongHttp, or as many as such answers hold. The
  // client that has stalled for longest loses its answer first, and none before `timeout`.
  virtual void CloseStalled(DescriptorUse use, size_t count,
                            Duration timeout) = 0;
  // The descriptors that the connections in the accept queue lack.
  virtual size_t AwaitedDescriptors() const = 0;

  // Lets the answers of this turn leave.
  virtual void Flush() = 0;
  // Whether all answers, and all streams that were ended, have left.
  virtual bool IsIdle() const = 0;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_HTTP_SERVER_H_
