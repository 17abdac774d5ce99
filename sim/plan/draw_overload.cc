// Runs at the limit of a cluster's capacity. They have the timers of real nodes, and resources so
// slow that a few hundred writes overload them for many timeouts.

#include <algorithm>
#include <cstdint>
#include <initializer_list>

#include "sim/plan/calm_plan.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/overload.h"

namespace distdb::sim {
namespace {

class OverloadDrawer {
 public:
  OverloadDrawer(Drawer& draw, const RunOptions& options)
      : draw_(draw), plan_(draw.plan), options_(options) {}

  void Draw() {
    DrawCluster();
    if (Below(3) == 2) return DrawLightLoad();
    DrawClients();
    DrawLastingFaults();
    DrawSpeeds(OneOf({60, 40}) * kMillisecond);
    if (plan_.overload.burst_time == 0 || Below(3) == 2) DrawOutage();
  }

 private:
  // The cluster has a leader and a steady load by then.
  static constexpr Duration kWarmUp = 2 * kSecond;

  int64_t Below(int64_t n) {
    return static_cast<int64_t>(
        draw_.Choose(Decision::kOverload, static_cast<uint64_t>(n), ++asked_));
  }
  template <typename T>
  T OneOf(std::initializer_list<T> values) {
    return values.begin()[Below(std::ssize(values))];
  }

  void DrawCluster() {
    const Mode mode = plan_.config.mode;
    plan_ = CalmPlan(options_.nodes.value_or(
        mode == Mode::kRaft ? OneOf({3, 3, 5})
                            : OneOf({4, 4, 4, 4, 4, 4, 5, 7})));
    Config& config = plan_.config;
    config.mode = mode;
    config.bracha.quorum_policy = options_.quorum_policy;
    config.bracha.transfers = true;
    if (mode == Mode::kBracha)
      config.bracha.early = bracha::Early::kWhereMostDo;
    config.raft.heartbeat_interval = config.raft.election_timeout / 5;
    config.request_timeout = OneOf({2, 5}) * kSecond;
    plan_.also_claimed = options_.claims;
    plan_.wire = options_.wire;
    plan_.linger = 0;
    plan_.events_max *= static_cast<uint64_t>(plan_.nodes());
    for (Duration& delay : plan_.network.link_delay)
      delay = 50 * kMicrosecond + Below(3 * kMillisecond);
  }

