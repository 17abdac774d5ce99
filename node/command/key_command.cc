#include "node/command/key_command.h"

#include <cstdio>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/tls/cluster_ca.h"
#include "net/tls/keys.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/config/client_tls.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/issued_certificate.h"
#include "node/config/key_file.h"
#include "node/members/added_node.h"

ABSL_FLAG(
    bool, renew, false,
    "Reissue each node's certificate for its current addresses and key, and "
    "write it into CONFIG. The CA key is ca-key.pem in the cluster directory.");
ABSL_FLAG(bool, new_ca, false,
          "With --renew: create the CA if there is no ca-key.pem, and add it "
          "to ca.pem.");

namespace distdb {
namespace {

absl::StatusOr<PrivateKey> DrawInto(const std::string& path) {
  absl::StatusOr<PrivateKey> key = PrivateKey::Generate();
  if (!key.ok()) return key;
  const absl::Status written = WriteKeyFile(path, *key);
  if (!written.ok()) return written;
  std::fprintf(stderr,
               "Generated a new key in %s. Set its public key in every node's "
               "configuration, and reload the nodes (`systemctl reload "
               "distdb`, or SIGHUP without systemd). If it is the admin_key, "
               "restart each node instead.\n",
               path.c_str());
  return key;
}

// On a machine with the Debian package the key lies beside the configuration, and the
// service says so with --key_file.
void FindKeyBeside(const std::string& path, NodeConfig& config) {
  std::error_code error;
  if (std::filesystem::exists(config.key_file(), error) || error) return;
  const std::string beside =
      std::filesystem::path(path).parent_path() / "key.pem";
  if (std::filesystem::exists(beside, error)) config.set_key_file(beside);
}

absl::Status RenewCertificate(const std::string& path,
                              const NodeConfig& config) {
  if (config.has_client_certificate_file()) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, " has a client_certificate_file; renew that with its own CA"));
  }
  if (!config.client_tls()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " serves no certificate; add client_tls: true"));
  }
  const std::string dir = std::filesystem::path(path).parent_path();
  const std::string folder =
      CredentialsPath(dir.empty() ? "." : dir, config.application());
  const absl::StatusOr<ClusterCa> ca = absl::GetFlag(FLAGS_new_ca)
                                           ? ReadOrCreateCa(folder)
                                           : ReadTrustedCa(folder);
  if (!ca.ok()) return ca.status();
  absl::Status status = IssueCertificateInFile(*ca, path);
  if (!status.ok()) return status;
  std::fprintf(stderr,
               "%s has a new certificate, for clients that trust %s/ca.pem. "
               "Copy it to node %u, and reload the node; restart it if its "
               "address has changed.\n",
               path.c_str(), folder.c_str(), config.node_id());
  return status;
}

}  // namespace

int RunKey(const std::vector<std::string>& arguments) {
  const std::string path = ResolvePath(arguments[0]);
  absl::StatusOr<PrivateKey> key = ReadKeyFile(path);
  if (absl::IsNotFound(key.status())) key = DrawInto(path);
  if (!key.ok()) return Fail(kExitBadUsage, key.status());
  std::printf("%s\n", ToString(key->public_key()).c_str());
  return kExitDone;
}

int RunCertificate(const std::vector<std::string>& arguments) {
  const bool renews = absl::GetFlag(FLAGS_renew);
  if (absl::GetFlag(FLAGS_new_ca) && !renews)
    return Fail(kExitBadUsage, "--new_ca needs --renew");
  std::set<std::string> printed;
  for (const std::string& argument : arguments) {
    const std::string path = ResolvePath(argument);
    absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
    if (!config.ok()) return Fail(kExitBadUsage, config.status());
    if (renews) {
      const absl::Status status = RenewCertificate(path, *config);
      if (!status.ok()) return FailToBegin(status);
      continue;
    }
    if (config->has_key_file()) FindKeyBeside(path, *config);
    const absl::StatusOr<std::string> certificate = CertificateFor(*config);
    if (!certificate.ok()) return Fail(kExitBadUsage, certificate.status());
    if (printed.insert(*certificate).second)
      std::printf("%s", certificate->c_str());
  }
  return kExitDone;
}

}  // namespace distdb
