// User: an authenticated client, and the one permission check of both client APIs.
//
// A null user, on a node without users, may do everything.

#ifndef DISTDB_CORE_STORE_USER_H_
#define DISTDB_CORE_STORE_USER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

enum Right : uint8_t {
  kRightToRead = 1,
  kRightToWrite = 2,  // A command that also tells what was there needs both.
  kRightToBackUp = 4,
};
inline constexpr uint8_t kAllRights =
    kRightToRead | kRightToWrite | kRightToBackUp;

// A union of key ranges. As in etcd, an empty end means the key alone, and a zero byte all keys
// from it on.
class KeyRanges {
 public:
  KeyRanges() = default;
  explicit KeyRanges(std::vector<std::pair<std::string, std::string>> ranges);

  bool Covers(absl::string_view key, absl::string_view end) const;
  bool Covers(const KeyRanges& other) const;

  friend bool operator==(const KeyRanges&, const KeyRanges&) = default;

 private:
  // Ascending, with a gap between any two. Here an empty end is an open one.
  std::vector<std::pair<std::string, std::string>> spans_;
};

struct User {
  struct Ranges {
    KeyRanges readable;
    KeyRanges writable;

    friend bool operator==(const Ranges&, const Ranges&) = default;
  };

  std::string name;
  std::string
      password;  // Its salted hash. Empty: the user needs a certificate.
  uint8_t rights = kRightToRead | kRightToWrite;
  // Patterns as those of KEYS. Empty: all keys.
  std::vector<std::string> keys;
  bool may_run_scripts = true;
  // It is of the AuthTable, and not of a configuration file.
  bool is_replicated = false;
  // In place of `keys`, for a replicated user without the role root.
  std::optional<Ranges> ranges;

  friend bool operator==(const User&, const User&) = default;
};

// Whether the user has all `rights` to the key, or with `end` to that range. One pattern has to
// cover all of a range: "sales:*" covers the keys from "sales:" up to "sales;".
bool MayAccess(const User* user, uint8_t rights, absl::string_view key,
               absl::string_view end = "");
// Whether the user has all these rights, without a list of keys. Administration needs this.
bool HasUnrestricted(const User* user, uint8_t rights);
// Whether `after` may do all that `before` may. Any change of patterns counts as a loss.
bool KeepsRights(const User& before, const User& after);

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_USER_H_
