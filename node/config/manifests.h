// The Kubernetes manifests of a new cluster. node/package/STATEFULSET.md describes them.
//
// Each member is a StatefulSet of one replica with a Secret of its own. A pod template cannot
// choose a Secret by ordinal, so the pods of a shared StatefulSet would all mount every key, and
// one compromised pod could sign for a quorum.

#ifndef DISTDB_NODE_CONFIG_MANIFESTS_H_
#define DISTDB_NODE_CONFIG_MANIFESTS_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "node/config/cluster_files.h"

namespace distdb {

inline constexpr uint64_t kStorageBytesMin = uint64_t{256} << 20;
// Half of a pod's memory limit, unless the cluster has a memory_max.
inline constexpr uint64_t kPodDataBytes = uint64_t{1} << 30;

// The disk holds a snapshot, the log since then, and the next snapshot.
inline uint64_t StorageBytesFor(uint64_t memory_max) {
  return 3 * std::min(memory_max, UINT64_MAX / 4);
}

// Its names are valid in Kubernetes, and need no escaping in YAML.
struct KubernetesPlan {
  // Where the other pods reach node `id` (from 1), whatever the cluster's DNS domain.
  std::string HostOf(uint32_t id) const;
  // The names of the client Service.
  std::vector<std::string> ServiceNames() const;

  std::string name_space = "default";
  std::string name = "distdb";
  std::string image;
  uint64_t storage_bytes = uint64_t{8} << 30;
  std::string storage_class{};  // Empty: the default one.
};

inline std::string ManifestsPath(const std::string& dir) {
  return dir + "/kubernetes.yaml";
}

// The command that runs `distdb found` in the first pod, which reaches the others. It reads the
// voters' password from standard input.
std::string HowToFoundInPod(const KubernetesPlan& plan,
                            const ClusterPlan& cluster);

// Puts the text of members.current into each node's Secret in the manifests of `dir`, if it has
// any. Their other lines stay, as the operator edits them too. After an error nothing has
// changed.
absl::Status PutMembersIntoManifests(const std::string& dir,
                                     const std::string& members_path);

// YAML documents, with the files of `cluster` in `dir` as Secrets. `credentials` is the folder with
// the applications' ca.pem and password. Requires a fixed HTTP port.
absl::StatusOr<std::string> Manifests(const KubernetesPlan& plan,
                                      const ClusterPlan& cluster,
                                      const std::string& dir,
                                      const std::string& credentials);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_MANIFESTS_H_
