#include "node/wal/cached_reader.h"

#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <iterator>
#include <vector>

namespace distdb {

bool CachedReader::Read(uint64_t offset, absl::Span<char> to) {
  const auto at = static_cast<off_t>(offset);
  if (method_ == Method::kNoWait) {
    const iovec into{to.data(), to.size()};
    const ssize_t got = preadv2(fd_, &into, 1, at, RWF_NOWAIT);
    // A miss may be a short read, and on Linux 5.9 and 5.10 an empty one.
    if (got >= 0 || errno != EOPNOTSUPP) return got == std::ssize(to);
    struct statfs about {};
    const bool is_tmpfs =
        fstatfs(fd_, &about) == 0 && about.f_type == TMPFS_MAGIC;
    method_ = is_tmpfs ? Method::kAlwaysCached : Method::kMincore;
  }
  if (method_ == Method::kMincore && !IsResident(offset, offset + to.size()))
    return false;
  return pread(fd_, to.data(), to.size(), at) == std::ssize(to);
}

bool CachedReader::IsResident(uint64_t begin, uint64_t end) {
  if (end > mapping_.size()) {
    Unmap();
    const size_t size = std::bit_ceil(end);
    void* const mapped = mmap(nullptr, size, PROT_NONE, MAP_SHARED, fd_, 0);
    if (mapped == MAP_FAILED) return false;
    mapping_ = {static_cast<char*>(mapped), size};
  }
  const auto page = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  begin -= begin % page;
  std::vector<unsigned char> pages((end - begin + page - 1) / page);
  return mincore(mapping_.data() + begin, end - begin, pages.data()) == 0 &&
         std::ranges::all_of(
             pages, [](unsigned char each) { return (each & 1) != 0; });
}

void CachedReader::Unmap() {
  if (!mapping_.empty()) munmap(mapping_.data(), mapping_.size());
  mapping_ = {};
}

}  // namespace distdb
