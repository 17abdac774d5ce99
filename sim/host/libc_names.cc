// libc's functions that open, create, rename and remove files, for the processes of a Host.

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "absl/functional/function_ref.h"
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

void DrawName(Host& host, char* pattern) {
  char* const end = pattern + std::strlen(pattern);
  std::generate(end - std::strlen("XXXXXX"), end, [&] {
    return static_cast<char>('a' + host.self().entropy.Below(26));
  });
}

// A process may die before each change of a name.
int ChangeName(Disk::Path from, Disk::Path to,
               absl::FunctionRef<int()> change) {
  Host* const host = Host::Current();
  if (host == nullptr) return change();
  host->CountCall();
  return host->self().machine.disk.ChangeName(from, to, change);
}

int OpenOnDisk(Host& host, Disk::Path path, int flags,
               absl::FunctionRef<int()> open_real) {
  if (IsOfRealMachine(path.name)) return Result(-ENOENT);
  Disk& disk = host.self().machine.disk;
  // It reads the page cache, which must not pass for the disk where the two differ for good.
  if ((flags & O_DIRECT) != 0 && disk.HasLostWrites(path))
    return Result(-EINVAL);
  if ((flags & O_TRUNC) != 0) disk.NoteSize(path, 0);
  return (flags & O_CREAT) != 0 ? disk.ChangeName({}, path, open_real)
                                : open_real();
}

}  // namespace

extern "C" {

int openat(int dir, const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  DISTDB_SIMULATED(openat, dir, path, flags, mode);
  return OpenOnDisk(*host, {dir, path}, flags, [&] {
    return DISTDB_REAL(openat)(dir, path, flags & ~O_DIRECT, mode);
  });
}

int open(const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  DISTDB_SIMULATED(open, path, flags, mode);
  return openat(AT_FDCWD, path, flags, mode);
}
int __open_2(const char* path, int flags) { return open(path, flags, 0); }

// The file streams of C++ open their files with one of these, and then use write and writev.
FILE* fopen64(const char* path, const char* mode) {
  DISTDB_SIMULATED(fopen64, path, mode);
  const int flags =
      (mode[0] == 'r' ? 0 : O_CREAT) | (mode[0] == 'w' ? O_TRUNC : 0);
  FILE* file = nullptr;
  OpenOnDisk(*host, {.name = path}, flags, [&] {
    file = DISTDB_REAL(fopen64)(path, mode);
    return file == nullptr ? -1 : 0;
  });
  return file;
}

FILE* fopen(const char* path, const char* mode) { return fopen64(path, mode); }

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

int mkdir(const char* path, mode_t mode) noexcept {
  return ChangeName({}, {.name = path},
                    [&] { return DISTDB_REAL(mkdir)(path, mode); });
}

int link(const char* from, const char* to) noexcept {
  return ChangeName({}, {.name = to},
                    [&] { return DISTDB_REAL(link)(from, to); });
}

int rename(const char* from, const char* to) noexcept {
  DISTDB_SIMULATED(rename, from, to);
  const Machine& machine = host->self().machine;
  if (machine.on_rename != nullptr) machine.on_rename(to);
  return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int renameat(int from_dir, const char* from, int to_dir,
             const char* to) noexcept {
  return renameat2(from_dir, from, to_dir, to, 0);
}

int renameat2(int from_dir, const char* from, int to_dir, const char* to,
              unsigned flags) noexcept {
  return ChangeName({from_dir, from}, {to_dir, to}, [&] {
    return DISTDB_REAL(renameat2)(from_dir, from, to_dir, to, flags);
  });
}

int remove(const char* path) noexcept {
  return ChangeName({.name = path}, {},
                    [&] { return DISTDB_REAL(remove)(path); });
}

int unlink(const char* path) noexcept { return unlinkat(AT_FDCWD, path, 0); }

int unlinkat(int dir, const char* path, int flags) noexcept {
  return ChangeName({dir, path}, {},
                    [&] { return DISTDB_REAL(unlinkat)(dir, path, flags); });
}

}  // extern "C"

}  // namespace distdb::host
