// libc's files, for the processes of a Host. They are real, but go through the machine's Disk.

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "absl/strings/match.h"
#include "sim/host/interpose.h"

namespace distdb::host {
namespace {

// These describe the real machine.
bool IsOfRealMachine(const char* path) {
  return (absl::StartsWith(path, "/proc/") &&
          !absl::StartsWith(path, "/proc/self/fd/")) ||
         absl::StartsWith(path, "/sys/") || absl::StartsWith(path, "/dev/tty");
}

// 0 if the file may reach up to `end`, and else a negative errno.
int CheckRoom(Host& host, int fd, off_t end) {
  const auto bytes = static_cast<uint64_t>(end);
  if (bytes > host.self().file_bytes_max) return -EFBIG;
  return host.self().machine.disk.HasRoom(fd, bytes) ? 0 : -ENOSPC;
}

off_t SizeOfFile(int fd) {
  struct stat found = {};
  return fstat(fd, &found) == 0 ? found.st_size : 0;
}

// The number of such directories depends on where the simulator runs.
bool IsAboveWorkingDirectory(int fd) {
  struct stat own = {};
  if (fstat(fd, &own) != 0 || !S_ISDIR(own.st_mode)) return false;
  for (auto path = std::filesystem::current_path(); path != path.root_path();) {
    path = path.parent_path();
    struct stat above = {};
    if (stat(path.c_str(), &above) == 0 && above.st_dev == own.st_dev &&
        above.st_ino == own.st_ino)
      return true;
  }
  return false;
}

void DrawName(Host& host, char* pattern) {
  char* const end = pattern + std::strlen(pattern);
  std::generate(end - std::strlen("XXXXXX"), end, [&] {
    return static_cast<char>('a' + host.self().entropy.Below(26));
  });
}

bool IsZeros(absl::string_view data) {
  return data.empty() ||
         (data[0] == '\0' && absl::StartsWith(data, data.substr(1)));
}

void Hang(Host& host, const Time& until) {
  while (host.now() < until)
    host.Sleep(std::min(until - host.now(), 100 * kMillisecond));
}

void CountCall() {
  if (Host::Current() != nullptr) Host::Current()->CountCall();
}

}  // namespace

ssize_t WriteToFile(Host& host, int fd, const void* bytes, size_t size) {
  host.CountCall();
  const off_t offset = lseek(fd, 0, SEEK_CUR);  // It fails for a pipe.
  const off_t end = offset + static_cast<off_t>(size);
  if (const int error = offset < 0 ? 0 : CheckRoom(host, fd, end))
    return Result(error);
  return DISTDB_REAL(write)(fd, bytes, size);
}

extern "C" {

int open(const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  DISTDB_SIMULATED(open, path, flags, mode);
  if (IsOfRealMachine(path)) return Result(-ENOENT);
  // It would read the page cache, and take that for the disk.
  if ((flags & O_DIRECT) != 0) return Result(-EINVAL);
  return DISTDB_REAL(open)(path, flags, mode);
}
int __open_2(const char* path, int flags) { return open(path, flags, 0); }

FILE* fopen64(const char* path, const char* mode) {
  DISTDB_SIMULATED(fopen64, path, mode);
  if (!IsOfRealMachine(path)) return DISTDB_REAL(fopen64)(path, mode);
  errno = ENOENT;
  return nullptr;
}

int mkostemp(char* pattern, int flags) {
  DISTDB_SIMULATED(mkostemp, pattern, flags);
  DrawName(*host, pattern);
  return open(pattern, flags | O_RDWR | O_CREAT | O_EXCL, 0600);
}

char* mkdtemp(char* pattern) noexcept {
  DISTDB_SIMULATED(mkdtemp, pattern);
  DrawName(*host, pattern);
  return mkdir(pattern, 0700) == 0 ? pattern : nullptr;
}

// A process may die before each change of a name.
int mkdir(const char* path, mode_t mode) noexcept {
  CountCall();
  return DISTDB_REAL(mkdir)(path, mode);
}

int link(const char* from, const char* to) noexcept {
  CountCall();
  return DISTDB_REAL(link)(from, to);
}

int rename(const char* from, const char* to) noexcept {
  DISTDB_SIMULATED(rename, from, to);
  const Machine& machine = host->self().machine;
  if (machine.on_rename != nullptr) machine.on_rename(to);
  host->CountCall();
  return DISTDB_REAL(rename)(from, to);
}

int renameat(int from_dir, const char* from, int to_dir,
             const char* to) noexcept {
  CountCall();
  return DISTDB_REAL(renameat)(from_dir, from, to_dir, to);
}

int renameat2(int from_dir, const char* from, int to_dir, const char* to,
              unsigned flags) noexcept {
  CountCall();
  return DISTDB_REAL(renameat2)(from_dir, from, to_dir, to, flags);
}

int remove(const char* path) noexcept {
  CountCall();
  return DISTDB_REAL(remove)(path);
}

int unlink(const char* path) noexcept {
  CountCall();
  return DISTDB_REAL(unlink)(path);
}

int unlinkat(int dir, const char* path, int flags) noexcept {
  CountCall();
  return DISTDB_REAL(unlinkat)(dir, path, flags);
}

int isatty(int fd) noexcept {
  DISTDB_SIMULATED(isatty, fd);
  return 0;
}

int flock(int fd, int operation) noexcept {
  DISTDB_SIMULATED(flock, fd, operation);
  host->self().locked_files.insert(fd);
  int result = 0;
  // To block would stop all processes.
  while ((result = DISTDB_REAL(flock)(fd, operation | LOCK_NB)) != 0 &&
         errno == EWOULDBLOCK && (operation & LOCK_NB) == 0)
    host->Sleep(kMillisecond);
  return result;
}

ssize_t pread(int fd, void* to, size_t size, off_t offset) {
  DISTDB_SIMULATED(pread, fd, to, size, offset);
  auto& faults = host->self().machine.disk.faults();
  Hang(*host, faults.reads_hang_until);
  if (faults.fails_reads) {
    ++faults.failed_reads;
    return Result(-EIO);
  }
  return DISTDB_REAL(pread)(fd, to, size, offset);
}

// Nothing is cached while the disk hangs, and otherwise one byte in four is not.
ssize_t preadv2(int fd, const iovec* to, int count, off_t offset, int flags) {
  DISTDB_SIMULATED(preadv2, fd, to, count, offset, flags);
  const Time hangs_until = host->self().machine.disk.faults().reads_hang_until;
  if ((flags & RWF_NOWAIT) != 0 &&
      (host->now() < hangs_until || offset % 4 == 0))
    return Result(-EAGAIN);
  Hang(*host, hangs_until);
  return DISTDB_REAL(preadv2)(fd, to, count, offset, flags & ~RWF_NOWAIT);
}

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  DISTDB_SIMULATED(pwrite, fd, bytes, size, offset);
  host->CountCall();
  // Preallocation is free. It is sized for real machines, which are far faster than throttled ones.
  const absl::string_view data(static_cast<const char*>(bytes), size);
  const size_t cost = IsZeros(data) ? 0 : size;
  host->Compute(cost);
  if (const int error = CheckRoom(*host, fd, offset + static_cast<off_t>(size)))
    return Result(error);
  host->self().machine.disk_queue.Add(host->now(), cost);
  host->self().machine.disk.NoteWrite(fd, static_cast<uint64_t>(offset), data);
  return DISTDB_REAL(pwrite)(fd, bytes, size, offset);
}

int ftruncate(int fd, off_t size) noexcept {
  DISTDB_SIMULATED(ftruncate, fd, size);
  const bool grows = size > SizeOfFile(fd);
  if (const int error = grows ? CheckRoom(*host, fd, size) : 0)
    return Result(error);
  const int result = DISTDB_REAL(ftruncate)(fd, size);
  // It has to hear of a smaller size before the file grows again.
  if (result == 0) host->self().machine.disk.NoteSize(fd);
  return result;
}

// The file stays sparse, which saves memory.
int fallocate(int fd, int mode, off_t offset, off_t size) {
  DISTDB_SIMULATED(fallocate, fd, mode, offset, size);
  return ftruncate(fd, std::max(offset + size, SizeOfFile(fd)));
}

int fsync(int fd) {
  DISTDB_SIMULATED(fsync, fd);
  if (IsAboveWorkingDirectory(fd)) return 0;
  Disk& disk = host->self().machine.disk;
  const uint64_t round = disk.BeginSync();
  host->Sleep(50 * kMicrosecond +
              host->self().machine.disk_queue.Backlog(host->now()) +
              host->self().noise.Within(host->options().sync_time_max));
  Hang(*host, disk.faults().hangs_until);
  host->CountCall();
  return disk.EndSync(fd, round) ? 0 : Result(-EIO);
}

int fdatasync(int fd) {
  DISTDB_SIMULATED(fdatasync, fd);
  return fsync(fd);
}

int syncfs(int fd) noexcept {
  DISTDB_SIMULATED(syncfs, fd);
  return fsync(fd);
}

int statvfs(const char* path, struct statvfs* found) noexcept {
  DISTDB_SIMULATED(statvfs, path, found);
  constexpr fsblkcnt_t kBlocks = 1 << 24;
  const Disk::Faults& faults = host->self().machine.disk.faults();
  const fsblkcnt_t free =
      faults.fills > 0 ? 0
                       : faults.free_bytes.value_or(kBlocks / 2 * 4096) / 4096;
  *found = {.f_bsize = 4096,
            .f_frsize = 4096,
            .f_blocks = kBlocks,
            .f_bfree = free,
            .f_bavail = free};
  return 0;
}

}  // extern "C"

}  // namespace distdb::host
