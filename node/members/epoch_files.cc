#include "node/members/epoch_files.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"
#include "core/log/crc32c.h"
#include "node/config/key_file.h"
#include "node/members/members_file.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

namespace fs = std::filesystem;

constexpr char kEpochState[] = "/epoch";
constexpr char kOldLog[] = "/epoch.old";
constexpr char kMissed[] = ".missed";

std::string NextLogPath(const std::string& data_dir, uint32_t configuration,
                        absl::string_view stage) {
  return absl::StrCat(data_dir, "/epoch-", configuration, stage);
}

absl::Status FileError(const std::error_code& error, absl::string_view action,
                       const std::string& path) {
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot ", action, " ", path, ": ", error.message()));
}

std::vector<std::string> NamesIn(const std::string& folder,
                                 std::error_code& error) {
  std::vector<std::string> names;
  for (fs::directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error))
    names.push_back(it->path().filename());
  std::sort(names.begin(), names.end());
  return names;
}

// The lock stays where it is.
absl::Status MoveLog(const std::string& from, const std::string& to) {
  std::error_code error;
  for (const std::string& name : NamesIn(from, error)) {
    const bool is_of_log =
        (absl::StartsWith(name, "log") && name != "log.lock") ||
        name == "member_count";
    if (is_of_log && !error)
      fs::rename(fs::path(from) / name, fs::path(to) / name, error);
  }
  absl::Status status = FileError(error, "move the write-ahead log in", from);
  if (status.ok()) status = SyncFolder(to);
  return status.ok() ? SyncFolder(from) : status;
}

}  // namespace

absl::StatusOr<epoch::DurableState> ReadEpochState(const std::string& data_dir,
                                                   uint64_t cluster_id) {
  const std::string path = data_dir + kEpochState;
  if (access(path.c_str(), R_OK) != 0) {
    if (errno == ENOENT) return epoch::DurableState();
    return absl::ErrnoToStatus(errno, "cannot read " + path);
  }
  const std::string bytes = ContentsOf(path);
  std::optional<epoch::DurableState> state;
  if (bytes.size() > sizeof(uint32_t)) {
    const absl::string_view body =
        absl::string_view(bytes).substr(0, bytes.size() - sizeof(uint32_t));
    if (ByteReader(absl::string_view(bytes).substr(body.size())).ReadU32() ==
        Crc32c(body))
      state = epoch::Decode<epoch::DurableState>(body);
  }
  if (!state.has_value()) {
    return absl::DataLossError(
        absl::StrCat(path,
                     " is corrupted; move it and the log files away, and "
                     "recover this node as after a lost disk"));
  }
  for (const auto* const directive :
       {&state->entered, &state->next, &state->promised}) {
    if (directive->has_value() && (*directive)->cluster_id != cluster_id)
      return epoch::DurableState();
  }
  return *std::move(state);
}

absl::Status WriteEpochState(const std::string& data_dir,
                             const epoch::DurableState& state) {
  std::string bytes = epoch::Encode(state);
  AppendU32(bytes, Crc32c(bytes));
  return ReplaceFile(data_dir + kEpochState, bytes);
}

absl::StatusOr<std::string> BeginNextLog(const std::string& data_dir,
                                         uint32_t configuration) {
  const std::string path = NextLogPath(data_dir, configuration, ".new");
  std::error_code error;
  fs::remove_all(path, error);
  if (!error) error = CreatePrivateDirectory(path);
  absl::Status status = FileError(error, "create", path);
  if (status.ok()) status = SyncFolder(data_dir);
  if (!status.ok()) return status;
  return path;
}

absl::Status KeepOldLog(const std::string& data_dir, uint32_t configuration,
                        const epoch::DurableState& state) {
  const std::string path = NextLogPath(data_dir, configuration, kMissed);
  absl::Status status = FileError(CreatePrivateDirectory(path), "create", path);
  if (status.ok()) status = WriteEpochState(path, {.entered = state.entered});
  return status.ok() ? SyncFolder(data_dir) : status;
}

std::vector<std::string> KeptLogs(const std::string& data_dir) {
  std::vector<std::string> paths;
  std::error_code ignored;
  for (const std::string& name : NamesIn(data_dir, ignored)) {
    if (absl::EndsWith(name, kMissed))
      paths.push_back(fs::path(data_dir) / name);
  }
  return paths;
}

absl::Status SwapLogs(const std::string& data_dir, uint32_t configuration) {
  const std::string written = NextLogPath(data_dir, configuration, ".new");
  const std::string ready = NextLogPath(data_dir, configuration, ".ready");
  std::error_code error;
  if (fs::exists(written, error)) {
    const std::string missed = NextLogPath(data_dir, configuration, kMissed);
    const std::string old =
        fs::exists(missed, error) ? missed : data_dir + kOldLog;
    if (!error) error = CreatePrivateDirectory(old);
    if (error) return FileError(error, "create", old);
    if (absl::Status moved = MoveLog(data_dir, old); !moved.ok()) return moved;
    fs::rename(written, ready, error);
  }
  if (error || !fs::exists(ready, error))
    return FileError(error, "swap the logs in", data_dir);
  // If a power cut undid that rename, the next call would take the new log for the old one.
  const absl::Status renamed = SyncFolder(data_dir);
  return renamed.ok() ? MoveLog(ready, data_dir) : renamed;
}

void RemoveUnusedLogs(const std::string& data_dir) {
  std::error_code ignored;
  for (const std::string& name : NamesIn(data_dir, ignored)) {
    const bool is_next =
        absl::StartsWith(name, "epoch-") &&
        (absl::EndsWith(name, ".new") || absl::EndsWith(name, ".ready"));
    if (is_next || "/" + name == kOldLog)
      fs::remove_all(fs::path(data_dir) / name, ignored);
  }
}

}  // namespace distdb
