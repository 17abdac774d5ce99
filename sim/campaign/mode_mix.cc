#include "sim/campaign/mode_mix.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/check.h"
#include "core/base/mix.h"
#include "core/modes.h"
#include "sim/checkers/claims.h"
#include "sim/observe/verdict.h"
#include "sim/plan/changes.h"

namespace distdb::sim {

bool MayHaveByzantineNodes(const RunOptions& options) {
  constexpr int kLargestUsualCluster = 7;
  Config config;
  config.mode = options.mode.value_or(config.mode);
  config.nodes = options.nodes.value_or(kLargestUsualCluster);
  const int f = FaultBudget(config);
  if (const std::optional<int> asked = LiarsOf(options, f)) return *asked > 0;
  // A change can add a Byzantine observer to a cluster of any size.
  return RowOf(config.mode).survives_liars && (f > 0 || options.changes);
}

ModeMix::ModeMix(const RunOptions& options) {
  // Runs with the etcd service take several times as long as the others.
  constexpr size_t kWeightWithoutEtcd = 4;
  for (const ModeRow& row : Modes()) {
    const auto fits = [&](bool is_on, bool is_asked, Property property) {
      return is_on ? CheckClaim(row.mode, property).ok() : !is_asked;
    };
    RunOptions variant = options;
    variant.mode = row.mode;
    for (const bool changes : {false, true}) {
      for (const bool etcd : {false, true}) {
        const bool fits_changes =
            HasEpochs(row.mode)
                ? changes == options.changes
                : fits(changes, options.changes, Property::kChangesEnd);
        if (!fits_changes ||
            !fits(etcd, options.etcd, Property::kEtcdWatches)) {
          continue;
        }
        variant.changes = changes;
        variant.etcd = etcd;
        if (options.overload && !AllowsOverload(variant)) continue;
        const bool may_tamper = !options.overload && row.survives_liars &&
                                MayHaveByzantineNodes(variant);
        variant.tamper = options.tamper && may_tamper;
        variants_.insert(variants_.end(), etcd ? 1 : kWeightWithoutEtcd,
                         variant);
        if (may_tamper && !etcd) variants_.back().tamper = true;
        // Only one of them, since epoch changes leave many properties unchecked.
        if (HasEpochs(row.mode) && !options.overload && options.claims.empty())
          variants_[variants_.size() - kWeightWithoutEtcd].changes = true;
      }
    }
  }
  DISTDB_CHECK(!variants_.empty(), "mode raft fits all options");
}

const RunOptions& ModeMix::OptionsOf(uint64_t seed) const {
  return variants_[Mix64(seed) % variants_.size()];
}

}  // namespace distdb::sim
