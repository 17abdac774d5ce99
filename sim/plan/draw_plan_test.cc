#include "sim/plan/draw_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <variant>

#include "core/bracha/quorum.h"
#include "core/modes.h"
#include "gtest/gtest.h"
#include "sim/plan/changes.h"
#include "sim/plan/latency.h"
#include "sim/run/run.h"

namespace distdb::sim {
namespace {

constexpr uint64_t kSeeds = 2000;

TEST(DrawPlanTest, AnExpiryMayBeLateOnlyAsFarAsCorrectClocksDiffer) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Plan plan = PlanOfSeed(seed, {.mode = Mode::kOrdered});
    const NodeSet correct = plan.Correct().Where(
        [&](NodeId node) { return !plan.false_clocks.Contains(node); });
    if (correct.size() < 2) continue;
    plan.actions.clear();
    for (const NodeId node : NodeSet::FirstN(plan.nodes()))
      plan.wall_offset[node.value()] = correct.Contains(node) ? 0 : kSecond;
    for (const Duration behind : {Duration{0}, kSecond / 2}) {
      plan.wall_offset[(*correct.begin()).value()] = -behind;
      EXPECT_EQ(ProbeBound(plan, kSecond, /*is_expiry=*/true) -
                    ProbeBound(plan, kSecond, /*is_expiry=*/false),
                2 * behind)
          << seed;
    }
  }
}

TEST(DrawPlanTest, WhoeverFailsSharesOneBudget) {
  std::set<int> sizes;
  int full = 0;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const Plan plan = PlanOfSeed(seed, RunOptions());
    sizes.insert(plan.nodes());
    EXPECT_TRUE((plan.liars & plan.dead).empty());
    EXPECT_TRUE((plan.amnesiacs & plan.dead).empty());
    EXPECT_TRUE((plan.amnesiacs & plan.liars).empty());
    EXPECT_TRUE((plan.false_clocks & plan.Correct()) == plan.false_clocks);
    EXPECT_TRUE((plan.joiners & plan.Correct()) == plan.joiners);
    const int left_out = static_cast<int>(plan.left_out.size());
    const int faulty = plan.liars.size() + plan.dead.size() +
                       plan.amnesiacs.size() + plan.false_clocks.size() +
                       left_out;
    // A false clock is in the budget and yet correct.
    EXPECT_EQ(plan.Correct().size() + faulty - plan.false_clocks.size(),
              plan.nodes());
    EXPECT_LE(faulty, FaultBudget(plan.config));
    full += faulty == FaultBudget(plan.config) ? 1 : 0;
    if (plan.config.mode == Mode::kBroadcast) {
      EXPECT_TRUE(plan.liars.empty());
      EXPECT_TRUE(plan.amnesiacs.empty());
    }
  }
  EXPECT_EQ(sizes, (std::set<int>{4, 5, 6, 7, 8, 9, 10, 11, 12, 13}));
  EXPECT_GT(full, static_cast<int>(kSeeds) / 3);
}

TEST(DrawPlanTest, MostSeedsWithALeaderStoreValuesOnDisk) {
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    uint64_t storing = 0;
    for (uint64_t seed = 0; seed < kSeeds; ++seed) {
      const Plan plan = PlanOfSeed(seed, {.mode = mode});
      if (plan.disk.bytes &&
          plan.knobs[static_cast<size_t>(Knob::kStoredValueBytes)] != 0)
        ++storing;
    }
    EXPECT_GT(storing, kSeeds / 2);
  }
}

TEST(DrawPlanTest, NewMachinesLieWhereTheClusterSurvivesIt) {
  RunOptions options;
  options.mode = Mode::kOrdered;
  options.changes = true;
  int voters = 0;
  int observers = 0;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const Plan plan = PlanOfSeed(seed, options);
    EXPECT_EQ(FindTooFaulty(plan), std::nullopt) << seed;
    voters += (NewLiars(plan) & LastRoster(plan).voters).size();
    observers += (NewLiars(plan) & LastRoster(plan).observers).size();
  }
  EXPECT_GT(voters, 10);
  EXPECT_GT(observers, 10);

  options.liars = 0;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    EXPECT_TRUE(PlanOfSeed(seed, options).liars.empty()) << seed;
  }
}

TEST(DrawPlanTest, EverySeedWithALeaderRunsTheLatestEntryFormat) {
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    for (uint64_t seed = 0; seed < 200; ++seed) {
      const Plan plan = PlanOfSeed(
          seed,
          {.mode = mode, .changes = seed % 2 == 1, .etcd = seed % 4 >= 2});
      EXPECT_EQ(FirstEntryFormat(plan.config), kLatestEntryFormat) << seed;
    }
  }
}

TEST(DrawPlanTest, WhatIsGivenIsNotDrawn) {
  RunOptions options;
  options.mode = Mode::kBracha;
  options.nodes = 9;
  options.liars = 5;  // Beyond f: as was asked for.
  options.quorum_policy = bracha::QuorumPolicy::kNMinus2F;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    const Plan plan = PlanOfSeed(seed, options);
    EXPECT_EQ(plan.config.mode, Mode::kBracha);
    EXPECT_EQ(plan.nodes(), 9);
    EXPECT_EQ(plan.liars.size(), 5);
    EXPECT_TRUE(plan.dead.empty());
    EXPECT_EQ(plan.config.bracha.quorum_policy,
              bracha::QuorumPolicy::kNMinus2F);
  }
}

