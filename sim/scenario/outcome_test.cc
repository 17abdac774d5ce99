#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"
#include "sim/scenario/scenario.h"

namespace distdb::sim {
namespace {

// All have delivered "alice", and nobody corrects what one of them makes of it.
TEST(OutcomeTest, AStoreIsWhatTheNodeHoldsAndNotWhatItHasDelivered) {
  const absl::StatusOr<Scenario> scenario = ParseScenario("flip", R"(
      name: "flip"
      nodes: 4
      flips_memory: true
      action { when: "10ms" put { node: "p0" key: "name" value: "alice" } }
      expect {
        violated: "Convergence"
        store { node: "all" entry { key: "name" value: "alice" } }
      })");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ(
      RunScenario(*scenario).missed,
      std::vector<std::string>{
          "expected p0 to hold {name = alice}, but it holds {name = `lice}"});
}

TEST(OutcomeTest, WhatBeginsAsWasExpectedIsToldToItsEnd) {
  const absl::StatusOr<Scenario> scenario = ParseScenario("address", R"(
      name: "address"
      nodes: 1
      action { when: "10ms" put { node: "p0" key: "k" value: "http://example.com/a?id=1" } }
      action { when: "20ms" get { id: "r" node: "p0" key: "k" } }
      expect {
        store { node: "p0" entry { key: "k" value: "http://example.com/a?id=2" } }
        answer { to: "r" value: "http://example.com/a?id=2" }
      })");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const std::vector<std::string> missed = {
      "expected p0 to hold {k = http://example.com/a?id=2}, but it holds {k = "
      "http://example.com/a?id=1}",
      "expected \"http://example.com/a?id=2\" for r, but it was "
      "\"http://example.com/a?id=1\""};
  EXPECT_EQ(RunScenario(*scenario).missed, missed);
}

TEST(OutcomeTest, WithProductionSettingsAnActionThatAwaitsReadyNeverFires) {
  for (const std::string line : {"", "production: true"}) {
    const absl::StatusOr<Scenario> scenario = ParseScenario("fast", line + R"(
        name: "fast"
        nodes: 4
        action { when: "100ms" put { node: "p0" key: "k" value: "v" } }
        action { when: "p1 sent READY 0:1" crash { node: "p1" } }
        expect {})");
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    const std::vector<std::string> warnings =
        UnfiredActions(*scenario, Simulate(*scenario));
    ASSERT_EQ(warnings.size(), line.empty() ? 0u : 1u);
    for (const std::string& warning : warnings)
      EXPECT_TRUE(warning.starts_with("fast:5:")) << warning;
  }
}

}  // namespace
}  // namespace distdb::sim
