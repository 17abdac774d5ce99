#include "node/command/init_tls.h"

#include <filesystem>
#include <string>
#include <system_error>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "net/tls/client_port.h"
#include "net/tls/verification.h"
#include "node/command/command_line.h"
#include "node/config/cluster_files.h"
#include "node/config/key_file.h"

ABSL_DECLARE_FLAG(std::string, key_file);
ABSL_FLAG(std::string, cert_file, "",
          "Your own server certificate, in PEM. Each node that serves "
          "applications reads its certificate from this path (file: "
          "client_certificate_file, and client_key_file for --key_file).");
ABSL_FLAG(std::string, trusted_ca_file, "",
          "Require client certificates issued by this CA instead of a "
          "password, like etcd's --client-cert-auth (file: client_ca_file, "
          "client_certificate_required).");

namespace distdb {
namespace {

// Symbolic links stay, since a renewal may swap them.
std::string AbsolutePathOf(const absl::Flag<std::string>& flag) {
  const std::string path = ResolvePath(absl::GetFlag(flag));
  std::error_code none;
  return path.empty() ? ""
                      : std::filesystem::absolute(path, none)
                            .lexically_normal()
                            .string();
}

absl::Status CheckCertFileFlag(const TlsFiles& files) {
  const absl::StatusOr<ClientTls> tls =
      ServeWithFile(files.certificate, files.key);
  if (!tls.ok()) return tls.status();
  absl::Status status = CheckCanServe(**tls, absl::Now());
  if (status.ok()) return status;
  return absl::InvalidArgumentError(
      absl::StrCat("--cert_file=", files.certificate, ": ", status.message()));
}

}  // namespace

absl::StatusOr<TlsFiles> ReadTlsFileFlags() {
  TlsFiles files{AbsolutePathOf(FLAGS_cert_file),
                 AbsolutePathOf(FLAGS_key_file),
                 AbsolutePathOf(FLAGS_trusted_ca_file)};
  if (files.certificate.empty() && !files.key.empty()) {
    return absl::InvalidArgumentError(
        "--key_file is the key of a server certificate, and needs --cert_file");
  }
  absl::Status status;
  if (!files.key.empty())
    status.Update(ReadPrivateFile(files.key,
                                  "--key_file must name the key of --cert_file")
                      .status());
  if (!files.certificate.empty()) status.Update(CheckCertFileFlag(files));
  if (!files.client_ca.empty()) status.Update(Trust(files.client_ca).status());
  if (!status.ok()) return status;
  return files;
}

}  // namespace distdb
