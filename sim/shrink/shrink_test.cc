// A run written down breaks what the run broke, and shrinking it leaves what is
// needed and no more: shown with planted bugs that are found soon.

#include "sim/shrink/shrink.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "sim/choice/choice.h"
#include "sim/mutants/registry.h"
#include "sim/plan/action.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"
#include "sim/shrink/edit.h"
#include "sim/shrink/result.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

// A mutant, and the seed at which the search for its failure starts.
struct Case {
  const char* mutant;
  uint64_t seed;
};
constexpr Case kCases[] = {
    {"keyed_by_id", 7},         {"not_fifo", 12},
    {"pulled_not_durable", 11}, {"send_not_resent", 5},
    {"peer_window_ignored", 5}, {"value_of_first_message", 7},
};

std::optional<Failure> WriteDown(const std::string& mutant, uint64_t seed) {
  PlantMutant(mutant);
  RunOptions options;
  options.mutant = mutant;
  SeedDriver driver(seed);
  std::optional<Failure> failure = WriteDown(&driver, options);
  PlantMutant("");
  return failure;
}

// The first run from `first` on that violates a property: `wanted`, if that is given.
std::optional<Failure> FindFailure(const std::string& mutant, uint64_t first,
                                   absl::string_view wanted = "") {
  for (uint64_t seed = first; seed < first + 500; ++seed) {
    std::optional<Failure> failure = WriteDown(mutant, seed);
    if (failure.has_value() &&
        (wanted.empty() ||
         PropertyName(failure->run.violation->property) == wanted))
      return failure;
  }
  return std::nullopt;
}

bool Breaks(const Scenario& scenario, Property property) {
  const RunResult run = Simulate(scenario);
  return run.violation.has_value() && run.violation->property == property;
}

Scenario WithoutMutant(Scenario scenario) {
  scenario.mutant.clear();
  return scenario;
}

// With each single action and rule taken away in turn.
std::vector<Scenario> SmallerOnes(const Scenario& scenario) {
  std::vector<Scenario> smaller;
  const auto add = [&](auto Plan::*part) {
    for (size_t i = 0; i < (scenario.plan.*part).size(); ++i) {
      Scenario one = scenario;
      (one.plan.*part)
          .erase((one.plan.*part).begin() + static_cast<ptrdiff_t>(i));
      Tidy(one);
      smaller.push_back(one);
    }
  };
  add(&Plan::actions);
  add(&Plan::rules);
  add(&Plan::slow_fsyncs);
  add(&Plan::read_failures);
  add(&Plan::channel_delays);
  add(&Plan::rare_strikes);
  return smaller;
}

TEST(ShrinkTest, LeavesAFewEventsEachOfWhichIsNeeded) {
  std::vector<uint64_t> decisive;
  for (const auto& [mutant, seed] : kCases) {
    SCOPED_TRACE(mutant);
    const std::optional<Failure> failure =
        FindFailure(mutant, seed, FindMutant(mutant)->property);
    ASSERT_TRUE(failure.has_value());
    const Property property = failure->run.violation->property;
    Scenario start = failure->scenario;
    start.name = mutant;
    const absl::StatusOr<Shrunk> shrunk =
        ShrinkFailure(start, property, "# Where it comes from.\n", {});
    ASSERT_TRUE(shrunk.ok()) << shrunk.status();
    decisive.push_back(shrunk->decisive);
    EXPECT_LE(shrunk->decisive, 12u) << shrunk->text;
    // None of these runs has a leader.
    for (const char* limit :
         {"election_timeout", "heartbeat_interval", "first_wait"}) {
      EXPECT_EQ(shrunk->text.find(limit), std::string::npos) << shrunk->text;
    }

    const absl::StatusOr<Scenario> read = ParseScenario("f", shrunk->text);
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_TRUE(RunScenario(*read).met()) << shrunk->text;
    EXPECT_FALSE(Simulate(WithoutMutant(*read)).violation.has_value());
    for (const Scenario& smaller : SmallerOnes(*read)) {
      EXPECT_FALSE(Breaks(smaller, property) && IsWithinBudget(smaller.plan) &&
                   !Simulate(WithoutMutant(smaller)).violation.has_value())
          << shrunk->text;
    }
  }
  std::sort(decisive.begin(), decisive.end());
  EXPECT_LE(decisive[decisive.size() / 2], 6u);
}