// What a flag fixes does not shift what else is drawn.
TEST(DrawPlanTest, TheQuorumPolicyChangesNothingElse) {
  for (uint64_t seed = 0; seed < 50; ++seed) {
    RunOptions unsafe;
    unsafe.quorum_policy = bracha::QuorumPolicy::kNMinus2F;
    const Plan a = PlanOfSeed(seed, RunOptions());
    const Plan b = PlanOfSeed(seed, unsafe);
    EXPECT_EQ(a.liars, b.liars);
    EXPECT_EQ(a.actions.size(), b.actions.size());
    EXPECT_EQ(a.network.link_delay, b.network.link_delay);
  }
}

TEST(DrawPlanTest, EachFaultIsOffInSomeSeedsAndHardInOthers) {
  std::map<uint32_t, int> loss;
  std::map<uint32_t, int> duplication;
  std::map<uint32_t, int> vote_crashes;
  std::map<bool, int> in_order;
  std::map<bool, int> partitioned;
  std::map<bool, int> crashing;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const Plan plan = PlanOfSeed(seed, RunOptions());
    ++loss[plan.network.loss_per_mille];
    ++duplication[plan.network.duplicate_per_mille];
    ++vote_crashes[plan.crash.while_sending_per_mille];
    ++in_order[plan.network.in_order];
    bool partition = false;
    bool crash = false;
    for (const Action& action : plan.actions) {
      partition |= std::holds_alternative<Partition>(action.body);
      crash |= std::holds_alternative<Crash>(action.body);
    }
    ++partitioned[partition];
    ++crashing[crash];
  }
  const int some = static_cast<int>(kSeeds) / 20;
  for (const auto& counts : {loss, duplication, vote_crashes}) {
    EXPECT_GT(counts.at(0), some);
    EXPECT_GT(counts.size(), 2u);
    for (const auto& [hardness, count] : counts) EXPECT_GT(count, some);
  }
  for (const auto& counts : {in_order, partitioned, crashing}) {
    EXPECT_GT(counts.at(false), some);
    EXPECT_GT(counts.at(true), some);
  }
}

TEST(DrawPlanTest, RunsAreLargerThanUsualInAShareOfTheSeeds) {
  struct Share {
    const char* what;
    bool (*has)(const Plan& plan);
    double least;
    double most;
  };
  static constexpr auto kAsks = [](const Plan& plan, auto matches) {
    return std::any_of(plan.actions.begin(), plan.actions.end(),
                       [&](const Action& action) {
                         const Ask* ask = std::get_if<Ask>(&action.body);
                         return ask != nullptr && matches(action, *ask);
                       });
  };
  const Share shares[] = {
      {"asked after the healing",
       [](const Plan& plan) {
         return kAsks(plan, [&](const Action& action, const Ask&) {
           return action.when.at >= plan.heal_at;
         });
       },
       0.33, 0.43},
      {"load", [](const Plan& plan) { return plan.load.interval > 0; }, 0.04,
       0.09},
      {"many keys at once",
       [](const Plan& plan) {
         return kAsks(plan, [](const Action&, const Ask& ask) {
           const Write* write = std::get_if<Write>(&ask.command);
           return write != nullptr && write->mutations.size() > 50;
         });
       },
       0.02, 0.05},
      {"small chunks",
       [](const Plan& plan) {
         return !plan.overload.IsOn() && plan.config.snapshot_chunk_bytes <
                                             Config().snapshot_chunk_bytes;
       },
       0.2, 0.3},
      {"keys that begin with others",
       [](const Plan& plan) {
         return kAsks(plan, [](const Action&, const Ask& ask) {
           const Write* write = std::get_if<Write>(&ask.command);
           return write != nullptr && !write->mutations.empty() &&
                  write->mutations[0].key == "k";
         });
       },
       0.08, 0.13},
      {"configured anew",
       [](const Plan& plan) { return plan.later.has_value(); }, 0.1, 0.15},
      {"short time-outs",
       [](const Plan& plan) {
         return plan.config.request_timeout < Config().request_timeout;
       },
       0.15, 0.3},
  };
  std::map<const char*, int> counts;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const Plan plan = PlanOfSeed(seed, RunOptions());
    for (const Share& share : shares) counts[share.what] += share.has(plan);
  }
  for (const Share& share : shares) {
    EXPECT_GE(counts[share.what], share.least * kSeeds) << share.what;
    EXPECT_LE(counts[share.what], share.most * kSeeds) << share.what;
  }
}

TEST(DrawPlanTest, ALongRunHasAsManyRequestsAsItIsGiven) {
  RunOptions options;
  options.writes = 5'000;
  const Plan plan = PlanOfSeed(1, options);
  std::set<RequestId> asked;
  for (const Action& action : plan.actions) {
    const Ask* ask = std::get_if<Ask>(&action.body);
    if (ask == nullptr) continue;
    EXPECT_TRUE(asked.insert(ask->request).second);
  }
  EXPECT_GE(asked.size(), 5'000u);
  EXPECT_GE(plan.heal_at, Time(kSecond));
}

}  // namespace
}  // namespace distdb::sim
