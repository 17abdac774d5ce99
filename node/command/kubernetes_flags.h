// The flags of `distdb init --kubernetes`.

#ifndef DISTDB_NODE_COMMAND_KUBERNETES_FLAGS_H_
#define DISTDB_NODE_COMMAND_KUBERNETES_FLAGS_H_

#include <optional>

#include "absl/status/statusor.h"
#include "node/config/manifests.h"

namespace distdb {

// None without --kubernetes. InvalidArgument names the flag and the remedy.
absl::StatusOr<std::optional<KubernetesPlan>> ReadKubernetesFlags();

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_KUBERNETES_FLAGS_H_
