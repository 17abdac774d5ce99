#include "node/command/verify_command.h"

#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/base/fields.h"
#include "core/ordered/equivocation.h"
#include "net/codec/sha256.h"
#include "net/codec/text_file.h"
#include "node/backup/etcd_reader.h"
#include "node/backup/file.h"
#include "node/command/backup_command.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/members/cluster_directory.h"
#include "node/run/proof_file.h"

ABSL_FLAG(absl::optional<uint32_t>, node, absl::nullopt,
          "The ID of the node that must have signed the backup.");
ABSL_FLAG(std::string, earlier, "",
          "Read the public key from the configuration of a removed or replaced "
          "machine, such as cluster/node-5.textproto.old.");

namespace distdb {
namespace {

// No proof is longer than a view-change message.
constexpr size_t kProofBytesMax = size_t{8} << 20;

absl::StatusOr<std::string> ReadStartOf(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file)
    return absl::NotFoundError(absl::StrCat(path, ": ", std::strerror(errno)));
  std::string bytes(kProofBytesMax, '\0');
  file.read(bytes.data(), kProofBytesMax);
  bytes.resize(static_cast<size_t>(file.gcount()));
  return bytes;
}

absl::StatusOr<std::string> ReadSignatureLine(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadStartOf(path);
  return bytes.ok() ? DecodeText(path, *bytes) : bytes;
}

absl::Status ReadToEnd(BackupReader& backup) {
  while (true) {
    const auto page = backup.Next();
    if (!page.ok() || !page->has_value()) return page.status();
  }
}

// One node, as the operator's folder has it.
struct KnownNode {
  absl::Status Load(uint32_t id) {
    const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
    const std::string earlier = ResolvePath(absl::GetFlag(FLAGS_earlier));
    if (dir.empty() && earlier.empty())
      return absl::InvalidArgumentError(
          "--dir is missing; pass the directory that `distdb init` wrote");
    absl::StatusOr<NodeConfig> loaded =
        LoadNodeConfig(earlier.empty() ? ConfigPath(dir, id) : earlier);
    if (!loaded.ok()) return loaded.status();
    config = *std::move(loaded);
    const absl::StatusOr<PublicKey> parsed =
        ParsePublicKey(FindMember(config, config.node_id()).public_key());
    key = parsed.value_or(PublicKey());
    return parsed.status();
  }

