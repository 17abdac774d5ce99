// For how long a node of mode ordered now waits before it suspects its leader.

#ifndef DISTDB_SIM_CHECKERS_ORDERED_LEADER_TIMEOUT_H_
#define DISTDB_SIM_CHECKERS_ORDERED_LEADER_TIMEOUT_H_

#include "core/base/types.h"
#include "core/ordered/inspector.h"
#include "core/replica.h"

namespace distdb::sim {

inline Duration LeaderTimeoutOf(const Replica& replica) {
  return ordered::Inspector(replica.replicator()).timeout();
}

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ORDERED_LEADER_TIMEOUT_H_
