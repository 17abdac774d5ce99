// Varints for data in memory: seven bits of a number in each byte, whose top bit says that more
// follow. Both functions advance their pointer, and check no bounds.

#ifndef DISTDB_CORE_STORE_VARINT_H_
#define DISTDB_CORE_STORE_VARINT_H_

#include <cstddef>
#include <cstdint>

namespace distdb {

inline constexpr size_t kVarintBytesMax = 10;

inline void WriteVarint(uint64_t number, char*& to) {
  for (; number >= 0x80; number >>= 7) *to++ = static_cast<char>(number | 0x80);
  *to++ = static_cast<char>(number);
}

inline uint64_t ReadVarint(const char*& from) {
  uint64_t number = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*from++);
    number |= uint64_t{byte & 0x7FU} << (shift % 64);
    if (byte < 0x80) return number;
  }
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_VARINT_H_
