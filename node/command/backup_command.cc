#include "node/command/backup_command.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "core/command.h"
#include "net/unique_fd.h"
#include "node/backup/file.h"
#include "node/backup/page.h"
#include "node/command/command_line.h"
#include "node/command/database_client.h"
#include "node/command/exit.h"
#include "node/command/restore.h"
#include "node/command/sign_in.h"
#include "node/config/key_file.h"

ABSL_FLAG(bool, force, false,
          "Writes over what is there; keys that the file has not stay.");
ABSL_FLAG(std::string, signature, "",
          "The file with an endpoint's signature of the backup; without it "
          "FILE.sig.");
ABSL_FLAG(bool, dry_run, false, "Verifies the file, and writes nothing.");

namespace distdb {
namespace {

// A line of progress each.
constexpr uint64_t kReportBytes = 64 * 1024 * 1024;

uint64_t SecondsSince1970() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::seconds>(now).count());
}

void Report(const std::string& line) {
  std::fprintf(stderr, "%s\n", line.c_str());
}

std::string Describe(const BackupHeader& header) {
  return absl::StrCat(
      "node ", header.node + 1, " of cluster 0x",
      absl::Hex(header.cluster, absl::kZeroPad16), ", ",
      absl::FormatTime(
          "%Y-%m-%d %H:%M:%S UTC",
          absl::FromUnixSeconds(static_cast<int64_t>(header.seconds)),
          absl::UTCTimeZone()));
}

// Adds pages until the last one.
absl::Status TakePages(DatabaseClient& client, BackupWriter& writer,
                       std::string& signature) {
  uint64_t reported = 0;
  for (uint64_t session = 0;;) {
    const absl::StatusOr<DatabaseClient::BackupPage> page =
        client.Backup(session);
    if (!page.ok()) return page.status();
    if (session == 0) {
      const absl::Status begun =
          writer.Begin({page->cluster_id, page->node - 1, SecondsSince1970()});
      if (!begun.ok()) return begun;
      const std::string tail(
          ValueInStatus(client.Status().value_or(""), "unconfirmed_entries"));
      if (!tail.empty() && tail != "0")
        Report(
            absl::StrCat("The node has no quorum. The backup includes log "
                         "entries that are not known to be committed: ",
                         tail));
    }
    session = page->session;
    const absl::StatusOr<std::vector<BackupEntry>> entries =
        DecodePage(page->bytes);
    if (!entries.ok()) {
      return absl::DataLossError(absl::StrCat("the node sent a bad page: ",
                                              entries.status().message()));
    }
    const absl::Status added = writer.Add(page->bytes, entries->size());
    if (!added.ok()) return added;
    if (writer.totals().bytes - reported >= kReportBytes) {
      reported = writer.totals().bytes;
      Report(absl::StrCat(reported / 1024 / 1024, " MiB"));
    }
    if (!page->last) continue;
    signature = client.BackupSignature(session);
    return absl::OkStatus();
  }
}

absl::Status SaveSignature(const std::string& signature,
                           const std::string& backup) {
  const bool is_asked_for = !absl::GetFlag(FLAGS_signature).empty();
  if (signature.empty() && is_asked_for) {
    return absl::FailedPreconditionError(
        "the backup is whole but not signed; ask an endpoint that has a "
        "quorum");
  }
  if (signature.empty()) return absl::OkStatus();
  if (backup.empty() && !is_asked_for) {
    Report("to keep the endpoint's signature, give --signature=FILE");
    return absl::OkStatus();
  }
  const std::string path = SignaturePath(backup);
  if (!is_asked_for) std::remove(path.c_str());  // Its backup is gone.
  absl::Status status = WriteOpenFile(path, signature + "\n");
  if (status.ok())
    Report(path + ": the endpoint's signature, for `distdb verify`");
  return status;
}

// Nothing can be read again there. So verify it where it is kept: `restore --dry_run`.
int BackUpToOutput() {
  if (isatty(STDOUT_FILENO) == 1) {
    return Fail(kExitBadUsage,
                "a backup is no text for a terminal; write `distdb backup - > "
                "FILE`, or pipe it to a program");
  }
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked();
  if (!client.ok()) return FailToConnect(client.status());
  const std::unique_ptr<BackupWriter> writer =
      BackupWriter::To(UniqueFd(dup(STDOUT_FILENO)), "standard output");
  std::string signature;
  absl::Status status = TakePages(*client, *writer, signature);
  if (status.ok()) status = writer->Finish();
  if (status.ok()) status = SaveSignature(signature, "");
  if (!status.ok()) return Fail(kExitFailed, status);
  Report(absl::StrCat("standard output: ", writer->totals().entries,
                      " entries, ", writer->totals().bytes, " bytes"));
  return kExitDone;
}

