// Clients say by the wall clock when a key is to end. In mode raft keys end by the time of
// the log, which may be ahead of the wall clocks or behind, where it cannot be mended at
// once (core/store/log_clock.h). Then what clients say and hear is converted here.

#ifndef DISTDB_NODE_RUN_EXPIRY_TIMES_H_
#define DISTDB_NODE_RUN_EXPIRY_TIMES_H_

#include <cstdint>

#include "core/client/command.h"

namespace distdb {

// `ahead`: Replica::ExpiriesAhead().
void ToLogTime(int64_t ahead, Command& command);
void ToWallTime(int64_t ahead, Reply& reply);

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_EXPIRY_TIMES_H_
