// User: an authenticated client and its permissions, for both client APIs.

#ifndef DISTDB_CORE_SERVICE_USER_H_
#define DISTDB_CORE_SERVICE_USER_H_

#include <cstdint>
#include <string>
#include <vector>

namespace distdb {

enum Right : uint8_t {
  kRightToRead = 1,
  kRightToWrite = 2,  // A command that also tells what was there needs both.
  kRightToBackUp = 4,
};

struct User {
  std::string name;
  std::string password;  // What HashPassword gives.
  uint8_t rights = kRightToRead | kRightToWrite;
  // Patterns as those of KEYS. Empty: all keys.
  std::vector<std::string> keys;
  bool may_run_scripts = true;

  friend bool operator==(const User&, const User&) = default;
};

}  // namespace distdb

#endif  // DISTDB_CORE_SERVICE_USER_H_