// A backup is read twice, to verify it first. So what comes on standard input is kept in a
// file without a name.
absl::StatusOr<UniqueFd> KeepInput() {
  UniqueFd file(open(std::filesystem::temp_directory_path().c_str(),
                     O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  char buffer[64 * 1024];
  ssize_t count = 0;
  while (file.is_open() &&
         (count = read(STDIN_FILENO, buffer, sizeof(buffer))) > 0) {
    if (write(file.get(), buffer, static_cast<size_t>(count)) != count) {
      count = -1;
      break;
    }
  }
  if (file.is_open() && count == 0) return file;
  return absl::UnavailableError(
      absl::StrCat("cannot keep standard input in ",
                   std::filesystem::temp_directory_path().string(), ": ",
                   std::strerror(errno), "; TMPDIR says where else"));
}

}  // namespace

std::string SignaturePath(const std::string& backup) {
  const std::string given = absl::GetFlag(FLAGS_signature);
  return given.empty() ? backup + ".sig" : ResolvePath(given);
}

std::vector<absl::string_view> BackupFlags() {
  return WithConnectFlags({"signature"});
}

std::vector<absl::string_view> RestoreFlags() {
  return WithConnectFlags({"force", "dry_run"});
}

int RunBackup(const std::vector<std::string>& arguments) {
  if (arguments[0] == "-") return BackUpToOutput();
  const std::string path = ResolvePath(arguments[0]);
  const absl::StatusOr<std::unique_ptr<BackupWriter>> writer =
      BackupWriter::Create(path);
  if (!writer.ok()) return Fail(kExitBadUsage, writer.status());
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked();
  if (!client.ok()) return FailToConnect(client.status());
  std::string signature;
  absl::Status status = TakePages(*client, **writer, signature);
  if (status.ok()) status = (*writer)->Finish();
  if (status.ok()) status = SaveSignature(signature, path);
  if (!status.ok()) return Fail(kExitFailed, status);
  // What is on disk, as a restore will read it.
  const absl::StatusOr<std::unique_ptr<BackupReader>> reader =
      BackupReader::Open(path);
  if (!reader.ok()) return Fail(kExitFailed, reader.status());
  const absl::StatusOr<Demands> verified = ReadDemands(**reader);
  if (!verified.ok()) return Fail(kExitFailed, verified.status());
  const BackupTotals& totals = (*reader)->totals();
  std::printf("%s: %llu entries, %llu bytes, verified\n", path.c_str(),
              static_cast<unsigned long long>(totals.entries),
              static_cast<unsigned long long>(totals.bytes));
  return kExitDone;
}

int RunRestore(const std::vector<std::string>& arguments) {
  absl::StatusOr<UniqueFd> input = UniqueFd();
  if (arguments[0] == "-") input = KeepInput();
  if (!input.ok()) return Fail(kExitFailed, input.status());
  const std::string path = input->is_open()
                               ? absl::StrCat("/proc/self/fd/", input->get())
                               : ResolvePath(arguments[0]);
  const std::string name = input->is_open() ? "standard input" : path;
  absl::StatusOr<std::unique_ptr<BackupReader>> reader =
      BackupReader::Open(path, name);
  if (!reader.ok()) return Fail(kExitBadUsage, reader.status());
  const absl::StatusOr<Demands> demands = ReadDemands(**reader);
  if (!demands.ok()) return Fail(kExitBadUsage, demands.status());
  Report(absl::StrCat(name, ": ", (*reader)->totals().entries, " entries of ",
                      Describe((*reader)->header()), ", verified"));
  if (absl::GetFlag(FLAGS_dry_run)) return kExitDone;
  absl::StatusOr<DatabaseClient> client = ConnectAsAsked();
  if (!client.ok()) return FailToConnect(client.status());
  const absl::StatusOr<int64_t> keys = client->KeyCount();
  if (!keys.ok()) return Fail(kExitFailed, keys.status());
  if (*keys > 0 && !absl::GetFlag(FLAGS_force)) {
    return Fail(kExitBadUsage,
                absl::StrCat("the cluster holds ", *keys,
                             " keys; restore into an empty one, or write over "
                             "them with --force"));
  }
  const absl::StatusOr<std::string> status = client->Status();
  if (!status.ok()) return Fail(kExitFailed, status.status());
  const absl::Status holds = CheckDemands(*demands, *status);
  if (!holds.ok()) return Fail(kExitBadUsage, holds);
  reader = BackupReader::Open(path, name);
  if (!reader.ok()) return Fail(kExitFailed, reader.status());
  const absl::StatusOr<uint64_t> written =
      WriteBackup(**reader, *demands, *client, Report);
  if (!written.ok()) {
    const absl::string_view why = written.status().message();
    return Fail(kExitFailed,
                absl::StrCat(why, absl::StartsWith(why, "NOPERM")
                                      ? ""
                                      : "; what came before is written: run it "
                                        "again with --force"));
  }
  std::printf("%llu entries restored\n",
              static_cast<unsigned long long>(*written));
  return kExitDone;
}

}  // namespace distdb
