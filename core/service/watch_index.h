// WatchIndex: finds the watches that cover a key.
//
// A lookup visits each distinct range that starts at or before the key.

#ifndef DISTDB_CORE_SERVICE_WATCH_INDEX_H_
#define DISTDB_CORE_SERVICE_WATCH_INDEX_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "core/check.h"
#include "core/etcd/request.h"

namespace distdb::service {

class WatchIndex {
 public:
  void Add(uint64_t handle, const etcd::KeyRange& keys) {
    (keys.IsOne() ? single_ : ranges_)[keys].insert(handle);
  }
  void Remove(uint64_t handle, const etcd::KeyRange& keys) {
    Groups& groups = keys.IsOne() ? single_ : ranges_;
    const auto group = groups.find(keys);
    DISTDB_CHECK(group != groups.end(), "a watch is removed once");
    group->second.erase(handle);
    if (group->second.empty()) groups.erase(group);
  }

  template <typename Visit>
  void ForEach(const std::string& key, Visit visit) const {
    const auto single =
        single_.empty() ? single_.end() : single_.find({key, ""});
    if (single != single_.end()) absl::c_for_each(single->second, visit);
    for (const auto& [keys, handles] : ranges_) {
      if (keys.key > key) break;
      if (!keys.IsBefore(key)) absl::c_for_each(handles, visit);
    }
  }

 private:
  struct ByKey {
    bool operator()(const etcd::KeyRange& a, const etcd::KeyRange& b) const {
      return a.key != b.key ? a.key < b.key : a.end < b.end;
    }
  };
  using Groups = std::map<etcd::KeyRange, std::set<uint64_t>, ByKey>;

  Groups single_;
  Groups ranges_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_WATCH_INDEX_H_
