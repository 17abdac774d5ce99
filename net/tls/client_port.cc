#include "net/tls/client_port.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "core/base/check.h"
#include "net/socket.h"
#include "net/tls/certificate.h"
#include "net/tls/p256_key.h"
#include "net/tls/ssl_stream.h"
#include "net/tls/stream.h"
#include "net/tls/verification.h"

namespace distdb {
namespace {

// OpenSSL would ask for one on the terminal, and all of the node would wait.
int NoPassword(char*, int, int, void*) { return -1; }

absl::StatusOr<ClientTls> NewContext() {
  ERR_clear_error();
  ClientTls tls(SSL_CTX_new(TLS_method()), &SSL_CTX_free);
  if (tls == nullptr) {
    ERR_clear_error();
    return absl::ResourceExhaustedError("out of memory for TLS");
  }
  SSL_CTX_set_options(tls.get(), SSL_OP_NO_COMPRESSION |
                                     SSL_OP_NO_RENEGOTIATION |
                                     SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_min_proto_version(tls.get(), TLS1_2_VERSION);
  SSL_CTX_set_default_passwd_cb(tls.get(), &NoPassword);
  // Written from a queue that grows and moves, in as many pieces as it takes.
  SSL_CTX_set_mode(tls.get(), SSL_MODE_ENABLE_PARTIAL_WRITE |
                                  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_RELEASE_BUFFERS);
  return tls;
}

bool KnowsEd25519(SSL* client) {
  const int count =
      SSL_get_sigalgs(client, 0, nullptr, nullptr, nullptr, nullptr, nullptr);
  for (int i = 0; i < count; ++i) {
    int kind = NID_undef;
    SSL_get_sigalgs(client, i, &kind, nullptr, nullptr, nullptr, nullptr);
    if (kind == NID_ED25519) return true;
  }
  return false;
}

// Leaves a client that knows Ed25519 no other choice. OpenSSL would go by the client's list,
// and most begin with ECDSA; but a client with a file of an earlier version trusts only the
// Ed25519 root. SSL_OP_CIPHER_SERVER_PREFERENCE would mend that, too, and change the ciphers.
int PreferEd25519(SSL* ssl, void*) {
  if (!KnowsEd25519(ssl)) return 1;
  SSL_CTX* const context = SSL_get_SSL_CTX(ssl);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  SSL_certs_clear(ssl);
  return SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(context),
                              SSL_CTX_get0_privatekey(context), chain, 1);
}

// A server names its CAs in one handshake message, of which Java accepts 32 KiB.
bool FitInHandshake(const STACK_OF(X509_NAME) * names) {
  constexpr int kBytesMax = 31 * 1024;
  constexpr int kLengthBytes = 2;
  int bytes = 0;
  for (int i = 0; i < sk_X509_NAME_num(names) && bytes <= kBytesMax; ++i)
    bytes +=
        kLengthBytes + i2d_X509_NAME(sk_X509_NAME_value(names, i), nullptr);
  return bytes <= kBytesMax;
}

// `what` is what OpenSSL did not find in the file.
absl::Status BadFile(const std::string& path, absl::string_view what) {
  ERR_clear_error();
  if (access(path.c_str(), R_OK) != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read ", path, ": ", std::strerror(errno)));
  }
  return absl::InvalidArgumentError(absl::StrCat(path, " contains no ", what));
}

}  // namespace

std::string CertificateOf(const PrivateKey& key,
                          const std::vector<std::string>& hosts) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> bio(BIO_new(BIO_s_mem()),
                                                      &BIO_free);
  // Firefox and Java's keytool take only the first one of a file.
  DISTDB_CHECK(
      bio != nullptr &&
          PEM_write_bio_X509(bio.get(),
                             P256AuthorityOf(key, hosts).root.get()) == 1 &&
          PEM_write_bio_X509(bio.get(),
                             Ed25519AuthorityOf(key, hosts).root.get()) == 1,
      "a certificate in memory has a text");
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return std::string(text, static_cast<size_t>(size));
}

