#include "net/tls/verification.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <ctime>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace distdb {
namespace {

absl::Time TimeOf(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return absl::InfinitePast();
  return absl::FromTM(parts, absl::UTCTimeZone());
}

absl::Time NotBefore(const X509* certificate) {
  return TimeOf(X509_get0_notBefore(certificate));
}

absl::Time NotAfter(const X509* certificate) {
  return TimeOf(X509_get0_notAfter(certificate));
}

// Without the extension, a certificate permits every role.
bool PermitsRole(X509* certificate, uint32_t role) {
  return (X509_get_extended_key_usage(certificate) & (role | XKU_ANYEKU)) != 0;
}

// The trust anchors that one peer's verification has used. It owns no certificate.
struct AnchorSearch {
  std::set<const X509*> tried;   // Including the current attempt.
  std::set<const X509*> failed;  // In earlier attempts.
  // The highest of the peer's intermediates in the last attempt, if any.
  X509* last_intermediate = nullptr;
};

int AnchorSearchIndex() {
  static const int kIndex =
      X509_STORE_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return kIndex;
}

// OpenSSL would take the first trusted CA of the right name, and try no other. This is asked only
// about trusted CAs, so a peer cannot choose the keys or the number of signature checks per link.
int FindTrustedIssuer(X509** issuer, X509_STORE_CTX* store, X509* certificate) {
  ERR_set_mark();
  STACK_OF(X509)* const named =
      X509_STORE_CTX_get1_certs(store, X509_get_issuer_name(certificate));
  // Null while OpenSSL completes the chain of our own certificate.
  auto* const search = static_cast<AnchorSearch*>(
      X509_STORE_CTX_get_ex_data(store, AnchorSearchIndex()));
  const absl::Time now = absl::Now();
  *issuer = nullptr;
  for (int i = 0; i < sk_X509_num(named); ++i) {
    X509* const candidate = sk_X509_value(named, i);
    if (search != nullptr && search->failed.contains(candidate)) continue;
    if (X509_verify(certificate, X509_get0_pubkey(candidate)) != 1) continue;
    *issuer = candidate;
    // A CA may have been renewed with the same key.
    if (NotBefore(candidate) <= now && now < NotAfter(candidate)) break;
  }
  if (*issuer != nullptr && X509_up_ref(*issuer) != 1) *issuer = nullptr;
  if (*issuer != nullptr && search != nullptr) search->tried.insert(*issuer);
  sk_X509_pop_free(named, &X509_free);
  ERR_pop_to_mark();
  return *issuer == nullptr ? 0 : 1;
}

// Overrules only the check of the purpose. That an issuer is a CA is checked separately.
int JudgePurposeByRole(int is_valid, X509_STORE_CTX* store) {
  if (is_valid == 1 ||
      X509_STORE_CTX_get_error(store) != X509_V_ERR_INVALID_PURPOSE) {
    return is_valid;
  }
  const auto* const ssl = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (!PermitsRole(X509_STORE_CTX_get_current_cert(store),
                   SSL_is_server(ssl) == 1 ? XKU_SSL_CLIENT : XKU_SSL_SERVER)) {
    return 0;
  }
  X509_STORE_CTX_set_error(store, X509_V_OK);
  return 1;
}

bool VerifyOnce(X509_STORE_CTX* store, AnchorSearch& search) {
  X509_STORE_CTX_set_ex_data(store, AnchorSearchIndex(), &search);
  const bool is_valid = X509_verify_cert(store) == 1;
  X509_STORE_CTX_set_ex_data(store, AnchorSearchIndex(), nullptr);
  const int top = X509_STORE_CTX_get_num_untrusted(store) - 1;
  search.last_intermediate =
      top > 0 ? sk_X509_value(X509_STORE_CTX_get0_chain(store), top) : nullptr;
  return is_valid;
}

// A context verifies only once, so this uses a copy, and hands `store` the chain that is valid.
bool VerifyAgain(X509_STORE_CTX* store, STACK_OF(X509) * intermediates,
                 AnchorSearch& search) {
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> copy(
      X509_STORE_CTX_new(), &X509_STORE_CTX_free);
  const int ssl = SSL_get_ex_data_X509_STORE_CTX_idx();
  if (copy == nullptr ||
      X509_STORE_CTX_init(copy.get(), X509_STORE_CTX_get0_store(store),
                          X509_STORE_CTX_get0_cert(store),
                          intermediates) != 1 ||
      X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(copy.get()),
                             X509_STORE_CTX_get0_param(store)) != 1 ||
      X509_STORE_CTX_set_ex_data(copy.get(), ssl,
                                 X509_STORE_CTX_get_ex_data(store, ssl)) != 1) {
    return false;
  }
  X509_STORE_CTX_set_verify_cb(copy.get(), X509_STORE_CTX_get_verify_cb(store));
  if (!VerifyOnce(copy.get(), search)) return false;
  X509_STORE_CTX_set0_verified_chain(store,
                                     X509_STORE_CTX_get1_chain(copy.get()));
  X509_STORE_CTX_set_error(store, X509_V_OK);
  return true;
}

