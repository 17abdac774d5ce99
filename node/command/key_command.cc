#include "node/command/key_command.h"

#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "net/tls/keys.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/config/client_tls.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

absl::StatusOr<PrivateKey> DrawInto(const std::string& path) {
  absl::StatusOr<PrivateKey> key = PrivateKey::Generate();
  if (!key.ok()) return key;
  const absl::Status written = WriteKeyFile(path, *key);
  if (!written.ok()) return written;
  std::fprintf(
      stderr,
      "Drew a new key into %s. Give its public key to every node, and "
      "reload them (`systemctl reload distdb`, or SIGHUP where they "
      "are no services). If it is the admin_key, restart each node instead.\n",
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
  for (const std::string& argument : arguments) {
    const std::string path = ResolvePath(argument);
    absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
    if (!config.ok()) return Fail(kExitBadUsage, config.status());
    if (config->has_key_file()) FindKeyBeside(path, *config);
    const absl::StatusOr<std::string> certificate = CertificateFor(*config);
    if (!certificate.ok()) return Fail(kExitBadUsage, certificate.status());
    std::printf("%s", certificate->c_str());
  }
  return kExitDone;
}

}  // namespace distdb
