// How entries of the one log are named.

#ifndef DISTDB_CORE_CONSENSUS_INDEX_H_
#define DISTDB_CORE_CONSENSUS_INDEX_H_

#include <cstdint>

namespace distdb::sequence {

// The position of an entry in the log, from 1. 0 is "nothing".
using Index = uint64_t;
// Counts elections. A leader is elected in one, and leads in no other.
using Term = uint32_t;

}  // namespace distdb::sequence

#endif  // DISTDB_CORE_CONSENSUS_INDEX_H_
