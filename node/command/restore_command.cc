#include "node/command/restore_command.h"

#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "core/store/restore_state.h"
#include "node/backup/attestation.h"
#include "node/backup/etcd_reader.h"
#include "node/backup/file.h"
#include "node/backup/file_io.h"
#include "node/backup/report.h"
#include "node/command/catch_up.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/restore.h"
#include "node/command/restore_room.h"
#include "node/command/restore_users.h"
#include "node/command/sign_in.h"
#include "node/command/verify_command.h"

ABSL_FLAG(bool, force, false,
          "Restore into a non-empty cluster: overwrite existing keys, and keep "
          "those not in the file.");
ABSL_FLAG(bool, exceed_memory_max, false,
          "Try a restore that may exceed a node's memory_max by up to 25%.");
ABSL_FLAG(bool, activate_users, false,
          "Import the backup's users although the cluster has keys and users "
          "of its own, or although it requires authentication and "
          "`auth enable` was not in force in the source.");
ABSL_FLAG(
    bool, allow_unauthenticated, false,
    "Restore a backup with `auth enable` in force into an open cluster that "
    "cannot import its users.");
ABSL_FLAG(bool, dry_run, false,
          "Check the file, and write nothing. With --dir or --addr, also "
          "check that an empty cluster can take it, or with --force any.");
ABSL_FLAG(bool, abandon, false,
          "Instead of restoring: delete what an unfinished restore has "
          "written, so that the cluster is empty and serves clients again.");

