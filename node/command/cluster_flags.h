// The flags that shape a cluster: --nodes, --mode, --base_port, --value_max,
// --memory_max, --dir and --insecure, which `init`, `demo` and `serve` share.

#ifndef DISTDB_NODE_COMMAND_CLUSTER_FLAGS_H_
#define DISTDB_NODE_COMMAND_CLUSTER_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "node/command/size_flag.h"
#include "node/config/config.pb.h"

namespace distdb {

// --hosts, --endpoints: an empty list is another thing than none, as of a shell's variable
// that is not set.
struct Hosts {
  bool are_given = false;
  std::vector<std::string> all;
};
bool AbslParseFlag(absl::string_view text, Hosts* hosts, std::string* error);
std::string AbslUnparseFlag(const Hosts& hosts);

// --nodes: how many, or with `distdb grant` which ones.
struct NodesFlag {
  int value_or(int count) const {
    return numbers.empty() ? count : numbers.front();
  }

  std::vector<int> numbers;
};
bool AbslParseFlag(absl::string_view text, NodesFlag* flag, std::string* error);
std::string AbslUnparseFlag(const NodesFlag& flag);

}  // namespace distdb

ABSL_DECLARE_FLAG(distdb::NodesFlag, nodes);
ABSL_DECLARE_FLAG(absl::optional<distdb::Size>, quota);
ABSL_DECLARE_FLAG(std::string, dir);
ABSL_DECLARE_FLAG(bool, insecure);

namespace distdb {

// The largest request of etcd, and so the default for values in modes with a log.
inline constexpr uint64_t kValueBytesOfEtcd = 3 * kValueBytesMax / 2;

struct ClusterFlags {
  int nodes = 4;
  ReplicationMode mode = ORDERED;
  uint16_t base_port = 0;  // 0: ports that the system chooses.
  uint64_t value_bytes_max = kValueBytesMax;
  std::optional<uint64_t> memory_max;
  int endpoints = 0;
  std::vector<std::string> endpoint_hosts;  // Empty: they are on this machine.
};

// InvalidArgument naming the flag and the mend.
absl::StatusOr<ClusterFlags> ReadClusterFlags();

// Sentences that name a new cluster's mode, and say whether --mode has chosen it.
std::string DescribeMode(ReplicationMode mode);

// --memory_max alone.
absl::StatusOr<std::optional<uint64_t>> ReadMemoryMaxFlag();

// --mode alone; `otherwise` where it was not given.
absl::StatusOr<ReplicationMode> ReadModeFlag(ReplicationMode otherwise);

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_CLUSTER_FLAGS_H_
