#include "node/backup/file_io.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "node/wal/directory.h"
#include "node/wal/leftover.h"

namespace distdb {

absl::StatusOr<std::unique_ptr<OutputFile>> OutputFile::Create(
    const std::string& path, absl::string_view magic) {
  if (access(path.c_str(), F_OK) == 0) {
    return absl::AlreadyExistsError(absl::StrCat(
        path, " already exists; choose another name, or remove it"));
  }
  const std::string draft = path + kBackupDraftSuffix;
  UniqueFd fd(open(draft.c_str(), O_RDWR | O_CREAT | O_CLOEXEC,
                   0600));  // It holds everybody's data.
  if (!fd.is_open()) {
    return absl::UnavailableError(
        absl::StrCat("cannot create ", draft, ": ", std::strerror(errno)));
  }
  if (flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) {
      return absl::UnavailableError(
          absl::StrCat("cannot lock ", draft, ": ", std::strerror(errno)));
    }
    return absl::AlreadyExistsError(absl::StrCat(
        draft, " is being written by another backup; choose another name"));
  }
  if (!MayBeLeftOver(fd, magic)) {
    return absl::AlreadyExistsError(
        absl::StrCat(draft,
                     " already exists and is not a backup; choose another "
                     "name, or remove it"));
  }
  if (ftruncate(fd.get(), 0) != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot truncate ", draft, ": ", std::strerror(errno)));
  }
  return std::unique_ptr<OutputFile>(
      new OutputFile(path, draft, std::move(fd)));
}

std::unique_ptr<OutputFile> OutputFile::To(UniqueFd fd,
                                           const std::string& name) {
  return std::unique_ptr<OutputFile>(new OutputFile("", name, std::move(fd)));
}

absl::StatusOr<std::unique_ptr<OutputFile>> OutputFile::Temporary(
    const std::string& folder) {
  // Network file systems lack O_TMPFILE.
  std::string path = folder + "/.distdb-XXXXXX";
  UniqueFd fd(mkostemp(path.data(), O_CLOEXEC));
  if (!fd.is_open() || unlink(path.c_str()) != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot create a temporary file in ", folder, ": ",
                     std::strerror(errno)));
  }
  return To(std::move(fd), "a temporary file in " + folder);
}

OutputFile::OutputFile(std::string path, std::string draft, UniqueFd fd)
    : path_(std::move(path)), draft_(std::move(draft)), fd_(std::move(fd)) {}

OutputFile::~OutputFile() {
  if (!finished_ && !path_.empty()) unlink(draft_.c_str());
}

absl::Status OutputFile::Finish() {
  const bool is_synced = fsync(fd_.get()) == 0;
  // A pipe has no disk.
  if (!is_synced && (!path_.empty() || errno != EINVAL)) return Failed("sync");
  finished_ = true;
  if (path_.empty()) return absl::OkStatus();
  if (!TakeName()) {
    return absl::UnavailableError(absl::StrCat(
        "cannot rename ", draft_, " to ", path_, ": ", std::strerror(errno),
        "; the backup is complete, so rename it manually"));
  }
  fd_.Close();  // Readers take a locked file for the database of a running etcd.
  const std::string folder = std::filesystem::path(path_).parent_path();
  return SyncFolder(folder.empty() ? "." : folder);
}

bool OutputFile::TakeName() const {
  const char* from = draft_.c_str();
  const char* to = path_.c_str();
  if (link(from, to) == 0) {
    unlink(from);
    return true;
  }
  // FAT has no hard links, and many file systems that reach over a network have
  // none; NFS and some others have no rename that takes no other file's place.
  if (errno == EEXIST) return false;
  if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) {
    return true;
  }
  if (errno == EEXIST) return false;
  struct stat other {};
  if (lstat(to, &other) == 0) {
    errno = EEXIST;
    return false;
  }
  return errno == ENOENT && rename(from, to) == 0;
}

absl::Status OutputFile::Write(absl::string_view bytes) {
  return fd_.WriteWhole(bytes) ? absl::OkStatus() : Failed("write");
}

absl::Status OutputFile::Failed(absl::string_view doing) const {
  return absl::UnavailableError(
      absl::StrCat("cannot ", doing, " ", draft_, ": ", std::strerror(errno)));
}

std::string TemporaryFolder() {
  const char* const given = std::getenv("TMPDIR");
  return given == nullptr || *given == '\0' ? "/tmp" : given;
}

absl::StatusOr<std::string> ReadFileRange(int fd, uint64_t offset,
                                          size_t size) {
  std::string bytes(size, '\0');
  for (size_t have = 0; have < size;) {
    const ssize_t got = pread(fd, bytes.data() + have, size - have,
                              static_cast<off_t>(offset + have));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) {
      return absl::UnavailableError(absl::StrCat(
          "cannot read byte ", offset + have, ": ", std::strerror(errno)));
    }
    if (got == 0) {
      return absl::DataLossError(
          absl::StrCat("it is truncated before byte ", offset + size));
    }
    have += static_cast<size_t>(got);
  }
  return bytes;
}

}  // namespace distdb
