#include "node/command/cluster_flags.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/node_set.h"
#include "core/modes.h"
#include "node/command/size_flag.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/config_limits.h"
#include "node/config/mode_words.h"

ABSL_FLAG(distdb::Hosts, endpoints, {},
          "Mode ordered: add endpoints, non-voting nodes that alone serve "
          "clients and may write. Pass their number or, with --hosts, the "
          "applications' machines.");
ABSL_FLAG(absl::optional<distdb::Size>, quota, absl::nullopt,
          "The storage quota of a grant, such as 64MiB; by default at most "
          "2GiB for a new grant.");
ABSL_FLAG(
    distdb::NodesFlag, nodes, {},
    "The number of nodes, 1 to 64; by default 4, or 3 in mode raft; either "
    "tolerates one failed node. With grant: the node IDs, such as 5,6.");
ABSL_FLAG(std::string, mode, "",
          "The replication mode: ordered (default), raft, bracha or broadcast. "
          "With serve: by default that of the file.");
ABSL_FLAG(
    int, base_port, 7001,
    "The first node's client port; further nodes count up, and peer ports are "
    "100 higher. 0 selects free ports, and the nodes discover each other.");
ABSL_FLAG(std::optional<distdb::Size>, value_max, std::nullopt,
          "The maximum value size, up to 16MiB, fixed when the cluster is "
          "created; by default 1MiB, or etcd's 1536KiB in modes ordered and "
          "raft (file: value_bytes_max).");
ABSL_FLAG(std::optional<distdb::Size>, memory_max, std::nullopt,
          "The memory limit for a node's data; by default half of the "
          "machine's or cgroup's memory, divided among the nodes on that "
          "machine (file: memory_max).");
ABSL_FLAG(std::string, dir, "", "The cluster directory, which init writes.");
ABSL_FLAG(bool, insecure, false,
          "Disable encryption and authentication between nodes. Loopback only; "
          "set it on all nodes or none.");

namespace distdb {
namespace {

// Clients, peers and HTTP need a hundred ports each.
constexpr int kBasePortMax = 65535 - 300;

}  // namespace

absl::StatusOr<ReplicationMode> ReadModeFlag(ReplicationMode otherwise) {
  const std::string text = absl::GetFlag(FLAGS_mode);
  if (text.empty()) return otherwise;
  absl::StatusOr<ReplicationMode> mode = ParseMode(text);
  if (mode.ok()) return mode;
  return absl::InvalidArgumentError(
      absl::StrCat("--mode: ", mode.status().message()));
}

std::string DescribeMode(ReplicationMode mode) {
  const ModeRow& row = RowOf(static_cast<Mode>(mode));
  return absl::StrCat(
      "The mode is ", row.name, ": ",
      (row.commands & kMayTransact) != 0 ? "linearizable"
                                         : "eventually consistent",
      row.IsBestEffort()   ? ", without fault tolerance."
      : row.survives_liars ? ", and Byzantine fault-tolerant."
                           : ", and crash fault-tolerant.",
      absl::GetFlag(FLAGS_mode).empty() ? " --mode chooses another." : "");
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

namespace {

absl::Status ReadEndpoints(ClusterFlags& flags) {
  const auto [are_given, given] = absl::GetFlag(FLAGS_endpoints);
  if (!are_given) {
    return absl::GetFlag(FLAGS_quota).has_value()
               ? absl::InvalidArgumentError(
                     "--quota applies to the endpoints' grant, and needs "
                     "--endpoints")
               : absl::OkStatus();
  }
  if (flags.mode != ORDERED)
    return absl::InvalidArgumentError("--endpoints needs --mode=ordered");
  if (given.size() != 1 || !absl::SimpleAtoi(given.front(), &flags.endpoints)) {
    flags.endpoint_hosts = given;
    flags.endpoints = static_cast<int>(given.size());
  }
  const int most =
      std::min(kNodesMax, 65536 - kHttpPortOffset - flags.base_port) -
      flags.nodes;
  if (flags.endpoints >= 1 && flags.endpoints <= most) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--endpoints is out of range; use 1 to ", most,
                   " with this number of voters"));
}

}  // namespace

absl::StatusOr<ClusterFlags> ReadClusterFlags() {
  if (absl::GetFlag(FLAGS_nodes).numbers.size() > 1)
    return absl::InvalidArgumentError(
        "--nodes must be a count for this command, as in --nodes=4");
  ClusterFlags flags;
  const absl::StatusOr<ReplicationMode> mode = ReadModeFlag(ORDERED);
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
                     kBasePortMax, ", or 0 to select free ports"));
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
  if (absl::Status status = ReadEndpoints(flags); !status.ok()) return status;
  return flags;
}

bool AbslParseFlag(absl::string_view text, NodesFlag* flag,
                   std::string* error) {
  flag->numbers.clear();
  for (const absl::string_view word :
       absl::StrSplit(text, ',', absl::SkipEmpty())) {
    if (!absl::ParseFlag(word, &flag->numbers.emplace_back(), error))
      return false;
  }
  return true;
}

std::string AbslUnparseFlag(const NodesFlag& flag) {
  return absl::StrJoin(flag.numbers, ",");
}

bool AbslParseFlag(absl::string_view text, Hosts* hosts, std::string* error) {
  hosts->are_given = true;
  return absl::ParseFlag(text, &hosts->all, error);
}
std::string AbslUnparseFlag(const Hosts& hosts) {
  return absl::UnparseFlag(hosts.all);
}

}  // namespace distdb