  NodeConfig config;
  PublicKey key;
};

int VerifyProof(const std::string& path, absl::string_view bytes) {
  ordered::Equivocation proof;
  if (!ReadAll(bytes, proof))
    return Fail(
        kExitFailed,
        path +
            " is corrupted, and proves nothing; other nodes may have a copy");
  const uint32_t id =
      absl::GetFlag(FLAGS_node).value_or(proof.leader.value() + 1);
  KnownNode accused;
  if (const absl::Status status = accused.Load(id); !status.ok())
    return Fail(kExitBadUsage, status);
  if (!IsProofAgainst(proof, ToString(accused.key),
                      Epoch(accused.config.epoch()))) {
    return Fail(
        kExitFailed,
        absl::StrCat(path, " is not a valid proof against the key that node ",
                     id, " has in --dir"));
  }
  std::puts(absl::StrCat(
                path, ": node ", id,
                " equivocated: it signed two different entries at index ",
                proof.shorter.place.index, " in view ", proof.view,
                absl::GetFlag(FLAGS_earlier).empty()
                    ? absl::StrCat("; replace it: distdb members replace ", id)
                    : ", with its earlier key")
                .c_str());
  return kExitDone;
}

int VerifyBackup(const std::string& path) {
  if (IsEtcdSnapshot(path)) {
    return Fail(kExitBadUsage,
                path +
                    " is an etcd snapshot, which has no signature; `distdb "
                    "restore --dry_run` checks its hash");
  }
  const absl::StatusOr<std::unique_ptr<BackupReader>> reader =
      BackupReader::Open(path);
  if (!reader.ok())
    return Fail(absl::IsDataLoss(reader.status()) ? kExitFailed : kExitBadUsage,
                reader.status());
  const uint32_t id = absl::GetFlag(FLAGS_node).value_or(0);
  if (id == 0)
    return Fail(
        kExitBadUsage,
        "--node is missing; name the endpoint that you trust, as in --node=5");
  if (absl::GetFlag(FLAGS_earlier).empty()) {
    const std::string dir = ResolvePath(absl::GetFlag(FLAGS_dir));
    const absl::StatusOr<DirectoryNodes> nodes = NodesIn(dir);
    if (!dir.empty() && !nodes.ok()) return Fail(kExitBadUsage, nodes.status());
    if (nodes.ok() && nodes->leaving.contains(id))
      return Fail(kExitFailed, WhyLeaving(dir, id));
    if (nodes.ok() && nodes->removed.contains(id)) {
      return Fail(kExitFailed,
                  absl::StrCat("node ", id,
                               " was removed, and can still sign any file; if "
                               "you trust that machine, pass --earlier=",
                               ConfigPath(dir, id)));
    }
  }
  KnownNode endpoint;
  if (const absl::Status status = endpoint.Load(id); !status.ok())
    return Fail(kExitBadUsage, status);

  const std::string signature_path = SignaturePath(path);
  const absl::StatusOr<std::string> line = ReadSignatureLine(signature_path);
  if (!line.ok())
    return Fail(kExitFailed, absl::StrCat(line.status().message(),
                                          "; only backups that `distdb backup` "
                                          "takes from an endpoint are signed"));
  const std::optional<BackupAttestation> said =
      BackupAttestation::Read(*line, endpoint.key);
  if (!said.has_value() || said->cluster != endpoint.config.cluster_id()) {
    return Fail(
        kExitFailed,
        absl::StrCat(
            signature_path, " was not signed by node ", id,
            " of this cluster; if it has been replaced since, see --earlier"));
  }
  PagesDigest pages;
  (*reader)->set_pages_digest(&pages);
  if (const absl::Status read = ReadToEnd(**reader); !read.ok())
    return Fail(kExitFailed, read);
  if (pages.Finish() != said->pages)
    return Fail(kExitFailed,
                absl::StrCat(path, " is not the backup that node ", id,
                             " has signed; do not restore it"));
  // An old backup verifies, too.
  std::puts(absl::StrCat(path, ": ", (*reader)->totals().entries,
                         " entries, signed by node ", id, " at ",
                         absl::FormatTime("%Y-%m-%d %H:%M:%S UTC",
                                          absl::FromUnixMillis(said->time),
                                          absl::UTCTimeZone()))
                .c_str());
  return kExitDone;
}

}  // namespace

bool HasSignature(const std::string& path) {
  return access(SignaturePath(path).c_str(), F_OK) == 0;
}

absl::Status MatchSignature(const std::string& path,
                            const std::optional<std::string>& pages) {
  const std::string signature_path = SignaturePath(path);
  const absl::StatusOr<std::string> line = ReadSignatureLine(signature_path);
  if (!line.ok()) return line.status();
  const std::optional<BackupAttestation> said =
      BackupAttestation::ReadUnverified(*line);
  if (said.has_value() && said->pages == pages) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat(path, " does not match the signature in ", signature_path,
                   ", so one of them has been replaced; use another backup, or "
                   "move the signature away if you trust this one"));
}

int RunVerify(const std::vector<std::string>& arguments) {
  const std::string path = ResolvePath(arguments[0]);
  const absl::StatusOr<std::string> start = ReadStartOf(path);
  if (!start.ok()) return Fail(kExitBadUsage, start.status());
  absl::string_view bytes = *start;
  return absl::ConsumePrefix(&bytes, kProofMagic) ? VerifyProof(path, bytes)
                                                  : VerifyBackup(path);
}

}  // namespace distdb
