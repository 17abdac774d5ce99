// How far a replica has come in its log.

#ifndef DISTDB_SIM_CHECKERS_APPLIED_INDEX_H_
#define DISTDB_SIM_CHECKERS_APPLIED_INDEX_H_

#include <cstddef>
#include <cstdint>

#include "core/ordered/inspector.h"
#include "core/raft/engine.h"
#include "core/replica.h"

namespace distdb::sim {

// The index of the last entry that it has applied; 0 in a mode without one log.
inline uint64_t AppliedAt(const Replica& replica) {
  const Replicator& replicator = replica.replicator();
  switch (replica.config().mode) {
    case Mode::kRaft:
      return static_cast<const raft::Engine&>(replicator).applied();
    case Mode::kOrdered:
      return ordered::Inspector(replicator).applied();
    default:
      return 0;
  }
}

// What a Byzantine leader may leave in the log, within ordered_bounds.h; 0 in the other modes.
inline size_t UncommittedBytesAt(const Replica& replica) {
  if (replica.config().mode != Mode::kOrdered) return 0;
  const ordered::Inspector engine(replica.replicator());
  return engine.log().BytesBetween(engine.decided(), engine.log().last());
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_APPLIED_INDEX_H_
