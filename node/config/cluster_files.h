// The files of a new cluster, configurations and keys: what `distdb init` and
// `distdb demo` write.

#ifndef DISTDB_NODE_CONFIG_CLUSTER_FILES_H_
#define DISTDB_NODE_CONFIG_CLUSTER_FILES_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/client/command.h"
#include "net/tls/keys.h"
#include "node/config/config.pb.h"

namespace distdb {

// Where one node is. Port 0: it has no address in the files, listens at a port
// that the system chooses, and is found.
struct NodePorts {
  uint16_t client = 0;
  uint16_t peer = 0;
  // An IP address, or a name: then the node listens on every interface.
  std::string host = "127.0.0.1";
  // Of `http_address`, where the system may choose the port, too (0).
  std::optional<uint16_t> http;
  std::string http_host{};  // Empty: where the node listens.
};

// Clients at base_port, peers at base_port + 100, one up per node. The hundred
// ports after those, from base_port + kHttpPortOffset on, are kept free for
// HTTP. Requires that all fit.
inline constexpr int kHttpPortOffset = 200;
std::vector<NodePorts> ConsecutivePorts(int nodes, uint16_t base_port);
// Whether this can be a machine's address or name.
bool NamesMachine(const std::string& host);
// The same two ports on each of these machines.
std::vector<NodePorts> PortsOn(const std::vector<std::string>& hosts,
                               uint16_t base_port);

// An endpoint's watch_progress_interval_ms. Without recent progress, an idle watch resumes from a
// compacted revision when its endpoint restarts, and its client must list all keys again.
inline constexpr uint32_t kEndpointProgressIntervalMs = 5000;

// The grant of a new cluster's endpoints. etcd has the same quota by default.
inline constexpr char kFirstGrant[] = "app";
inline constexpr uint64_t kDefaultQuota = uint64_t{2} << 30;
inline uint64_t DefaultQuota(std::optional<uint64_t> memory_max) {
  return memory_max.has_value() ? std::min(kDefaultQuota, *memory_max / 2)
                                : kDefaultQuota;
}

// The operator's own files for the client ports, as paths on the nodes; each may be empty.
struct TlsFiles {
  std::string certificate;
  std::string key;
  std::string client_ca;  // With it, clients need a certificate.
};

struct ClusterPlan {
  size_t voters() const { return ports.size() - endpoints; }
  // Whether applications connect to node `id` (from 1): the endpoints, if there are any.
  bool ServesApplications(uint32_t id) const {
    return endpoints == 0 || id > voters();
  }

  uint64_t cluster_id = 0;
  ReplicationMode mode = ORDERED;
  // Each voter gets the permission to found the cluster. Never for files that are copied elsewhere.
  bool has_founding_markers = true;
  uint64_t value_bytes_max = kValueBytesMax;
  std::optional<uint64_t> memory_max;
  // Of the client port; none: whoever reaches it.
  std::vector<ClientUser> users;
  bool client_tls = false;
  // These three hold only for the nodes that serve applications.
  TlsFiles tls_files;
  std::vector<std::string> client_names;
  bool allow_plain_http = false;
  // In mode ordered, so many of the last nodes are endpoints, with these users and one grant.
  size_t endpoints = 0;
  std::vector<ClientUser> endpoint_users;
  uint64_t quota = kDefaultQuota;
  std::vector<NodePorts> ports;  // One per node,
  std::vector<PrivateKey> keys;  // and as many.
  std::optional<PrivateKey>
      admin;  // Who may change the members, in mode ordered.
};

// With a new id and new keys.
absl::StatusOr<ClusterPlan> DrawPlan(ReplicationMode mode,
                                     std::vector<NodePorts> ports);

// The text of node `id`'s file (from 1), with comments for people.
std::string ConfigText(const ClusterPlan& plan, uint32_t id);

// Of who may change the members: DIR/admin.pem.
std::string AdminKeyPath(const std::string& dir);
// DIR/node-ID.textproto, and DIR/node-ID/key.pem.
std::string ConfigPath(const std::string& dir, uint32_t id);
std::string KeyPath(const std::string& dir, uint32_t id);

// The file that permits an empty node to found its cluster (node/run/founding_markers.h).
inline constexpr char kFoundingMarker[] = "founding";
// The file in a data directory whose log is incomplete.
inline constexpr char kRecoveringMarker[] = "recovering";
std::string FoundingMarkerBeside(const std::string& key_path);
absl::Status WriteFoundingMarker(const std::string& path);
// The file in a cluster directory that makes `distdb found` refuse. It may exist already.
std::string FoundedPath(const std::string& dir);
absl::Status WriteFounded(const std::string& dir);

// A new directory in TMPDIR, whose name begins with `prefix`.
absl::StatusOr<std::string> MakeTemporaryDir(const std::string& prefix);

// Writes all of them, durably, and creates `dir` if it is missing. AlreadyExists
// when one of the files is there: nothing is written over. After an error there
// is none that was not there before, so that it can be tried again.
absl::Status WriteClusterFiles(const ClusterPlan& plan, const std::string& dir);
// Takes back what that has written, for who fails to write more beside it.
void RemoveClusterFiles(const ClusterPlan& plan, const std::string& dir);

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_CLUSTER_FILES_H_
