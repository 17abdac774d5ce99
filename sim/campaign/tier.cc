#include "sim/campaign/tier.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <utility>

#include "core/base/check.h"
#include "sim/checkers/claims.h"
#include "sim/observe/fault_counters.h"
#include "sim/plan/action.h"
#include "sim/plan/changes.h"
#include "sim/plan/declaration.h"

namespace distdb::sim {
namespace {

bool HasFault(const ModeRow& row, size_t index) {
  using enum FaultName;
  const auto fault = static_cast<FaultName>(index);
  const auto is_among = [fault](std::initializer_list<FaultName> faults) {
    return std::find(faults.begin(), faults.end(), fault) != faults.end();
  };
  if (const Declaration* const declared = DeclarationOf(row.mode)) {
    return is_among({kPartition, kOneWayPartition, kPause, kHeldLink}) ||
           (fault == kLeftOut && declared->tolerates_permanent_failure) ||
           (fault == kLoss && declared->tolerates_loss) ||
           (fault == kDuplication && declared->tolerates_duplication) ||
           (fault == kReordering && declared->tolerates_reordering) ||
           (fault == kRestart && declared->tolerates_restart) ||
           (is_among({kTwins, kMutatedField}) && row.survives_liars);
  }
  const bool has_leader = row.mode == Mode::kRaft || row.mode == Mode::kOrdered;
  if (fault >= FaultOf(RareEvent::kStandAtOnce)) return row.mode == Mode::kRaft;
  if (fault == FaultOf(RareEvent::kBatchOfOne)) return true;
  if (index >= kWorldFaults ||
      is_among({kMemoryFlip, kFalseWatermark, kFalseDelivery, kOtherStory,
                kEquivocation, kFullShare}))
    return row.mode == Mode::kBracha;
  if (is_among({kAmnesia, kRefusedLog, kLiedFsync, kFailedRead}))
    return row.survives_lost_disks;
  if (HasEpochs(row.mode) &&
      is_among({kMembersChange, kInterruptedCommand, kCommandLie}))
    return fault != kCommandLie || row.survives_liars;
  if (fault == kFreeSpace) return CanFreeSpace(row.mode);
  if (is_among({kIntruder, kCommandLie})) return row.mode == Mode::kOrdered;
  if (is_among({kHungDisk, kBridge, kMembersChange, kOldMachine,
                kInterruptedCommand, kOutlivedRestart, kHours, kDamagedValue}))
    return has_leader;
  return row.survives_liars || fault < kLie || fault > kScheduler;
}

Tier& TierOfProgram() {
  static Tier& tier = *[] {
    auto* const fast = new Tier{.target = "//sim",
                                .properties = AllProperties(),
                                .has_fault = &HasFault,
                                .has_property = &MayClaim};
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
