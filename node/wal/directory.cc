#include "node/wal/directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"
#include "node/wal/cached_reader.h"

namespace distdb {
namespace {

absl::Status SystemError(absl::string_view what, const std::string& path,
                         int error) {
  const std::string message =
      absl::StrCat("cannot ", what, " ", path, ": ", std::strerror(error));
  if (error == ENOENT) return absl::NotFoundError(message);
  if (error == EACCES || error == EPERM || error == ENOTDIR) {
    return absl::PermissionDeniedError(message);
  }
  if (error == ENOSPC || error == EDQUOT || error == EFBIG) {
    return absl::ResourceExhaustedError(
        absl::StrCat(message, "; writes resume when space is available"));
  }
  if (error == EMFILE || error == ENFILE) {
    return absl::ResourceExhaustedError(
        absl::StrCat(message,
                     "; raise the limit on open files. The node goes on when a "
                     "descriptor is free"));
  }
  return absl::UnavailableError(message);
}

constexpr int kFolderFlags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
constexpr char kLockName[] = "log.lock";

absl::Status SyncOpenFolder(const UniqueFd& folder, const std::string& path) {
  // EINVAL: the file system has no sync of folders.
  if (fsync(folder.get()) == 0 || errno == EINVAL) return absl::OkStatus();
  return SystemError("sync the directory", path, errno);
}

// A process that has been killed holds its lock until the system has taken back all of
// its memory. So long its successor waits.
constexpr int kLockTries = 50;
constexpr timespec kLockPause{0, 20'000'000};

int LockSoon(const UniqueFd& fd, int kind = LOCK_EX) {
  int locked = flock(fd.get(), kind | LOCK_NB);
  for (int i = 1; i < kLockTries && locked != 0 && errno == EWOULDBLOCK; ++i) {
    nanosleep(&kLockPause, nullptr);
    locked = flock(fd.get(), kind | LOCK_NB);
  }
  return locked;
}

// Locks the open folder; returns what holds the lock beside it, if anything.
absl::StatusOr<UniqueFd> Lock(const UniqueFd& folder, const std::string& path) {
  UniqueFd file;
  int locked = LockSoon(folder);
  if (locked != 0 && errno == EBADF) {
    // NFS locks only what is open for writing, as no folder can be.
    file = UniqueFd(
        openat(folder.get(), kLockName, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!file.is_open()) {
      return SystemError("create", absl::StrCat(path, "/", kLockName), errno);
    }
    locked = LockSoon(file);
  }
  if (locked == 0) return file;
  if (errno != EWOULDBLOCK) return SystemError("lock", path, errno);
  return absl::AbortedError(
      absl::StrCat("the directory ", path,
                   " is in use by another distdb process; stop that process, "
                   "or give this node its own data_dir"));
}

// What O_DIRECT asks of places in a file and in memory.
constexpr size_t kBlockBytes = 4096;
constexpr size_t kBlocksBytes = 256 * kBlockBytes;
struct alignas(kBlockBytes) Blocks {
  char bytes[kBlocksBytes];
};

// What is there of these bytes, past the memory of the system. Unimplemented where the file
// system does not let us.
absl::StatusOr<std::string> ReadPastMemory(const std::string& path,
                                           uint64_t offset, uint64_t size) {
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
  if (!fd.is_open() && errno == EINVAL) return absl::UnimplementedError(path);
  if (!fd.is_open()) return SystemError("open", path, errno);
  const auto buffer = std::make_unique<Blocks>();
  std::string bytes;
  while (bytes.size() < size) {
    const uint64_t skip = (offset + bytes.size()) % kBlockBytes;
    const uint64_t wanted = skip + size - bytes.size();
    const size_t blocks = std::min<uint64_t>(
        (wanted + kBlockBytes - 1) / kBlockBytes * kBlockBytes, kBlocksBytes);
    const ssize_t got = pread(fd.get(), buffer->bytes, blocks,
                              static_cast<off_t>(offset + bytes.size() - skip));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EINVAL) return absl::UnimplementedError(path);
    if (got < 0) {
      return absl::DataLossError(SystemError("read", path, errno).message());
    }
    if (static_cast<uint64_t>(got) <= skip) break;
    bytes.append(
        buffer->bytes + skip,
        std::min(static_cast<uint64_t>(got) - skip, size - bytes.size()));
  }
  return bytes;
}

class PosixFile : public File {
 public:
  PosixFile(std::string path, UniqueFd fd, ReadCounts* read)
      : path_(std::move(path)), fd_(std::move(fd)), read_(read) {}

