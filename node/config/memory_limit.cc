#include "node/config/memory_limit.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <limits>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "net/socket.h"
#include "node/config/config.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

// "max", or a file that is not there, is no limit.
uint64_t ReadLimit(const std::string& path) {
  uint64_t bytes = 0;
  return std::ifstream(path) >> bytes ? bytes : kNoLimit;
}

uint64_t Limit(int resource) {
  rlimit limit{};
  if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
    return kNoLimit;
  }
  return limit.rlim_cur;
}

// What is left of the addresses that this process may use: its program and its
// libraries have some.
uint64_t AddressesLeft(uint64_t page_bytes) {
  const uint64_t limit = Limit(RLIMIT_AS);
  uint64_t mapped = 0;
  if (limit == kNoLimit || !(std::ifstream("/proc/self/statm") >> mapped)) {
    return limit;
  }
  return limit - std::min(limit, mapped * page_bytes);
}

// Empty where it is found: such nodes may all be on one machine.
std::string HostOf(const Member& member) {
  const absl::StatusOr<Endpoint> address = ParseEndpoint(member.peer_address());
  return address.ok() ? address->host : "";
}

}  // namespace

uint64_t MachineMemory() {
  const auto page_bytes = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  return std::min(
      {static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * page_bytes,
       LimitOfGroups(ContentsOf("/proc/self/cgroup"), "/sys/fs/cgroup"),
       AddressesLeft(page_bytes), Limit(RLIMIT_DATA)});
}

uint64_t LimitOfGroups(absl::string_view own_groups, const std::string& root) {
  uint64_t least = kNoLimit;
  for (const absl::string_view line : absl::StrSplit(own_groups, '\n')) {
    // "0::/a/b", or in the first version "4:memory:/a/b".
    const std::vector<std::string> parts =
        absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (parts.size() < 3) continue;
    const bool is_first_version =
        absl::c_linear_search(absl::StrSplit(parts[1], ','), "memory");
    if (!is_first_version && !parts[1].empty()) continue;
    const std::string folder = is_first_version ? root + "/memory" : root;
    // A container may see its own group as the root, and its name from outside.
    std::string group = parts[2] == "/" ? "" : parts[2];
    while (true) {
      for (const char* file :
           {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
        least =
            std::min(least, ReadLimit(absl::StrCat(folder, group, "/", file)));
      }
      if (group.empty()) break;
      group.resize(group.rfind('/') == std::string::npos ? 0
                                                         : group.rfind('/'));
    }
  }
  return least;
}

uint64_t DefaultMemoryMax(const NodeConfig& config, uint64_t machine_memory) {
  const std::string own = HostOf(FindMember(config, config.node_id()));
  const auto here = absl::c_count_if(
      config.members(),
      [&own](const Member& member) { return HostOf(member) == own; });
  return machine_memory / 2 / static_cast<uint64_t>(here);
}

}  // namespace distdb
