// A range of keys, and a read of it, with etcd's names.

#ifndef DISTDB_CORE_ETCD_RANGE_H_
#define DISTDB_CORE_ETCD_RANGE_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace distdb::etcd {

// The keys from `key` on that are less than `end`. `end` is empty: `key` alone; a zero
// byte: all from `key` on.
struct KeyRange {
  std::string key;
  std::string end;

  bool IsOne() const { return end.empty(); }
  bool IsOpen() const { return end == absl::string_view("\0", 1); }
  bool IsEmpty() const { return !IsOne() && !IsOpen() && end <= key; }
  // Of a key that is not less than `key`.
  bool IsBefore(absl::string_view other) const {
    return IsOne() ? other != key : !IsOpen() && other >= end;
  }
  bool Contains(absl::string_view other) const {
    return other >= key && !IsBefore(other);
  }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(key, end);
  }
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

enum class SortOrder : uint8_t { kNone, kAscend, kDescend };
enum class SortTarget : uint8_t { kKey, kVersion, kCreate, kMod, kValue };

struct Range {
  KeyRange keys;
  int64_t limit = 0;     // 0 or less: none.
  int64_t revision = 0;  // 0 or less: now.
  SortOrder order = SortOrder::kNone;
  SortTarget target = SortTarget::kKey;
  bool keys_only = false;
  bool count_only = false;
  // Inclusive; 0: none.
  int64_t min_mod_revision = 0;
  int64_t max_mod_revision = 0;
  int64_t min_create_revision = 0;
  int64_t max_create_revision = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(keys, limit, revision, order, target, keys_only, count_only,
            min_mod_revision, max_mod_revision, min_create_revision,
            max_create_revision);
  }
};

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_RANGE_H_
