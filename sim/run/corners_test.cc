// The corners that seeds reach, and what is checked there.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "sim/mutants/registry.h"
#include "sim/run/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

TEST(CornersTest, RunsLastHours) {
  InstallThrowingCheckHandler();
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    const RunResult result = RunSeed(1, {.mode = mode, .nodes = 4, .hours = 2});
    EXPECT_EQ(ResultWord(result), "held");
    EXPECT_GE(result.end, Time(7'200 * kSecond));
  }
}

TEST(CornersTest, SeedsDrawHoursAndTheSmallestLimits) {
  Time longest;
  OrderedLimits least;
  for (uint64_t seed = 1; seed <= 5'000; ++seed) {
    const Plan plan = PlanOfSeed(seed, {.mode = Mode::kOrdered});
    const OrderedLimits& limits = plan.config.ordered;
    longest = std::max(longest, plan.heal_at);
    least = {std::min(least.uncommitted_entries, limits.uncommitted_entries),
             std::min(least.fetch_bytes, limits.fetch_bytes),
             std::min(least.kept_digests, limits.kept_digests),
             std::min(least.queued_votes, limits.queued_votes)};
  }
  EXPECT_GE(longest, Time(3'600 * kSecond));
  EXPECT_THAT(least, ::testing::FieldsAre(1, 1, 0, 1, OrderedLimits().views));
}

// Counts the messages that another process receives than was there as they were sent.
class StaleMessages : public Observer {
 public:
  void OnCrash(Time, NodeId node, Token) override { ++crashes_[node]; }
  void OnTransmission(Time, const Transmission& copy, const Message&) override {
    const int then =
        sent_.try_emplace(copy.transit, crashes_[copy.to]).first->second;
    if (copy.fate == Fate::kReceived && then != crashes_[copy.to]) ++count;
  }

  int count = 0;

 private:
  std::map<NodeId, int> crashes_;
  std::map<uint64_t, int> sent_;
};

TEST(CornersTest, MessagesOutliveRestartsWhereThePlanSaysSo) {
  InstallThrowingCheckHandler();
  std::map<bool, int> counts;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    StaleMessages stale;
    RunSeed(seed, {.mode = Mode::kRaft}, {&stale});
    counts[PlanOfSeed(seed, {.mode = Mode::kRaft}).messages_outlive_restarts] +=
        stale.count;
  }
  EXPECT_GT(counts[true], 0);
  EXPECT_EQ(counts[false], 0);
}

TEST(CornersTest, ByzantineNodesAnswerTheCommandAndAreReplaced) {
  InstallThrowingCheckHandler();
  for (const bool corners : {true, false}) {
    RunOptions options{.mode = Mode::kOrdered, .nodes = 4};
    options.changes = true;
    options.corners = corners;
    uint64_t answers = 0;
    uint64_t intruders = 0;
    for (uint64_t seed = 1; seed <= 60; ++seed) {
      const RunResult result = RunSeed(seed, options);
      EXPECT_FALSE(result.violation.has_value()) << seed;
      answers += result.faults[FaultName::kCommandLie];
      intruders += result.faults[FaultName::kIntruder];
    }
    EXPECT_EQ(answers > 0, corners);
    EXPECT_EQ(intruders > 0, corners);
  }
}

TEST(CornersTest, SeedsCrashANodeInTheMiddleOfAStateTransfer) {
  int crashes = 0;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    for (const auto& [when, body] :
         PlanOfSeed(seed, {.mode = Mode::kOrdered}).actions) {
      crashes += when.after.has_value() &&
                 when.after->message == MessageKind::kGet &&
                 std::holds_alternative<Crash>(body);
    }
  }
  EXPECT_GT(crashes, 0);
}

// Whether one of the first seeds with changes violates `property` without the guard.
bool ShowsWithout(absl::string_view guard, Property property) {
  InstallThrowingCheckHandler();
  RunOptions options{.mode = Mode::kOrdered};
  options.changes = true;
  for (const MutantInfo& each : GuardMutants()) {
    if (absl::EndsWith(each.what, guard)) PlantMutant(each.name);
  }
  bool is_found = false;
  for (uint64_t seed = 1; seed <= 2'000 && !is_found; ++seed) {
    const RunResult result = RunSeed(seed, options);
    is_found =
        result.violation.has_value() && result.violation->property == property;
  }
  PlantMutant("");
  return is_found;
}

TEST(CornersTest, VotersMustCheckWhatTheOperatorHasSigned) {
  EXPECT_TRUE(ShowsWithout("MayFollow: HasGoneRightly(last, next)",
                           Property::kOneListPerNumber));
}

TEST(CornersTest, AReplacedMachineMustBeLockedOut) {
  EXPECT_TRUE(ShowsWithout("Accepts: found->second.machine.key == key",
                           Property::kChangesEnd));
}

TEST(CornersTest, AnOverheardReadMustNotBeAnsweredByANonVoter) {
  EXPECT_TRUE(ShowsWithout("Hear: !quorums_.voters.Contains(from)",
                           Property::kQuorumEvidence));
}

class SpaceAndTransfers : public Observer {
 public:
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override {
    if (const auto* const reclaim = std::get_if<Reclaim>(&event))
      requests.insert(reclaim->need);
    if (effects.installed.has_value()) installed_at_[node] = at;
  }
  void OnCrash(Time at, NodeId node, Token) override {
    has_crash_after_transfer |=
        installed_at_.contains(node) && at == installed_at_[node] + 1;
  }

  std::set<Reclaim::Need> requests;
  bool has_crash_after_transfer = false;

 private:
  std::map<NodeId, Time> installed_at_;
};

TEST(CornersTest, SeedsFreeSpaceAndCrashJustAfterAStateTransfer) {
  InstallThrowingCheckHandler();
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    SpaceAndTransfers seen;
    const auto has_all = [&] {
      return seen.has_crash_after_transfer &&
             seen.requests.contains(Reclaim::Need::kNone) &&
             seen.requests.contains(Reclaim::Need::kShort);
    };
    for (uint64_t seed = 1; seed <= 3'000 && !has_all(); ++seed) {
      if (PlanOfSeed(seed, {.mode = mode}).disk.sheds_when_full)
        RunSeed(seed, {.mode = mode}, {&seen});
    }
    EXPECT_TRUE(has_all());
  }
}

}  // namespace
}  // namespace distdb::sim
