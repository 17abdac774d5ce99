// ByteCursor: reads a payload from front to back. It shares no code with core's
// ByteReader, so that a checker does not repeat a decoding bug of core.

#ifndef DISTDB_SIM_OBSERVE_BYTE_CURSOR_H_
#define DISTDB_SIM_OBSERVE_BYTE_CURSOR_H_

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/string_view.h"

namespace distdb::sim {

// After a read beyond the end `is_whole` stays false, and all reads return nothing, or 0.
struct ByteCursor {
  absl::string_view bytes;  // What is left.
  bool is_whole = true;

  absl::string_view Take(uint64_t size) {
    is_whole = is_whole && size <= bytes.size();
    if (!is_whole) return bytes = {};
    return std::exchange(bytes, bytes.substr(size)).substr(0, size);
  }
  // Little-endian, of `width` bytes.
  uint64_t TakeNumber(size_t width) {
    const absl::string_view taken = Take(width);
    uint64_t number = 0;
    for (size_t i = taken.size(); i-- > 0;) {
      number = number << 8 | static_cast<uint8_t>(taken[i]);
    }
    return number;
  }
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_BYTE_CURSOR_H_
