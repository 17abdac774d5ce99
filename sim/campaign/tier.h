// Tier: which simulator this program is, as far as its campaigns tell.

#ifndef DISTDB_SIM_CAMPAIGN_TIER_H_
#define DISTDB_SIM_CAMPAIGN_TIER_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

struct Tier {
  absl::string_view target;  // For `bazel run`.
  std::vector<absl::string_view>
      faults;  // The names of its FaultCounters, by their index.
  std::vector<Property> properties;  // All that it can check.
  // Whether runs of a mode can have the fault with this index, or be checked for a property.
  bool (*has_fault)(const ModeRow&, size_t) = [](const ModeRow&, size_t) {
    return true;
  };
  bool (*has_property)(const ModeRow&, Property) =
      [](const ModeRow&, Property) { return true; };
};

// That of //sim, unless the program has set another before its first campaign.
const Tier& CurrentTier();
void SetTier(Tier tier);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CAMPAIGN_TIER_H_