namespace {

// Where the client's ALPN list names this protocol, or null. Each name has its length in front.
const unsigned char* FindOffer(absl::string_view name,
                               const unsigned char* offered,
                               unsigned offered_bytes) {
  for (unsigned i = 0; i < offered_bytes; i += 1u + offered[i]) {
    if (i + 1 + offered[i] > offered_bytes) break;
    const auto* const text = reinterpret_cast<const char*>(offered + i + 1);
    if (absl::string_view(text, offered[i]) == name) return offered + i + 1;
  }
  return nullptr;
}

// HTTP/2 comes first: a client that offers both may want gRPC, which only HTTP/2 carries.
int ChooseHttp(SSL* ssl, const unsigned char** chosen,
               unsigned char* chosen_bytes, const unsigned char* offered,
               unsigned offered_bytes, void*) {
  if (auto* const offers_http1 = static_cast<bool*>(SSL_get_app_data(ssl)))
    *offers_http1 = FindOffer("http/1.1", offered, offered_bytes) != nullptr;
  for (const absl::string_view name : {"h2", "http/1.1"}) {
    *chosen = FindOffer(name, offered, offered_bytes);
    *chosen_bytes = static_cast<unsigned char>(name.size());
    if (*chosen != nullptr) return SSL_TLSEXT_ERR_OK;
  }
  return SSL_TLSEXT_ERR_NOACK;
}

}  // namespace

absl::StatusOr<ClientTls> ServeWith(const PrivateKey& key,
                                    const std::vector<std::string>& hosts,
                                    const std::vector<std::string>& others) {
  absl::StatusOr<ClientTls> tls = NewContext();
  if (!tls.ok()) return tls;
  std::vector<std::string> all = hosts;
  all.insert(all.end(), others.begin(), others.end());
  const Authority own = Ed25519AuthorityOf(key, hosts);
  const Authority for_browsers = P256AuthorityOf(key, hosts);
  // The last one is the context's own, which PreferEd25519 and EndOfCertificate ask for.
  const bool shows_both =
      SSL_CTX_use_cert_and_key(tls->get(), MakeLeaf(for_browsers, all).get(),
                               for_browsers.key.get(), nullptr, 1) == 1 &&
      SSL_CTX_use_cert_and_key(tls->get(), MakeLeaf(own, all).get(),
                               own.key.get(), nullptr, 1) == 1 &&
      SSL_CTX_add1_chain_cert(tls->get(), CrossSign(own, for_browsers).get()) ==
          1;
  DISTDB_CHECK(shows_both, "the certificates are of these keys");
  SSL_CTX_set_cert_cb(tls->get(), &PreferEd25519, nullptr);
  SSL_CTX_set_alpn_select_cb(tls->get(), &ChooseHttp, nullptr);
  return tls;
}

absl::StatusOr<ClientTls> ServeWithIssued(const PrivateKey& key,
                                          X509& certificate) {
  absl::StatusOr<ClientTls> tls = NewContext();
  if (!tls.ok()) return tls;
  if (SSL_CTX_use_cert_and_key(tls->get(), &certificate, P256KeyOf(key).get(),
                               nullptr, 1) != 1) {
    ERR_clear_error();
    return absl::InvalidArgumentError(
        "the certificate was issued for a different key");
  }
  SSL_CTX_set_alpn_select_cb(tls->get(), &ChooseHttp, nullptr);
  return tls;
}

absl::Status UseCertificate(const ClientTls& tls, const std::string& path,
                            const std::string& key_path) {
  if (SSL_CTX_use_certificate_chain_file(tls.get(), path.c_str()) != 1) {
    return BadFile(path, "PEM certificate");
  }
  const std::string& key = key_path.empty() ? path : key_path;
  // Loading does not compare a key with a certificate of another algorithm.
  if (SSL_CTX_use_PrivateKey_file(tls.get(), key.c_str(), SSL_FILETYPE_PEM) !=
          1 ||
      SSL_CTX_check_private_key(tls.get()) != 1) {
    return BadFile(key, absl::StrCat("unencrypted PEM private key for ",
                                     key == path ? "its certificate" : path));
  }
  return absl::OkStatus();
}

