// What differs in mode ordered while a cluster still has an entry format before 4.
//
// Such a cluster is read-only. A node verifies, commits and applies the entries that its log or a
// peer of an earlier release has, but itself proposes only sessions and reconfigurations. One of
// those is the switch to format 4, after which all of these predicates are false for good.
//
// Formats 1 and 2 are *protocol 1*. .ci/style.py lists the files that may include this header.

#ifndef DISTDB_CORE_ORDERED_LEGACY_H_
#define DISTDB_CORE_ORDERED_LEGACY_H_

#include "core/ordered/configuration.h"
#include "core/protocol/entry_format.h"

namespace distdb::ordered::legacy {

// --- Before format 4 ---

// A node proposes no write, not even a no-op for a read or a checkpoint. No batch has accounts, and
// all values are in memory.
inline bool IsReadOnly(const Configuration& configuration) {
  return configuration.format() < kEntryFormat4;
}

// A request for readmission names no disk that it replaces, so only a higher session number voids
// it. Each readmission makes a checkpoint mandatory, also that of an observer.
inline bool HasUnversionedDisks(const Configuration& configuration) {
  return configuration.format() < kEntryFormat4;
}

// --- Protocol 1 ---

// The origin signed a write without a timestamp, which the leader then added. There are no ticks
// and no grants. A node orders no such write, and does not suspect a leader that censors one.
inline bool HasLeaderTimestamps(const Configuration& configuration) {
  return configuration.format() < kEntryFormat3;
}

// The uncommitted tail of a log may exceed W entries. So NO COMMIT MAY BE INFERRED from the length
// of an initial log, and the view change may not bound that length by W.
inline bool HasUnboundedTail(const Configuration& configuration) {
  return configuration.format() < kEntryFormat3;
}

// A peer of release 2027.1 answers no request for DIGESTS, so a fetch is proven only at its end.
inline bool FetchesWithoutDigests(const Configuration& configuration) {
  return configuration.format() < kEntryFormat3;
}

// The attested digest of a checkpoint covers no size.
inline bool HasUnsizedCheckpoints(const Configuration& configuration) {
  return configuration.format() < kEntryFormat3;
}

}  // namespace distdb::ordered::legacy

#endif  // DISTDB_CORE_ORDERED_LEGACY_H_
