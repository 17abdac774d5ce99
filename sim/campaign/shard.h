// Shard: the part of a campaign that one process runs. Of N shards, number I
// runs the seeds first_seed + I, + N, + 2N and so on.

#ifndef DISTDB_SIM_CAMPAIGN_SHARD_H_
#define DISTDB_SIM_CAMPAIGN_SHARD_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb::sim {

struct Shard {
  static constexpr uint64_t kCountMax = 1'000'000;

  uint64_t index = 0;
  uint64_t count = 1;

  // How many of a campaign's `seeds` fall to this shard.
  uint64_t ShareOf(uint64_t seeds) const {
    return (seeds + count - 1 - index) / count;
  }
  bool operator==(const Shard&) const = default;
};

// Reads "I/N"; "auto/N", with the index of a Kubernetes indexed Job; or "auto",
// with both numbers from Bazel's test sharding. An error names the remedy.
absl::StatusOr<Shard> ParseShard(absl::string_view text);

// Empty if it is not set.
std::string EnvironmentVariable(const char* name);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CAMPAIGN_SHARD_H_
