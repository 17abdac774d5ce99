// WriteRules: what protocol 2 of mode ordered, and entry format 4, add to the meaning of a
// write. The default is that of a cluster with neither.

#ifndef DISTDB_CORE_STORE_WRITE_RULES_H_
#define DISTDB_CORE_STORE_WRITE_RULES_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/protocol/grants.h"
#include "core/store/store.h"
#include "core/store/value_factory.h"

namespace distdb {

struct WriteRules {
  // TTLs count from this time. The store's own may be hours old, as only ticks move it.
  int64_t EntryTime(const Store& store) const {
    return std::max(store.time(), stamp);
  }

  // Store::Put of a value that the entry brings, at `origin` in its payload.
  bool Put(Store& store, absl::string_view key, const Version& version,
           absl::string_view value, const char* origin,
           int64_t expires_at = kNoExpiry, int64_t lease = 0,
           const Lineage* was = nullptr) const {
    const Value stored =
        values == nullptr ? Value() : values->MakeIfLong(value, origin);
    return store.Put(key, version,
                     stored.has_value() ? ValueView(stored) : ValueView(value),
                     expires_at, lease, was);
  }

  bool expires_by_votes = false;
  bool has_format4 = false;
  int64_t stamp = 0;  // The origin's log clock, in milliseconds.
  // All grants, and that of the origin. Both are null in a cluster without grants.
  const Grants* grants = nullptr;
  const Grants::value_type* own = nullptr;
  // If set, gets each lease that is created, renewed or removed.
  std::vector<int64_t>* changed_leases = nullptr;
  const ValueFactory* values = nullptr;  // Null before entry format 4.
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_WRITE_RULES_H_
