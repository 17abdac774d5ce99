// ArrivalOrder: which message arrives next where priorities decide that, and
// not times (NetworkPlan::by_priority).
//
// The network says at which moments something arrives. Whenever such a moment
// has come, what arrives is, of all that is under way, the message of the
// lowest rank, and among those of one rank the one whose own moment is the
// earliest. It changes places with the message whose moment it was, which goes
// on waiting. So a message waits as long as others go first, and no longer than
// something is under way.
//
// Messages are named by the slots in which they lie.

#ifndef DISTDB_SIM_WORLD_ARRIVAL_ORDER_H_
#define DISTDB_SIM_WORLD_ARRIVAL_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "core/base/types.h"

namespace distdb::sim {

class ArrivalOrder {
 public:
  // Ranks are below that; 0 is the first.
  static constexpr uint64_t kRanks = uint64_t{1} << 32;

  // What lies in `slot` is under way, and its moment is `at`.
  void Add(uint64_t slot, uint64_t rank, Time at);

  // The moment of what lies in `slot` has come. Returns the slot of what
  // arrives, and the caller exchanges what lies in the two. What has had its
  // moment already (a partition held it back) arrives itself.
  uint64_t Next(uint64_t slot);

 private:
  // The number is that of the Add.
  using Place = std::tuple<uint64_t, Time, uint64_t>;

  std::map<Place, uint64_t> slots_;
  std::vector<std::optional<Place>> places_;  // By slot.
  uint64_t added_ = 0;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_WORLD_ARRIVAL_ORDER_H_
