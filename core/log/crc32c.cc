#include "core/log/crc32c.h"

#include <isa-l/crc.h>

#include <cstdint>
#include <limits>

#include "absl/strings/string_view.h"

namespace distdb {

uint32_t ExtendCrc32c(uint32_t crc, absl::string_view bytes) {
  // ISA-L takes the length as an int, inverts neither end, and only reads the bytes.
  while (!bytes.empty()) {
    const absl::string_view part =
        bytes.substr(0, std::numeric_limits<int>::max());
    crc = ~crc32_iscsi(
        reinterpret_cast<unsigned char*>(const_cast<char*>(part.data())),
        static_cast<int>(part.size()), ~crc);
    bytes.remove_prefix(part.size());
  }
  return crc;
}

}  // namespace distdb