absl::StatusOr<ClientTls> ServeWithFile(const std::string& path,
                                        const std::string& key_path) {
  absl::StatusOr<ClientTls> tls = NewContext();
  if (!tls.ok()) return tls;
  const absl::Status status = UseCertificate(*tls, path, key_path);
  if (!status.ok()) return status;
  SSL_CTX_set_alpn_select_cb(tls->get(), &ChooseHttp, nullptr);
  return tls;
}

absl::Status TakeCertificatesOf(const ClientTls& tls, const std::string& path,
                                bool are_required) {
  STACK_OF(X509_NAME)* const authorities =
      SSL_load_client_CA_file(path.c_str());
  const int mode =
      SSL_VERIFY_PEER | (are_required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0);
  if (authorities == nullptr || !VerifyPeersWith(*tls, path, mode)) {
    sk_X509_NAME_pop_free(authorities, &X509_NAME_free);
    return BadFile(path, "PEM certificate, or a malformed one");
  }
  SSL_CTX_set_client_CA_list(tls.get(), authorities);
  // Without the names, a client presents whichever certificate it has.
  if (!FitInHandshake(authorities))
    SSL_CTX_set_client_CA_list(tls.get(), nullptr);
  ResumeOnlyUnexpiredSessions(*tls);
  return absl::OkStatus();
}

absl::Time EndOfCertificate(const ClientTls& tls) {
  const X509* const certificate = SSL_CTX_get0_certificate(tls.get());
  std::tm end{};
  DISTDB_CHECK(certificate != nullptr &&
                   ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1,
               "a certificate that was loaded has an end");
  return absl::FromTM(end, absl::UTCTimeZone());
}

absl::StatusOr<ClientTls> Trust(const std::string& path) {
  absl::StatusOr<ClientTls> tls = NewContext();
  if (!tls.ok()) return tls;
  if (!VerifyPeersWith(**tls, path, SSL_VERIFY_PEER)) {
    return BadFile(path, "PEM certificate");
  }
  return tls;
}

namespace {

// The certified name of a certificate without one. No configured user has a space in its name.
constexpr char kNoCommonName[] = "(no common name)";

class ServerStream : public SslStream {
 public:
  explicit ServerStream(UniqueFd socket)
      : SslStream(std::move(socket), kRecordsPerKey) {}

  absl::Status Begin(const ClientTls& tls, bool admits_anonymous) {
    absl::Status status = Init(tls.get(), TlsSide::kAccepts);
    if (!status.ok()) return status;
    SSL_set_app_data(ssl(), &offers_http1_);
    // Establish checks this instead of OpenSSL, which would skip it for a session that is resumed
    // from a stream that admits anonymous clients.
    const int mode = SSL_get_verify_mode(ssl());
    needs_certificate_ =
        !admits_anonymous && (mode & SSL_VERIFY_FAIL_IF_NO_PEER_CERT) != 0;
    SSL_set_verify(ssl(), mode & ~SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    return status;
  }

  bool offers_http1() const override { return offers_http1_; }

  std::string certified_name() const override {
    const X509* const certificate =
        established() ? SSL_get0_peer_certificate(ssl()) : nullptr;
    if (certificate == nullptr) return "";
    X509_NAME* const subject = X509_get_subject_name(certificate);
    // Of several common names the last one counts, as in etcd.
    int place = -1;
    for (int next = 0; (next = X509_NAME_get_index_by_NID(
                            subject, NID_commonName, place)) >= 0;) {
      place = next;
    }
    if (place < 0) return kNoCommonName;
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(
        &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place)));
    if (size < 0) return kNoCommonName;
    std::string name(reinterpret_cast<char*>(text), static_cast<size_t>(size));
    OPENSSL_free(text);
    return name.empty() ? kNoCommonName : name;
  }

  ~ServerStream() override {
    // So that the client knows that nothing is missing.
    if (established()) SSL_shutdown(ssl());
    ERR_clear_error();
  }

