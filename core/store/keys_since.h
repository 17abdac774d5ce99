// Walks in order over the keys that exist, or that may have existed since a revision.
//
// Both functions begin at `start`, and stop when `visit` returns false. They require an MVCC
// history that is intact after `revision`.

#ifndef DISTDB_CORE_STORE_KEYS_SINCE_H_
#define DISTDB_CORE_STORE_KEYS_SINCE_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "core/store/entry.h"
#include "core/store/entry_map.h"
#include "core/store/history.h"
#include "core/store/lineage.h"
#include "core/store/store.h"

namespace distdb {

struct KeySince {
  absl::string_view key;
  std::optional<EntryMap::Item> item;  // Nothing: the key is deleted.
  EntryMap::const_iterator at;         // Of `item`.
  bool is_unchanged = false;           // If false, only the history can tell.
};

// `visit` gets a KeySince for each key.
template <typename Visit>
void VisitKeysSince(const Store& store, absl::string_view start,
                    Revision revision, Visit visit) {
  const EntryMap& entries = store.entries();
  const auto& gone = store.history()->deleted();
  auto entry = entries.lower_bound(start);
  const bool is_now = revision == store.history()->now();
  auto deleted = is_now ? gone.end() : gone.lower_bound(start);
  while (entry != entries.end() || deleted != gone.end()) {
    const bool exists = deleted == gone.end() ||
                        (entry != entries.end() && entry.key() < *deleted);
    KeySince next{.key = exists ? entry.key() : *deleted++, .at = entry};
    if (exists) {
      next.item = *entry++;
      next.is_unchanged =
          is_now || LineageOf(next.item->entry).mod_revision <= revision;
    }
    if (!visit(next)) return;
  }
}

// `visit` gets each key, and the number of its last change if that is after `revision`, or else 0.
template <typename Visit>
void VisitLastChanges(const Store& store, absl::string_view start,
                      Revision revision, Visit visit) {
  const KeyHistory& history = *store.history();
  VisitKeysSince(store, start, revision, [&](const KeySince& each) {
    const uint64_t last = each.is_unchanged ? 0 : history.LastOf(each.key);
    return visit(
        each.key,
        last != 0 && history.ChangeAt(last).revision > revision ? last : 0);
  });
}

}  // namespace distdb

#endif  // DISTDB_CORE_STORE_KEYS_SINCE_H_
