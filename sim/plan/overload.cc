#include "sim/plan/overload.h"

#include <algorithm>
#include <cstdint>

#include "core/config.h"
#include "core/modes.h"

namespace distdb::sim {
namespace {

// The votes and headers of one write, or of one heartbeat, from one node to another.
constexpr int64_t kVoteBytes = 200;

}  // namespace

Duration FixedFsyncTime(const Plan& plan, NodeId node) {
  const bool is_slow = node.value() < plan.overload.slow_disks;
  return plan.disk.fsync_time + (is_slow ? plan.overload.slow_fsync_time : 0);
}

NodeSet OriginsOf(const Plan& plan) {
  const NodeSet core = plan.Correct();
  return plan.overload.one_origin && !core.empty() ? NodeSet::Of(*core.begin())
                                                   : core;
}

WriteBytes BytesPerWrite(const Plan& plan) {
  const int64_t nodes = plan.nodes();
  const int64_t peers = std::max<int64_t>(nodes - 1, 1);
  const int64_t value = plan.overload.value_bytes + kVoteBytes;
  const int64_t votes = peers * kVoteBytes;
  const bool has_leader =
      plan.config.mode == Mode::kRaft || plan.config.mode == Mode::kOrdered;
  // A value first travels to the leader.
  const int64_t network = (has_leader ? nodes : peers) * value + nodes * votes;
  const int64_t origins = std::max(OriginsOf(plan).size(), 1);
  const int64_t senders = has_leader ? 1 : origins;
  return {.network = network,
          .uplink = plan.overload.shared_uplink
                        ? network
                        : peers * value / senders + votes,
          .disk = value,
          // An origin gets its own values back from the leader.
          .loop = value + votes + (has_leader ? value / origins : 0)};
}

Duration TimePerWrite(const Plan& plan) {
  const Overload& overload = plan.overload;
  const WriteBytes bytes = BytesPerWrite(plan);
  return std::max({bytes.uplink * overload.link_byte_time,
                   bytes.disk * overload.disk_byte_time,
                   bytes.loop * overload.loop_byte_time, kMillisecond});
}

Duration RecoveryBound(const Plan& plan) {
  const Config& config = plan.config;
  const Overload& overload = plan.overload;
  // In mode broadcast a node's peers commit at its full capacity while it is away. It has only what
  // the steady load leaves to catch up on that burst.
  Duration backlog = config.mode == Mode::kBroadcast ? overload.burst_time : 0;
  // In mode bracha a state transfer ends with a snapshot of all that was committed.
  if (config.mode == Mode::kBracha) {
    backlog = plan.heal_at.value() / TimePerWrite(plan) *
              BytesPerWrite(plan).disk * overload.disk_byte_time;
  }
  backlog =
      plan.actions.empty()
          ? 0
          : backlog * 100 /
                std::max(100 - Duration{overload.steady_percent}, Duration{1});
  // The clients of the fault phase use up their attempts, the longest backoff ends, and
  // each faulty node and one more may have to be replaced as the leader.
  return backlog + (1 + Duration{overload.retries}) * config.request_timeout +
         config.resend_interval_max +
         (FaultBudget(config) + 1) * 4 * config.raft.election_timeout;
}

int64_t TrafficBound(const Plan& plan, Time now, int64_t committed) {
  // Broadcasts against censorship may double the traffic, and the faults waste some.
  constexpr int64_t kAmplificationMax = 3;
  const int64_t writes = committed / plan.overload.value_bytes + 1;
  const int64_t heartbeats = now.value() / plan.config.raft.heartbeat_interval;
  return kAmplificationMax * writes * BytesPerWrite(plan).network +
         heartbeats * plan.nodes() * kVoteBytes;
}

}  // namespace distdb::sim