  absl::StatusOr<bool> Establish() override {
    if (!has_begun_) {
      // What every TLS client begins with.
      constexpr char kHandshake = 0x16;
      char first = 0;
      const ssize_t count =
          recv(socket().get(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
      if (count < 0 && errno == EAGAIN) return false;
      has_begun_ = true;
      if (count == 1 && first != kHandshake) {
        WriteSome(socket(),
                  "-ERR this port requires TLS: pass --tls_ca to distdb, or "
                  "--tls and --cacert to redis-cli, with the output of `distdb "
                  "certificate` on this node\r\n")
            .IgnoreError();
        return absl::InvalidArgumentError("the client does not use TLS");
      }
    }
    absl::StatusOr<bool> done = SslStream::Establish();
    if (!done.value_or(false) || !needs_certificate_ ||
        !certified_name().empty())
      return done;
    Write(absl::StrCat(
              "-", kNoCertificateError,
              " this node requires a client certificate: pass --tls_cert and "
              "--tls_key to distdb, or --cert and --key to redis-cli\r\n"))
        .IgnoreError();
    return absl::UnauthenticatedError("the client presented no certificate");
  }

 private:
  bool offers_http1_ = false;  // Set by ChooseHttp.
  bool needs_certificate_ = false;
  bool has_begun_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Stream>> NewServerStream(UniqueFd socket,
                                                        const ClientTls& tls,
                                                        bool admits_anonymous) {
  auto stream = std::make_unique<ServerStream>(std::move(socket));
  const absl::Status status = stream->Begin(tls, admits_anonymous);
  if (!status.ok()) return status;
  return stream;
}

void TurnAway(const UniqueFd& socket) {
  // Before a handshake alerts are in the clear: a record's head, then two bytes.
  constexpr char kAlert[] = {
      SSL3_RT_ALERT, TLS1_2_VERSION_MAJOR, TLS1_2_VERSION_MINOR, 0, 2,
      SSL3_AL_FATAL, SSL_AD_ACCESS_DENIED};
  // A fresh socket has room for it; if not, the client goes without.
  WriteSome(socket, absl::string_view(kAlert, sizeof(kAlert))).IgnoreError();
}

namespace {

class ClientStream : public SslStream {
 public:
  explicit ClientStream(UniqueFd socket)
      : SslStream(std::move(socket), kRecordsPerKey) {}

  absl::Status Begin(const ClientTls& tls, const std::string& host) {
    absl::Status status = Init(tls.get(), TlsSide::kDials);
    if (!status.ok()) return status;
    X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl());
    const bool is_set =
        IsIpAddress(host)
            ? X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) == 1
            : SSL_set1_host(ssl(), host.c_str()) == 1 &&
                  SSL_set_tlsext_host_name(ssl(), host.c_str()) == 1;
    DISTDB_CHECK(is_set, "a host can be looked for in a certificate");
    return status;
  }

 private:
  static bool WasTurnedAway() {
    const unsigned long error = ERR_peek_error();
    return ERR_GET_LIB(error) == ERR_LIB_SSL &&
           ERR_GET_REASON(error) == SSL_R_TLSV1_ALERT_ACCESS_DENIED;
  }

  absl::Status ProtocolError() const override {
    const long verdict = SSL_get_verify_result(ssl());
    if (verdict == X509_V_OK) {
      if (!WasTurnedAway()) return SslStream::ProtocolError();
      return absl::UnavailableError(
          "the node has reached its limit of clients, in total or for this "
          "address (its log says which); close some connections, or raise its "
          "clients_per_address_max");
    }
    const bool is_elsewhere = verdict == X509_V_ERR_IP_ADDRESS_MISMATCH ||
                              verdict == X509_V_ERR_HOSTNAME_MISMATCH;
    return absl::UnauthenticatedError(absl::StrCat(
        "the node's certificate is not trusted: ",
        X509_verify_cert_error_string(verdict),
        is_elsewhere
            ? "; use an address that it names, or add this one to the node's "
              "client_names, renew its certificate, and reload the node"
            : "; check that this is its client port, and trust the certificate "
              "that `distdb certificate` prints on that node"));
  }
};

}  // namespace

absl::StatusOr<std::unique_ptr<Stream>> NewClientStream(
    UniqueFd socket, const ClientTls& tls, const std::string& host) {
  auto stream = std::make_unique<ClientStream>(std::move(socket));
  const absl::Status status = stream->Begin(tls, host);
  if (!status.ok()) return status;
  return stream;
}

}  // namespace distdb
