#include "node/config/client_tls.h"

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "net/discovery/interfaces.h"
#include "net/socket.h"
#include "net/tls/cluster_ca.h"
#include "net/tls/keys.h"
#include "net/tls/verification.h"
#include "node/config/config.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

// Where clients reach the node, as its own configuration says.
std::vector<std::string> HostsOf(const NodeConfig& config,
                                 const std::string& listen_host) {
  const std::string& address =
      FindMember(config, config.node_id()).client_address();
  const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(address);
  const std::string host = endpoint.ok() ? endpoint->host : listen_host;
  std::vector<std::string> hosts = {host};
  if (IsLoopback(host)) hosts.emplace_back("localhost");
  hosts.insert(hosts.end(), config.client_names().begin(),
               config.client_names().end());
  return hosts;
}

// Where clients reach what listens at `listen_host`.
void AddHosts(const std::string& listen_host, std::set<std::string>& hosts) {
  for (const std::string& host : ReachableHosts(listen_host)) {
    hosts.insert(host);
  }
  if (listen_host == "0.0.0.0" || listen_host == "::") {
    for (const char* here : {"127.0.0.1", "::1", "localhost"}) {
      hosts.insert(here);
    }
  } else if (IsLoopback(listen_host)) {
    hosts.insert("localhost");
  }
}

// Where else than at `hosts` clients reach the node, and browsers its page.
std::vector<std::string> OthersThan(const std::vector<std::string>& hosts,
                                    const NodeConfig& config) {
  std::set<std::string> others;
  AddHosts(config.listen_host(), others);
  const absl::StatusOr<Endpoint> http = ParseEndpoint(config.http_address());
  if (http.ok()) AddHosts(http->host, others);
  for (const std::string& host : hosts) others.erase(host);
  return {others.begin(), others.end()};
}

absl::StatusOr<PrivateKey> KeyOf(const NodeConfig& config) {
  if (!config.key_file().empty()) return ReadKeyFile(config.key_file());
  return absl::InvalidArgumentError(
      "client_tls derives a certificate from this node's key, but key_file is "
      "not set; generate keys with `distdb init`, or set "
      "client_certificate_file");
}

absl::Status BadIssued(const NodeConfig& config, absl::string_view field,
                       absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(
      field, ": ", why,
      "; in the cluster directory, run `distdb certificate --renew node-",
      config.node_id(), ".textproto`, and copy that file to the node"));
}

absl::StatusOr<ClientTls> LoadIssued(const NodeConfig& config,
                                     const PrivateKey& key) {
  const std::shared_ptr<X509> issued =
      CertificateFromBase64(config.issued_certificate());
  if (issued == nullptr)
    return BadIssued(config, "issued_certificate", "not a valid certificate");
  absl::StatusOr<ClientTls> tls = ServeWithIssued(key, *issued);
  if (!absl::IsInvalidArgument(tls.status())) return tls;
  return BadIssued(config, "issued_certificate", tls.status().message());
}

// What the node shows.
absl::StatusOr<ClientTls> LoadCertificate(const NodeConfig& config,
                                          const std::string& told_host) {
  if (config.has_client_key_file()) {
    const absl::Status is_private =
        ReadPrivateFile(
            config.client_key_file(),
            "client_key_file must name the key of client_certificate_file")
            .status();
    if (!is_private.ok()) return is_private;
  }
  if (config.has_client_certificate_file()) {
    return ServeWithFile(config.client_certificate_file(),
                         config.client_key_file());
  }
  if (!config.client_tls()) return ClientTls();
  const absl::StatusOr<PrivateKey> key = KeyOf(config);
  if (!key.ok()) return key.status();
  if (config.has_issued_certificate()) return LoadIssued(config, *key);
  const std::vector<std::string> hosts = HostsOf(config, told_host);
  return ServeWith(*key, hosts, OthersThan(hosts, config));
}

}  // namespace

absl::StatusOr<ClientTls> LoadClientTls(const NodeConfig& config,
                                        const std::string& told_host) {
  absl::StatusOr<ClientTls> tls = LoadCertificate(config, told_host);
  if (!tls.ok() || *tls == nullptr || !config.has_client_ca_file()) return tls;
  const absl::Status status = TakeCertificatesOf(
      *tls, config.client_ca_file(), config.client_certificate_required());
  if (!status.ok()) return status;
  return tls;
}

ClientTlsSource ClientTlsSourceOf(const NodeConfig& config,
                                  const std::string& told_host) {
  ClientTlsSource source{
      {config.client_certificate_file(), config.client_key_file(),
       config.client_ca_file()},
      [config, told_host] { return LoadClientTls(config, told_host); }};
  std::erase(source.files, "");
  return source;
}

absl::StatusOr<ClientTls> LoadRenewal(const ClientTlsSource& source,
                                      const ClientTls& in_use) {
  absl::StatusOr<ClientTls> tls = source.load();
  if (!tls.ok() || *tls == nullptr ||
      (in_use != nullptr && HaveSameCertificate(**tls, *in_use))) {
    return tls;
  }
  const absl::Status status = CheckCanServe(**tls, absl::Now());
  if (!status.ok()) return status;
  return tls;
}

absl::StatusOr<std::string> CertificateFor(const NodeConfig& config) {
  if (config.has_client_certificate_file()) {
    return absl::InvalidArgumentError(
        absl::StrCat("node ", config.node_id(), " serves the certificate in ",
                     config.client_certificate_file(),
                     "; clients must trust the CA that issued it"));
  }
  if (config.has_issued_certificate()) {
    const std::shared_ptr<X509> issuer =
        CertificateFromBase64(config.issuer_certificate());
    if (issuer == nullptr)
      return BadIssued(config, "issuer_certificate", "not a valid certificate");
    return CertificateToPem(*issuer);
  }
  const absl::StatusOr<PrivateKey> key = KeyOf(config);
  if (!key.ok()) return key.status();
  return CertificateOf(*key, HostsOf(config, config.listen_host()));
}

}  // namespace distdb
