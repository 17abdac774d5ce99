// Runs that are a thousand times as long as the usual ones, with all checkers
// on: what grows with each write, and what comes only after thousands of them,
// shows here.
//
//   ./bazelw run //sim -- fuzz --seeds=10 --writes=100000     more of the second

#include <cstdint>
#include <variant>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sim/plan/writes_plan.h"
#include "sim/run/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

TEST(LongRunTest, AHundredThousandWritesToThousandsOfKeys) {
  InstallThrowingCheckHandler();
  Plan plan = WritesPlan(100'000, 100 * kMicrosecond);
  plan.final_writes = true;
  plan.events_max = 20'000'000;
  plan.config.snapshot_log_bytes = 1'000'000;
  plan.config.snapshot_chunk_bytes = 4'000;
  uint64_t number = 0;
  for (Action& action : plan.actions) {
    Write& write = std::get<Write>(std::get<Ask>(action.body).command);
    write.mutations[0].key = absl::StrCat("k", ++number % 5'000);
  }
  SeedDriver driver(1);
  const RunResult result = RunPlan(plan, &driver);
  EXPECT_FALSE(result.violation.has_value()) << result.violation->what;
  EXPECT_GT(result.events, 1'000'000u);
  EXPECT_GT(result.faults[FaultName::kLogCut], 10u);
}

TEST(LongRunTest, DrawnRunsOfTenThousandRequests) {
  InstallThrowingCheckHandler();
  RunOptions options;
  options.nodes = 4;
  options.writes = 10'000;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    const RunResult result = RunSeed(seed, options);
    EXPECT_FALSE(result.violation.has_value())
        << "seed " << seed << ": " << result.violation->what;
    EXPECT_GT(result.events, 10'000u) << "seed " << seed;
  }
}

// Polling would take 10^11 attempts, and time the test out.
TEST(LongRunTest, ClientsOfANodeThatIsDownCostNothingMeanwhile) {
  InstallThrowingCheckHandler();
  Plan plan = WritesPlan(40, kMillisecond);
  plan.ask_again_after = 1;
  plan.joiners = plan.Replicas();
  plan.heal_at = Time(3 * kSecond);
  struct : Observer {
    void OnReply(Time, NodeId, const Reply&) override { ++count; }
    int count = 0;
  } replies;
  SeedDriver driver(1);
  EXPECT_EQ(ResultWord(RunPlan(plan, &driver, {&replies})), "held");
  EXPECT_GE(replies.count, 40);
}

}  // namespace
}  // namespace distdb::sim
