#include "node/command/backup_command.h"

#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "net/unique_fd.h"
#include "node/backup/bolt_format.h"
#include "node/backup/etcd_reader.h"
#include "node/backup/etcd_writer.h"
#include "node/backup/file.h"
#include "node/backup/file_io.h"
#include "node/backup/page.h"
#include "node/backup/report.h"
#include "node/command/catch_up.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/restore.h"
#include "node/command/sign_in.h"
#include "node/config/key_file.h"
#include "node/redis/commands/history_commands.h"

ABSL_FLAG(
    std::string, signature, "",
    "The file for an endpoint's signature of the backup; by default FILE.sig.");
ABSL_FLAG(std::string, format, "distdb",
          "The backup format: distdb, or etcd for a snapshot that `etcdutl "
          "snapshot restore` reads.");

namespace distdb {
namespace {

using PageConsumer = std::function<absl::Status(
    const DatabaseClient::BackupPage&, const std::vector<BackupEntry>&)>;

void ReportUnconfirmedEntries(DatabaseClient& client) {
  const std::string tail(
      ValueInStatus(client.Status().value_or(""), "unconfirmed_entries"));
  if (tail.empty() || tail == "0") return;
  ReportToStderr(
      absl::StrCat("The node has no quorum. The backup includes log "
                   "entries that are not known to be committed: ",
                   tail));
}

// From the first page, which is `page`, to the last.
absl::Status TakePages(DatabaseClient& client,
                       absl::StatusOr<DatabaseClient::BackupPage> page,
                       const PageConsumer& consume) {
  if (page.ok() && !page->barrier.ok()) {
    ReportToStderr(absl::StrCat(
        "Warning: the backup may lack acknowledged writes, because a "
        "linearizable read at this node failed: ",
        page->barrier.message()));
  }
  if (page.ok()) ReportUnconfirmedEntries(client);
  ByteCountLines progress("received", ReportToStderr);
  for (; page.ok(); page = client.NextBackupPage(page->session)) {
    const absl::StatusOr<std::vector<BackupEntry>> entries =
        DecodePage(page->bytes);
    if (!entries.ok()) {
      return absl::DataLossError(absl::StrCat(
          "the node sent a malformed page: ", entries.status().message()));
    }
    absl::Status status = consume(*page, *entries);
    if (!status.ok() || page->last) return status;
    progress.Add(page->bytes.size());
  }
  return page.status();
}

absl::Status SaveSignature(const std::string& signature,
                           const std::string& backup) {
  const bool is_asked_for = !absl::GetFlag(FLAGS_signature).empty();
  if (signature.empty() && is_asked_for) {
    return absl::FailedPreconditionError(
        "the backup is complete but not signed; take it from an endpoint that "
        "has a quorum");
  }
  if (signature.empty()) {
    if (IsOrderedByFiles())
      ReportToStderr(
          "the backup is not signed, because its node is no endpoint or has no "
          "quorum");
    return absl::OkStatus();
  }
  if (backup.empty() && !is_asked_for) {
    ReportToStderr("to keep the endpoint's signature, pass --signature=FILE");
    return absl::OkStatus();
  }
  const std::string path = SignaturePath(backup);
  if (!is_asked_for) std::remove(path.c_str());  // Its backup is gone.
  absl::Status status = WriteOpenFile(path, signature + "\n");
  if (status.ok())
    ReportToStderr(path + ": the endpoint's signature, for `distdb verify`");
  return status;
}

// In these functions an empty `path` stands for standard output. That cannot be read again, so
// verify it where it is kept: `restore --dry_run`.
absl::Status BackUpNatively(DatabaseClient& client,
                            std::unique_ptr<OutputFile> file,
                            const std::string& path) {
  BackupWriter writer(std::move(file));
  absl::StatusOr<DatabaseClient::BackupPage> first = client.BeginBackup();
  if (!first.ok()) return first.status();
  const uint64_t session = first->session;
  absl::Status status =
      writer.Begin({first->cluster_id, first->node - 1,
                    static_cast<uint64_t>(absl::ToUnixSeconds(absl::Now()))});
  if (!status.ok()) return status;
  status = TakePages(client, std::move(first),
                     [&](const auto& page, const auto& entries) {
                       return writer.Add(page.bytes, entries.size());
                     });
  if (!status.ok()) return status;
  const std::string signature = client.BackupSignature(session);
  status = writer.Finish();
  if (status.ok()) status = SaveSignature(signature, path);
  if (!status.ok()) return status;
  const std::string totals = absl::StrCat(writer.totals().entries, " entries, ",
                                          writer.totals().bytes, " bytes");
  if (path.empty()) {
    ReportToStderr("standard output: " + totals);
    return status;
  }
  // What is on disk, as a restore will read it.
  const absl::StatusOr<std::unique_ptr<BackupReader>> reader =
      BackupReader::Open(path);
  if (!reader.ok()) return reader.status();
  const absl::StatusOr<Demands> verified = ReadDemands(**reader);
  if (!verified.ok()) return verified.status();
  if (verified->is_partial) ReportToStderr(kPartialBackupWarning);
  std::printf("%s: %s, verified\n", path.c_str(), totals.c_str());
  return absl::OkStatus();
}

absl::Status WriteEtcdSnapshot(DatabaseClient& client, OutputFile& file,
                               const std::string& path) {
  // Beside the file if possible, since /tmp may be in memory.
  const std::string folder = std::filesystem::path(path).parent_path();
  absl::StatusOr<std::unique_ptr<OutputFile>> spool =
      OutputFile::Temporary(path.empty()     ? TemporaryFolder()
                            : folder.empty() ? "."
                                             : folder);
  if (!spool.ok()) return spool.status();
  EtcdSnapshotWriter writer(*std::move(spool), ReportToStderr);
  const absl::Status status =
      TakePages(client, client.BeginExport(),
                [&](const auto& /*page*/, const auto& entries) {
                  return writer.Add(entries);
                });
  if (!status.ok()) return status;
  if (const auto marker = client.Get(kRestoreMarkerKey, {.stale = true});
      marker.ok() && marker->has_value())
    ReportToStderr(kPartialBackupWarning);
  return writer.Finish(file, absl::ToUnixMillis(absl::Now()));
}

absl::Status ExportToEtcd(DatabaseClient& client, OutputFile& file,
                          const std::string& path) {
  absl::Status status = WriteEtcdSnapshot(client, file, path);
  if (!status.ok() || path.empty()) return status;
  const auto reader = EtcdSnapshotReader::Open(path, path, ReportToStderr);
  if (reader.ok())
    std::printf("%s: an etcd snapshot of %s, verified\n", path.c_str(),
                (*reader)->Summary().c_str());
  return reader.status();
}

absl::StatusOr<std::unique_ptr<OutputFile>> OpenBackupOutput(
    const std::string& path, bool exports) {
  if (!path.empty())
    return OutputFile::Create(path, exports ? bolt::kFileStart : kBackupMagic);
  if (isatty(STDOUT_FILENO) == 1) {
    return absl::InvalidArgumentError(
        "refusing to write a binary backup to a terminal; use `distdb backup - "
        "> FILE`, or pipe it to a program");
  }
  return OutputFile::To(UniqueFd(dup(STDOUT_FILENO)), "standard output");
}

}  // namespace

std::string SignaturePath(const std::string& backup) {
  const std::string given = absl::GetFlag(FLAGS_signature);
  return given.empty() ? backup + ".sig" : ResolvePath(given);
}

std::vector<absl::string_view> BackupFlags() {
  return WithDataFlags({"format", "signature"});
}

int RunBackup(const std::vector<std::string>& arguments) {
  const std::string format = absl::GetFlag(FLAGS_format);
  const bool exports = format == "etcd";
  if (!exports && format != "distdb")
    return BadFlag("format",
                   absl::InvalidArgumentError("must be distdb or etcd"));
  if (exports && !absl::GetFlag(FLAGS_signature).empty()) {
    return BadFlag("signature", absl::InvalidArgumentError(
                                    "an etcd snapshot cannot be signed; omit "
                                    "this flag or --format=etcd"));
  }
  if (arguments[0].empty())
    return Fail(kExitBadUsage,
                "FILE is empty; pass a file name, or - for standard output");
  const std::string path = arguments[0] == "-" ? "" : ResolvePath(arguments[0]);
  absl::StatusOr<std::unique_ptr<OutputFile>> file =
      OpenBackupOutput(path, exports);
  if (!file.ok()) return Fail(kExitBadUsage, file.status());
  absl::StatusOr<DatabaseClient> client = ConnectToData();
  if (!client.ok()) return FailToConnect(client.status());
  if (const std::string why = CatchUp(*client); !why.empty())
    ReportToStderr(
        "Warning: the backup may lack acknowledged writes, because " + why);
  const absl::Status status =
      exports ? ExportToEtcd(*client, **file, path)
              : BackUpNatively(*client, *std::move(file), path);
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

}  // namespace distdb
