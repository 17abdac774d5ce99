#include "sim/campaign/mode_mix.h"

#include <cstddef>
#include <cstdint>

#include "core/check.h"
#include "core/mix.h"
#include "core/modes.h"
#include "sim/checkers/claims.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

ModeMix::ModeMix(const RunOptions& options) {
  // Runs with the etcd service take several times as long as the others.
  constexpr size_t kWeightWithoutEtcd = 4;
  for (const ModeRow& row : Modes()) {
    const auto fits = [&](bool is_on, bool is_asked, Property property) {
      return is_on ? CheckClaim(row.mode, property).ok() : !is_asked;
    };
    RunOptions variant = options;
    variant.mode = row.mode;
    variant.tamper = options.tamper && row.survives_liars;
    for (const bool changes : {false, true}) {
      for (const bool etcd : {false, true}) {
        if (!fits(changes, options.changes, Property::kChangesEnd) ||
            !fits(etcd, options.etcd, Property::kEtcdWatches)) {
          continue;
        }
        variant.changes = changes;
        variant.etcd = etcd;
        variants_.insert(variants_.end(), etcd ? 1 : kWeightWithoutEtcd,
                         variant);
        if (row.survives_liars && !etcd) variants_.back().tamper = true;
      }
    }
  }
  DISTDB_CHECK(!variants_.empty(), "mode raft fits all options");
}

const RunOptions& ModeMix::OptionsOf(uint64_t seed) const {
  return variants_[Mix64(seed) % variants_.size()];
}

}  // namespace distdb::sim
