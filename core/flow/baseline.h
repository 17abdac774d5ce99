// Baseline: how long a small write takes in the idle cluster, from the shortest recent round trip
// to each voter, and the sync time that it reports.
//
// These give each voter a latency, but do not show which voters really answer. So the result is a
// range, from the fastest quorum to the slowest voter, within which congestion_window.h times the
// writes themselves. f Byzantine voters cannot move its lower end beyond the values of correct
// ones. For the same reason, the way to a distant leader is added only where none can lie.

#ifndef DISTDB_CORE_FLOW_BASELINE_H_
#define DISTDB_CORE_FLOW_BASELINE_H_

#include <array>
#include <cstddef>
#include <map>
#include <optional>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/config.h"

namespace distdb::flow {

struct LatencyRange {
  // The upper end where a voter that the writes may need cannot be measured.
  static constexpr Duration kUnknown = 24 * 3'600 * kSecond;

  Duration least = 0;
  Duration most = 0;
};

class Baseline {
 public:
  // So many pings later, a longer route counts.
  static constexpr size_t kRoundTripsKept = 8;

  explicit Baseline(const Config& config)
      : self_(config.self), mode_(config.mode) {}

  // A ping that `may_be_queued` behind writes can only show a shorter route. Otherwise the window
  // would follow its own queue. See CongestionWindow::KeepsQueue.
  void NoteRoundTrip(NodeId peer, Duration time, bool may_be_queued = false);
  // See SyncTime; 0 if the peer reports none. It counts once the peer has a round trip.
  void NoteSyncTime(NodeId peer, Duration time);
  void NoteDown(NodeId peer) { peers_.erase(peer); }

  LatencyRange Latency(NodeSet voters, std::optional<NodeId> leader,
                       Duration own_sync_time) const;

 private:
  struct Peer {
    std::array<Duration, kRoundTripsKept> round_trips = {};
    size_t pings = 0;
    Duration round_trip = 0;  // The shortest of those.
    Duration sync_time = 0;
  };

  const NodeId self_;
  const Mode mode_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace distdb::flow

#endif  // DISTDB_CORE_FLOW_BASELINE_H_
