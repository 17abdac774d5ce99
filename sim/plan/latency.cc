#include "sim/plan/latency.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/modes.h"
#include "core/store/clocks.h"
#include "core/store/log_clock.h"
#include "sim/plan/changes.h"

namespace distdb::sim {
namespace {

Duration SyncLatency(const DiskPlan& disk) {
  return disk.write_wait + disk.fsync_wait +
         2 * (disk.fsync_time + disk.fsync_jitter);
}

std::vector<Duration> OffsetsAfterJumps(const Plan& plan) {
  std::vector<Duration> offsets = plan.wall_offset;
  for (const Action& action : plan.actions) {
    if (const auto* const jump = std::get_if<ClockJump>(&action.body))
      offsets[jump->node.value()] += jump->by;
  }
  return offsets;
}

// In mode ordered a TTL counts from the origin's clock and ends by the voters', so it is only as
// exact as the correct clocks agree.
Duration ClockSpread(const Plan& plan) {
  const NodeSet correct = plan.Correct().Where(
      [&](NodeId node) { return !plan.false_clocks.Contains(node); });
  if (plan.config.mode != Mode::kOrdered || correct.empty()) return 0;
  const std::vector<Duration> offsets = OffsetsAfterJumps(plan);
  std::vector<Duration> shown;
  for (const NodeId node : correct) shown.push_back(offsets[node.value()]);
  return std::ranges::max(shown) - std::ranges::min(shown);
}

Duration MessageLatency(const Plan& plan) {
  const NetworkPlan& network = plan.network;
  // The longest tail, and what a Byzantine scheduler may add to a delay.
  const Duration jitter =
      (network.delay_shape.empty() ? 1 : 8) * network.jitter;
  const Duration scheduler = plan.liars.empty() ? 0 : 25 * kMillisecond;
  return *absl::c_max_element(network.link_delay) + jitter + scheduler;
}

// What a small limit on answers adds to a fetch of the uncommitted entries. These may be of all
// requests, and a write, a tick and a clock update of each node.
Duration FurtherFetchRounds(const Plan& plan) {
  constexpr size_t kEntryBytes = 100;
  if (plan.config.mode != Mode::kOrdered) return 0;
  const auto per_answer =
      static_cast<int64_t>(plan.config.ordered.fetch_bytes / kEntryBytes + 1);
  const int64_t requests = std::min<int64_t>(
      std::ssize(plan.actions), plan.config.ordered.uncommitted_entries);
  return (requests + 3 * plan.nodes()) / per_answer * 2 * MessageLatency(plan);
}

// Of a probe, where the timeout has reached so much.
Duration Bound(const Plan& plan, Duration reached, bool is_expiry) {
  const Config& config = plan.config;
  const Duration latency = WriteLatency(plan);
  // The timeout doubles once more, and until a view change fits into it.
  // It goes on doubling where many nodes compete for each place in the window.
  const bool starves = 4 * config.ordered.uncommitted_entries <
                       static_cast<uint32_t>(plan.nodes());
  const Duration doubled = 2 * std::max(reached, 4 * latency);
  const Duration timeout =
      starves ? 60 * kSecond : std::min(60 * kSecond, doubled);
  // Each faulty leader costs a timeout and a view change, and so may the next one.
  const Duration leader = timeout + 4 * latency + config.resend_interval_max +
                          FurtherFetchRounds(plan);
  // The probe doubles its pause, so it may see a late expiry twice as late.
  const Duration late = is_expiry ? 2 * ClockSpread(plan) : 0;
  return (FaultBudget(config) + 1) * leader + late;
}

}  // namespace

Duration WriteLatency(const Plan& plan) {
  return 3 * MessageLatency(plan) + 4 * SyncLatency(plan.disk);
}

Duration UsualLatency(const Plan& plan) {
  const DiskPlan& disk = plan.disk;
  const Duration round_trip = 2 * *absl::c_max_element(plan.network.link_delay);
  Duration sync = SyncLatency(disk);
  for (const HungDisk& hung : disk.hung) sync += hung.until - hung.from;
  for (const Action& action : plan.actions) {
    // These hold an fsync up for as long as they last.
    if (std::holds_alternative<Pause>(action.body) ||
        std::holds_alternative<FullDisk>(action.body))
      return round_trip + plan.heal_at.value();
  }
  return round_trip + sync + 4 * *absl::c_max_element(plan.step_time);
}

Duration ProbeBound(const Plan& plan, Duration timeout_now, bool is_expiry) {
  // It doubles with each faulty leader.
  return Bound(plan, timeout_now << std::min(FaultBudget(plan.config), 8),
               is_expiry);
}

Duration ProgressBound(const Plan& plan) {
  // The timeout has doubled while the faults lasted.
  return Bound(
      plan, std::max(plan.heal_at.value(), plan.config.raft.election_timeout),
      /*is_expiry=*/true);
}

}  // namespace distdb::sim
