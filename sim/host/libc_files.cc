// libc's reads, writes and syncs of files, for the processes of a Host. The files are real, but
// the calls go through the machine's Disk.

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <span>
#include <string>

#include "absl/strings/match.h"
#include "sim/host/interpose.h"

namespace distdb::host {
namespace {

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

bool IsZeros(absl::string_view data) {
  return data.empty() ||
         (data[0] == '\0' && absl::StartsWith(data, data.substr(1)));
}

void Hang(Host& host, const Time& until) {
  while (host.now() < until)
    host.Sleep(std::min(until - host.now(), 100 * kMillisecond));
}

// How many bytes the disk takes of a write, or a negative errno. The caller must write that many.
ssize_t AdmitWrite(Host& host, int fd, off_t offset, absl::string_view bytes) {
  if (bytes.empty()) return 0;
  Process& process = host.self();
  Disk& disk = process.machine.disk;
  Hang(host, disk.faults().writes_hang_until);
  const auto begin = static_cast<uint64_t>(offset);
  const auto size = static_cast<uint64_t>(SizeOfFile(fd));
  uint64_t end = begin + bytes.size();
  if (end > process.file_bytes_max) return -EFBIG;
  if (end > size) end = std::min(end, disk.SizeMax(size));
  if (end <= begin) return -ENOSPC;
  const uint64_t one_in = disk.faults().short_write_one_in;
  if (one_in > 0 && process.disk_noise.OneIn(one_in))
    end -= process.disk_noise.Below(end - begin);
  disk.NoteWrite(fd, begin, bytes.substr(0, end - begin));
  return static_cast<ssize_t>(end - begin);
}

// How many of these bytes precede the first page that is not cached. One lookup in four finds
// such a page, and nothing is cached while reads hang or fail.
size_t CachedBytes(Host& host, uint64_t offset, size_t size) {
  const Disk::Faults& faults = host.self().machine.disk.faults();
  if (size == 0 || faults.fails_reads || host.now() < faults.reads_hang_until)
    return 0;
  Dice& dice = host.self().disk_noise;
  if (!dice.OneIn(4)) return size;
  const uint64_t cold = offset + dice.Below(size);
  return std::max(offset, cold - cold % Disk::kBlockBytes) - offset;
}

}  // namespace

ssize_t WriteToFile(Host& host, int fd, const void* bytes, size_t size) {
  host.CountCall();
  struct stat found = {};
  if (fd <= STDERR_FILENO || fstat(fd, &found) != 0 || !S_ISREG(found.st_mode))
    return DISTDB_REAL(write)(fd, bytes, size);
  const off_t offset = (fcntl(fd, F_GETFL) & O_APPEND) != 0
                           ? found.st_size
                           : lseek(fd, 0, SEEK_CUR);
  const ssize_t taken =
      AdmitWrite(host, fd, offset, {static_cast<const char*>(bytes), size});
  if (taken < 0) return Result(taken);
  return DISTDB_REAL(write)(fd, bytes, static_cast<size_t>(taken));
}

extern "C" {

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

ssize_t preadv2(int fd, const iovec* to, int count, off_t offset, int flags) {
  DISTDB_SIMULATED(preadv2, fd, to, count, offset, flags);
  const std::span<const iovec> parts(to, static_cast<size_t>(count));
  size_t size = 0;
  for (const iovec& part : parts) size += part.iov_len;
  if ((flags & RWF_NOWAIT) != 0 && size > 0) {
    const Disk::Nowait nowait = host->self().machine.disk.faults().nowait;
    if (nowait == Disk::Nowait::kUnsupported) return Result(-EOPNOTSUPP);
    size = CachedBytes(*host, static_cast<uint64_t>(offset), size);
    if (size == 0) {
      const bool returns_zero = nowait == Disk::Nowait::kMayReturnZero &&
                                host->self().disk_noise.OneIn(2);
      return returns_zero ? 0 : Result(-EAGAIN);
    }
  }
  ssize_t filled = 0;
  for (const iovec& part : parts) {
    const ssize_t got =
        pread(fd, part.iov_base,
              std::min(part.iov_len, size - static_cast<size_t>(filled)),
              offset + filled);
    if (got < 0) return got;
    filled += got;
  }
  return filled;
}

ssize_t preadv(int fd, const iovec* to, int count, off_t offset) {
  return preadv2(fd, to, count, offset, 0);
}

int mincore(void* address, size_t size, unsigned char* pages) noexcept {
  DISTDB_SIMULATED(mincore, address, size, pages);
  const size_t cached = CachedBytes(*host, 0, size);
  const auto page_bytes = static_cast<size_t>(getpagesize());
  for (size_t at = 0; at < size; at += page_bytes)
    *pages++ = at < cached ? 1 : 0;
  return 0;
}

ssize_t writev(int fd, const iovec* from, int count) {
  DISTDB_SIMULATED(writev, fd, from, count);
  std::string bytes;
  for (const iovec& part : std::span(from, static_cast<size_t>(count)))
    bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return write(fd, bytes.data(), bytes.size());
}

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  DISTDB_SIMULATED(pwrite, fd, bytes, size, offset);
  host->CountCall();
  // Preallocation is free. It is sized for real machines, which are far faster than throttled ones.
  const absl::string_view data(static_cast<const char*>(bytes), size);
  const bool is_free = IsZeros(data);
  const ssize_t taken = AdmitWrite(*host, fd, offset, data);
  if (taken < 0) return Result(taken);
  const ssize_t written =
      DISTDB_REAL(pwrite)(fd, bytes, static_cast<size_t>(taken), offset);
  const size_t cost = is_free ? 0 : static_cast<size_t>(taken);
  host->Compute(cost);
  host->self().machine.disk_queue.Add(host->now(), cost);
  return written;
}

int ftruncate(int fd, off_t size) noexcept {
  DISTDB_SIMULATED(ftruncate, fd, size);
  Disk& disk = host->self().machine.disk;
  const auto before = static_cast<uint64_t>(SizeOfFile(fd));
  const auto after = static_cast<uint64_t>(size);
  if (after > before && after > host->self().file_bytes_max)
    return Result(-EFBIG);
  if (after > before && after > disk.SizeMax(before)) return Result(-ENOSPC);
  disk.NoteSize({.name = PathOfDescriptor(fd).c_str()}, after);
  return DISTDB_REAL(ftruncate)(fd, size);
}

// The file stays sparse, which saves memory.
int fallocate(int fd, int mode, off_t offset, off_t size) {
  DISTDB_SIMULATED(fallocate, fd, mode, offset, size);
  // Like XFS, it demands free space for the whole range, even for what is allocated already.
  if (static_cast<uint64_t>(size) > host->self().machine.disk.SizeMax(0))
    return Result(-ENOSPC);
  return ftruncate(fd, std::max(offset + size, SizeOfFile(fd)));
}

int fsync(int fd) {
  DISTDB_SIMULATED(fsync, fd);
  if (IsAboveWorkingDirectory(fd)) return 0;
  Disk& disk = host->self().machine.disk;
  const uint64_t round = disk.BeginSync();
  host->Sleep(50 * kMicrosecond + host->self().machine.sync_time +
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
  const int result = fsync(fd);
  if (result == 0) host->self().machine.disk.SyncAll();
  return result;
}

int statvfs(const char* path, struct statvfs* found) noexcept {
  DISTDB_SIMULATED(statvfs, path, found);
  constexpr fsblkcnt_t kBlocks = 1 << 24;
  Disk& disk = host->self().machine.disk;
  const fsblkcnt_t free =
      std::min(disk.FreeBytes(),
               disk.faults().free_bytes.value_or(UINT64_MAX)) /
      Disk::kBlockBytes;
  *found = {.f_bsize = Disk::kBlockBytes,
            .f_frsize = Disk::kBlockBytes,
            .f_blocks = kBlocks,
            .f_bfree = free,
            .f_bavail = free};
  return 0;
}

// Only the type is set. The real one depends on where the simulator runs.
int fstatfs(int fd, struct statfs* found) noexcept {
  DISTDB_SIMULATED(fstatfs, fd, found);
  const bool is_overlay =
      host->self().machine.disk.faults().nowait == Disk::Nowait::kUnsupported;
  *found = {.f_type = is_overlay ? OVERLAYFS_SUPER_MAGIC : EXT4_SUPER_MAGIC};
  return 0;
}

}  // extern "C"

}  // namespace distdb::host
