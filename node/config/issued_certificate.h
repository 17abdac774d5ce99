// The cluster's CA in the operator's folder, and the certificates that it issues into the nodes'
// configurations.
//
//   FOLDER/ca-key.pem   the CA's private key and certificate; no node gets it
//   FOLDER/ca.pem       what clients trust
//
// Each application's endpoints have a folder and a CA of their own, which certifies no voter.

#ifndef DISTDB_NODE_CONFIG_ISSUED_CERTIFICATE_H_
#define DISTDB_NODE_CONFIG_ISSUED_CERTIFICATE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "net/tls/cluster_ca.h"
#include "net/tls/keys.h"
#include "node/config/config.pb.h"

namespace distdb {

std::string CaKeyPath(const std::string& folder);

// Errors name the file and the remedy.
absl::StatusOr<ClusterCa> ReadCa(const std::string& folder);
// The same, but it refuses one that is missing from the folder's ca.pem.
absl::StatusOr<ClusterCa> ReadTrustedCa(const std::string& folder);
// Creates the CA if there is none, and adds it to ca.pem unless it is there.
absl::StatusOr<ClusterCa> ReadOrCreateCa(const std::string& folder);

// Sets issued_certificate and issuer_certificate. The certificate names the node's addresses in
// `config`, its client_names, and loopback.
absl::Status IssueCertificate(const ClusterCa& ca, const PrivateKey& key,
                              NodeConfig& config);
// The same in a configuration file, which is replaced atomically. Its other lines stay.
absl::Status IssueCertificateInFile(const ClusterCa& ca,
                                    const std::string& path);

// The hosts of `config` that its issued certificate lacks; empty if it serves another one.
std::vector<std::string> UncertifiedHosts(const NodeConfig& config);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_ISSUED_CERTIFICATE_H_
