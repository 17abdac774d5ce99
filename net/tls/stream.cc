#include "net/tls/stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/base/types.h"
#include "net/stream.h"
#include "net/tls/context.h"
#include "net/tls/ssl_stream.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

class TlsStream : public SslStream {
 public:
  TlsStream(UniqueFd socket, NodeSet expected,
            std::shared_ptr<const TlsContext> context, uint64_t records_max)
      : SslStream(std::move(socket), records_max),
        context_(std::move(context)) {
    check_.context = context_.get();
    check_.expected = expected;
  }

  absl::Status Begin(TlsSide side) {
    absl::Status status = Init(context_->native(), side);
    if (status.ok()) SSL_set_app_data(ssl(), &check_);
    return status;
  }

  std::optional<NodeId> peer() const override {
    return established() ? check_.shown : std::nullopt;
  }

 private:
  absl::Status ProtocolError() const override;

  std::shared_ptr<const TlsContext> context_;
  PeerCheck check_;
};

absl::Status TlsStream::ProtocolError() const {
  const unsigned long error = ERR_peek_error();
  const int reason = ERR_GET_REASON(error);
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED ||
      reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
    return absl::UnauthenticatedError(
        check_.has_gone
            ? std::string("the peer presented the key of a node that has been "
                          "removed, or replaced by another machine")
        : check_.shown.has_value()
            ? absl::StrCat("the peer presented the key of node-",
                           check_.shown->value() + 1,
                           ", which is not expected on this connection")
            : std::string(
                  "the peer presented a key that is not pinned here; compare "
                  "the members' public_key in both configurations"));
  }
  // Anybody can send an alert during the handshake. After it, the peer has proven
  // its key, and OpenSSL accepts only encrypted alerts.
  if (reason == SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED && established()) {
    return absl::NotFoundError(
        "the peer reports that this node has been removed, or replaced by "
        "another machine");
  }
  // OpenSSL numbers what the other side's alerts say from here.
  if (reason >= SSL_AD_REASON_OFFSET && reason < SSL_AD_REASON_OFFSET + 256) {
    return absl::PermissionDeniedError(absl::StrCat(
        "the peer rejected this node's key (", ReasonOf(error),
        "); compare the members' public_key in both configurations"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("TLS 1.3 protocol error: ", ReasonOf(error)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Stream>> NewTlsStream(
    UniqueFd socket, TlsSide side, NodeSet expected,
    std::shared_ptr<const TlsContext> context, uint64_t records_per_key) {
  // Who accepts asks only a side that does not: where both ask at once while
  // their sockets are full, OpenSSL breaks the connection.
  const uint64_t records_max =
      side == TlsSide::kDials ? records_per_key : 2 * records_per_key;
  auto stream = std::make_unique<TlsStream>(std::move(socket), expected,
                                            std::move(context), records_max);
  const absl::Status status = stream->Begin(side);
  if (!status.ok()) return status;
  return stream;
}

}  // namespace distdb
