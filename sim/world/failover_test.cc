// How soon a cluster of mode raft goes on, without waiting for a time-out.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/types.h"
#include "gtest/gtest.h"
#include "sim/choice/choice.h"
#include "sim/world/world_test_util.h"

namespace distdb::sim {
namespace {

// --- The process of the leader ends, and so its links close ---

// The time between the first crash and the first answer after it.
class Gap : public Observer {
 public:
  void OnCrash(Time at, NodeId, Token) override {
    if (!crashed_.has_value()) crashed_ = at;
  }
  void OnReply(Time at, NodeId, const Reply& reply) override {
    if (crashed_.has_value() && !gap_.has_value() && reply.status.ok()) {
      gap_ = at - *crashed_;
    }
  }

  std::optional<Duration> gap() const { return gap_; }

 private:
  std::optional<Time> crashed_;
  std::optional<Duration> gap_;
};

// Nodes in one building, whose leader of term 1 is killed after `time`: what nodes
// draw depends on how long they have heard it.
Plan KilledLeader(int nodes, Duration time) {
  Plan plan = CalmPlan(nodes);
  plan.config.mode = Mode::kRaft;
  plan.heal_at = Time(5 * kSecond);
  plan.network.link_delay.assign(plan.network.link_delay.size(),
                                 100 * kMicrosecond);
  plan.network.jitter = kMillisecond;
  plan.network.connect_time = kMillisecond;
  plan.disk.fsync_jitter = 5 * kMillisecond;
  for (const NodeId node : NodeSet::FirstN(nodes)) {
    const Condition leads{.node = node,
                          .what = Condition::What::kLeads,
                          .instance = {Epoch(1), node, Seq(1)}};
    After(plan, leads, time,
          Crash{.node = node, .kind = Crash::Kind::kProcess});
    for (const NodeId other : NodeSet::FirstN(nodes).Without(node)) {
      After(plan, leads, time + kMillisecond,
            Put(other.value(), 1 + other.value()));
    }
  }
  return plan;
}

TEST(FailoverTest, AKilledLeaderCostsNoElectionTimeOut) {
  for (const int nodes : {3, 4, 5, 7}) {
    std::vector<Duration> gaps;
    for (uint64_t seed = 1; seed <= 200; ++seed) {
      const auto heartbeats = static_cast<Duration>(seed % 20);
      const Plan plan =
          KilledLeader(nodes, (heartbeats + 1) * 50 * kMillisecond);
      SeedDriver driver(seed);
      Gap gap;
      Observer* const observers[] = {&gap};
      const RunResult result = RunPlan(plan, &driver, observers);
      EXPECT_FALSE(result.violation.has_value()) << result.violation->what;
      // In a few runs nobody has won the first election.
      if (gap.gap().has_value()) gaps.push_back(*gap.gap());
    }
    ASSERT_GT(gaps.size(), 100u);
    std::sort(gaps.begin(), gaps.end());
    EXPECT_LT(gaps[gaps.size() / 2], 50 * kMillisecond) << nodes << " nodes";
    EXPECT_LT(gaps.back(), 300 * kMillisecond) << nodes << " nodes";
  }
}

// --- A node is cut off, and its links stay open ---

// When `node` delivers last.
class LastDelivery : public Observer {
 public:
  explicit LastDelivery(NodeId node) : node_(node) {}
  void OnStep(Time at, NodeId node, const Event&,
              const Effects& effects) override {
    if (node != node_ || effects.delivered.empty()) return;
    at_ = at;
    count_ += effects.delivered.size();
  }

  Time at() const { return at_; }
  size_t count() const { return count_; }

 private:
  NodeId node_;
  Time at_;
  size_t count_ = 0;
};

TEST(FailoverTest, ANodeThatWasCutOffSoonHasWhatItLacks) {
  constexpr Duration kBegin = 2 * kSecond;
  for (const Duration length :
       {100 * kMillisecond, 400 * kMillisecond, kSecond, 2 * kSecond,
        3 * kSecond, 4 * kSecond, 7 * kSecond, 10 * kSecond, 20 * kSecond}) {
    for (const NodeId node : NodeSet::FirstN(3)) {
      Plan plan = CalmPlan(3);
      plan.config.mode = Mode::kRaft;
      plan.heal_at = Time(60 * kSecond);
      plan.final_writes = false;
      At(plan, kBegin, Partition{.side = NodeSet::Of(node)});
      At(plan, kBegin + length,
         Partition{.side = NodeSet::Of(node), .begins = false});
      // Where it led, another one has to be elected first.
      const Duration asked = kBegin + std::min(length / 2, 2 * kSecond);
      for (uint32_t i = 0; i < 20; ++i) {
        At(plan, asked + i * kMicrosecond, Put((node.value() + 1) % 3, 1 + i));
      }
      LastDelivery last(node);
      SeedDriver driver(1);
      Observer* const observers[] = {&last};
      const RunResult result = RunPlan(plan, &driver, observers);
      EXPECT_FALSE(result.violation.has_value()) << result.violation->what;
      EXPECT_EQ(last.count(), 20u);
      EXPECT_LT(last.at() - Time(kBegin + length), 200 * kMillisecond)
          << "p" << node.value() << ", cut off for " << length / kMillisecond
          << " ms";
    }
  }
}

}  // namespace
}  // namespace distdb::sim
