// SameStores: whether two replicas hold the same. Tombstones that some node has
// forgotten (core/transfer/tombstone_horizon.h) do not count: others may have taken their keys
// from it. A key that expires may be deleted already where a clock is ahead.

#ifndef DISTDB_SIM_CHECKERS_SAME_STORES_H_
#define DISTDB_SIM_CHECKERS_SAME_STORES_H_

#include <algorithm>

#include "core/base/node_set.h"
#include "core/replica.h"
#include "core/store/store.h"

namespace distdb::sim {

// Up to where some of these nodes has forgotten tombstones. `find`: null for a node
// that is down.
template <typename FindReplica>
Timestamp ForgottenByAny(NodeSet nodes, const FindReplica& find) {
  Timestamp forgotten;
  for (const NodeId node : nodes) {
    const Replica* const replica = find(node);
    if (replica == nullptr) continue;
    forgotten = std::max(forgotten, replica->store().forgotten());
  }
  return forgotten;
}

// The same revisions, older versions and leases, but for what is yet to be freed behind a
// compaction.
inline bool HaveSameHistory(const Store& a, const Store& b) {
  const KeyHistory* const of_a = a.history();
  const KeyHistory* const of_b = b.history();
  if (of_a == nullptr || of_b == nullptr) return of_a == of_b;
  if (of_a->now() != of_b->now() || of_a->compacted() != of_b->compacted() ||
      of_a->marks() != of_b->marks() || !(*a.leases() == *b.leases())) {
    return false;
  }
  uint64_t in_a = of_a->FirstOf(of_a->compacted());
  uint64_t in_b = of_b->FirstOf(of_b->compacted());
  if (of_a->end() - in_a != of_b->end() - in_b) return false;
  for (; in_a != of_a->end(); ++in_a, ++in_b) {
    if (!(of_a->ChangeAt(in_a) == of_b->ChangeAt(in_b))) return false;
  }
  return true;
}

inline bool HoldTheSame(const Store& a, const Store& b, Timestamp forgotten) {
  const auto skip = [forgotten](auto it, const Store& store) {
    while (it != store.entries().end() &&
           (it->entry.deleted || it->entry.expires_at != kNoExpiry) &&
           it->entry.version.timestamp <= forgotten) {
      ++it;
    }
    return it;
  };
  // Whether it is no more at one of them, though it may be at the other.
  const auto has_ended = [](const Store& store, const Entry& one,
                            const Entry& other) {
    return one.version == other.version && !store.IsLive(one) &&
           (other.deleted || other.expires_at != kNoExpiry);
  };
  const auto is_same = [&](const Entry& one, const Entry& other) {
    return one == other || has_ended(a, one, other) || has_ended(b, other, one);
  };
  auto in_a = skip(a.entries().begin(), a);
  auto in_b = skip(b.entries().begin(), b);
  while (in_a != a.entries().end() && in_b != b.entries().end()) {
    if (in_a->key != in_b->key || !is_same(in_a->entry, in_b->entry)) {
      return false;
    }
    in_a = skip(++in_a, a);
    in_b = skip(++in_b, b);
  }
  return in_a == a.entries().end() && in_b == b.entries().end() &&
         HaveSameHistory(a, b);
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_SAME_STORES_H_
