// SslStream: a Stream that OpenSSL encrypts, whoever is on the other side.

#ifndef DISTDB_NET_TLS_SSL_STREAM_H_
#define DISTDB_NET_TLS_SSL_STREAM_H_

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/socket_bio.h"
#include "net/unique_fd.h"

namespace distdb {

enum class TlsSide { kDials, kAccepts };

class SslStream : public Stream {
 public:
  // Both ends change their keys after so many records.
  SslStream(UniqueFd socket, uint64_t records_max);

  // Before all else. An error when memory is short.
  absl::Status Init(SSL_CTX* context, TlsSide side);

  absl::StatusOr<bool> Establish() override;
  absl::StatusOr<Transfer> Read(char* to, size_t bytes_max) override;
  absl::StatusOr<Transfer> Write(absl::string_view bytes) override;
  bool has_buffered() const override;
  bool wants_write() const override { return wants_write_; }
  std::optional<NodeId> peer() const override { return std::nullopt; }
  bool speaks_http2() const override;

 protected:
  SSL* ssl() const { return ssl_.get(); }
  bool established() const { return established_; }
  // What OpenSSL's first error means for a person.
  virtual absl::Status ProtocolError() const;

 private:
  // What a call that returned `result` came to: nothing moved, the end of the
  // stream, or what broke it.
  absl::StatusOr<Transfer> Outcome(int result);
  // Has both ends change their keys where the present ones have done enough.
  void CareForKeys();

  SocketState state_;
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  bool established_ = false;
  bool wants_write_ = false;
  const uint64_t records_max_;
  uint64_t records_ = 0;  // Under the present keys.
};

// What OpenSSL calls it.
absl::string_view ReasonOf(unsigned long error);

}  // namespace distdb

#endif  // DISTDB_NET_TLS_SSL_STREAM_H_
