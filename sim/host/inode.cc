#include "sim/host/inode.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <utility>

#include "core/base/check.h"

// This file makes its system calls directly, since those of libc lead back here.

namespace distdb::host {
namespace {

int MustOpen(int directory, const std::string& path, int flags,
             mode_t mode = 0) {
  const auto fd = static_cast<int>(
      syscall(SYS_openat, directory, path.c_str(), flags, mode));
  DISTDB_CHECK(fd >= 0, "Host::kFirstFd and `ulimit -Hn` allow for all files");
  return fd;
}

// Leaves out the zeros at the end.
std::string ReadUpToZeros(const Inode& file) {
  std::string bytes(static_cast<size_t>(file.Stat().st_size), '\0');
  if (bytes.empty()) return bytes;
  const int fd = MustOpen(AT_FDCWD, PathOfDescriptor(file.fd()), O_RDONLY);
  syscall(SYS_pread64, fd, bytes.data(), bytes.size(), 0);
  syscall(SYS_close, fd);
  const std::string zeros(4096, '\0');
  while (bytes.ends_with(zeros)) bytes.resize(bytes.size() - zeros.size());
  bytes.resize(bytes.find_last_not_of('\0') + 1);
  return bytes;
}

void FillAndClose(int fd, const std::string& bytes, uint64_t size) {
  DISTDB_CHECK(syscall(SYS_pwrite64, fd, bytes.data(), bytes.size(), 0) ==
                       std::ssize(bytes) &&
                   syscall(SYS_ftruncate, fd, size) == 0,
               "the temporary directory has room");
  syscall(SYS_close, fd);
}

// The kernel writes a sector from its cached page. So an append may be cut short, but never
// survives without the earlier bytes of its sector.
void FillSectorStarts(const std::string& durable, const std::string& cached,
                      std::string& left) {
  constexpr size_t kSector = 512;
  for (size_t end = std::min(left.size(), cached.size());
       end > durable.size();) {
    if (left[--end] == '\0') continue;
    const size_t begin = std::max(end - end % kSector, durable.size());
    left.replace(begin, end - begin, cached, begin, end - begin);
    end = begin;
  }
}

}  // namespace

std::string PathOfDescriptor(int fd) {
  return "/proc/self/fd/" + std::to_string(fd);
}

Inode::~Inode() { syscall(SYS_close, fd_); }

struct stat Inode::Stat() const {
  struct stat found = {};
  DISTDB_CHECK(fstat(fd_, &found) == 0, "the file is open");
  return found;
}

Content& Inode::LoadContent() {
  const auto size = static_cast<uint64_t>(Stat().st_size);
  // The size differs if another machine, such as the script's, has changed the file.
  if (content_.has_value() && content_->size == size) return *content_;
  Content& content = content_.emplace();
  content.memory = content.disk = ReadUpToZeros(*this);
  content.SetSize(size);
  content.Sync(/*round=*/0, /*works=*/true);
  return content;
}

void Inode::NoteWrite(uint64_t offset, absl::string_view bytes,
                      uint64_t round) {
  LoadContent().Write(offset, bytes, round);
}

void Inode::NoteSize(uint64_t size) { LoadContent().SetSize(size); }

void Inode::Sync(uint64_t round, bool works) {
  if (content_.has_value()) content_->Sync(round, works);
}

void Inode::CutPower(Dice& dice) {
  if (!content_.has_value()) return;
  Content& content = LoadContent();
  const std::string cached = content.memory;
  const std::string durable = content.disk;
  const uint64_t cached_size = content.size;
  const auto draw = [&](uint64_t bound) { return dice.Below(bound); };
  if (dice.OneIn(2)) {
    content.CutPower(/*tears=*/true, draw);
  } else {
    content.CutPowerBySector(draw);
  }
  FillSectorStarts(durable, cached, content.memory);
  if (content.memory != cached || content.size != cached_size) {
    FillAndClose(MustOpen(AT_FDCWD, PathOfDescriptor(fd_), O_WRONLY | O_TRUNC),
                 content.memory, content.size);
  }
  content_.reset();
}

void Inode::Link(const Inode& directory, const std::string& name) {
  if (syscall(SYS_linkat, AT_FDCWD, PathOfDescriptor(fd_).c_str(),
              directory.fd_, name.c_str(), AT_SYMLINK_FOLLOW) == 0)
    return;
  const struct stat old = Stat();
  const mode_t mode = old.st_mode & ALLPERMS;
  if (S_ISDIR(old.st_mode)) {
    syscall(SYS_mkdirat, directory.fd_, name.c_str(), mode);
  } else {
    FillAndClose(
        MustOpen(directory.fd_, name, O_WRONLY | O_CREAT | O_EXCL, mode),
        ReadUpToZeros(*this), static_cast<uint64_t>(old.st_size));
  }
  syscall(SYS_close, std::exchange(fd_, MustOpen(directory.fd_, name, O_PATH)));
}

}  // namespace distdb::host
