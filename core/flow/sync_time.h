// SyncTime: estimates the part of a disk sync's duration that does not depend on its bytes.
//
// A saturated disk takes longer the more it is given. If that counted as latency, the congestion
// window would give it more still. So the estimate is where the line through the last two syncs
// meets zero bytes. The first sync, or a sudden slowdown, counts as fixed at first; if the disk has
// lost throughput instead, the next larger sync shows that.

#ifndef DISTDB_CORE_FLOW_SYNC_TIME_H_
#define DISTDB_CORE_FLOW_SYNC_TIME_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb::flow {

class SyncTime {
 public:
  Duration fixed() const { return static_cast<Duration>(fixed_); }

  void NoteSync(Duration took, uint64_t bytes);

 private:
  struct Sync {
    double time = 0;
    double bytes = 0;
  };

  Sync last_;
  double fixed_ = 0;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_SYNC_TIME_H_
