#include "core/flow/baseline.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "core/modes.h"

namespace distdb::flow {
namespace {

// In sequence, in the mode that needs the most. Each of three syncs may find another in progress.
constexpr int kRoundTripsPerWrite = 2;
constexpr int kSyncsPerWrite = 6;
constexpr Duration kTimeMax = 3'600 * kSecond;

}  // namespace

void Baseline::NoteRoundTrip(NodeId peer, Duration time, bool may_be_queued) {
  time = std::clamp<Duration>(time, 0, kTimeMax);
  Peer& known = peers_[peer];
  if (may_be_queued && known.pings > 0) time = std::min(time, known.round_trip);
  if (known.pings == 0) known.round_trips.fill(time);
  known.round_trips[known.pings++ % kRoundTripsKept] = time;
  known.round_trip = std::ranges::min(known.round_trips);
}

void Baseline::NoteSyncTime(NodeId peer, Duration time) {
  peers_[peer].sync_time = std::clamp<Duration>(time, 0, kTimeMax);
}

LatencyRange Baseline::Latency(NodeSet voters, std::optional<NodeId> leader,
                               Duration own_sync_time) const {
  const ModeRow& mode = RowOf(mode_);
  const bool adds_leader =
      leader.has_value() && !mode.survives_liars && peers_.contains(*leader);
  const Duration to_leader = adds_leader ? peers_.at(*leader).round_trip : 0;
  const auto through = [&](const Peer& voter) {
    return kRoundTripsPerWrite * std::max(voter.round_trip, to_leader) +
           kSyncsPerWrite * std::max(voter.sync_time, own_sync_time);
  };
  absl::InlinedVector<Duration, 8> times;
  NodeSet measured;
  if (voters.Contains(self_)) {
    times.push_back(through(Peer()));
    measured.Insert(self_);
  }
  bool knows_disks = true;
  for (const auto& [node, peer] : peers_) {
    if (!voters.Contains(node) || peer.pings == 0) continue;
    times.push_back(through(peer));
    measured.Insert(node);
    knows_disks = knows_disks && peer.sync_time > 0;
  }
  if (times.empty()) return {through(Peer()), LatencyRange::kUnknown};
  std::ranges::sort(times);
  const int faults = mode.faults_max(voters.size());
  const int quorum = voters.size() - faults;
  const int rank = mode.survives_liars ? measured.size() - faults : quorum;
  const bool is_bounded = knows_disks && measured.size() >= quorum &&
                          (!leader.has_value() || measured.Contains(*leader));
  return {times[static_cast<size_t>(std::clamp(rank, 1, measured.size()) - 1)],
          is_bounded ? times.back() : LatencyRange::kUnknown};
}

}  // namespace distdb::flow