  absl::StatusOr<uint64_t> Size() const override {
    struct stat stat;
    if (fstat(fd_.get(), &stat) != 0) {
      return SystemError("inspect", path_, errno);
    }
    return static_cast<uint64_t>(stat.st_size);
  }

  absl::StatusOr<std::string> Read(uint64_t offset,
                                   uint64_t size) const override {
    std::string bytes(size, '\0');
    size_t filled = 0;
    const Time began = EventLoop::ReadClock();
    while (filled < bytes.size()) {
      // In pieces, as somebody may look how far it is.
      const ssize_t got = pread(fd_.get(), &bytes[filled],
                                std::min(bytes.size() - filled, kBlocksBytes),
                                static_cast<off_t>(offset + filled));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return SystemError("read", path_, errno);
      if (got == 0) break;
      filled += static_cast<size_t>(got);
      if (read_ != nullptr) read_->bytes += static_cast<uint64_t>(got);
    }
    if (read_ != nullptr) read_->time += EventLoop::ReadClock() - began;
    bytes.resize(filled);
    return bytes;
  }

  bool ReadIfCached(uint64_t offset, absl::Span<char> to) const override {
    return cached_.Read(offset, to);
  }

  bool IsOnDisk(uint64_t offset, absl::string_view bytes) const override {
    while (!bytes.empty()) {
      const absl::string_view piece = bytes.substr(0, kBlocksBytes);
      const absl::StatusOr<std::string> found =
          ReadPastMemory(path_, offset, piece.size());
      if (!found.ok() || *found != piece) return false;
      bytes.remove_prefix(piece.size());
      offset += piece.size();
    }
    return true;
  }

  absl::Status Write(uint64_t offset, absl::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t written = pwrite(fd_.get(), bytes.data(), bytes.size(),
                                     static_cast<off_t>(offset));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return SystemError("write", path_, errno);
      bytes.remove_prefix(static_cast<size_t>(written));
      offset += static_cast<uint64_t>(written);
    }
    return absl::OkStatus();
  }

  absl::Status Reserve(uint64_t size) override {
    // XFS demands free space for the whole range, even for what is allocated already.
    const absl::StatusOr<uint64_t> from = Size();
    if (!from.ok() || *from >= size) return from.status();
    int error = 0;
    do {
      error = fallocate(fd_.get(), 0, static_cast<off_t>(*from),
                        static_cast<off_t>(size - *from)) == 0
                  ? 0
                  : errno;
    } while (error == EINTR);
    if (error == EOPNOTSUPP || error == ENOSYS) return Truncate(size);
    if (error != 0) return SystemError("allocate space for", path_, error);
    return absl::OkStatus();
  }

  absl::Status Truncate(uint64_t size) override {
    if (ftruncate(fd_.get(), static_cast<off_t>(size)) == 0) {
      return absl::OkStatus();
    }
    return SystemError("set the length of", path_, errno);
  }

  absl::Status Sync() override {
    if (fdatasync(fd_.get()) == 0) return absl::OkStatus();
    return SystemError("sync", path_, errno);
  }

 private:
  std::string path_;
  UniqueFd fd_;
  ReadCounts* read_;  // Counts; null: nobody does.
  mutable CachedReader cached_{fd_.get()};
};

class PosixDirectory : public Directory {
 public:
  PosixDirectory(std::string path, UniqueFd fd, UniqueFd lock, ReadCounts* read,
                 int access = O_RDWR)
      : path_(std::move(path)),
        fd_(std::move(fd)),
        lock_(std::move(lock)),
        read_(read),
        access_(access) {}