// Close to the run that was watched: what broke there breaks in most of them.
TEST(ShrinkTest, ARunWrittenDownBreaksWhatTheRunBroke) {
  int failures = 0;
  int same = 0;
  for (uint64_t seed = 1; seed <= 24; ++seed) {
    const std::optional<Failure> failure = WriteDown("keyed_by_id", seed);
    if (!failure.has_value()) continue;
    ++failures;
    if (Breaks(failure->scenario, failure->run.violation->property)) ++same;
  }
  EXPECT_GE(failures, 5);
  EXPECT_GE(same * 10, failures * 8) << same << " of " << failures;
}

// Their liars greet with numbers, speak before there is a channel, or to a node
// that is gone when it arrives.
TEST(ShrinkTest, LiesArriveAsTheyDid) {
  constexpr Case kLies[] = {
      {"echo_quorum_low", 11}, {"echo_quorum_low", 52}, {"support_low", 42}};
  for (const auto& [mutant, seed] : kLies) {
    const std::optional<Failure> failure = FindFailure(mutant, seed);
    ASSERT_TRUE(failure.has_value()) << mutant << " " << seed;
    EXPECT_TRUE(Breaks(failure->scenario, failure->run.violation->property))
        << mutant << " " << seed;
  }
}

TEST(ShrinkTest, WhatHoldsIsNotShrunk) {
  EXPECT_FALSE(WriteDown("", 1).has_value());
  const absl::StatusOr<Scenario> scenario =
      ParseScenario("f", "name: \"calm\" nodes: 4 expect {}");
  ASSERT_TRUE(scenario.ok());
  EXPECT_EQ(
      ShrinkFailure(*scenario, Property::kTotality, "", {}).status().code(),
      absl::StatusCode::kFailedPrecondition);
}

TEST(ShrinkTest, AnFsyncMayNotGrowIntoTheCauseOfALivenessViolation) {
  absl::StatusOr<Scenario> scenario = ParseScenario("f", R"(
      name: "slow" nodes: 7 mode: ORDERED liars: ["p0", "p2"] heal_at: "640ms"
      limits { request_timeout: "800ms" }
      action { when: "770ms" put { node: "p1" key: "x" value: "1" } }
      slow_fsync { node: "p5" record: HELD_RECORD instance: "1:1" until: "6s" }
      expect { violated: "Liveness" })");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  Trial trial(Property::kLiveness, /*runs_max=*/10, [] { return true; });
  ASSERT_TRUE(trial.Begin(*scenario));
  EXPECT_TRUE(trial.Shows(*scenario));
  scenario->plan.slow_fsyncs[0].until = Time(7 * kSecond);
  ASSERT_TRUE(Breaks(*scenario, Property::kLiveness));
  EXPECT_FALSE(trial.Shows(*scenario));
}

TEST(ShrinkTest, InterruptedItHasTheBestSoFar) {
  const std::optional<Failure> failure = FindFailure("not_fifo", 12);
  ASSERT_TRUE(failure.has_value());
  Scenario start = failure->scenario;
  start.name = "cut";
  const Property property = failure->run.violation->property;
  const uint64_t before = CountDecisive(start);
  ShrinkLimits limits;
  limits.runs = 30;
  const absl::StatusOr<Shrunk> shrunk =
      ShrinkFailure(start, property, "", limits);
  ASSERT_TRUE(shrunk.ok()) << shrunk.status();
  EXPECT_LE(shrunk->runs, 30u);
  EXPECT_LT(shrunk->decisive, before);
  EXPECT_TRUE(Breaks(shrunk->scenario, property));
}

TEST(ShrinkTest, InterruptedTooEarlyItSaysThatNothingIsKept) {
  const std::optional<Failure> failure = FindFailure("not_fifo", 12);
  ASSERT_TRUE(failure.has_value());
  EXPECT_FALSE(IsTooLong(failure->scenario));
  const Property property = failure->run.violation->property;
  ShrinkLimits limits;
  limits.runs = 0;
  EXPECT_EQ(
      ShrinkFailure(failure->scenario, property, "", limits).status().code(),
      absl::StatusCode::kCancelled);
  Scenario start = failure->scenario;
  // Long after the property has broken.
  const Action late{{.at = Time(3600 * kSecond), .after = {}},
                    ClockJump{NodeId(0), kMillisecond}};
  start.plan.actions.insert(start.plan.actions.end(), kScenarioActionsMax + 1,
                            late);
  EXPECT_TRUE(IsTooLong(start));
  limits.runs = 1;
  EXPECT_EQ(ShrinkFailure(start, property, "", limits).status().code(),
            absl::StatusCode::kResourceExhausted);
}

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  distdb::sim::InstallThrowingCheckHandler();
  return RUN_ALL_TESTS();
}