// OpenSSL judges only the first chain that it builds. Each further attempt here excludes another
// anchor, or else one of the peer's intermediates. A failure reports the error of the first chain.
int VerifyWithAnyAnchor(X509_STORE_CTX* store, void* /*argument*/) {
  AnchorSearch search;
  ERR_set_mark();
  bool is_valid = VerifyOnce(store, search);
  STACK_OF(X509)* const intermediates =
      sk_X509_dup(X509_STORE_CTX_get0_untrusted(store));
  // The CA file bounds the anchors, and this the work that a peer can cause.
  constexpr int kExcludedMax = 4;
  for (int excluded = 0; !is_valid && intermediates != nullptr;) {
    if (search.failed != search.tried) {
      search.failed = search.tried;
    } else if (++excluded <= kExcludedMax &&
               sk_X509_delete_ptr(intermediates, search.last_intermediate) !=
                   nullptr) {
      search = {};
    } else {
      break;
    }
    is_valid = VerifyAgain(store, intermediates, search);
  }
  sk_X509_free(intermediates);
  ERR_pop_to_mark();
  return is_valid ? 1 : 0;
}

// A ticket holds only the client's own certificate, so this adds when its chain expires. A resumed
// session has no verified chain, and passes on the time of its first handshake.
int AddExpiryToTicket(SSL* ssl, void* /*argument*/) {
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl);
  if (chain == nullptr) return 1;
  absl::Time expiry = absl::InfiniteFuture();
  for (int i = 0; i < sk_X509_num(chain); ++i)
    expiry = std::min(expiry, NotAfter(sk_X509_value(chain, i)));
  const int64_t seconds = absl::ToUnixSeconds(expiry);
  return SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), &seconds,
                                         sizeof(seconds));
}

bool HasChainExpired(SSL_SESSION* session) {
  if (SSL_SESSION_get0_peer(session) == nullptr) return false;
  void* data = nullptr;
  size_t size = 0;
  int64_t seconds = 0;
  SSL_SESSION_get0_ticket_appdata(session, &data, &size);
  if (size != sizeof(seconds)) return true;
  std::memcpy(&seconds, data, size);
  return absl::Now() >= absl::FromUnixSeconds(seconds);
}

SSL_TICKET_RETURN JudgeTicket(SSL* /*ssl*/, SSL_SESSION* session,
                              const unsigned char* /*key_name*/,
                              size_t /*key_name_size*/,
                              SSL_TICKET_STATUS status, void* /*argument*/) {
  const bool is_decrypted =
      status == SSL_TICKET_SUCCESS || status == SSL_TICKET_SUCCESS_RENEW;
  if (!is_decrypted || HasChainExpired(session))
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE
                                      : SSL_TICKET_RETURN_USE_RENEW;
}

std::string UtcText(absl::Time time) {
  return absl::FormatTime(absl::RFC3339_sec, time, absl::UTCTimeZone());
}

}  // namespace

bool VerifyPeersWith(SSL_CTX& context, const std::string& ca_path, int mode) {
  if (SSL_CTX_load_verify_file(&context, ca_path.c_str()) != 1) return false;
  // Adding the root of an intermediate CA instead would also admit the peers of that root's other
  // intermediates.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(&context),
                              X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_set_get_issuer(SSL_CTX_get_cert_store(&context),
                            &FindTrustedIssuer);
  SSL_CTX_set_cert_verify_callback(&context, &VerifyWithAnyAnchor, nullptr);
  SSL_CTX_set_verify(&context, mode, &JudgePurposeByRole);
  return true;
}

void ResumeOnlyUnexpiredSessions(SSL_CTX& server) {
  // Without a context, OpenSSL fails the handshake of a client that resumes.
  constexpr unsigned char kPort[] = "distdb";
  SSL_CTX_set_session_id_context(&server, kPort, sizeof(kPort));
  // Resumption by session ID would bypass the check of the ticket.
  SSL_CTX_set_session_cache_mode(&server, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_session_ticket_cb(&server, &AddExpiryToTicket, &JudgeTicket,
                                nullptr);
}

absl::Status CheckCanServe(const SSL_CTX& server, absl::Time now) {
  X509* const certificate = SSL_CTX_get0_certificate(&server);
  if (!PermitsRole(certificate, XKU_SSL_SERVER)) {
    return absl::InvalidArgumentError(
        "the server certificate's extended key usage lacks serverAuth, so "
        "clients reject it; use a certificate that was issued for a server");
  }
  // OpenSSL serves with an RSA key whatever its usage says.
  if ((X509_get_key_usage(certificate) & KU_DIGITAL_SIGNATURE) == 0 &&
      EVP_PKEY_is_a(X509_get0_pubkey(certificate), "RSA") != 1) {
    return absl::InvalidArgumentError(
        "the server certificate's key usage lacks digitalSignature, so "
        "handshakes fail; use a certificate that was issued for a server");
  }
  if (now >= NotAfter(certificate)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the server certificate expired at ",
                     UtcText(NotAfter(certificate)), "; renew it"));
  }
  if (now < NotBefore(certificate)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the server certificate is not valid before ",
                     UtcText(NotBefore(certificate)),
                     "; wait until then, or correct this machine's clock"));
  }
  return absl::OkStatus();
}

bool HaveSameCertificate(const SSL_CTX& a, const SSL_CTX& b) {
  return X509_cmp(SSL_CTX_get0_certificate(&a), SSL_CTX_get0_certificate(&b)) ==
         0;
}

}  // namespace distdb
