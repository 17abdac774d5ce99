// What a command that adds data is answered where a member of the cluster has no
// memory left for them. Nothing was done. Clients know Redis' text by heart.

#ifndef DISTDB_CORE_CLIENT_OUT_OF_MEMORY_H_
#define DISTDB_CORE_CLIENT_OUT_OF_MEMORY_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {

inline constexpr absl::string_view kOutOfMemory =
    "OOM command not allowed when used memory > 'maxmemory'.";

inline absl::Status OutOfMemory() {
  return absl::ResourceExhaustedError(kOutOfMemory);
}

inline absl::Status QuotaExceeded() {
  return absl::ResourceExhaustedError(std::string(kOutOfMemory) +
                                      " The quota of a grant is exhausted: "
                                      "delete keys, or see `distdb grant`.");
}

inline absl::Status OutOfDisk(NodeId node) {
  return absl::ResourceExhaustedError(
      std::string(kOutOfMemory) + " The disk of node " +
      std::to_string(node.value() + 1) +
      " is nearly full: delete keys, or enlarge it.");
}

inline bool IsOutOfMemory(const absl::Status& status) {
  return status.message().substr(0, kOutOfMemory.size()) == kOutOfMemory;
}

}  // namespace distdb

#endif  // DISTDB_CORE_CLIENT_OUT_OF_MEMORY_H_
