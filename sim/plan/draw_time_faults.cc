// Runs in which clients take locks while machines are suspended, or return from an outage with a
// wrong clock. All other clocks are true, so that NoEarlyExpiry judges each lock.

#include <cstdint>
#include <initializer_list>

#include "absl/strings/str_cat.h"
#include "sim/plan/calm_plan.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/latency.h"

namespace distdb::sim {
namespace {

class TimeFaultsDrawer {
 public:
  explicit TimeFaultsDrawer(Drawer& draw) : draw_(draw), plan_(draw.plan) {}

  void Draw(const RunOptions& options) {
    DrawCluster(options);
    for (int64_t faults = 1 + Below(2); faults > 0; --faults) {
      draw_.active += 2 * kSecond + Below(2 * kSecond);
      if (Below(2) == 0) {
        DrawSuspension();
      } else {
        DrawOutage();
      }
    }
    draw_.active += 2 * kSecond;
    for (Duration at = kSecond; at < draw_.active; at += Below(kSecond))
      TakeLock(at, AnyOf(draw_.All()));
    plan_.heal_at = Time(draw_.active);
    plan_.progress_bound = ProgressBound(plan_);
    plan_.settle_time = plan_.progress_bound + kSecond;
  }

 private:
  int64_t Below(int64_t n) {
    return static_cast<int64_t>(draw_.Choose(
        Decision::kTimeFaults, static_cast<uint64_t>(n), ++asked_));
  }
  int OneOf(std::initializer_list<int> values) {
    return values.begin()[Below(std::ssize(values))];
  }
  NodeId AnyOf(NodeSet nodes) {
    auto node = nodes.begin();
    for (int64_t left = Below(nodes.size()); left > 0; --left) ++node;
    return *node;
  }
  // Without these, a bare quorum remains that includes `kept`.
  NodeSet Spare(NodeId kept) {
    NodeSet spare;
    while (spare.size() < FaultBudget(plan_.config))
      spare.Insert(AnyOf(draw_.All().Where(
          [&](NodeId node) { return node != kept && !spare.Contains(node); })));
    return spare;
  }

  void DrawCluster(const RunOptions& options) {
    const Mode mode = plan_.config.mode;
    plan_ = CalmPlan(options.nodes.value_or(
        mode == Mode::kRaft ? OneOf({3, 3, 5}) : OneOf({4, 4, 4, 7})));
    plan_.also_claimed = options.claims;
    plan_.wire = options.wire;
    Config& config = plan_.config;
    config.mode = mode;
    config.raft.heartbeat_interval = config.raft.election_timeout / 5;
    config.request_timeout = OneOf({2, 8}) * kSecond;
    plan_.events_max *= static_cast<uint64_t>(plan_.nodes());
    for (Duration& delay : plan_.network.link_delay)
      delay = OneOf({100, 1'000, 20'000}) * kMicrosecond;
    plan_.false_clocks =
        draw_.Pick(Decision::kWhoseClockIsFalse, draw_.All(),
                   static_cast<uint64_t>(Below(2) * FaultBudget(plan_.config)));
  }

  void TakeLock(Duration at, NodeId node) {
    const RequestId request = ++last_request_;
    const Operation set{
        .kind = OperationKind::kSet,
        .key = absl::StrCat("lock", request.value()),
        .value = "owner",
        .expiry = {Expiry::Kind::kIn, OneOf({1'000, 3'000, 6'000})}};
    draw_.Act(at, Ask{node, request, Transaction{.operations = {set}}});
  }

  void DrawSuspension() {
    Duration& at = draw_.active;
    const NodeId node = AnyOf(draw_.All());
    // Then the others cannot go on without it, and a leader stays the leader.
    const NodeSet down = Below(2) == 0 ? NodeSet() : Spare(node);
    for (const NodeId each : down) draw_.Act(at, Crash{.node = each});
    at += Below(kSecond);
    draw_.Act(at, Pause{.node = node, .suspends = true});
    at += OneOf({500, 2'000, 8'000}) * kMillisecond;
    for (const NodeId each : draw_.All()) TakeLock(at - kMillisecond, each);
    draw_.Act(at, Pause{.node = node, .begins = false});
    at += Below(3 * kSecond);
    for (const NodeId each : down) draw_.Act(at, Restart{each});
  }

  void DrawOutage() {
    Duration& at = draw_.active;
    for (const NodeId node : draw_.All()) draw_.Act(at, Crash{.node = node});
    at += OneOf({2, 8}) * kSecond;
    const Duration by = OneOf({-3'600, -3'600, -5, 5, 3'600}) * kSecond;
    for (const NodeId node : plan_.false_clocks)
      draw_.Act(at - kSecond, ClockJump{.node = node, .by = by});
    const NodeSet late = Spare(
        AnyOf(plan_.false_clocks.empty() ? draw_.All() : plan_.false_clocks));
    const Duration wait = 2 * kSecond + Below(3 * kSecond);
    for (const NodeId node : draw_.All())
      draw_.Act(at + (late.Contains(node) ? wait : 0), Restart{node});
    at += wait;
  }

  Drawer& draw_;
  Plan& plan_;
  uint64_t asked_ = 0;
  RequestId last_request_{0};
};

}  // namespace

bool DrawTimeFaults(Drawer& draw, const RunOptions& options) {
  constexpr uint64_t kSeedsPerRun = 20;
  const Mode mode = draw.plan.config.mode;
  if ((mode != Mode::kRaft && mode != Mode::kOrdered) ||
      !AllowsOverload(options) || options.overload || options.patient ||
      draw.Choose(Decision::kTimeFaults, kSeedsPerRun) + 1 < kSeedsPerRun)
    return false;
  TimeFaultsDrawer(draw).Draw(options);
  return true;
}

}  // namespace distdb::sim
