#include "sim/campaign/tier.h"

#include <cstddef>
#include <utility>

#include "core/check.h"
#include "sim/observe/fault_counters.h"

namespace distdb::sim {
namespace {

Tier& TierOfProgram() {
  static Tier& tier = *[] {
    auto* const fast =
        new Tier{.target = "//sim", .properties = AllProperties()};
    for (size_t i = 0; i < kFaultNames; ++i)
      fast->faults.push_back(FaultNameText(static_cast<FaultName>(i)));
    return fast;
  }();
  return tier;
}

}  // namespace

const Tier& CurrentTier() { return TierOfProgram(); }

void SetTier(Tier tier) {
  DISTDB_CHECK(tier.faults.size() <= kFaultNames, "each fault has a counter");
  TierOfProgram() = std::move(tier);
}

}  // namespace distdb::sim
