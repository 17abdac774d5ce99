// The range of keys that a prefix covers.

#ifndef DISTDB_CORE_BASE_KEY_PREFIX_H_
#define DISTDB_CORE_BASE_KEY_PREFIX_H_

#include <cstdint>
#include <string>

namespace distdb {

// The first key after all that begin with `prefix`; empty if there is none.
inline std::string EndOfPrefix(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (!prefix.empty())
    prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) + 1);
  return prefix;
}

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_KEY_PREFIX_H_
