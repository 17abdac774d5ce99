// What a node tells an operator about its cluster is true in the simulated world.

#include "core/replica/health.h"

#include <cstdint>
#include <vector>

#include "core/base/node_set.h"
#include "core/event.h"
#include "core/replica.h"
#include "gtest/gtest.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"
#include "sim/plan/draw_plan.h"
#include "sim/plan/run_options.h"
#include "sim/run/suite.h"
#include "sim/schedules/driver_of_seed.h"
#include "sim/world/world.h"

namespace distdb::sim {
namespace {

// To whom each node has a link, as it has been told.
class Links final : public Observer {
 public:
  explicit Links(int nodes) : up_(static_cast<size_t>(nodes)) {}

  void OnStart(Time, NodeId node, absl::Span<const Record>) override {
    up_[node.value()] = NodeSet::Of(node);
  }
  void OnStep(Time, NodeId node, const Event& event, const Effects&) override {
    if (const auto* up = std::get_if<PeerUp>(&event)) {
      up_[node.value()].Insert(up->peer);
    } else if (const auto* down = std::get_if<PeerDown>(&event)) {
      up_[node.value()].Erase(down->peer);
    }
  }
  NodeSet UpAt(NodeId node) const { return up_[node.value()]; }

 private:
  std::vector<NodeSet> up_;
};

class HealthTest : public ::testing::TestWithParam<Mode> {};

TEST_P(HealthTest, InTheEndEachNodeTellsWhoHasFailed) {
  int with_dead = 0;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    const RunOptions options{.mode = GetParam()};
    const auto driver = DriverOfSeed(seed, options);
    Chooser chooser(driver.get());
    Plan plan = DrawPlan(chooser, options);
    // Links of real nodes keep the order, so that the last watermark is the newest. And
    // all have time to tell it.
    plan.network.in_order = true;
    plan.linger = kSecond;
    Verdict verdict;
    World world(plan, &chooser, &verdict);
    Links links(plan.nodes());
    world.AddObserver(&links);
    CheckerSuite checkers(plan, &world, &verdict);
    world.Run();
    ASSERT_FALSE(verdict.violation().has_value());
    NodeSet dead;
    for (const NodeId node : plan.Honest()) {
      if (world.replica(node) == nullptr) dead.Insert(node);
    }
    with_dead += dead.empty() ? 0 : 1;
    // Who has lost its disk may have said something else before.
    const NodeSet accused = plan.liars | plan.amnesiacs;
    for (const NodeId node : plan.Correct()) {
      const Health health =
          HealthOf(*world.replica(node), links.UpAt(node), world.now());
      const NodeSet failed = health.Failed();
      EXPECT_EQ((failed & dead).bits(), dead.bits());
      EXPECT_EQ((failed | dead | accused).bits(), (dead | accused).bits())
          << "p" << node.value() << " finds lacking " << health.lacking.bits()
          << ", lying " << health.lying.bits();
      EXPECT_TRUE(health.WritesGoOn());
    }
  }
  EXPECT_GT(with_dead, 0);
}

INSTANTIATE_TEST_SUITE_P(Modes, HealthTest,
                         ::testing::Values(Mode::kBracha, Mode::kRaft));

}  // namespace
}  // namespace distdb::sim
