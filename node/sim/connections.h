// Blocking clients of a node's two ports. Each connects and signs in at its first request, and
// again after a failure.

#ifndef DISTDB_NODE_SIM_CONNECTIONS_H_
#define DISTDB_NODE_SIM_CONNECTIONS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/http/grpc_test_client.h"
#include "net/resp/client.h"
#include "net/stream.h"
#include "node/etcd/methods.h"
#include "node/sim/cluster.h"

namespace distdb::node_sim {

// After DeadlineExceeded a request may still take effect. After any other error it has none.
inline bool MayTakeEffect(const absl::Status& status) {
  return absl::IsDeadlineExceeded(status);
}
// Of a reply of Redis, in the same terms.
absl::Status StatusOf(const RespValue& reply);
// The same for a status of gRPC.
absl::Status EtcdError(int code, absl::string_view why);

// Whether the socket has one of these events of `poll` before the deadline.
bool AwaitReady(int fd, int16_t events, Time deadline);
absl::StatusOr<std::unique_ptr<Stream>> Dial(const Endpoint& endpoint,
                                             const ClientTls& tls);

// Both return false if the connection ends or the deadline passes. ReadSome appends to `to`.
bool WriteAll(Stream& stream, absl::string_view bytes, Time deadline);
bool ReadSome(Stream& stream, std::string& to, Time deadline);

// For messages. Long texts and lists are cut short.
std::string Quoted(const std::string& bytes);
std::string Quoted(const std::vector<std::string>& words);
std::string Quoted(const RespValue& reply);

class RedisConnection {
 public:
  using Words = std::vector<std::string>;

  explicit RedisConnection(Access access) : access_(std::move(access)) {}

  // Sends all at once. There is a reply for each, which may be an error.
  std::vector<RespValue> CallAll(const std::vector<Words>& requests);
  RespValue Call(Words words) { return CallAll({std::move(words)})[0]; }
  absl::Status Connect();
  void Close() { client_.reset(); }

 private:
  Access access_;
  std::optional<RespClient> client_;
};

class EtcdConnection {
 public:
  explicit EtcdConnection(Access access, Transport transport = Transport::kGrpc)
      : access_(std::move(access)), transport_(transport) {}

  // `name` is as in JSON, "kv/put", or a path of gRPC.
  absl::Status Call(absl::string_view name, const EtcdMessage& request,
                    EtcdMessage* response = nullptr);
  // The same in two steps. Next can be repeated for a stream, and then has `patience`.
  absl::Status Open(absl::string_view name, const EtcdMessage& request);
  absl::Status Next(EtcdMessage* response, Duration patience);
  // Authenticates, unless it has a token already. Without a password the token is empty.
  absl::StatusOr<std::string> Token();
  void Close() { Break().IgnoreError(); }
  // HTTP/1 can end a stream only with its connection.
  void EndStream() { transport_ == Transport::kJson ? Close() : Cancel(); }
  bool is_connected() const { return grpc_ != nullptr || stream_ != nullptr; }
  // The HTTP status of a page, or 0. Requires HTTP/1.
  int Get(absl::string_view path, std::string* body = nullptr);

  // The rest requires HTTP/2. Opens a call of any service.
  absl::Status OpenGrpc(const std::string& path, absl::string_view message,
                        bool is_last);
  // Another message of the call.
  void Say(const EtcdMessage& request);
  void Cancel();
  // Next, Say and Cancel refer to the last call that was opened, or selected.
  int32_t call() const { return call_; }
  void Select(int32_t call) { call_ = call; }
  Transport transport() const { return transport_; }

 private:
  absl::Status Connect();
  absl::Status Send(absl::string_view name, const EtcdMessage& request);
  absl::Status SendHttp(absl::string_view head, absl::string_view body);
  // The next response, or the next chunk of one.
  absl::StatusOr<std::string> ReadHttp(Time deadline);
  // Until `has_come`, or the call is over. False: the connection is broken.
  bool AwaitHttp2(
      Time deadline,
      absl::FunctionRef<bool(const GrpcTestClient::Answer&)> has_come);
  absl::StatusOr<std::string> NextLine(Time deadline);
  absl::Status NextOfGrpc(EtcdMessage* response, Time deadline);
  absl::Status Break();

  Access access_;
  Transport transport_;
  std::string token_;
  std::unique_ptr<GrpcTestClient> grpc_;
  int fd_ = -1;
  int32_t call_ = 0;
  std::unique_ptr<Stream> stream_;
  std::string received_;
  std::string lines_;    // Of the body, as far as Next has not returned them.
  int http_status_ = 0;  // 0: the head has not been read.
  std::optional<size_t> content_length_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_CONNECTIONS_H_