  const std::string& path() const override { return path_; }

  uint64_t FreeBytes() const override {
    struct statvfs disk {};
    if (statvfs(path_.c_str(), &disk) != 0 || disk.f_blocks == 0)
      return UINT64_MAX;
    return uint64_t{disk.f_bavail} * disk.f_frsize;
  }

  absl::StatusOr<std::vector<std::string>> List() const override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator it(path_, error), end;
         !error && it != end; it.increment(error)) {
      names.push_back(it->path().filename());
    }
    if (error) return SystemError("list", path_, error.value());
    std::sort(names.begin(), names.end());
    return names;
  }

  absl::StatusOr<std::unique_ptr<File>> Open(
      const std::string& name) const override {
    return OpenWith(name, access_, "open");
  }

  absl::StatusOr<std::unique_ptr<File>> Create(
      const std::string& name) override {
    return OpenWith(name, O_RDWR | O_CREAT | O_TRUNC, "create");
  }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    if (renameat(fd_.get(), from.c_str(), fd_.get(), to.c_str()) == 0) {
      return absl::OkStatus();
    }
    return SystemError("rename", Path(from), errno);
  }

  absl::Status Remove(const std::string& name) override {
    if (unlinkat(fd_.get(), name.c_str(), 0) == 0) return absl::OkStatus();
    return SystemError("remove", Path(name), errno);
  }

  absl::Status Sync() override { return SyncOpenFolder(fd_, path_); }

  absl::Status SyncPath() override {
    UniqueFd folder(openat(fd_.get(), ".", kFolderFlags));
    std::string path = path_;
    for (;;) {
      UniqueFd above(openat(folder.get(), "..", kFolderFlags));
      if (!above.is_open() && errno == EACCES) {
        // Without the right to read a folder one cannot sync it, but all of the file system.
        if (syncfs(folder.get()) == 0) return absl::OkStatus();
        return SystemError("sync the file system of", path, errno);
      }
      path += "/..";
      struct stat here {};
      struct stat there {};
      if (!above.is_open() || fstat(folder.get(), &here) != 0 ||
          fstat(above.get(), &there) != 0) {
        return SystemError("open the directory", path, errno);
      }
      const bool root = here.st_ino == there.st_ino;
      if (root || here.st_dev != there.st_dev) return absl::OkStatus();
      absl::Status status = SyncOpenFolder(above, path);
      if (!status.ok()) return status;
      folder = std::move(above);
    }
  }

 private:
  std::string Path(const std::string& name) const {
    return absl::StrCat(path_, "/", name);
  }

  absl::StatusOr<std::unique_ptr<File>> OpenWith(const std::string& name,
                                                 int flags,
                                                 absl::string_view what) const {
    UniqueFd file(openat(fd_.get(), name.c_str(), flags | O_CLOEXEC, 0600));
    if (!file.is_open()) return SystemError(what, Path(name), errno);
    return std::make_unique<PosixFile>(Path(name), std::move(file), read_);
  }

  std::string path_;
  UniqueFd fd_;    // Holds the lock,
  UniqueFd lock_;  // or this does.
  ReadCounts* read_;
  int access_;  // For Open.
};

}  // namespace

std::error_code CreatePrivateDirectory(const std::string& path) {
  if (mkdir(path.c_str(), S_IRWXU) == 0) return {};
  const std::error_code error(errno, std::generic_category());
  std::error_code ignored;
  return std::filesystem::is_directory(path, ignored) ? std::error_code()
                                                      : error;
}

absl::Status SyncFolder(const std::string& path) {
  const UniqueFd folder(open(path.c_str(), kFolderFlags));
  if (!folder.is_open()) return SystemError("open the directory", path, errno);
  return SyncOpenFolder(folder, path);
}

