// Patterns for keys, as KEYS and SCAN … MATCH understand them.
//
//   *         any bytes          [abc] [a-z]   one of these
//   ?         any one byte       [^abc]        none of these
//   \x        x itself
//
// An open bracket without its end takes the rest of the pattern as its content.
//
// Whoever takes patterns of clients refuses those beyond kPatternBytesMax. Only the
// users of a configuration may have longer ones: earlier versions took them.

#ifndef DISTDB_CORE_STORE_GLOB_H_
#define DISTDB_CORE_STORE_GLOB_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace distdb {

inline constexpr size_t kPatternBytesMax = 1024;

// Takes time for each byte of the pattern and for each byte of the text. Where the
// pattern is longer than kPatternBytesMax, it may be the product of both.
bool MatchesGlob(absl::string_view pattern, absl::string_view text);

// What every text that matches begins with: the pattern up to the first
// wildcard.
std::string GlobPrefix(absl::string_view pattern);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_GLOB_H_
