// The tail of a replica's log, for the backup of a node that has lost its quorum.
//
// The commit index is not durable. So after a restart a node may hold writes that it
// has acknowledged, and cannot tell them from others that never committed.

#ifndef DISTDB_CORE_REPLICA_LOG_TAIL_H_
#define DISTDB_CORE_REPLICA_LOG_TAIL_H_

#include <cstddef>

#include "core/replica.h"
#include "core/store/auth_table.h"
#include "core/store/store.h"

namespace distdb {

// How many writes the log holds behind the applied ones. 0 in a mode without one log.
size_t CountUnapplied(const Replica& replica);

// A copy of the store, with those writes applied.
Store StoreWithUnapplied(const Replica& replica);

// The users of that copy, without copying the data. They can differ from it only if the tail
// begins a restore that the data prevents.
AuthTable UsersWithUnapplied(const Replica& replica);

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_LOG_TAIL_H_
