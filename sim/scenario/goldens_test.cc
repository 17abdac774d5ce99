// Runs every scenario of testdata/scenarios and compares its transcript with
// the golden one beside it, or else with that of a second run.

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/command/replay_scenario.h"
#include "sim/scenario/files.h"
#include "sim/scenario/load.h"
#include "sim/scenario/run.h"
#include "sim/world/check_handler.h"

namespace distdb::sim {
namespace {

namespace fs = std::filesystem;

constexpr char kFolder[] = "testdata/scenarios";

std::string ReadGolden(fs::path path) {
  std::ifstream file(path.replace_extension(".transcript"));
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

std::string TestName(const testing::TestParamInfo<std::string>& info) {
  const fs::path path = fs::path(info.param).lexically_relative(kFolder);
  return absl::StrReplaceAll(path.string(), {{"/", "_"}, {".textproto", ""}});
}

class GoldensTest : public testing::TestWithParam<std::string> {};

TEST_P(GoldensTest, TellsWhatItToldBefore) {
  const absl::StatusOr<Scenario> scenario = LoadScenario(GetParam());
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  if (!HasGoldenTranscript(GetParam())) {
    EXPECT_EQ(TellScenario(*scenario), TellScenario(*scenario));
    return;
  }
  EXPECT_EQ(TellScenario(*scenario), ReadGolden(GetParam()))
      << "If the new transcript is right, rewrite the golden ones by\n"
         "  bazel run //sim/scenario:update_goldens\n"
         "and look at what `git diff testdata/scenarios` says.";
}

TEST_P(GoldensTest, HasAnIntentAndTheNameOfItsFile) {
  const absl::StatusOr<Scenario> scenario = LoadScenario(GetParam());
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ(scenario->name, fs::path(GetParam()).stem().string());
  EXPECT_FALSE(scenario->intent.empty());
}

TEST_P(GoldensTest, MeetsWhatItExpectsAndRunsTwiceAlike) {
  const ReplayOutput output = ReplayScenario(
      {.path = GetParam(), .views = {.lanes = true}, .check = true});
  EXPECT_EQ(output.exit_code, 0) << output.err;
  EXPECT_EQ(output.out,
            ReplayScenario({.path = GetParam(), .views = {.lanes = true}}).out);
}

INSTANTIATE_TEST_SUITE_P(Scenarios, GoldensTest,
                         testing::ValuesIn(ScenarioFiles(kFolder)), TestName);

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  distdb::sim::InstallThrowingCheckHandler();
  return RUN_ALL_TESTS();
}
