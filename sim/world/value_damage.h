// ValueDamage: the stored values that one node cannot read while it runs.
//
// The place where the node first reads a value is damaged or not, depending only on the node and on
// the value's bytes. A copy elsewhere is intact, so a repair helps. The damage is a read error, a
// flipped bit, or other bytes as after a misdirected write. It lasts until the healing.
//
// Checkers read values through the same handles, and must see them intact. So reads fail only
// within a Scope, in which the node's own code runs.

#ifndef DISTDB_SIM_WORLD_VALUE_DAMAGE_H_
#define DISTDB_SIM_WORLD_VALUE_DAMAGE_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/replica.h"
#include "sim/world/run_state.h"

namespace distdb::sim {

class ValueDamage {
 public:
  class Scope {
   public:
    Scope(RunState& run, const Replica& replica)
        : run_(run),
          before_(std::exchange(run.values_fail,
                                run.plan.disk.damaged_values_per_mille > 0 &&
                                    !run.healed && HasPeers(replica))) {}
    ~Scope() { run_.values_fail = before_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    // A lone node rightly exits if it needs a damaged value. One step may remove a member.
    static bool HasPeers(const Replica& replica);

    RunState& run_;
    const bool before_;
  };

  // `run` outlives it.
  ValueDamage(RunState* run, NodeId node) : run_(run), node_(node) {}

  // A Folder::ReadFault.
  absl::Status operator()(uint64_t offset, std::string& bytes);

 private:
  RunState* run_;
  NodeId node_;
  std::map<uint32_t, uint64_t> offsets_;  // Of the damaged values, by checksum.
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_VALUE_DAMAGE_H_