  void DrawClients() {
    Overload& overload = plan_.overload;
    overload.value_bytes = OneOf({4'000u, 8'000u, 16'000u});
    overload.one_origin = Below(4) == 3;
    overload.retries = OneOf({0u, 1u, 1u, 2u});
    // Sizes shrink with the speeds: a snapshot's chunk and a fetch take under a second,
    // and the window may hold only about ten seconds of writes.
    plan_.config.snapshot_chunk_bytes = overload.value_bytes;
    if (plan_.config.mode == Mode::kOrdered)
      plan_.config.ordered.fetch_bytes = size_t{8} * overload.value_bytes;
    if (Below(2) == 1)
      plan_.config.window_bytes_max = size_t{256} * overload.value_bytes;
    draw_.active = kWarmUp + 6 * kSecond;
    if (Below(3) > 0) {
      const int64_t factor = OneOf({2, 3, 5, 10});
      overload.burst_percent = static_cast<uint32_t>(100 * factor);
      overload.burst_time = 24 * kSecond / factor;
      draw_.active = kWarmUp + overload.burst_time;
    }
    plan_.heal_at = Time(draw_.active);
  }

  // Below half of the capacity, and without faults. The bytes of a clump take at most a quarter
  // of its deadline.
  void DrawLightLoad() {
    Overload& overload = plan_.overload;
    overload.value_bytes = OneOf({4'000u, 16'000u});
    overload.one_origin = Below(6) == 5;
    overload.writer_interval = OneOf({500, 2'000}) * kMillisecond;
    overload.clump = OneOf({1u, 1u, 12u, 30u});
    overload.steady_percent =
        overload.clump == 1 ? OneOf({25u, 45u}) : OneOf({5u, 30u});
    if (Below(2) == 1) {
      overload.slow_disks = static_cast<uint32_t>(1 + Below(plan_.nodes()));
      overload.slow_fsync_time = OneOf({20, 80}) * kMillisecond;
    }
    // The first few nodes may be near each other.
    const Duration distance = OneOf({0, 25, 50, 150}) * kMillisecond;
    const int64_t nodes = plan_.nodes();
    const int64_t near = Below(2) * Below(nodes);
    for (int64_t link = 0; link < nodes * nodes; ++link) {
      if (distance > 0 && std::max(link / nodes, link % nodes) >= near)
        plan_.network.link_delay[static_cast<size_t>(link)] = distance;
    }
    DrawSpeeds(OneOf({10, 20}) * kMillisecond);
    // Without a leader, all of a clump leaves through one uplink.
    const Duration per_write =
        TimePerWrite(plan_) *
        (draw_.HasLeader() || overload.one_origin ? 1 : nodes);
    overload.clump = std::min(
        overload.clump,
        static_cast<uint32_t>(plan_.config.request_timeout / 4 / per_write));
    draw_.active =
        kFirstWriterAt.value() + nodes * overload.writer_interval + 2 * kSecond;
    plan_.heal_at = Time(draw_.active);
  }

  void DrawLastingFaults() {
    const auto count =
        static_cast<uint64_t>(Below(FaultBudget(plan_.config) + 1));
    for (const NodeId node :
         draw_.Pick(Decision::kWhoDies, draw_.All(), count)) {
      const Duration at = Below(draw_.active);
      if (Below(2) == 0) {
        plan_.dead.Insert(node);
        draw_.Act(at, Crash{.node = node, .keeps = {}, .for_good = true});
      } else {
        plan_.left_out.push_back({node, LeftOut::How::kFullDisk});
        draw_.Act(at, FullDisk{.node = node});
      }
    }
  }

  // One resource is the bottleneck, and the others are a few times as fast.
  void DrawSpeeds(Duration per_write) {
    Overload& overload = plan_.overload;
    overload.shared_uplink = Below(2) == 1;
    const WriteBytes bytes = BytesPerWrite(plan_);
    const Duration* const slowest =
        OneOf({&overload.link_byte_time, &overload.link_byte_time,
               &overload.disk_byte_time, &overload.loop_byte_time});
    const auto limit = [&](Duration& byte_time, int64_t size) {
      byte_time = per_write / size / (&byte_time == slowest ? 1 : 3 + Below(8));
    };
    limit(overload.link_byte_time, bytes.uplink);
    limit(overload.disk_byte_time, bytes.disk);
    limit(overload.loop_byte_time, bytes.loop);
  }

  // Until the healing, one node more is away than the cluster tolerates.
  void DrawOutage() {
    const NodeSet core = plan_.Correct();
    const int count =
        FaultBudget(plan_.config) + 1 - (plan_.nodes() - core.size());
    const NodeSet away =
        draw_.Pick(Decision::kPauseNode, core, static_cast<uint64_t>(count));
    const Duration at =
        std::max(kWarmUp, draw_.active - kSecond - Below(5 * kSecond));
    const int64_t how = Below(3);
    for (const NodeId node : away) {
      if (how == 0 || plan_.nodes() == 1) {
        draw_.Act(at, Pause{.node = node});
      } else if (how == 1) {
        draw_.Act(at, Crash{.node = node, .keeps = {}});
      } else {
        draw_.Act(at, Partition{.side = NodeSet::Of(node)});
      }
    }
  }

  Drawer& draw_;
  Plan& plan_;
  const RunOptions& options_;
  uint64_t asked_ = 0;
};

}  // namespace

bool DrawOverload(Drawer& draw, const RunOptions& options) {
  constexpr uint64_t kSeedsPerOverload = 40;
  if (!AllowsOverload(options)) return false;
  if (!options.overload &&
      draw.Choose(Decision::kOverload, kSeedsPerOverload) + 1 <
          kSeedsPerOverload)
    return false;
  OverloadDrawer(draw, options).Draw();
  return true;
}

}  // namespace distdb::sim
