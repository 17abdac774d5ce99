#include "node/sim/tls_clients.h"

#include <openssl/ssl.h>

#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "net/tls/cluster_ca.h"
#include "node/sim/connections.h"

namespace distdb::node_sim {
namespace {

// The context keeps its last session. It is copied, since a broken connection invalidates its own.
int KeepSession(SSL* ssl, SSL_SESSION* session) {
  SSL_CTX* const context = SSL_get_SSL_CTX(ssl);
  SSL_SESSION_free(static_cast<SSL_SESSION*>(SSL_CTX_get_app_data(context)));
  SSL_CTX_set_app_data(context, SSL_SESSION_dup(session));
  return 0;
}

void OfferSession(const SSL* ssl, int event, int /*value*/) {
  const auto* const last =
      static_cast<SSL_SESSION*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  if (event != SSL_CB_HANDSHAKE_START || last == nullptr) return;
  SSL_SESSION* const copy = SSL_SESSION_dup(last);
  SSL_set_session(const_cast<SSL*>(ssl), copy);
  SSL_SESSION_free(copy);
}

}  // namespace

ClientTls NewTlsClient(host::Dice& dice, const std::string& ca_file,
                       const std::string& certificate, bool is_http2) {
  ClientTls tls = Trust(ca_file).value();
  DISTDB_CHECK(
      certificate.empty() ||
          UseCertificate(tls, certificate + ".crt", certificate + ".key").ok(),
      "the certificate has been issued");
  // Each name follows its length.
  const absl::string_view protocols =
      is_http2 ? dice.OneOf({"\2h2", "\2h2\10http/1.1", "\10http/1.1\2h2"})
               : dice.OneOf({"", "\10http/1.1"});
  SSL_CTX_set_alpn_protos(
      tls.get(), reinterpret_cast<const unsigned char*>(protocols.data()),
      static_cast<unsigned>(protocols.size()));
  if (dice.OneIn(4)) SSL_CTX_set_max_proto_version(tls.get(), TLS1_2_VERSION);
  if (dice.OneIn(2)) {
    SSL_CTX_set_session_cache_mode(
        tls.get(), SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL_STORE);
    SSL_CTX_sess_set_new_cb(tls.get(), &KeepSession);
    SSL_CTX_set_info_callback(tls.get(), &OfferSession);
  }
  return tls;
}

std::optional<std::string> CertificateAt(const Endpoint& server) {
  std::optional<std::string> presented;
  const ClientTls tls(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  SSL_CTX_set_cert_verify_callback(
      tls.get(),
      [](X509_STORE_CTX* chain, void* to) {
        *static_cast<std::optional<std::string>*>(to) =
            CertificateToBase64(*X509_STORE_CTX_get0_cert(chain));
        return 1;
      },
      &presented);
  Dial(server, tls).IgnoreError();
  return presented;
}

std::string CertificateInFile(const std::string& path) {
  const ClientTls tls(SSL_CTX_new(TLS_server_method()), &SSL_CTX_free);
  DISTDB_CHECK(SSL_CTX_use_certificate_chain_file(tls.get(), path.c_str()) == 1,
               "the certificate has been issued");
  return CertificateToBase64(*SSL_CTX_get0_certificate(tls.get()));
}

}  // namespace distdb::node_sim
