// The errors that must not leave a gap in a Redis client's pipeline.

#ifndef DISTDB_NODE_API_REFUSAL_H_
#define DISTDB_NODE_API_REFUSAL_H_

#include "absl/status/status.h"
#include "core/client/out_of_memory.h"

namespace distdb {

// Whether the request had no effect, and the same request may succeed a moment later.
inline bool IsTransientRefusal(const absl::Status& status) {
  return absl::IsUnavailable(status) ||
         (absl::IsResourceExhausted(status) && !IsOutOfMemory(status));
}

inline absl::Status FollowsRefusedCommand() {
  return absl::ResourceExhaustedError(
      "an earlier command of this pipeline was refused, so this one was not "
      "applied; retry them in order");
}

}  // namespace distdb

#endif  // DISTDB_NODE_API_REFUSAL_H_
