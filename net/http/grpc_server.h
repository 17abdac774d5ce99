// GrpcServer: answers gRPC on connections that speak HTTP/2.
//
//   GrpcServer server(&loop, &calls, message_bytes_max);
//   server.Take(std::move(connection));     // HttpServer finds these on its port
//   … calls.OnCall(id, …), calls.OnMessage(id, …) …
//   server.Say(id, message);
//   server.Finish(id, absl::OkStatus());
//
// nghttp2 knows the frames, the compression of headers and the windows. It does no I/O of
// its own, and both releases of Debian have it. gRPC's own part is small: a message has a
// length in front, and a status ends the answer.
//
// Bounds, and what happens:
//   - a connection beyond `connections_max` is closed;
//   - a call with a longer message than `message_bytes_max` ends with RESOURCE_EXHAUSTED,
//     also after gzip;
//   - large messages share kMessagesMax times as much, and wait for that by flow control
//     (upload_budget.h). Beyond a limit for other partial messages a call is refused;
//   - one with more than kHeaderBytesMax of headers is reset;
//   - so is one that sends kIgnoredMax messages while it leaves kUnreadBytesMax unread.
//     Whoever sends without being asked must pace itself by Unread.
//
// Not thread-safe.

#ifndef DISTDB_NET_HTTP_GRPC_SERVER_H_
#define DISTDB_NET_HTTP_GRPC_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "net/event_loop.h"
#include "net/http/upload_budget.h"
#include "net/stream.h"

namespace distdb {

// Names a call; never used again.
using GrpcId = uint64_t;

struct GrpcCall {
  std::string path;   // "/package.Service/Method"
  std::string token;  // Of the metadata `token` or `authorization`.
  bool is_encrypted = false;
  std::string client;   // See Stream::certified_name.
  std::string address;  // Of the client, without the port.
  // The metadata `hasleader`: it is to end where the node knows of no leader.
  bool needs_leader = false;
  Duration timeout = 0;  // 0: the client has no deadline.
};

// The header grpc-timeout, such as "500m", up to a day. 0 if it is malformed.
Duration ParseGrpcTimeout(absl::string_view text);

// Who answers. What is over already is ignored by GrpcServer.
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

class GrpcServer {
 public:
  static constexpr size_t kConnectionsMin = 1024;
  static constexpr uint32_t kCallsMax = 10'000;  // Of one connection at a time.
  static constexpr size_t kMessagesMax = 8;
  static constexpr int kIgnoredMax = 5'000;
  static constexpr size_t kHeaderBytesMax = 16 * 1024;
  static constexpr size_t kUnreadBytesMax = 32 * 1024 * 1024;

  // `loop` and `calls` outlive it.
  GrpcServer(EventLoop* loop, GrpcCalls* calls, size_t message_bytes_max,
             size_t connections_max = kConnectionsMin);
  ~GrpcServer();
  GrpcServer(const GrpcServer&) = delete;
  GrpcServer& operator=(const GrpcServer&) = delete;

  // One whose client begins with HTTP/2's preface. False: it is beyond the limit.
  bool Take(std::unique_ptr<Stream> connection);

  // Hears of each limit that is reached.
  void SetLog(std::function<void(absl::string_view)> log) {
    log_ = std::move(log);
  }

  void set_partial_bytes_max(size_t bytes) { partial_bytes_max_ = bytes; }

  void Say(GrpcId id, absl::string_view message);
  // Begins or continues a message, of which `bytes_after` are still to come. Unlike what Say
  // sends, it counts in unsent_bytes() while the call goes on.
  void SayPart(GrpcId id, absl::string_view part, size_t bytes_after);
  // So much of what was said has not left yet.
  size_t Unread(GrpcId id) const;
  // Ends the call behind what was said.
  void Finish(GrpcId id, const absl::Status& status);

  // The memory of answers that are still being sent, of finished calls and of SayPart.
  size_t unsent_bytes() const { return unsent_bytes_; }
  // Resets those calls on each connection that has taken none of them for `timeout`.
  void ResetStalled(Duration timeout);

  // Tells all clients to begin no more calls on these connections.
  void SayGoodbye();
  // Whether all that was said has left.
  bool IsIdle() const;

 private:
  class Connection;

  Connection* ConnectionOf(GrpcId id) const;

  EventLoop& loop_;
  GrpcCalls* calls_;
  const size_t message_bytes_max_;
  const size_t connections_max_;
  std::function<void(absl::string_view)> log_ = [](absl::string_view) {};
  UploadBudget uploads_;
  size_t partial_bytes_max_ = 64 * 1024 * 1024;
  size_t held_bytes_ = 0;  // Of messages that have not come whole.
  size_t unsent_bytes_ = 0;
  uint64_t last_connection_ = 0;
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_GRPC_SERVER_H_
