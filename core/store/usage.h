// Usage: how many bytes the keys of each grant take, as quotas count them.
//
// A key is charged to the grant with the longest matching prefix, whoever wrote it. The
// count depends on the keys and values alone, so all replicas agree on it, and no
// checkpoint needs to hold it.

#ifndef DISTDB_CORE_STORE_USAGE_H_
#define DISTDB_CORE_STORE_USAGE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/protocol/grants.h"

namespace distdb {

class Usage {
 public:
  // Beside key and value. Both decide what entries do, so they must never change.
  static constexpr uint64_t kKeyBytes = 128;
  static constexpr uint64_t kLeaseBytes = 256;

  // Counts from zero, for the prefixes of these grants.
  explicit Usage(const Grants& grants = {});

  static uint64_t CostOf(absl::string_view key, size_t value_bytes) {
    return kKeyBytes + key.size() + value_bytes;
  }

  bool HasSamePrefixes(const Usage& other) const {
    return prefixes_ == other.prefixes_;
  }
  // The name of the grant that is charged for `key`, or null.
  const std::string* PayerOf(absl::string_view key) const;
  uint64_t Of(const std::string& grant) const;

  void Add(absl::string_view key, size_t value_bytes) {
    if (!prefixes_.empty())
      Charge(key, static_cast<int64_t>(CostOf(key, value_bytes)));
  }
  void Remove(absl::string_view key, size_t value_bytes) {
    if (!prefixes_.empty())
      Charge(key, -static_cast<int64_t>(CostOf(key, value_bytes)));
  }
  void RemoveAll() { bytes_.clear(); }

 private:
  void Charge(absl::string_view key, int64_t bytes);

  std::map<std::string, std::string, std::less<>>
      prefixes_;                          // With their grants.
  std::map<std::string, int64_t> bytes_;  // By grant.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_USAGE_H_
