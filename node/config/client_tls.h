// What a node shows to clients that talk TLS with it.

#ifndef DISTDB_NODE_CONFIG_CLIENT_TLS_H_
#define DISTDB_NODE_CONFIG_CLIENT_TLS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/tls/client_port.h"
#include "node/config/config.pb.h"

namespace distdb {

inline bool ServesTls(const NodeConfig& config) {
  return config.client_tls() || config.has_client_certificate_file();
}

// Null where clients talk in the clear. `config` has passed its checks. `told_host` is the
// listen_host of its file, in place of which a flag may have put another one. Errors are
// one line with the mend.
absl::StatusOr<ClientTls> LoadClientTls(const NodeConfig& config,
                                        const std::string& told_host);

// The certificate, key and CA files that LoadClientTls reads, and that call for later.
struct ClientTlsSource {
  std::vector<std::string> files;
  std::function<absl::StatusOr<ClientTls>()> load;
};
ClientTlsSource ClientTlsSourceOf(const NodeConfig& config,
                                  const std::string& told_host);
// Loads what is to replace `in_use`, and refuses a new certificate that cannot serve. The one in
// use is exempt, so that it holds up no other change.
absl::StatusOr<ClientTls> LoadRenewal(const ClientTlsSource& source,
                                      const ClientTls& in_use);

// What the node's clients trust, in PEM: the CA that has issued its certificate, or else the
// roots that it makes of its own key, which hold wherever it listens.
absl::StatusOr<std::string> CertificateFor(const NodeConfig& config);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_CLIENT_TLS_H_
