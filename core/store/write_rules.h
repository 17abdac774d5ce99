// WriteRules: what protocol 2 of mode ordered adds to the meaning of a write. The
// default is that of mode raft and of protocol 1.

#ifndef DISTDB_CORE_STORE_WRITE_RULES_H_
#define DISTDB_CORE_STORE_WRITE_RULES_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/grants.h"
#include "core/store/store.h"

namespace distdb {

struct WriteRules {
  // TTLs count from this time. The store's own may be hours old, as only ticks move it.
  int64_t EntryTime(const Store& store) const {
    return std::max(store.time(), stamp);
  }

  bool expires_by_votes = false;
  bool has_format4 = false;
  int64_t stamp = 0;  // The origin's log clock, in milliseconds.
  // All grants, and that of the origin. Both are null in a cluster without grants.
  const Grants* grants = nullptr;
  const Grants::value_type* own = nullptr;
  // If set, gets each lease that is created, renewed or removed.
  std::vector<int64_t>* changed_leases = nullptr;
};

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_WRITE_RULES_H_
