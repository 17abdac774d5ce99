// ClusterCa: the CA that issues the server certificates of a cluster's nodes, so that clients
// trust one certificate whatever the members are.
//
// A certificate is for the node's P-256 key (p256_key.h), names its hosts, and can sign no other.
// Neither it nor the CA expires: the CA's key is offline, so nothing could renew them unattended.

#ifndef DISTDB_NET_TLS_CLUSTER_CA_H_
#define DISTDB_NET_TLS_CLUSTER_CA_H_

#include <openssl/types.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "net/tls/certificate.h"
#include "net/tls/keys.h"

namespace distdb {

class ClusterCa {
 public:
  static absl::StatusOr<ClusterCa> Generate();

  // The private key, and then the certificate.
  static absl::StatusOr<ClusterCa> FromPem(absl::string_view pem);
  std::string ToPem() const;

  const X509& certificate() const { return *authority_.root; }
  // `hosts` are valid names and IP addresses.
  std::shared_ptr<X509> Issue(const PrivateKey& node,
                              const std::vector<std::string>& hosts) const;

 private:
  explicit ClusterCa(Authority authority) : authority_(std::move(authority)) {}

  Authority authority_;
};

std::string CertificateToPem(const X509& certificate);
// As DER in base64, on one line. Parsing returns null for anything else.
std::string CertificateToBase64(const X509& certificate);
std::shared_ptr<X509> CertificateFromBase64(absl::string_view text);

// Whether a client that connects to `host` accepts the certificate's names.
bool CertificateNames(X509& certificate, const std::string& host);

}  // namespace distdb

#endif  // DISTDB_NET_TLS_CLUSTER_CA_H_