namespace distdb {
namespace {

struct VerifiedBackup {
  std::unique_ptr<BackupSource> source;
  Demands demands;
  std::string contents;  // "40 entries"
  std::string origin;
  bool is_of_etcd = false;
  std::optional<std::string> pages_digest;  // If it is signed.
};

std::string DescribeOrigin(const BackupHeader& header) {
  return absl::StrCat(
      "node ", header.node + 1, " of cluster 0x",
      absl::Hex(header.cluster, absl::kZeroPad16), ", ",
      absl::FormatTime(
          "%Y-%m-%d %H:%M:%S UTC",
          absl::FromUnixSeconds(static_cast<int64_t>(header.seconds)),
          absl::UTCTimeZone()));
}

// A backup is read twice, to verify it first. So standard input is kept in a temporary file.
absl::StatusOr<std::unique_ptr<OutputFile>> KeepInput() {
  absl::StatusOr<std::unique_ptr<OutputFile>> file =
      OutputFile::Temporary(TemporaryFolder());
  absl::Status status = file.status();
  char buffer[64 * 1024];
  for (ByteCountLines progress("standard input", ReportToStderr);
       status.ok();) {
    const ssize_t count = read(STDIN_FILENO, buffer, sizeof(buffer));
    if (count == 0) return file;
    if (count < 0) {
      return absl::UnavailableError(
          absl::StrCat("cannot read standard input: ", std::strerror(errno)));
    }
    status = (*file)->Write({buffer, static_cast<size_t>(count)});
    progress.Add(static_cast<uint64_t>(count));
  }
  return absl::UnavailableError(
      absl::StrCat(status.message(), "; set TMPDIR to another directory"));
}

absl::StatusOr<VerifiedBackup> OpenAndVerify(const std::string& path,
                                             const std::string& name,
                                             bool is_signed) {
  VerifiedBackup backup;
  PagesDigest pages;
  BackupReader* signed_reader = nullptr;
  if (IsEtcdSnapshot(path)) {
    auto reader = EtcdSnapshotReader::Open(path, name, ReportToStderr);
    if (!reader.ok()) return reader.status();
    backup.contents = (*reader)->Summary();
    backup.origin = "an etcd snapshot";
    backup.is_of_etcd = true;
    backup.source = *std::move(reader);
  } else {
    auto reader = BackupReader::Open(path, name);
    if (!reader.ok()) return reader.status();
    backup.origin = DescribeOrigin((*reader)->header());
    if (is_signed) {
      signed_reader = reader->get();
      signed_reader->set_pages_digest(&pages);
    }
    backup.source = *std::move(reader);
  }
  absl::StatusOr<Demands> demands = ReadDemands(*backup.source);
  if (!demands.ok()) return demands.status();
  backup.demands = *std::move(demands);
  if (signed_reader != nullptr) {
    signed_reader->set_pages_digest(nullptr);
    backup.pages_digest = pages.Finish();
  }
  if (backup.contents.empty())
    backup.contents = absl::StrCat(backup.source->EntriesRead(), " entries");
  if (absl::Status status = backup.source->Rewind(); !status.ok())
    return status;
  return backup;
}

// Only an open node accepts any password of the user `default`, whatever certificate it is shown.
absl::StatusOr<bool> IsOpen(const DatabaseClient& node) {
  DatabaseClient::Access access = node.access();
  access.user = "default";
  access.password = "distdb restore asks whether this node is open";
  const absl::Status status =
      DatabaseClient::Connect(std::move(access)).status();
  if (status.ok() || absl::StartsWith(status.message(), "WRONGPASS"))
    return status.ok();
  return status;
}

// Under grants each endpoint has its own users. Counts those that demand authentication.
absl::StatusOr<bool> IsAnyOpen(const DatabaseClient& client, int& closed) {
  absl::StatusOr<bool> is_open = IsOpen(client);
  if (is_open.value_or(true)) return is_open;
  closed = 1;
  for (const Endpoint& address : client.OtherNodes()) {
    const absl::StatusOr<DatabaseClient> other =
        client.ConnectTo(address, kSecond);
    if (!other.ok()) continue;
    is_open = IsOpen(*other);
    if (is_open.value_or(false)) return true;
    if (is_open.ok()) ++closed;
  }
  return false;
}

// Reads the backup, and rewinds it.
absl::Status CheckPermissions(DatabaseClient& client, VerifiedBackup& backup,
                              const std::string& status) {
  const Demands& demands = backup.demands;
  if (demands.revision > 0 && HasOrderedLog(status)) {
    // That takes permission for all keys.
    return client.CheckPermission(
        {"DISTDB.RESTORE", demands.users.empty() ? "KEYS" : "AUTH", "?"});
  }
  constexpr size_t kKeysAtOnce = 100;
  while (true) {
    const auto page = backup.source->Next();
    if (!page.ok()) return page.status();
    if (!page->has_value()) return backup.source->Rewind();
    for (size_t begin = 0; begin < (*page)->size(); begin += kKeysAtOnce) {
      std::vector<std::string> words{"MSET"};
      for (const BackupEntry& entry :
           absl::MakeConstSpan(**page).subspan(begin, kKeysAtOnce)) {
        if (PutsKey(entry) && entry.key != kRestoreMarkerKey)
          words.insert(words.end(), {entry.key, ""});
      }
      if (words.size() == 1) continue;
      words.push_back(words[1]);  // A key without a value is a syntax error.
      if (absl::Status may = client.CheckPermission(std::move(words));
          !may.ok())
        return may;
    }
  }
}

// The other nodes that the command knows are asked too, as their limits may be lower.
absl::Status CheckRoom(const DatabaseClient& client, const std::string& status,
                       VerifiedBackup& backup) {
  const bool may_exceed = absl::GetFlag(FLAGS_exceed_memory_max);
  absl::Status fits =
      CheckQuotas(*backup.source, backup.demands, status, ReportToStderr);
  if (fits.ok())
    fits =
        CheckMemoryAndDisk(backup.demands, status, may_exceed, ReportToStderr);
  for (const Endpoint& address : client.OtherNodes()) {
    if (!fits.ok()) break;
    absl::StatusOr<DatabaseClient> other = client.ConnectTo(address, kSecond);
    if (other.ok())
      fits = CheckMemoryAndDisk(backup.demands, other->Status().value_or(""),
                                may_exceed, ReportToStderr);
  }
  return fits;
}

// A backup does not even record whether its source had these settings.
void ReportSettingsLeftOut(const std::string& status) {
  ReportToStderr(absl::StrCat(
      "grants, the retention and the users of configuration files are in no "
      "backup, so this cluster keeps its own; ",
      HasGrants(status)
          ? "`distdb grant` lists its grants"
          : "it has no grants, so every member may write every key"));
}

int RestoreInto(DatabaseClient& client, VerifiedBackup& backup) {
  Demands& demands = backup.demands;
  const bool is_forced = absl::GetFlag(FLAGS_force);
  if (const std::string why = CatchUp(client); !why.empty()) {
    const std::string doubt =
        "the cluster may hold keys that this restore does not see, because " +
        why;
    if (!is_forced)
      return Fail(kExitFailed, doubt + ", or overwrite them with --force");
    Warn(doubt);
  }
  absl::StatusOr<int64_t> keys = client.KeyCount();
  if (IsRestoreInProgress(keys.status())) {
    ReportToStderr("an earlier restore has not finished; this one replaces it");
    keys = 0;
  }
  if (!keys.ok()) return Fail(kExitFailed, keys.status());
  if (*keys > 0 && !is_forced) {
    const std::string refusal = absl::StrCat(
        "the cluster holds ", *keys,
        " keys; restore into an empty one, or overwrite them with --force",
        demands.has_mod_revisions ? ", which also compacts all history" : "");
    if (!absl::GetFlag(FLAGS_dry_run)) return Fail(kExitBadUsage, refusal);
    // Scripts verify a backup with the flags of the cluster that it came from.
    Warn(refusal + "; nothing else was checked there");
    return kExitDone;
  }
  const absl::StatusOr<std::string> status = client.Status();
  if (!status.ok()) return Fail(kExitFailed, status.status());
  absl::Status holds = CheckDemands(demands, *status);
  if (holds.ok()) holds = CheckRoom(client, *status, backup);
  if (holds.ok() && !demands.users.empty()) {
    int closed = 0;
    const absl::StatusOr<bool> is_open = IsAnyOpen(client, closed);
    if (!is_open.ok()) return Fail(kExitFailed, is_open.status());
    holds = AdmitUsers({*status, *is_open, closed, *keys > 0,
                        absl::GetFlag(FLAGS_allow_unauthenticated),
                        absl::GetFlag(FLAGS_activate_users)},
                       demands.users, ReportToStderr);
    demands.replaces_users = *is_open && demands.users.is_enabled();
  }
  if (!holds.ok()) return Fail(kExitBadUsage, holds);
  holds = CheckPermissions(client, backup, *status);
  if (!holds.ok()) return Fail(kExitFailed, holds);
  if (!backup.is_of_etcd) ReportSettingsLeftOut(*status);
  if (absl::GetFlag(FLAGS_dry_run)) {
    ReportToStderr("the cluster can take it; nothing was written");
    return kExitDone;
  }
  const absl::StatusOr<uint64_t> written =
      WriteBackup(*backup.source, demands, is_forced, client, ReportToStderr);
  if (!written.ok()) {
    return Fail(absl::IsFailedPrecondition(written.status()) ? kExitBadUsage
                                                             : kExitFailed,
                written.status());
  }
  if (demands.users.is_enabled())
    ReportToStderr(
        "authentication is enabled: clients authenticate as the restored "
        "users");
  if (const std::string behind = AwaitReplication(client); !behind.empty())
    ReportToStderr("Warning: the restored data has not reached " + behind +
                   "; wait until `distdb nodes` shows behind=0 for all");
  std::printf("%s restored\n", backup.contents.c_str());
  return kExitDone;
}

int Abandon() {
  if (absl::GetFlag(FLAGS_dry_run) || absl::GetFlag(FLAGS_force))
    return Fail(kExitBadUsage, "--abandon takes neither --dry_run nor --force");
  absl::StatusOr<DatabaseClient> client = ConnectToData();
  if (!client.ok()) return FailToConnect(client.status());
  const absl::Status keys = client->KeyCount().status();
  if (keys.ok()) {
    return Fail(kExitFailed,
                "no restore is in progress that keeps clients out; complete "
                "any other with --force");
  }
  const absl::Status status =
      IsRestoreInProgress(keys) ? client->Restore({"ABANDON"}) : keys;
  if (!status.ok()) return Fail(kExitFailed, status);
  std::printf("the restore is abandoned, and the cluster is empty\n");
  return kExitDone;
}

}  // namespace

std::vector<absl::string_view> RestoreFlags() {
  return WithDataFlags({"force", "allow_unauthenticated", "activate_users",
                        "exceed_memory_max", "dry_run", "abandon"});
}

int RunRestore(const std::vector<std::string>& arguments) {
  if (absl::GetFlag(FLAGS_abandon) != arguments.empty()) {
    return Fail(kExitBadUsage,
                "pass either FILE, the backup to restore, or --abandon");
  }
  if (arguments.empty()) return Abandon();
  const bool is_piped = arguments[0] == "-";
  absl::StatusOr<std::unique_ptr<OutputFile>> input =
      std::unique_ptr<OutputFile>();
  if (is_piped) input = KeepInput();
  if (!input.ok()) return Fail(kExitFailed, input.status());
  const std::string path = is_piped
                               ? absl::StrCat("/proc/self/fd/", (*input)->fd())
                               : ResolvePath(arguments[0]);
  const std::string name = is_piped ? "standard input" : path;
  const bool is_signed = !is_piped && HasSignature(path);
  absl::StatusOr<VerifiedBackup> backup = OpenAndVerify(path, name, is_signed);
  absl::Status verified = backup.status();
  if (verified.ok() && is_signed)
    verified = MatchSignature(path, backup->pages_digest);
  if (!verified.ok()) return Fail(kExitBadUsage, verified);
  ReportToStderr(absl::StrCat(name, ": ", backup->contents, " of ",
                              backup->origin, ", no corruption found"));
  if (is_signed) {
    ReportToStderr(
        "it matches the signature beside it, whose signer was not checked; "
        "`distdb verify` does that");
  } else if (!backup->is_of_etcd) {
    ReportToStderr("no signature was checked, since none lies beside it");
  }
  if (backup->demands.is_partial) ReportToStderr(kPartialBackupWarning);
  ReportToStderr(
      absl::StrCat("keys and values take ", SizeText(backup->demands.bytes)));
  if (absl::GetFlag(FLAGS_dry_run) && !NamesCluster()) return kExitDone;
  absl::StatusOr<DatabaseClient> client = ConnectToData();
  if (!client.ok()) return FailToConnect(client.status());
  return RestoreInto(*client, *backup);
}

}  // namespace distdb
