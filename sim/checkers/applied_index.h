// The index of the last entry that a replica has applied; 0 in a mode without one log.

#ifndef DISTDB_SIM_CHECKERS_APPLIED_INDEX_H_
#define DISTDB_SIM_CHECKERS_APPLIED_INDEX_H_

#include <cstdint>

#include "core/ordered/inspector.h"
#include "core/raft/engine.h"
#include "core/replica.h"

namespace distdb::sim {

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

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_APPLIED_INDEX_H_
