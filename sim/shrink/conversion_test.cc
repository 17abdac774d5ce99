// The scenario of a seed, written to a file and read back, takes the same steps as the seed's run.

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/mix.h"
#include "gtest/gtest.h"
#include "sim/campaign/mode_mix.h"
#include "sim/plan/changes.h"
#include "sim/scenario/parse.h"
#include "sim/scenario/run.h"
#include "sim/scenario/write.h"
#include "sim/shrink/result.h"
#include "sim/shrink/shrink.h"

namespace distdb::sim {
namespace {

// Unlike the run's hash, it ignores how requests are numbered.
class StepHash final : public Observer {
 public:
  bool WatchesTransmissions() const override { return false; }
  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override {
    for (const uint64_t word :
         {static_cast<uint64_t>(at.value()), uint64_t{node.value()},
          event.index(), effects.send.size(), effects.persist.size(),
          effects.delivered.size(), effects.replies.size()})
      value_ = Mix64(value_ + word);
  }
  uint64_t value() const { return value_; }

 private:
  uint64_t value_ = 0;
};

TEST(ConversionTest, EveryRunOfEveryModeConverts) {
  const ModeMix mix({});
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    const RunOptions& options = mix.OptionsOf(seed);
    // Scenarios cannot express epoch changes.
    if (options.changes && HasEpochs(*options.mode)) continue;
    StepHash drawn;
    Observer* const of_drawn[] = {&drawn};
    RunSeed(seed, options, of_drawn);

    Scenario scenario = ScenarioOfSeed(seed, options);
    scenario.name = "seed";
    // A value of the largest size does not fit into a file. Shrinking removes it, or says so.
    if (!IsTooLong(scenario)) {
      const absl::StatusOr<Scenario> read =
          ParseScenario("f", WriteScenario(scenario));
      EXPECT_TRUE(read.ok()) << read.status();
      if (read.ok()) scenario = *read;
    }
    StepHash converted;
    Observer* const of_converted[] = {&converted};
    Simulate(scenario, of_converted);
    EXPECT_EQ(converted.value(), drawn.value());
  }
}

}  // namespace
}  // namespace distdb::sim
