// The debug log of the votes that a node receives, and of its decisions:
//
//   Received ECHO 1:5 from 3: ECHO 2/3, READY 0/3, fast path 1/2
//   Decided 1:5: ECHO 3/3, READY 0/3, fast path 2/2

#ifndef DISTDB_NODE_RUN_VOTE_LOG_H_
#define DISTDB_NODE_RUN_VOTE_LOG_H_

#include "core/effects.h"
#include "core/event.h"
#include "core/replica.h"
#include "node/logging/narrator.h"

namespace distdb {

// Requires that `replica` has just handled `event`.
void LogVotes(const Replica& replica, const Event& event,
              const Effects& effects, Narrator& narrator);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_VOTE_LOG_H_
