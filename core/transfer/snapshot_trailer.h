// SnapshotTrailer: what a node in mode bracha knows about the store in a snapshot.
//
// It is the payload of the snapshot's end mark, encoded as core/base/fields.h says. Releases up to
// 715b95d neither write nor read it, and the first snapshot of an epoch has none. A node that
// starts from such a snapshot assumes the worst: that it has collected every tombstone, and, if the
// header says that keys were in doubt, that all are.

#ifndef DISTDB_CORE_TRANSFER_SNAPSHOT_TRAILER_H_
#define DISTDB_CORE_TRANSFER_SNAPSHOT_TRAILER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "core/store/hybrid_clock.h"
#include "core/transfer/collected.h"
#include "core/transfer/doubts.h"

namespace distdb::transfer {

struct SnapshotTrailer {
  Collected collected;
  uint64_t lost_by_peers = 0;  // See Scrub.
  Timestamp named;             // See Transfer.
  // As of the snapshot's first entry. Not set if they were too many.
  std::optional<std::vector<Doubt>> doubts;

  // This is a stored format.
  template <typename Archive>
  void Fields(Archive& archive) {
    archive(collected, lost_by_peers, named, doubts);
  }
};

}  // namespace distdb::transfer

#endif  // DISTDB_CORE_TRANSFER_SNAPSHOT_TRAILER_H_
