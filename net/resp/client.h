// RespClient: a blocking RESP2 client for command-line tools.
//
//   auto client = RespClient::Connect(endpoint, 2 * kSecond);
//   auto answer = client->Call({"DISTDB.GET", key}, 10 * kSecond);
//
// Not for the event loop. Not thread-safe.

#ifndef DISTDB_NET_RESP_CLIENT_H_
#define DISTDB_NET_RESP_CLIENT_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/resp/reply_parser.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"

namespace distdb {

class RespClient {
 public:
  // Where a name stands for several addresses, to the first that answers. Unavailable,
  // naming the address and the mend, when nobody listens there; DeadlineExceeded when
  // each address has taken longer than `timeout`.
  // With `tls` the node has to show a certificate for the endpoint's host that is trusted.
  static absl::StatusOr<RespClient> Connect(const Endpoint& endpoint,
                                            Duration timeout,
                                            const ClientTls& tls = nullptr);

  // Sends one command and reads its reply. An error reply is a value of type
  // kError, not a Status. After an error Status the connection is unusable:
  // Unavailable (it broke), DeadlineExceeded, or DataLoss (not RESP).
  absl::StatusOr<RespValue> Call(const std::vector<std::string>& arguments,
                                 Duration timeout);
  // The same for several: sends all before it reads the first reply.
  absl::StatusOr<std::vector<RespValue>> CallAll(
      const std::vector<std::vector<std::string>>& requests, Duration timeout);
  // The two halves of CallAll, for a caller that keeps several requests in flight.
  absl::Status Send(const std::vector<std::vector<std::string>>& requests,
                    Time deadline);
  // A Receive of one reply may be repeated after DeadlineExceeded.
  absl::StatusOr<std::vector<RespValue>> Receive(size_t count, Time deadline);
  // A longer reply may fail with DataLoss, and one of twice that length does.
  void LimitReplies(size_t bytes) { reply_bytes_max_ = bytes; }

 private:
  RespClient(std::unique_ptr<Stream> stream, Endpoint endpoint)
      : stream_(std::move(stream)), endpoint_(std::move(endpoint)) {}

  // `address` is one of the addresses of the endpoint's host.
  static absl::StatusOr<RespClient> ConnectTo(const std::string& address,
                                              const Endpoint& endpoint,
                                              Time deadline,
                                              const ClientTls& tls);
  absl::Status Establish(Time deadline);

  absl::Status WriteAll(absl::string_view bytes, Time deadline);
  absl::StatusOr<RespValue> ReadReply(Time deadline);
  absl::Status ReadMore(Time deadline);

  std::unique_ptr<Stream> stream_;
  Endpoint endpoint_;
  std::string buffer_;  // Read and not yet used.
  size_t reply_bytes_max_ = SIZE_MAX;
  bool has_answered_ = false;  // So it is a port for clients.
};

}  // namespace distdb

#endif  // DISTDB_NET_RESP_CLIENT_H_
