// The flags of `distdb init --kubernetes`.

#ifndef DISTDB_NODE_COMMAND_KUBERNETES_FLAGS_H_
#define DISTDB_NODE_COMMAND_KUBERNETES_FLAGS_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "node/config/manifests.h"

namespace distdb {

// None without --kubernetes. The default volume holds the data of a pod with this `memory_max`.
// InvalidArgument names the flag and the remedy.
absl::StatusOr<std::optional<KubernetesPlan>> ReadKubernetesFlags(
    uint64_t memory_max);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_KUBERNETES_FLAGS_H_
