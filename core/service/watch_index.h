// WatchIndex: finds the watches that cover a key.
//
// A range is filed under the prefix that all its keys share. A lookup tries each length that such
// a prefix has, so it never visits the watch of an unrelated key or prefix.

#ifndef DISTDB_CORE_SERVICE_WATCH_INDEX_H_
#define DISTDB_CORE_SERVICE_WATCH_INDEX_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/etcd/request.h"

namespace distdb::service {

class WatchIndex {
 public:
  void Add(uint64_t handle, const etcd::KeyRange& keys) {
    const std::string prefix = SharedPrefix(keys);
    by_length_[prefix.size()][prefix][keys].insert(handle);
  }

  void Remove(uint64_t handle, const etcd::KeyRange& keys) {
    const std::string prefix = SharedPrefix(keys);
    ByPrefix& by_prefix = by_length_[prefix.size()];
    ByRange& by_range = by_prefix[prefix];
    const size_t removed = by_range[keys].erase(handle);
    DISTDB_CHECK(removed == 1, "a watch is removed once");
    if (by_range[keys].empty()) by_range.erase(keys);
    if (by_range.empty()) by_prefix.erase(prefix);
    if (by_prefix.empty()) by_length_.erase(prefix.size());
  }

  template <typename Visit>
  void ForEach(absl::string_view key, Visit visit) const {
    for (const auto& [length, by_prefix] : by_length_) {
      if (length > key.size()) return;
      const auto found = by_prefix.find(key.substr(0, length));
      if (found == by_prefix.end()) continue;
      for (const auto& [keys, handles] : found->second) {
        if (keys.key > key) break;
        if (!keys.IsBefore(key)) absl::c_for_each(handles, visit);
      }
    }
  }

 private:
  struct ByKey {
    bool operator()(const etcd::KeyRange& a, const etcd::KeyRange& b) const {
      return a.key != b.key ? a.key < b.key : a.end < b.end;
    }
  };
  using ByRange = std::map<etcd::KeyRange, std::set<uint64_t>, ByKey>;
  using ByPrefix = absl::flat_hash_map<std::string, ByRange>;  // not iterated

  static std::string SharedPrefix(const etcd::KeyRange& keys) {
    if (keys.IsOne()) return keys.key;
    if (keys.IsOpen()) return "";
    auto [low, high] = absl::c_mismatch(keys.key, keys.end);
    // All keys from "ab" to before "ac" begin with "ab".
    if (low != keys.key.end() && keys.end.end() - high == 1 &&
        static_cast<uint8_t>(*low) + 1 == static_cast<uint8_t>(*high))
      ++low;
    return {keys.key.begin(), low};
  }

  std::map<size_t, ByPrefix> by_length_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_WATCH_INDEX_H_
