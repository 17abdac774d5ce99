// Numbers as Redis reads them in arguments.

#ifndef DISTDB_NODE_REDIS_COMMANDS_NUMBERS_H_
#define DISTDB_NODE_REDIS_COMMANDS_NUMBERS_H_

#include <cstdint>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace distdb {

inline constexpr char kNoInteger[] =
    "ERR value is not an integer or out of range";

// Only as it would be printed: no "+1", " 1" or "01".
inline std::optional<int64_t> ReadInteger(absl::string_view text) {
  int64_t value = 0;
  if (!absl::SimpleAtoi(text, &value) ||
      absl::AlphaNum(value).Piece() != text) {
    return std::nullopt;
  }
  return value;
}

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_NUMBERS_H_
