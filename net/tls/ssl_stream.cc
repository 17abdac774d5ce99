#include "net/tls/ssl_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/socket.h"
#include "net/tls/socket_bio.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

// SSL_get_error needs an empty queue. Looking is much faster than clearing.
void ClearErrors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

absl::Status ClosedByPeer() {
  return absl::UnavailableError("connection closed by the peer");
}

}  // namespace

absl::string_view ReasonOf(unsigned long error) {
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "no reason given" : reason;
}

SslStream::SslStream(UniqueFd socket, uint64_t records_max)
    : Stream(std::move(socket)),
      ssl_(nullptr, &SSL_free),
      records_max_(records_max) {
  state_.socket = &this->socket();
}

bool SslStream::speaks_http2() const {
  const unsigned char* name = nullptr;
  unsigned bytes = 0;
  SSL_get0_alpn_selected(ssl_.get(), &name, &bytes);
  return absl::string_view(reinterpret_cast<const char*>(name), bytes) == "h2";
}

bool SslStream::has_buffered() const {
  // A part of a record is pending too, but gives nothing to read.
  return SSL_has_pending(ssl_.get()) == 1 && !SSL_want_read(ssl_.get());
}

absl::Status SslStream::Init(SSL_CTX* context, TlsSide side) {
  ssl_.reset(SSL_new(context));
  BIO* bio = ssl_ == nullptr ? nullptr : NewSocketBio(&state_);
  if (bio == nullptr) {
    ERR_clear_error();
    return absl::ResourceExhaustedError("out of memory for a TLS connection");
  }
  SSL_set_bio(ssl_.get(), bio, bio);  // Takes it.
  if (side == TlsSide::kDials) {
    SSL_set_connect_state(ssl_.get());
  } else {
    SSL_set_accept_state(ssl_.get());
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> SslStream::Establish() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) {
    wants_write_ = false;
    established_ = true;
    return true;
  }
  const absl::StatusOr<Transfer> outcome = Outcome(result);
  if (!outcome.ok()) return outcome.status();
  if (outcome->closed) return ClosedByPeer();
  return false;
}

absl::StatusOr<Transfer> SslStream::Read(char* to, size_t bytes_max) {
  ClearErrors();
  Transfer read;
  const int result = SSL_read_ex(ssl_.get(), to, bytes_max, &read.bytes);
  if (result != 1) return Outcome(result);
  wants_write_ = false;
  ++records_;
  return read;
}

absl::StatusOr<Transfer> SslStream::Write(absl::string_view bytes) {
  Transfer written;
  // One record per call, as keys are changed between two records.
  while (written.bytes < bytes.size()) {
    CareForKeys();
    ClearErrors();
    const absl::string_view record =
        bytes.substr(written.bytes, SSL3_RT_MAX_PLAIN_LENGTH);
    size_t count = 0;
    const int result =
        SSL_write_ex(ssl_.get(), record.data(), record.size(), &count);
    if (result != 1) {
      if (SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_WRITE) break;
      absl::StatusOr<Transfer> outcome = Outcome(result);
      if (!outcome.ok()) return outcome;
      // Zero bytes would mean a full socket, and the caller would try again at once.
      if (outcome->closed) return ClosedByPeer();
      break;
    }
    written.bytes += count;
    ++records_;
  }
  return written;
}

void SslStream::CareForKeys() {
  // The other side has asked, and is answered with what is written next.
  if (SSL_get_key_update_type(ssl_.get()) != SSL_KEY_UPDATE_NONE) records_ = 0;
  if (records_ < records_max_) return;
  // Refused while a record is half written: then after it.
  if (SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_REQUESTED) == 1) records_ = 0;
}

absl::StatusOr<Transfer> SslStream::Outcome(int result) {
  const int error = SSL_get_error(ssl_.get(), result);
  wants_write_ = error == SSL_ERROR_WANT_WRITE;
  if (error == SSL_ERROR_WANT_READ || wants_write_) return Transfer{};
  // First: OpenSSL answers the end of the stream with an alert, in vain.
  if (error == SSL_ERROR_ZERO_RETURN || state_.closed) {
    return Transfer{.closed = true};
  }
  if (!state_.error.ok()) return state_.error;
  return ProtocolError();
}

absl::Status SslStream::ProtocolError() const {
  const unsigned long error = ERR_peek_error();
  if (ERR_GET_LIB(error) == ERR_LIB_SSL &&
      ERR_GET_REASON(error) == SSL_R_WRONG_VERSION_NUMBER) {
    return absl::InvalidArgumentError(
        "the other side does not use TLS: connect without it");
  }
  return absl::InvalidArgumentError(
      absl::StrCat("TLS protocol error: ", ReasonOf(error)));
}

}  // namespace distdb
