// What mode raft alone is told.

#ifndef DISTDB_CORE_RAFT_SETTINGS_H_
#define DISTDB_CORE_RAFT_SETTINGS_H_

#include <cstdint>

#include "core/base/types.h"

namespace distdb::raft {

struct Settings {
  // A node that hears of no leader for so long, or up to twice that, asks to be
  // elected. A leader that hears of no majority for so long gives up. Where
  // messages take longer, both are.
  Duration election_timeout = 500 * kMillisecond;
  // Where it has just started, and a majority is up, it asks after so long, or up
  // to twice that: perhaps all have just started. 0: it waits as at other times.
  Duration first_wait = 0;
  // A leader speaks up at least that often; at most half of the other.
  Duration heartbeat_interval = 50 * kMillisecond;
  // The driver vouches that this node has never lost its disk: then an empty log
  // is that of a new node. Else the others are asked (election.h).
  bool has_its_disk = false;
  // The driver gives another number each time that the node starts.
  uint64_t process = 0;

  // Up to here an fsync counts as slow, and beyond as hung.
  Duration SlowSyncMax() const { return 10 * election_timeout; }
};

}  // namespace distdb::raft

#endif  // DISTDB_CORE_RAFT_SETTINGS_H_