absl::StatusOr<DiskBytes> ReadFromDisk(const std::string& path, uint64_t offset,
                                       uint64_t size) {
  absl::StatusOr<std::string> direct = ReadPastMemory(path, offset, size);
  if (direct.ok()) return DiskBytes{*std::move(direct), /*is_certain=*/true};
  if (!absl::IsUnimplemented(direct.status())) return direct.status();
  UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.is_open()) return SystemError("open", path, errno);
  // A page of which only a part is named would stay in memory.
  const uint64_t skip = offset % kBlockBytes;
  const auto forget = [&, fd = fd.get()] {
    posix_fadvise(fd, static_cast<off_t>(offset - skip),
                  static_cast<off_t>((skip + size) / kBlockBytes * kBlockBytes +
                                     kBlockBytes),
                  POSIX_FADV_DONTNEED);
  };
  forget();
  const PosixFile file(path, std::move(fd), nullptr);
  absl::StatusOr<std::string> bytes = file.Read(offset, size);
  forget();  // Others have more use for the memory.
  if (bytes.ok()) return DiskBytes{*std::move(bytes)};
  return absl::DataLossError(bytes.status().message());
}

void ReadIntoCache(std::vector<FileRange>& ranges) {
  std::ranges::sort(ranges, {}, [](const FileRange& range) {
    return std::tie(range.path, range.offset);
  });
  // The first pass starts all reads, so that the disk serves them side by side.
  for (const bool waits : {false, true}) {
    UniqueFd fd;
    for (size_t i = 0; i < ranges.size(); ++i) {
      const auto& [path, offset, size] = ranges[i];
      if (i == 0 || path != ranges[i - 1].path)
        fd = UniqueFd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
      if (waits) {
        std::string bytes(size, '\0');
        std::ignore =
            pread(fd.get(), bytes.data(), size, static_cast<off_t>(offset));
      } else {
        posix_fadvise(fd.get(), static_cast<off_t>(offset),
                      static_cast<off_t>(size), POSIX_FADV_WILLNEED);
      }
    }
  }
}

absl::StatusOr<std::unique_ptr<Directory>> LockDirectory(
    const std::string& path, ReadCounts* read) {
  std::error_code error;
  // With a slash at its end, the path would be its own parent.
  const std::filesystem::path parent =
      std::filesystem::path(path.substr(0, path.find_last_not_of('/') + 1))
          .parent_path();
  if (!parent.empty()) std::filesystem::create_directories(parent, error);
  if (!error) error = CreatePrivateDirectory(path);
  if (error) return SystemError("create the directory", path, error.value());
  UniqueFd fd(open(path.c_str(), kFolderFlags));
  if (!fd.is_open()) return SystemError("open the directory", path, errno);
  // Else it would be found out when the log needs another file.
  if (faccessat(fd.get(), ".", W_OK | X_OK, AT_EACCESS) != 0) {
    return SystemError("write into the directory", path, errno);
  }
  absl::StatusOr<UniqueFd> lock = Lock(fd, path);
  if (!lock.ok()) return lock.status();
  // The last process may have been killed between a rename and its sync.
  const absl::Status synced = SyncOpenFolder(fd, path);
  if (!synced.ok() && !absl::IsResourceExhausted(synced)) return synced;
  return std::make_unique<PosixDirectory>(path, std::move(fd), *std::move(lock),
                                          read);
}

absl::StatusOr<std::unique_ptr<const Directory>> LockDirectoryForReading(
    const std::string& path) {
  UniqueFd fd(open(path.c_str(), kFolderFlags));
  if (!fd.is_open()) return SystemError("open the directory", path, errno);
  UniqueFd lock(openat(fd.get(), kLockName, O_RDONLY | O_CLOEXEC));
  for (const UniqueFd* const each : {&fd, &lock}) {
    // After any other error, no node can hold that lock either.
    if (each->is_open() && LockSoon(*each, LOCK_SH) != 0 &&
        errno == EWOULDBLOCK) {
      return absl::AbortedError(
          absl::StrCat("the directory ", path,
                       " is in use by a running node; stop the node, or reach "
                       "it with --addr instead of --data_dir"));
    }
  }
  return std::make_unique<const PosixDirectory>(
      path, std::move(fd), std::move(lock), nullptr, O_RDONLY);
}

}  // namespace distdb
