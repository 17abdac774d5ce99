// When a client counts as stalled. It then loses the memory, descriptor or slot that it holds, but
// only if another client lacks one.
//
// TCP reports no read of less than about 160 kB, or a sixteenth of the client's receive buffer.

#ifndef DISTDB_CORE_SERVICE_STALL_H_
#define DISTDB_CORE_SERVICE_STALL_H_

#include "core/base/types.h"

namespace distdb::service {

// It has read nothing for so long.
inline constexpr Duration kStallTime = 10 * kSecond;

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_STALL_H_
