// UTF-8 (RFC 3629), one character at a time.

#ifndef DISTDB_NET_CODEC_UTF8_H_
#define DISTDB_NET_CODEC_UTF8_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace distdb {

struct CodePoint {
  uint32_t value = 0;
  size_t bytes = 0;  // How many it takes; 0: there is none.
};

// The character at the start of `bytes`. There is none where they are empty,
// cut short, longer than needed, a surrogate or beyond U+10FFFF.
CodePoint ReadUtf8(absl::string_view bytes);

}  // namespace distdb

#endif  // DISTDB_NET_CODEC_UTF8_H_
