#include "node/command/backup_command.h"

#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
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
#include "node/command/backup_pages.h"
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
ABSL_FLAG(bool, skip_damaged, false,
          "Save what is intact on a damaged node, and list what is missing. "
          "Also accept a backup that is incomplete for another reason.");
ABSL_DECLARE_FLAG(bool, stale);
ABSL_DECLARE_FLAG(std::string, config);
ABSL_DECLARE_FLAG(std::string, data_dir);

namespace distdb {
namespace {

constexpr char kSignatureSuffix[] = ".sig";

using PageConsumer = std::function<absl::Status(
    const BackupPages::Page&, const std::vector<BackupEntry>&)>;

bool ReplacesKey(const BackupEntry& entry) {
  return entry.HasLineage() || entry.kind == BackupEntry::Kind::kPut ||
         entry.kind == BackupEntry::Kind::kDelete;
}

// How a backup that was saved differs from the cluster's data.
struct Shortfall {
  // What the summary line adds.
  std::string Caveat() const {
    if (why_stale.empty()) return is_incomplete ? ", but incomplete" : "";
    return is_incomplete ? ", but possibly stale, and incomplete"
                         : ", but possibly stale";
  }

  // Fails unless the flags accept it.
  absl::Status Check() const {
    if (!why_stale.empty()) {
      const std::string why =
          "may lack acknowledged writes, because " + why_stale;
      if (!absl::GetFlag(FLAGS_stale))
        return absl::FailedPreconditionError(
            "the backup is saved, but " + why +
            "; to accept such a backup, pass --stale");
      ReportToStderr("Warning: the backup " + why);
    }
    if (!is_incomplete || absl::GetFlag(FLAGS_skip_damaged))
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        "the backup is saved, but incomplete, as reported above; to accept "
        "such a backup, pass --skip_damaged");
  }

