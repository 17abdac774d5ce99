// What the codecs of this folder have in common: sizes with as many bytes behind
// them, and what to say where they are wrong.

#ifndef DISTDB_CORE_STORE_SIZED_READER_H_
#define DISTDB_CORE_STORE_SIZED_READER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/little_endian.h"

namespace distdb {

// What is wrong with a payload, and at which byte; no problem is null.
struct ParseProblem {
  const char* what = nullptr;
  size_t offset = 0;
};

// A size of four bytes, and as many bytes. On failure `problem` is set.
inline absl::string_view ReadSized(ByteReader& reader, size_t bytes_max,
                                   const char* too_large, const char* cut_off,
                                   ParseProblem& problem) {
  const size_t offset = reader.offset();
  const uint32_t size = reader.ReadU32();
  if (reader.ok() && size > bytes_max) {
    problem = {too_large, offset};
    return absl::string_view();
  }
  const absl::string_view bytes = reader.ReadBytes(size);
  if (!reader.ok()) problem = {cut_off, offset};
  return bytes;
}

inline void AppendSized(std::string& out, absl::string_view bytes) {
  AppendU32(out, static_cast<uint32_t>(bytes.size()));
  out.append(bytes.data(), bytes.size());
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_SIZED_READER_H_
