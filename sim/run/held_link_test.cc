// What happens in the seeds that draw a held link.

#include "sim/plan/held_link.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/modes.h"
#include "core/replica.h"
#include "sim/run/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

class HeldLinkWatch : public Observer {
 public:
  explicit HeldLinkWatch(const Rule& rule) : rule_(rule) {}

  void OnBegin(const Replicas& replicas) override { replicas_ = &replicas; }

  void OnStep(Time at, NodeId node, const Event&, const Effects&) override {
    const Replica* const replica = replicas_->replica(node);
    if (replica == nullptr || at >= *rule_.arrives) return;
    const Leadership now = replica->replicator().Leads().value_or(Leadership());
    if (!now.leader.has_value() || now.term <= last_.term) return;
    if (IsHolding(at) && last_.leader.has_value() && now.leader != last_.leader)
      ++leader_changes;
    last_ = now;
  }

  void OnTransmission(Time at, const Transmission& copy,
                      const Message&) override {
    const bool is_of_link = copy.from == rule_.from && copy.to == rule_.to;
    if (copy.fate == Fate::kSent && IsHolding(at)) {
      if (is_of_link) {
        held.push_back(copy.transit);
      } else {
        longest_other = std::max(longest_other, copy.arrives - at);
      }
    }
    EXPECT_FALSE(IsHolding(at) &&
                 (copy.fate == Fate::kLost || copy.fate == Fate::kCut));
    if (copy.fate == Fate::kReceived && is_of_link && !held.empty() &&
        copy.transit >= held.front()) {
      EXPECT_GE(at, *rule_.arrives);
      if (released.size() < held.size()) released.push_back(copy.transit);
    }
  }

  std::vector<uint64_t> held;
  std::vector<uint64_t> released;
  Duration longest_other = 0;
  int leader_changes = 0;

 private:
  bool IsHolding(Time at) const {
    return at >= rule_.from_time && at < *rule_.arrives;
  }

  const Rule rule_;
  const Replicas* replicas_ = nullptr;
  Leadership last_;
};

class HeldLinkTest : public testing::TestWithParam<Mode> {};

TEST_P(HeldLinkTest, OneLinkKeepsItsOrderAcrossTwoLeaderChanges) {
  InstallThrowingCheckHandler();
  const RunOptions options{.mode = GetParam()};
  constexpr uint64_t kSeeds = 1'500;
  uint64_t drawn = 0;
  uint64_t alone = 0;
  uint64_t changed_twice = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const Plan plan = PlanOfSeed(seed, options);
    if (std::ranges::none_of(plan.rules, &HoldsLink)) continue;
    SCOPED_TRACE(seed);
    ++drawn;
    ASSERT_EQ(plan.rules.size(), 1u);
    const Rule& rule = plan.rules.front();
    EXPECT_LT(*rule.arrives, plan.heal_at);
    HeldLinkWatch watch(rule);
    Observer* const observers[] = {&watch};
    const RunResult result = RunSeed(seed, options, observers);
    EXPECT_EQ(ResultWord(result), "held");
    EXPECT_EQ(result.faults[FaultName::kHeldLink], watch.held.size());
    EXPECT_EQ(watch.released, watch.held);
    if (watch.held.empty()) continue;
    alone += 2 * watch.longest_other < *rule.arrives - rule.from_time;
    changed_twice += watch.leader_changes >= 2;
  }
  EXPECT_NEAR(drawn, kSeeds / 32.0, kSeeds / 100.0);
  EXPECT_GE(4 * alone, 3 * drawn);
  if (GetParam() == Mode::kRaft || GetParam() == Mode::kOrdered) {
    EXPECT_GE(2 * changed_twice, drawn);
  }
}

INSTANTIATE_TEST_SUITE_P(Modes, HeldLinkTest,
                         testing::Values(Mode::kRaft, Mode::kOrdered,
                                         Mode::kBracha, Mode::kBroadcast));

}  // namespace
}  // namespace distdb::sim
