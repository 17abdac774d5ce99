// Http2Server: answers gRPC calls, pages and POSTs on connections that speak HTTP/2.
//
//   Http2Server server(&loop, &calls, message_bytes_max);
//   server.ServeHttp(pages, &posts);        // as HttpServer does in HTTP/1
//   server.Take(std::move(connection));     // HttpServer finds these on its port
//   … calls.OnCall(id, …), calls.OnMessage(id, …) …
//   server.Say(id, message);
//   server.Finish(id, absl::OkStatus());
//
// Http2Session moves the frames. gRPC's own part is small: a message has a length in front, and a
// status ends the answer.
//
// Bounds, and what happens:
//   - HttpServer counts the connections. One that may not stay gets only a page or a short POST,
//     and is closed after it;
//   - a connection is sent at most one page in each event-loop iteration, and none while it leaves
//     kUnreadPageBytesMax of them unread;
//   - a call with a longer message than `message_bytes_max` ends with RESOURCE_EXHAUSTED,
//     also after gzip, and a POST with a longer body gets 413;
//   - large messages share kMessagesMax times as much, and wait for that by flow control
//     (upload_budget.h). What arrives meanwhile has a limit for gRPC. At that, the stalled calls
//     are refused, and new ones only if that is not enough;
//   - a connection whose bodies without a share exceed kBufferedBytesMax gets narrow windows, so
//     that they wait at the client. They are refused only if it ignores those;
//   - one with more than kHeaderBytesMax of headers is reset;
//   - so is one that sends kIgnoredMax messages while it leaves kUnreadBytesMax unread.
//     Whoever sends without being asked must pace itself by Unread.
//
// Not thread-safe.

#ifndef DISTDB_NET_HTTP_HTTP2_SERVER_H_
#define DISTDB_NET_HTTP_HTTP2_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "net/event_loop.h"
#include "net/http/http2_headers.h"
#include "net/http/http_server.h"
#include "net/http/upload_budget.h"

namespace distdb {

// Names a call; never used again.
using GrpcId = HttpId;

// Who answers. What is over already is ignored by Http2Server.
class GrpcCalls {
 public:
  virtual ~GrpcCalls() = default;

  virtual void OnCall(GrpcId id, GrpcCall call) = 0;
  virtual void OnMessage(GrpcId id, std::string message) = 0;
  // The client will send no more messages, and still reads.
  virtual void OnHalfClose(GrpcId id) = 0;
  // It is over, and nobody has called Finish. `code` is what the server has refused it with,
  // or kCancelled if the client has reset it or disconnected.
  virtual void OnGone(GrpcId id, absl::StatusCode code) = 0;
};

class Http2Server final : public HttpReplies {
 public:
  static constexpr size_t kMessagesMax = 8;
  static constexpr int kIgnoredMax = 5'000;
  static constexpr size_t kHeaderBytesMax = 32 * 1024;  // As in HTTP/1.
  static constexpr size_t kBufferedBytesMax = 1024 * 1024;
  static constexpr size_t kUnreadPageBytesMax = 512 * 1024;
  static constexpr size_t kUnreadBytesMax = 32 * 1024 * 1024;

  // `loop` and `calls` outlive it.
  Http2Server(EventLoop* loop, GrpcCalls* calls, size_t message_bytes_max);
  ~Http2Server() override;
  Http2Server(const Http2Server&) = delete;
  Http2Server& operator=(const Http2Server&) = delete;

  // `posts` outlives it, and answers through this object. Null: nothing is to be posted. Without
  // this call, there are no pages either.
  void ServeHttp(HttpServer::Handler pages, HttpPosts* posts) {
    pages_ = std::move(pages);
    posts_ = posts;
  }

  void Take(Http2Connection connection);

  // Until ReleaseGrpc, gRPC calls wait, and a new connection is sent nothing unless it offers
  // HTTP/1.1, asks for a page or posts. So a gRPC client, which waits for the server's settings,
  // uses other servers.
  void HoldGrpc() { holds_grpc_ = true; }
  void ReleaseGrpc();

  // Hears of each limit that is reached.
  void SetLog(std::function<void(absl::string_view)> log) {
    log_ = std::move(log);
  }

  void SetPartialBytesMax(size_t bytes) { partial_bytes_max_ = bytes; }

  // For a POST.
  void Answer(HttpId id, HttpAnswer answer) override;
  void End(HttpId id) override { Finish(id, absl::OkStatus()); }
  void Abort(HttpId id) override;

  // Sends a gRPC message, or a line in the answer to a POST.
  void Say(GrpcId id, std::string message) override;
  // Begins or continues a message, of which `bytes_after` are still to come. Unlike what Say
  // sends, it counts in unsent_bytes() however small the backlog is.
  void SayPart(GrpcId id, std::string part, size_t bytes_after);
  // So much of what was said has not left yet.
  size_t Unread(GrpcId id) const override;
  uint64_t ConnectionKey(GrpcId id) const override;
  // Ends the call behind what was said.
  void Finish(GrpcId id, const absl::Status& status);

  // The memory of answers that are still being sent. See kLongBacklogBytes.
  size_t unsent_bytes() const { return unsent_bytes_; }
  size_t partial_bytes() const { return partial_bytes_; }
  // Frees that memory: resets calls of which the client has read nothing for `timeout`, until they
  // add up to `bytes`.
  void ResetStalled(size_t bytes, Duration timeout);
  // Frees descriptors: closes up to `count` connections on which nothing has moved for `timeout`,
  // unless they wait for the server, as a quiet watch does.
  void CloseStalled(size_t count, Duration timeout);

  // Tells all clients to begin no more calls on these connections.
  void SayGoodbye();
  // Whether all that was said has left.
  bool IsIdle() const;

 private:
  class Connection;

  Connection* ConnectionOf(GrpcId id) const;
  // Whether gRPC's messages are within their limit, once stalled ones have been refused.
  bool MakeRoomForMessages();

  EventLoop& loop_;
  GrpcCalls* calls_;
  const size_t message_bytes_max_;
  HttpServer::Handler pages_ = [](const HttpRequest&) {
    return HttpAnswer{.code = 404};
  };
  HttpPosts* posts_ = nullptr;
  bool holds_grpc_ = false;
  std::function<void(absl::string_view)> log_ = [](absl::string_view) {};
  UploadBudget uploads_;
  size_t partial_bytes_ = 0;  // Of gRPC messages that have not come whole.
  size_t partial_bytes_max_ = 64 * 1024 * 1024;
  Time next_sweep_;  // For stalled messages.
  size_t unsent_bytes_ = 0;
  uint64_t last_connection_ = 0;
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_HTTP2_SERVER_H_
