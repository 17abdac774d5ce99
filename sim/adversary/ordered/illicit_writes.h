// What a Byzantine member signs in protocol 2 although its own replica would refuse it:
// writes beyond its grant, false ticks, and writes that no leader can order.

#ifndef DISTDB_SIM_ADVERSARY_ORDERED_ILLICIT_WRITES_H_
#define DISTDB_SIM_ADVERSARY_ORDERED_ILLICIT_WRITES_H_

#include <cstdint>
#include <vector>

#include "core/protocol/message.h"
#include "core/replica.h"

namespace distdb::sim {

// Returns a proposal. If the member leads, also the ORDER and SEAL that append it to its log.
// `which` may be any number.
std::vector<Message> IllicitWrite(const Replica& replica, uint64_t which);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_ORDERED_ILLICIT_WRITES_H_
