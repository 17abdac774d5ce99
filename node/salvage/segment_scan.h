// Finds the intact frames in the bytes of a segment file, also after damage. A node's own recovery
// (core/log/log_reader.h) stops at the first damaged frame, since it must not forget a vote.

#ifndef DISTDB_NODE_SALVAGE_SEGMENT_SCAN_H_
#define DISTDB_NODE_SALVAGE_SEGMENT_SCAN_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

// Offsets are those of the file.
struct ScannedRange {
  enum class Kind {
    kIntact,
    kDamagedHeader,  // One frame, whose record still matches a checksum.
    kDamagedRecord,  // One frame, whose header is intact.
    kUnreadable,     // Any number of frames.
  };

  Kind kind = Kind::kIntact;
  uint64_t offset = 0;
  uint64_t end = 0;
};

// `begin` is the position of the segment's first frame. The file is known to have been durable up
// to the offset `synced`, which may lie beyond its end. The ranges are consecutive, and exclude a
// torn tail.
std::vector<ScannedRange> ScanSegment(absl::string_view file, uint32_t log_crc,
                                      uint64_t begin, uint64_t synced);

// The size of the file without the zeros at its end.
inline uint64_t UsedBytes(absl::string_view file) {
  return file.find_last_not_of('\0') + 1;
}

}  // namespace distdb

#endif  // DISTDB_NODE_SALVAGE_SEGMENT_SCAN_H_
