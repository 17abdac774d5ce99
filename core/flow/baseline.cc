#include "core/flow/baseline.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "core/modes.h"

namespace distdb::flow {
namespace {

// In sequence, in the mode that needs the most.
constexpr int kRoundTripsPerWrite = 2;
constexpr int kSyncsPerWrite = 3;

using Times = absl::InlinedVector<Duration, 8>;

// The longest of the `count` shortest, or of all if there are fewer.
Duration ReachedBy(int count, Times& times) {
  if (times.empty()) return 0;
  std::sort(times.begin(), times.end());
  return times[std::min(static_cast<size_t>(count), times.size()) - 1];
}

}  // namespace

void Baseline::NoteRoundTrip(NodeId peer, Duration time) {
  Peer& known = peers_[peer];
  if (known.pings == 0) known.round_trips.fill(time);
  known.round_trips[known.pings++ % kRoundTripsKept] = time;
  known.round_trip = std::ranges::min(known.round_trips);
}

void Baseline::NoteSyncTime(NodeId peer, Duration time) {
  constexpr Duration kTimeMax = 3'600 * kSecond;
  peers_[peer].sync_time = std::clamp<Duration>(time, 0, kTimeMax);
}

Duration Baseline::Latency(NodeSet voters, std::optional<NodeId> leader,
                           Duration own_sync_time) const {
  const ModeRow& mode = RowOf(mode_);
  Times round_trips;
  Times sync_times;
  if (voters.Contains(self_)) {
    round_trips.push_back(0);
    sync_times.push_back(own_sync_time);
  }
  Duration to_leader = 0;
  for (const auto& [node, peer] : peers_) {
    if (!voters.Contains(node) || peer.pings == 0) continue;
    round_trips.push_back(peer.round_trip);
    sync_times.push_back(peer.sync_time);
    if (node == leader && !mode.survives_liars) to_leader = peer.round_trip;
  }
  const int quorum =
      std::max(voters.size() - mode.faults_max(voters.size()), 1);
  return kRoundTripsPerWrite *
             std::max(ReachedBy(quorum, round_trips), to_leader) +
         kSyncsPerWrite *
             std::max(ReachedBy(quorum, sync_times), own_sync_time);
}

}  // namespace distdb::flow
