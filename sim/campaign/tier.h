// Tier: which simulator this program is, as far as its campaigns tell.

#ifndef DISTDB_SIM_CAMPAIGN_TIER_H_
#define DISTDB_SIM_CAMPAIGN_TIER_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

struct Tier {
  absl::string_view target;  // For `bazel run`.
  std::vector<absl::string_view>
      faults;  // The names of its FaultCounters, by their index.
  std::vector<Property> properties;  // All that it can check.
};

// That of //sim, unless the program has set another before its first campaign.
const Tier& CurrentTier();
void SetTier(Tier tier);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CAMPAIGN_TIER_H_
