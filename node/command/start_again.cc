#include "node/command/start_again.h"

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "core/log/log_recovery.h"
#include "node/config/key_file.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

// When it did so last, in seconds, for the process that comes then.
constexpr char kDoneAt[] = "DISTDB_STARTED_AGAIN_AT";
constexpr int64_t kMomentSeconds = 30;

}  // namespace

absl::Status StartAgain() {
  const int64_t now = absl::GetCurrentTimeNanos() / 1'000'000'000;
  const char* const last = std::getenv(kDoneAt);
  int64_t done_at = 0;
  if (last != nullptr && absl::SimpleAtoi(last, &done_at) &&
      now < done_at + kMomentSeconds) {
    return absl::UnavailableError(
        "the corruption recurred after a restart; test this machine's memory");
  }
  setenv(kDoneAt, absl::StrCat(now).c_str(), /*overwrite=*/1);
  // Each argument ends with a zero byte.
  std::vector<std::string> arguments =
      absl::StrSplit(ContentsOf("/proc/self/cmdline"), '\0');
  arguments.pop_back();
  std::vector<char*> words;
  for (std::string& argument : arguments) words.push_back(argument.data());
  words.push_back(nullptr);
  execv("/proc/self/exe", words.data());
  return absl::ErrnoToStatus(errno, "cannot restart the process");
}

namespace {

// The name of the sync mark while the log is being moved.
constexpr char kAbandonedMarkName[] = "log.abandoned";

// Whether the disk has room for the log that replaces this one, and for its growth.
bool HasRoomBeside(const std::filesystem::path& log) {
  uint64_t bytes = 0;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(log, error)) {
    const uint64_t size = file.file_size(error);
    if (!error) bytes += size;
  }
  const uint64_t available = std::filesystem::space(log, error).available;
  return error || available >= 2 * bytes;
}

}  // namespace

bool IsLogAbandoned(const std::string& data_dir) {
  std::error_code error;
  const std::filesystem::path folder(data_dir);
  return std::filesystem::exists(folder / kAbandonedMarkName, error) &&
         !std::filesystem::exists(folder / kSyncMarkName, error) && !error;
}

absl::Status PutLogAside(const std::string& data_dir) {
  namespace fs = std::filesystem;
  const fs::path aside = fs::path(data_dir) / "differs";
  std::error_code error;
  const fs::path marker = fs::path(data_dir) / kAbandonedMarkName;
  if (!IsLogAbandoned(data_dir)) {
    fs::remove_all(aside, error);
    fs::rename(fs::path(data_dir) / kSyncMarkName, marker, error);
    if (absl::Status synced = SyncFolder(data_dir); !synced.ok()) return synced;
  }
  std::vector<fs::path> files;
  for (fs::directory_iterator it(data_dir, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (absl::StartsWith(name, "log") && it->path() != marker)
      files.push_back(it->path());
  }
  if (!error && IsLogAbandoned(data_dir)) files.push_back(marker);
  std::error_code no_room = CreatePrivateDirectory(aside);
  for (const fs::path& file : files) {
    if (error) break;
    if (file == marker) {
      if (absl::Status synced = SyncFolder(data_dir); !synced.ok())
        return synced;
    }
    fs::rename(file, aside / (file == marker ? kSyncMarkName : file.filename()),
               no_room);
    if (no_room) fs::remove(file, error);
  }
  if (!error && !HasRoomBeside(aside)) fs::remove_all(aside, error);
  if (!error) return absl::OkStatus();
  return absl::ErrnoToStatus(
      error.value(),
      absl::StrCat("cannot move aside the write-ahead log in ", data_dir));
}

}  // namespace distdb
