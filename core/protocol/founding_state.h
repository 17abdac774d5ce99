// FoundingState: how far a node is from having its cluster's data (core/membership/founding.h).

#ifndef DISTDB_CORE_PROTOCOL_FOUNDING_STATE_H_
#define DISTDB_CORE_PROTOCOL_FOUNDING_STATE_H_

#include <cstdint>

namespace distdb {

// Peers send these numbers. An earlier release sends none, which reads as 0.
enum class FoundingState : uint8_t {
  kHasData = 0,
  kRecovering = 1,
  kFounding = 2,
  kWaiting = 3,
};

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_FOUNDING_STATE_H_
