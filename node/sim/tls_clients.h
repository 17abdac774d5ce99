// TLS clients with the habits of different libraries: the protocols that they offer, the version
// that they prefer, and whether they resume sessions.

#ifndef DISTDB_NODE_SIM_TLS_CLIENTS_H_
#define DISTDB_NODE_SIM_TLS_CLIENTS_H_

#include <optional>
#include <string>

#include "net/socket.h"
#include "net/tls/client_port.h"
#include "sim/host/dice.h"

namespace distdb::node_sim {

// Unless `certificate` is empty, the client presents CERTIFICATE.crt, with CERTIFICATE.key.
ClientTls NewTlsClient(host::Dice& dice, const std::string& ca_file,
                       const std::string& certificate, bool is_http2);

// In base64: the certificate that a server presents, if any, and the first one of a PEM file.
std::optional<std::string> CertificateAt(const Endpoint& server);
std::string CertificateInFile(const std::string& path);

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_TLS_CLIENTS_H_
