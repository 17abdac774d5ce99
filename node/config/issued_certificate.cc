#include "node/config/issued_certificate.h"

#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/codec/text_file.h"
#include "net/socket.h"
#include "net/tls/cluster_ca.h"
#include "net/tls/keys.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

std::vector<std::string> HostsToCertify(const NodeConfig& config) {
  // For local clients, and for those that come through a forwarded port.
  std::set<std::string> hosts = {"localhost", "127.0.0.1", "::1",
                                 config.listen_host()};
  hosts.insert(config.client_names().begin(), config.client_names().end());
  const Member& self = FindMember(config, config.node_id());
  // MemberList names the peer host if http_address is a wildcard.
  for (const std::string& text :
       {self.client_address(), self.peer_address(), config.http_address()}) {
    const absl::StatusOr<Endpoint> address = ParseEndpoint(text);
    if (address.ok()) hosts.insert(address->host);
  }
  std::erase_if(hosts,
                [](const std::string& host) { return !NamesMachine(host); });
  return {hosts.begin(), hosts.end()};
}

// `text` with the two fields of `config` at its end, in place of any lines that set them.
std::string WithCertificates(const std::string& text,
                             const NodeConfig& config) {
  std::string result;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const absl::string_view field = absl::StripLeadingAsciiWhitespace(line);
    if (!absl::StartsWith(field, "issued_certificate") &&
        !absl::StartsWith(field, "issuer_certificate"))
      absl::StrAppend(&result, line, "\n");
  }
  return absl::StrCat(result, "issued_certificate: \"",
                      config.issued_certificate(), "\"\nissuer_certificate: \"",
                      config.issuer_certificate(), "\"\n");
}

}  // namespace

std::string CaKeyPath(const std::string& folder) {
  return folder + "/ca-key.pem";
}

absl::StatusOr<ClusterCa> ReadCa(const std::string& folder) {
  const std::string path = CaKeyPath(folder);
  const absl::StatusOr<std::string> pem = ReadPrivateFile(
      path,
      "this CA issues the nodes' certificates; restore it from a backup, or "
      "create one with `distdb certificate --renew --new_ca CONFIG…`, which "
      "clients must then trust");
  if (!pem.ok()) return pem.status();
  absl::StatusOr<ClusterCa> ca = ClusterCa::FromPem(*pem);
  if (ca.ok()) return ca;
  return absl::InvalidArgumentError(absl::StrCat(
      path, ": ", ca.status().message(), "; restore it from a backup"));
}

absl::StatusOr<ClusterCa> ReadTrustedCa(const std::string& folder) {
  absl::StatusOr<ClusterCa> ca = ReadCa(folder);
  std::string bundle = ContentsOf(folder + "/ca.pem");
  std::erase(bundle, '\r');
  if (!ca.ok() || bundle.empty() ||
      absl::StrContains(bundle, CertificateToPem(ca->certificate())))
    return ca;
  return absl::InvalidArgumentError(absl::StrCat(
      CaKeyPath(folder),
      " is of a CA that ca.pem lacks, so clients would reject its "
      "certificates; "
      "put the cluster's own there, or add it to ca.pem with --new_ca"));
}

absl::StatusOr<ClusterCa> ReadOrCreateCa(const std::string& folder) {
  absl::StatusOr<ClusterCa> ca = ReadCa(folder);
  if (absl::IsNotFound(ca.status())) {
    ca = ClusterCa::Generate();
    if (!ca.ok()) return ca;
    const absl::Status written =
        WriteSecretFile(CaKeyPath(folder), ca->ToPem());
    if (!written.ok()) return written;
  }
  if (!ca.ok()) return ca;
  const std::string bundle = folder + "/ca.pem";
  const std::string pem = CertificateToPem(ca->certificate());
  if (absl::StrContains(ContentsOf(bundle), pem)) return ca;
  std::ofstream file(bundle, std::ios::app);
  file << pem << std::flush;
  if (!file) return absl::UnavailableError("cannot write " + bundle);
  return ca;
}

absl::Status IssueCertificate(const ClusterCa& ca, const PrivateKey& key,
                              NodeConfig& config) {
  if (FindMember(config, config.node_id()).public_key() !=
      ToString(key.public_key())) {
    return absl::InvalidArgumentError(absl::StrCat(
        config.key_file(), " is not the key of node ", config.node_id(),
        "; install the private key that matches its public_key"));
  }
  config.set_issued_certificate(
      CertificateToBase64(*ca.Issue(key, HostsToCertify(config))));
  config.set_issuer_certificate(CertificateToBase64(ca.certificate()));
  return absl::OkStatus();
}

absl::Status IssueCertificateInFile(const ClusterCa& ca,
                                    const std::string& path) {
  absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
  if (!config.ok()) return config.status();
  const absl::StatusOr<PrivateKey> key = ReadKeyFile(config->key_file());
  if (!key.ok()) return key.status();
  absl::Status status = IssueCertificate(ca, *key, *config);
  if (!status.ok()) return status;
  const absl::StatusOr<std::string> old_text =
      DecodeText(path, ContentsOf(path));
  if (!old_text.ok()) return old_text.status();
  const std::string text = WithCertificates(*old_text, *config);
  // An editor may have wrapped these fields, or put others on their lines.
  const auto settings = [&path](const std::string& of) {
    NodeConfig parsed = ParseNodeConfig(of, path).value_or(NodeConfig());
    parsed.clear_issued_certificate();
    parsed.clear_issuer_certificate();
    return parsed.SerializeAsString();
  };
  if (settings(text) != settings(*old_text)) {
    return absl::InvalidArgumentError(
        absl::StrCat(path,
                     ": issued_certificate and issuer_certificate must each be "
                     "on a separate line; delete both, and retry"));
  }
  return ReplaceFileKeepingMode(path, text);
}

std::vector<std::string> UncertifiedHosts(const NodeConfig& config) {
  if (!config.client_tls() || config.has_client_certificate_file() ||
      !config.has_issued_certificate())
    return {};
  const std::shared_ptr<X509> issued =
      CertificateFromBase64(config.issued_certificate());
  if (issued == nullptr) return {};
  std::vector<std::string> hosts = HostsToCertify(config);
  std::erase_if(hosts, [&](const std::string& host) {
    return CertificateNames(*issued, host);
  });
  return hosts;
}

}  // namespace distdb
