// CompareHistory: whether a store has the revisions, older versions, changes and leases that
// the log gives it.

#ifndef DISTDB_SIM_CHECKERS_COMPARE_HISTORY_H_
#define DISTDB_SIM_CHECKERS_COMPARE_HISTORY_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/store/store.h"
#include "sim/checkers/plain_revisions.h"

namespace distdb::sim {

// What `plain` was after some write.
struct PlainMoment {
  uint64_t now = 0;
  uint64_t compacted = 0;
  std::map<int64_t, PlainRevisions::Lease> leases;
};
inline PlainMoment MomentOf(const PlainRevisions& plain) {
  return {plain.now(), plain.compacted(), plain.leases()};
}

// What differs, as the end of a sentence about the store; empty: nothing. Looks at the
// revisions from `first` on that are not compacted. It compares the changes of each. Where there
// are many keys and many revisions, it reads all keys at some of them alone.
std::string CompareHistory(const Store& store, const PlainRevisions& plain,
                           const PlainMoment& moment, uint64_t first);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_COMPARE_HISTORY_H_
