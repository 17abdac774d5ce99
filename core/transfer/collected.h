// Collected: which tombstones may be missing from a store (tombstone_horizon.h).
//
// A store lacks those that its node has collected, and those that the sources of its state
// transfers lacked. Both bounds only grow, and survive a restart (snapshot_trailer.h).

#ifndef DISTDB_CORE_TRANSFER_COLLECTED_H_
#define DISTDB_CORE_TRANSFER_COLLECTED_H_

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/base/types.h"
#include "core/store/hybrid_clock.h"

namespace distdb::transfer {

struct Collected {
  // For a reply without it. Release beb9458 omits it until it has our HELLO (protocol/hello.h).
  static Collected Unknown() { return {.newest = kTimestampsEnd}; }

  // Whether a missing tombstone can have superseded a write with this timestamp.
  bool MayHaveDeleted(Timestamp written) const {
    return written <= newest || !IsPossible(written);
  }

  void Merge(const Collected& other) {
    newest = std::max(newest, other.newest);
    floor.resize(std::max(floor.size(), other.floor.size()));
    for (size_t i = 0; i < other.floor.size(); ++i)
      floor[i] = std::max(floor[i], other.floor[i]);
  }

  // This is a wire format and a stored format.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(newest, floor);
  }

  // No missing tombstone is newer.
  Timestamp newest;
  // By origin: no write that is as old as a missing tombstone lies beyond this instance. A node
  // that has not reached it could be sent such a write later, and take the key for a live one.
  // Origins beyond the vector's end have 0.
  std::vector<Seq> floor;
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_COLLECTED_H_
