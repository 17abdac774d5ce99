// ModeMix: what `fuzz --mode=all` runs. It gives each seed a mode, with or
// without reconfiguration, the etcd service and tampering.

#ifndef DISTDB_SIM_CAMPAIGN_MODE_MIX_H_
#define DISTDB_SIM_CAMPAIGN_MODE_MIX_H_

#include <cstdint>
#include <vector>

#include "sim/plan/run_options.h"

namespace distdb::sim {

// Whether any seed with these options has a node that could tamper.
bool MayHaveByzantineNodes(const RunOptions& options);

class ModeMix {
 public:
  // Leaves out the modes that lack what `options` ask for.
  explicit ModeMix(const RunOptions& options);

  const std::vector<RunOptions>& variants() const { return variants_; }
  // Hashes the seed, so that every shard and job gets the same mix.
  const RunOptions& OptionsOf(uint64_t seed) const;

 private:
  std::vector<RunOptions> variants_;  // Repeated by weight.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CAMPAIGN_MODE_MIX_H_
