// ReadAhead: the bytes of stored values that are about to be needed.
//
// The way to learn that a value is in the page cache is to read it without waiting. So this keeps
// the result for the read that follows, and reads neighbouring values with one system call. It
// verifies nothing, and drops what is not taken soon.

#ifndef DISTDB_CORE_LOG_READ_AHEAD_H_
#define DISTDB_CORE_LOG_READ_AHEAD_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/types/span.h"
#include "core/log/segment_files.h"

namespace distdb {

// Where a value lies.
struct ValueExtent {
  uint64_t position = 0;  // In the log.
  uint64_t segment = 0;
  uint64_t offset = 0;  // In the segment's file.
  uint64_t size = 0;
};

class ReadAhead {
 public:
  // `files` outlives it.
  explicit ReadAhead(SegmentFiles* files) : files_(*files) {}

  // Returns those that are not cached, or that exceed its memory.
  std::vector<ValueExtent> Fill(std::vector<ValueExtent> wanted);
  // False if it does not have the value at that position.
  bool Take(uint64_t position, std::string& to);
  void Clear();

 private:
  bool ReadTogether(absl::Span<const ValueExtent> neighbours);
  void Keep(uint64_t position, std::string value);

  SegmentFiles& files_;
  // By position.
  absl::flat_hash_map<uint64_t, std::string> values_;  // not iterated
  size_t bytes_ = 0;                                   // Of those.
  std::string buffer_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_READ_AHEAD_H_
