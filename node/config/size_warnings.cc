#include "node/config/size_warnings.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/protocol/grants.h"
#include "core/protocol/members.h"
#include "net/discovery/interfaces.h"
#include "net/socket.h"
#include "node/config/cluster_files.h"
#include "node/config/config.h"

namespace distdb {
namespace {

std::string InMebibytes(uint64_t bytes) {
  return absl::StrFormat("%g MiB", static_cast<double>(bytes) / (1 << 20));
}

// The quota that `init --endpoints` has given the endpoints. `distdb grant` may have changed it.
std::optional<uint64_t> InitialQuota(const NodeConfig& config) {
  if (config.first_configurations().empty()) return std::nullopt;
  const std::string& last = *config.first_configurations().rbegin();
  const std::optional<Members> members =
      ReadMembers(absl::HexStringToBytes(last.substr(0, last.find(' '))));
  if (!members.has_value()) return std::nullopt;
  const std::optional<Grant> grant = FindGrant(members->grants, kFirstGrant);
  if (!grant.has_value()) return std::nullopt;
  return grant->quota;
}

bool IsOnThisMachine(const NodeConfig& config) {
  const absl::StatusOr<Endpoint> peer =
      ParseEndpoint(FindMember(config, config.node_id()).peer_address());
  const std::string& host = peer.ok() ? peer->host : config.listen_host();
  return IsLoopback(host) || absl::c_linear_search(ReachableHosts("::"), host);
}

}  // namespace

std::vector<std::string> SizeWarnings(const NodeConfig& config,
                                      uint64_t machine_memory) {
  std::vector<std::string> warnings;
  const std::optional<uint64_t> quota = InitialQuota(config);
  const std::string value = InMebibytes(config.value_bytes_max());
  if (quota.has_value() && *quota < config.value_bytes_max()) {
    warnings.push_back(absl::StrCat(
        "the endpoints' initial quota of ", InMebibytes(*quota),
        " cannot hold one value of the maximum size, ", value,
        "; raise it with `distdb grant ", kFirstGrant, " --quota`"));
  }
  if (!config.has_memory_max()) return warnings;
  const std::string memory =
      absl::StrCat("a memory_max of ", InMebibytes(config.memory_max()));
  if (config.memory_max() < config.value_bytes_max()) {
    warnings.push_back(
        absl::StrCat(memory, " cannot hold one value of the maximum size, ",
                     value, "; raise memory_max"));
  }
  if (quota.has_value() && config.memory_max() < *quota) {
    warnings.push_back(absl::StrCat(
        memory, " cannot hold the endpoints' initial quota of ",
        InMebibytes(*quota),
        "; raise memory_max, or lower the quota with `distdb grant ",
        kFirstGrant, " --quota`"));
  }
  if (config.memory_max() > machine_memory && IsOnThisMachine(config)) {
    warnings.push_back(absl::StrCat(
        memory, " exceeds the ", InMebibytes(machine_memory),
        " that this machine provides, so the node would be killed before it "
        "refuses a write; lower memory_max to half of that"));
  }
  return warnings;
}

}  // namespace distdb
