// TLS on the port of clients: the node shows a certificate, and clients say who they
// are by a password, or by a certificate of their own, if at all.
//
// A node needs no authority. It makes two roots from its own key (certificate.h): one for
// browsers, which know no Ed25519, and one with that key itself. `distdb certificate` prints
// both, and who trusts that file trusts this node and no other, wherever it listens: each
// client sees a certificate of a kind that it knows, for which a root vouches. Or the node
// shows one that its cluster's CA has issued (cluster_ca.h), or one of the operator's.

#ifndef DISTDB_NET_TLS_CLIENT_PORT_H_
#define DISTDB_NET_TLS_CLIENT_PORT_H_

#include <openssl/types.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/stream.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"

namespace distdb {

using ClientTls = std::shared_ptr<SSL_CTX>;

// The two roots in PEM. For clients that read no further, the first one alone will do.
// `hosts` are names and IP addresses.
std::string CertificateOf(const PrivateKey& key,
                          const std::vector<std::string>& hosts);

// The node's side, for clients that trust these. `others`: where else clients reach it now.
absl::StatusOr<ClientTls> ServeWith(
    const PrivateKey& key, const std::vector<std::string>& hosts,
    const std::vector<std::string>& others = {});
// With a certificate that ClusterCa has issued for `key`. InvalidArgument if it is for another.
absl::StatusOr<ClientTls> ServeWithIssued(const PrivateKey& key,
                                          X509& certificate);
// With that of a file in PEM, which has the key, too, unless there is a `key_path`.
// InvalidArgument names the file.
absl::StatusOr<ClientTls> ServeWithFile(const std::string& path,
                                        const std::string& key_path = "");

// From now on clients may show a certificate for which an authority in this file vouches
// (Stream::certified_name), or have to. InvalidArgument names the file.
absl::Status TakeCertificatesOf(const ClientTls& tls, const std::string& path,
                                bool are_required);

// When the certificate that it shows ends.
absl::Time EndOfCertificate(const ClientTls& tls);

// The client's side: it trusts the certificates in this file. InvalidArgument names it.
absl::StatusOr<ClientTls> Trust(const std::string& path);
// Presents this certificate from now on. The paths are as for ServeWithFile.
absl::Status UseCertificate(const ClientTls& tls, const std::string& path,
                            const std::string& key_path);

// The code of the RESP error for a client that lacks a required certificate.
inline constexpr char kNoCertificateError[] = "NOCERT";

// Where certificates are required, a stream is established only with one, unless it
// `admits_anonymous`: then its owner has to check certified_name. An error when memory is short.
absl::StatusOr<std::unique_ptr<Stream>> NewServerStream(
    UniqueFd socket, const ClientTls& tls, bool admits_anonymous = false);
// In place of that, for a client that the node has no place for: tells it so in TLS, and
// without a handshake, which would cost a signature. The socket is then to be closed.
void TurnAway(const UniqueFd& socket);
// Gets beyond Establish only where the other side is `host`, as its certificate says.
absl::StatusOr<std::unique_ptr<Stream>> NewClientStream(
    UniqueFd socket, const ClientTls& tls, const std::string& host);

}  // namespace distdb

#endif  // DISTDB_NET_TLS_CLIENT_PORT_H_
