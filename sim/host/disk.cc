#include "sim/host/disk.h"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>

#include "core/check.h"

// This file makes its system calls directly, since those of libc lead back here.

namespace distdb::host {
namespace {

struct stat StatOf(int fd) {
  struct stat found = {};
  DISTDB_CHECK(fstat(fd, &found) == 0, "the file is open");
  return found;
}

uint64_t SizeOf(int fd) { return static_cast<uint64_t>(StatOf(fd).st_size); }

// What the file has from before, without the zeros at its end.
std::string ReadUpToZeros(int fd) {
  std::string bytes(SizeOf(fd), '\0');
  syscall(SYS_pread64, fd, bytes.data(), bytes.size(), 0);
  const std::string zeros(4096, '\0');
  while (bytes.ends_with(zeros)) bytes.resize(bytes.size() - zeros.size());
  bytes.resize(bytes.find_last_not_of('\0') + 1);
  return bytes;
}

}  // namespace

bool Disk::HasRoom(int fd, uint64_t size) const {
  return faults_.fills == 0 || size <= SizeOf(fd);
}

Disk::File* Disk::Find(int fd) {
  const struct stat found = StatOf(fd);
  const auto file = std::ranges::find(files_, found.st_ino, &File::inode);
  if (file == files_.end()) return nullptr;
  if (const auto size = static_cast<uint64_t>(found.st_size);
      size != file->content.size)
    file->content.SetSize(size);
  return &*file;
}

void Disk::ForgetRemoved() {
  std::erase_if(files_, [](const File& file) {
    return StatOf(file.fd).st_nlink == 0 && syscall(SYS_close, file.fd) == 0;
  });
}

void Disk::NoteWrite(int fd, uint64_t offset, absl::string_view bytes) {
  if (Find(fd) == nullptr) {
    ForgetRemoved();
    files_.push_back({.fd = static_cast<int>(syscall(SYS_dup, fd)),
                      .inode = StatOf(fd).st_ino});
    DISTDB_CHECK(files_.back().fd >= 0,
                 "Host::kFirstFd and `ulimit -Hn` allow for all log segments");
    Content& content = files_.back().content;
    content.memory = content.disk = ReadUpToZeros(fd);
  }
  Find(fd)->content.Write(offset, bytes, round_);
}

bool Disk::EndSync(int fd, uint64_t round) {
  File* const file = Find(fd);
  if (file == nullptr) return true;
  const bool works = !std::exchange(faults_.fails_next_sync, false);
  faults_.failed_syncs += works ? 0 : 1;
  file->content.Sync(round, works);
  return works;
}

void Disk::CutPower(Dice& dice) {
  ForgetRemoved();
  for (File& file : files_) {
    Content& content = Find(file.fd)->content;
    content.CutPower(/*tears=*/true,
                     [&](uint64_t bound) { return dice.Below(bound); });
    const std::string& left = content.memory;
    DISTDB_CHECK(syscall(SYS_ftruncate, file.fd, 0) == 0 &&
                     syscall(SYS_pwrite64, file.fd, left.data(), left.size(),
                             0) == std::ssize(left) &&
                     syscall(SYS_ftruncate, file.fd, content.size) == 0,
                 "the temporary directory has room");
  }
}

}  // namespace distdb::host