  bool is_incomplete = false;
  std::string why_stale;
};

// `exports`: the pages are for a snapshot in etcd's format.
absl::StatusOr<Shortfall> TakePages(BackupPages& pages, bool exports,
                                    const PageConsumer& consume) {
  ByteCountLines progress("received", ReportToStderr);
  std::set<std::string> skipped;
  bool has_restore_marker = false;
  bool has_empty_key = false;
  for (bool is_last = false; !is_last;) {
    const absl::StatusOr<BackupPages::Page> page = pages.Next();
    if (!page.ok()) return page.status();
    const absl::StatusOr<std::vector<BackupEntry>> entries =
        DecodePage(page->bytes);
    if (!entries.ok()) {
      return absl::DataLossError(absl::StrCat(
          "the node sent a malformed page: ", entries.status().message()));
    }
    if (absl::Status taken = consume(*page, *entries); !taken.ok())
      return taken;
    for (const BackupEntry& entry : *entries) {
      if (!ReplacesKey(entry)) continue;
      skipped.erase(entry.key);
      if (entry.key == kRestoreMarkerKey) has_restore_marker = PutsKey(entry);
      if (entry.key.empty()) has_empty_key = PutsKey(entry);
    }
    skipped.insert(page->skipped.begin(), page->skipped.end());
    is_last = page->last;
    if (!is_last) progress.Add(page->bytes.size());
  }
  for (const std::string& key : skipped)
    ReportToStderr("Missing: key " + QuotedKey(key));
  if (has_restore_marker) ReportToStderr(kPartialBackupWarning);
  return Shortfall{.is_incomplete = !skipped.empty() || pages.HasLostData() ||
                                    has_restore_marker ||
                                    (exports && has_empty_key),
                   .why_stale = pages.WhyStale()};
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
  absl::Status status = WriteOpenFile(path, signature + "\n");
  if (status.ok())
    ReportToStderr(path + ": the endpoint's signature, for `distdb verify`");
  return status;
}

// In these functions an empty `path` stands for standard output. That cannot be read again, so
// verify it where it is kept: `restore --dry_run`.
absl::Status BackUpNatively(BackupPages& pages,
                            std::unique_ptr<OutputFile> file,
                            const std::string& path) {
  BackupWriter writer(std::move(file));
  const absl::StatusOr<Shortfall> shortfall = TakePages(
      pages, /*exports=*/false, [&](const auto& page, const auto& entries) {
        absl::Status begun;
        if (writer.totals().bytes == 0)
          begun = writer.Begin(
              {page.cluster_id, page.node - 1,
               static_cast<uint64_t>(absl::ToUnixSeconds(absl::Now()))});
        return begun.ok() ? writer.Add(page.bytes, entries.size()) : begun;
      });
  if (!shortfall.ok()) return shortfall.status();
  const std::string caveat = shortfall->Caveat();
  const std::string signature = pages.Signature();
  absl::Status status = writer.Finish();
  if (status.ok()) status = shortfall->Check();
  if (status.ok() && caveat.empty()) status = SaveSignature(signature, path);
  if (!status.ok()) return status;
  if (!caveat.empty() && !absl::GetFlag(FLAGS_signature).empty())
    return absl::FailedPreconditionError(
        "the backup is saved but not signed, because it is incomplete or may "
        "be stale; take it "
        "from another endpoint");
  const std::string totals = absl::StrCat(writer.totals().entries, " entries, ",
                                          writer.totals().bytes, " bytes");
  if (path.empty()) {
    ReportToStderr("standard output: " + totals + caveat);
    return status;
  }
  // What is on disk, as a restore will read it.
  const absl::StatusOr<std::unique_ptr<BackupReader>> reader =
      BackupReader::Open(path);
  if (!reader.ok()) return reader.status();
  const absl::StatusOr<Demands> verified = ReadDemands(**reader);
  if (!verified.ok()) return verified.status();
  std::printf("%s: %s, verified%s\n", path.c_str(), totals.c_str(),
              caveat.c_str());
  return absl::OkStatus();
}

// Returns the result of TakePages.
absl::StatusOr<Shortfall> WriteEtcdSnapshot(BackupPages& pages,
                                            OutputFile& file,
                                            const std::string& path) {
  // Beside the file if possible, since /tmp may be in memory.
  const std::string folder = std::filesystem::path(path).parent_path();
  absl::StatusOr<std::unique_ptr<OutputFile>> spool =
      OutputFile::Temporary(path.empty()     ? TemporaryFolder()
                            : folder.empty() ? "."
                                             : folder);
  if (!spool.ok()) return spool.status();
  EtcdSnapshotWriter writer(*std::move(spool), ReportToStderr);
  absl::StatusOr<Shortfall> shortfall = TakePages(
      pages, /*exports=*/true, [&](const auto& /*page*/, const auto& entries) {
        return writer.Add(entries);
      });
  if (!shortfall.ok()) return shortfall;
  absl::Status finished = writer.Finish(file, absl::ToUnixMillis(absl::Now()));
  if (!finished.ok()) return finished;
  return shortfall;
}

absl::Status ExportToEtcd(BackupPages& pages, OutputFile& file,
                          const std::string& path) {
  const absl::StatusOr<Shortfall> shortfall =
      WriteEtcdSnapshot(pages, file, path);
  if (!shortfall.ok()) return shortfall.status();
  if (absl::Status accepted = shortfall->Check();
      !accepted.ok() || path.empty())
    return accepted;
  const auto reader = EtcdSnapshotReader::Open(path, path, ReportToStderr);
  if (reader.ok())
    std::printf("%s: an etcd snapshot of %s, verified%s\n", path.c_str(),
                (*reader)->Summary().c_str(), shortfall->Caveat().c_str());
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
  return given.empty() ? backup + kSignatureSuffix : ResolvePath(given);
}

std::vector<absl::string_view> BackupFlags() {
  return WithDataFlags(
      {"format", "signature", "data_dir", "config", "skip_damaged", "stale"});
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
  const std::string data_dir = absl::GetFlag(FLAGS_data_dir);
  if (!data_dir.empty() && !absl::GetFlag(FLAGS_signature).empty()) {
    return BadFlag("signature", absl::InvalidArgumentError(
                                    "only a running endpoint signs a backup; "
                                    "omit this flag or --data_dir"));
  }
  const std::string config = absl::GetFlag(FLAGS_config);
  if (data_dir.empty() && !config.empty()) {
    return BadFlag("config",
                   absl::InvalidArgumentError(
                       "is only for a stopped node; add --data_dir, or reach a "
                       "running one with --dir or --addr"));
  }
  if (arguments[0].empty())
    return Fail(kExitBadUsage,
                "FILE is empty; pass a file name, or - for standard output");
  const std::string path = arguments[0] == "-" ? "" : ResolvePath(arguments[0]);
  absl::StatusOr<std::unique_ptr<OutputFile>> file =
      OpenBackupOutput(path, exports);
  if (!file.ok()) return Fail(kExitBadUsage, file.status());
  const BackupPages::Options options{exports, absl::GetFlag(FLAGS_skip_damaged)
                                                  ? OnDamage::kSkip
                                                  : OnDamage::kFail};
  absl::StatusOr<std::unique_ptr<BackupPages>> pages;
  if (data_dir.empty()) {
    absl::StatusOr<DatabaseClient> client = ConnectToData();
    if (!client.ok()) return FailToConnect(client.status());
    pages = PagesOfRunningNode(*std::move(client), options);
  } else {
    pages =
        PagesOfStoppedNode(ResolvePath(data_dir),
                           config.empty() ? "" : ResolvePath(config), options);
    if (!pages.ok()) return FailToBegin(pages.status());
  }
  // The backup that it signed is gone, and `restore` would hold it against this one.
  if (!path.empty()) std::remove((path + kSignatureSuffix).c_str());
  const absl::Status status =
      exports ? ExportToEtcd(**pages, **file, path)
              : BackUpNatively(**pages, *std::move(file), path);
  return status.ok() ? kExitDone : Fail(kExitFailed, status);
}

}  // namespace distdb
