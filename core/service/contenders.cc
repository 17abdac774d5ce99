#include "core/service/contenders.h"

#include <cstdint>
#include <iterator>
#include <vector>

#include "core/base/check.h"

namespace distdb::service {

bool Contenders::FindOwner(Revision revision, const Store& store,
                           size_t& budget,
                           std::optional<etcd::KeyValueView>& owner) {
  const auto at = static_cast<int64_t>(revision);
  while (budget > 0) {
    if (!search_.has_value() && !oldest_.empty()) {
      const auto& [created, key] = *oldest_.begin();
      const std::vector<etcd::KeyValueView> found =
          etcd::RangeCursor({.keys = {key, ""}, .revision = at}, store)
              .Next(store, budget);
      if (!found.empty() && found[0].lineage.create_revision == created) {
        owner = {key, found[0].value, found[0].lineage};
        return true;
      }
      oldest_.erase(oldest_.begin());
      continue;
    }
    if (!search_.has_value())
      search_.emplace(
          etcd::Range{.keys = keys_, .revision = at, .keys_only = true}, store);
    DISTDB_CHECK(search_->revision() == revision,
                 "a search reads one revision");
    for (const etcd::KeyValueView& kv : search_->Next(store, budget)) {
      oldest_.emplace(kv.lineage.create_revision, kv.key);
      if (oldest_.size() > kKeptMax) oldest_.erase(std::prev(oldest_.end()));
    }
    if (!search_->is_done()) return false;
    search_.reset();
    if (oldest_.empty()) return true;
  }
  return false;
}

}  // namespace distdb::service
