// Verification of certificates on the client ports, by the rules of etcd (Go's crypto/x509) where
// OpenSSL's defaults differ. Nodes apply them to clients, and the commands to nodes.
//
//   * Each certificate of a CA file is a trust anchor, also an intermediate CA.
//   * Among trusted CAs of one name, the issuer is the one whose key has made the signature.
//   * A peer is accepted if any trust anchor gives it a valid chain. So an expired or restricted
//     copy of a CA does no harm, in the file or among the peer's own intermediates.
//   * An extended key usage must include the peer's role or anyExtendedKeyUsage. The key usage of
//     the peer's own certificate is ignored.
//   * A session is resumed only until a certificate of its chain expires.

#ifndef DISTDB_NET_TLS_VERIFICATION_H_
#define DISTDB_NET_TLS_VERIFICATION_H_

#include <openssl/types.h>

#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace distdb {

// Verifies peers against the CAs in this PEM file, with the SSL_VERIFY_* flags in `mode`. Returns
// false if the file has none.
bool VerifyPeersWith(SSL_CTX& context, const std::string& ca_path, int mode);

// For a server that verifies its clients. A client whose chain has expired gets a full handshake,
// in which it may present a renewed certificate.
void ResumeOnlyUnexpiredSessions(SSL_CTX& server);

// InvalidArgument if clients reject the server's certificate at `now`, whichever CA they trust and
// whichever address they use. Requires that it has one.
absl::Status CheckCanServe(const SSL_CTX& server, absl::Time now);
bool HaveSameCertificate(const SSL_CTX& a, const SSL_CTX& b);

}  // namespace distdb

#endif  // DISTDB_NET_TLS_VERIFICATION_H_
