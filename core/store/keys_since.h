// Walks in order over the keys that exist, or that may have existed since a revision.
//
// Both functions begin at `start`, and stop when `visit` returns false. They require an MVCC
// history that is intact after `revision`.

#ifndef DISTDB_CORE_STORE_KEYS_SINCE_H_
#define DISTDB_CORE_STORE_KEYS_SINCE_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/store/entry.h"
#include "core/store/entry_map.h"
#include "core/store/history.h"
#include "core/store/lineage.h"
#include "core/store/store.h"

namespace distdb {

// `visit` gets each key, and the iterator of its entry or null.
template <typename Visit>
void VisitKeysSince(const Store& store, absl::string_view start,
                    Revision revision, Visit visit) {
  const EntryMap& entries = store.entries();
  const auto& gone = store.history()->deleted();
  auto entry = entries.lower_bound(start);
  auto deleted =
      revision == store.history()->now() ? gone.end() : gone.lower_bound(start);
  while (entry != entries.end() || deleted != gone.end()) {
    const bool exists = deleted == gone.end() ||
                        (entry != entries.end() && entry.key() < *deleted);
    const absl::string_view key = exists ? entry.key() : *deleted++;
    if (!visit(key, exists ? &entry : nullptr)) return;
    if (exists) ++entry;
  }
}

// `visit` gets each key, and the number of its last change if that is after `revision`, or else 0.
template <typename Visit>
void VisitLastChanges(const Store& store, absl::string_view start,
                      Revision revision, Visit visit) {
  const KeyHistory& history = *store.history();
  VisitKeysSince(
      store, start, revision,
      [&](absl::string_view key, const EntryMap::const_iterator* entry) {
        const bool is_unchanged =
            entry != nullptr &&
            LineageOf((*entry)->entry).mod_revision <= revision;
        const uint64_t last = is_unchanged ? 0 : history.LastOf(key);
        return visit(
            key, last != 0 && history.At(last).revision > revision ? last : 0);
      });
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_KEYS_SINCE_H_
