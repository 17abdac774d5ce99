// CachedReader: reads from a file only if the bytes are in the page cache.
//
// It uses RWF_NOWAIT. Where the file system refuses that flag, as overlayfs does, it asks mincore
// first. It never touches the mapping for that, so a bad sector raises no signal.
//
// On ZFS nothing shows what is cached, so every read of a stored value goes to another thread.

#ifndef DISTDB_NODE_WAL_CACHED_READER_H_
#define DISTDB_NODE_WAL_CACHED_READER_H_

#include <cstddef>
#include <cstdint>

#include "absl/types/span.h"

namespace distdb {

class CachedReader {
 public:
  enum class Method : uint8_t { kNoWait, kMincore, kAlwaysCached };

  // `fd` stays open while it lives.
  explicit CachedReader(int fd, Method first = Method::kNoWait)
      : fd_(fd), method_(first) {}
  ~CachedReader() { Unmap(); }
  CachedReader(const CachedReader&) = delete;
  CachedReader& operator=(const CachedReader&) = delete;

  // Whether it has filled all of `to`.
  bool Read(uint64_t offset, absl::Span<char> to);

 private:
  bool IsResident(uint64_t begin, uint64_t end);
  void Unmap();

  const int fd_;
  Method method_;
  absl::Span<char> mapping_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_WAL_CACHED_READER_H_
