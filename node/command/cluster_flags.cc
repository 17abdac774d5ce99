#include "node/command/cluster_flags.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "core/node_set.h"
#include "node/command/size_flag.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/config_limits.h"
#include "node/config/mode_words.h"

ABSL_FLAG(std::optional<int>, nodes, std::nullopt,
          "How many nodes, 1 to 64: unless told otherwise 4, and 3 in mode "
          "raft. Each survives one that is down.");
ABSL_FLAG(std::string, mode, "",
          "How writes are replicated: bracha (unless told otherwise), ordered, "
          "raft or broadcast.");
ABSL_FLAG(int, base_port, 7001,
          "Clients at this port, peers 100 above, one up per node; 0 is any "
          "that are free, and nodes then find each other.");
ABSL_FLAG(
    std::optional<distdb::Size>, value_max, std::nullopt,
    "The largest value that a new cluster takes, up to 16MiB: unless told "
    "otherwise 1MiB, and 1536KiB in modes ordered and raft, as etcd. It stays "
    "so for good (file: value_bytes_max).");
ABSL_FLAG(std::optional<distdb::Size>, memory_max, std::nullopt,
          "What the data of a node may take of the memory; unless told "
          "otherwise half of what there is, shared by the nodes of one machine "
          "(file: memory_max).");
ABSL_FLAG(std::string, dir, "",
          "The folder of the cluster's files, which init writes.");
ABSL_FLAG(bool, insecure, false,
          "Let nodes talk in the clear and believe each other who they are, "
          "all of them or none; on this machine alone.");

namespace distdb {
namespace {

// Clients, peers and HTTP need a hundred ports each.
constexpr int kBasePortMax = 65535 - 300;

// So much a request may have there.
constexpr uint64_t kValueBytesOfEtcd = 3 * kValueBytesMax / 2;

}  // namespace

absl::StatusOr<ReplicationMode> ReadModeFlag(ReplicationMode otherwise) {
  const std::string text = absl::GetFlag(FLAGS_mode);
  if (text.empty()) return otherwise;
  absl::StatusOr<ReplicationMode> mode = ParseMode(text);
  if (mode.ok()) return mode;
  return absl::InvalidArgumentError(
      absl::StrCat("--mode: ", mode.status().message()));
}

absl::StatusOr<std::optional<uint64_t>> ReadMemoryMaxFlag() {
  const std::optional<Size> memory_max = absl::GetFlag(FLAGS_memory_max);
  if (!memory_max.has_value()) return std::nullopt;
  if (kMemoryRange.Contains(memory_max->bytes)) return memory_max->bytes;
  return absl::InvalidArgumentError(
      absl::StrCat("--memory_max=", AbslUnparseFlag(*memory_max),
                   " is out of range; use at least ",
                   AbslUnparseFlag(Size{kMemoryRange.min})));
}

absl::StatusOr<ClusterFlags> ReadClusterFlags() {
  ClusterFlags flags;
  const absl::StatusOr<ReplicationMode> mode = ReadModeFlag(BRACHA);
  if (!mode.ok()) return mode.status();
  flags.mode = *mode;
  flags.nodes = absl::GetFlag(FLAGS_nodes).value_or(flags.mode == RAFT ? 3 : 4);
  if (flags.nodes < 1 || flags.nodes > kNodesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--nodes=", flags.nodes, " is out of range; use 1 to ", kNodesMax));
  }
  const int base_port = absl::GetFlag(FLAGS_base_port);
  if (base_port < 0 || base_port > kBasePortMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("--base_port=", base_port, " is out of range; use 1 to ",
                     kBasePortMax, ", or 0 for ports that are free"));
  }
  flags.base_port = static_cast<uint16_t>(base_port);
  const bool has_one_log =
      (RowOf(static_cast<Mode>(flags.mode)).commands & kMayTransact) != 0;
  const Size value_max =
      absl::GetFlag(FLAGS_value_max)
          .value_or(Size{has_one_log ? kValueBytesOfEtcd : kValueBytesMax});
  if (!kValueBytesRange.Contains(value_max.bytes)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--value_max=", AbslUnparseFlag(value_max), " is out of range; use ",
        AbslUnparseFlag(Size{kValueBytesRange.min}), " to ",
        AbslUnparseFlag(Size{kValueBytesRange.max})));
  }
  flags.value_bytes_max = value_max.bytes;
  const absl::StatusOr<std::optional<uint64_t>> memory = ReadMemoryMaxFlag();
  if (!memory.ok()) return memory.status();
  flags.memory_max = *memory;
  return flags;
}

}  // namespace distdb
