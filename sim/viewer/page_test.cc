#include "sim/viewer/page.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sim/run/run.h"

namespace distdb::sim {
namespace {

struct Watched {
  Plan plan;
  std::optional<Chronicle> chronicle;
  RunResult result;
};

std::unique_ptr<Watched> Watch(uint64_t seed, const RunOptions& options = {}) {
  auto watched = std::make_unique<Watched>();
  watched->plan = PlanOfSeed(seed, options);
  watched->chronicle.emplace(&watched->plan, ValueNames());
  Observer* const observers[] = {&*watched->chronicle};
  watched->result = RunSeed(seed, options, observers);
  watched->chronicle->Finish();
  return watched;
}

RunOptions Unsafe(int nodes) {
  RunOptions options;
  options.nodes = nodes;
  options.quorum_policy = bracha::QuorumPolicy::kNMinus2F;
  return options;
}

TEST(PageTest, IsOneFileThatAsksForNoOther) {
  const auto run = Watch(3);
  const std::string page = RunPage(*run->chronicle, {.title = "<seed> 3",
                                                     .command = "replay",
                                                     .about = {"</script>"},
                                                     .result = "held"});
  EXPECT_TRUE(
      absl::StrContains(page, "<title>&lt;seed&gt; 3 · distdb</title>"));
  EXPECT_TRUE(absl::StrContains(page, "default-src 'none'"));
  for (const char* outside : {" src=", "@import", "url(", "<link", "fetch(",
                              "XMLHttpRequest", "http://", "import("}) {
    EXPECT_FALSE(absl::StrContains(page, outside)) << outside;
  }
  // The data's script and the program's are all that there are.
  size_t ends = 0;
  for (size_t at = page.find("</script"); at != std::string::npos;
       at = page.find("</script", at + 1)) {
    ++ends;
  }
  EXPECT_EQ(ends, 2u);
}

TEST(PageTest, AnEventTakesAFewHundredBytesAtMost) {
  const auto run = Watch(2);
  const auto bytes = [](const Chronicle& chronicle) {
    return RunPage(chronicle, {}).size();
  };
  Chronicle none(&run->plan, ValueNames());
  const size_t data = bytes(*run->chronicle) - bytes(none);
  const size_t events = run->chronicle->happenings().size();
  ASSERT_GT(events, 500u);
  EXPECT_LT(data / events, 400u);
}

TEST(PageTest, AgreementIsBrokenByTheLastDeliveryOfTheInstance) {
  for (uint64_t seed = 1; seed < 500; ++seed) {
    const RunResult result = RunSeed(seed, Unsafe(5));
    if (!result.violation.has_value() ||
        result.violation->property != Property::kAgreement) {
      continue;
    }
    const auto run = Watch(seed, Unsafe(5));
    const auto broken = BrokenBy(*run->chronicle, *result.violation);
    ASSERT_TRUE(broken.has_value());
    const Happening& happening = run->chronicle->happenings()[*broken];
    EXPECT_EQ(happening.at, result.violation->at);
    EXPECT_EQ(happening.event, result.events) << "the run ends there";
    EXPECT_NE(std::find(happening.delivered.begin(), happening.delivered.end(),
                        *result.violation->instance),
              happening.delivered.end());
    return;
  }
  FAIL() << "no seed breaks Agreement";
}

TEST(PageTest, TotalityIsBrokenByTheFirstDeliveryOfTheInstance) {
  const auto run = Watch(3);
  const auto& happenings = run->chronicle->happenings();
  const auto first =
      std::find_if(happenings.begin(), happenings.end(),
                   [](const Happening& h) { return !h.delivered.empty(); });
  ASSERT_NE(first, happenings.end());
  const Violation violation = {.property = Property::kTotality,
                               .at = run->result.end,
                               .instance = first->delivered.front()};
  EXPECT_EQ(BrokenBy(*run->chronicle, violation),
            static_cast<uint64_t>(first - happenings.begin()));
}

TEST(PageTest, AStretchThatEndsBeforeTheViolationHasNothingThatBrokeIt) {
  const Plan plan = PlanOfSeed(3, {});
  const auto has_it = [&plan](const Focus& focus) {
    Chronicle chronicle(&plan, ValueNames(), focus);
    Observer* const observers[] = {&chronicle};
    const RunResult result = RunSeed(3, {}, observers);
    EXPECT_GT(result.events, 100u);
    const Violation violation = {.property = Property::kConvergence,
                                 .at = result.end,
                                 .nodes = NodeSet::FirstN(2)};
    return BrokenBy(chronicle, violation).has_value();
  };
  EXPECT_TRUE(has_it({}));
  EXPECT_TRUE(has_it({.from = Moment(uint64_t{100})}));
  EXPECT_FALSE(has_it({.to = Moment(uint64_t{100})}));
}

TEST(PageTest, WhatIsNotInTheChronicleBreaksNothing) {
  const auto run = Watch(3);
  const Violation violation = {
      .property = Property::kTotality,
      .at = run->result.end,
      .instance = InstanceId{Epoch(1), NodeId(0), Seq(999)}};
  EXPECT_EQ(BrokenBy(*run->chronicle, violation), std::nullopt);
}

TEST(PageTest, ALongRunKeepsTheReplyThatViolatesAProperty) {
  Plan plan;
  plan.config.nodes = 1;
  const Violation violation{.property = Property::kLinearizability,
                            .at = Time(250),
                            .nodes = NodeSet::FirstN(1),
                            .request = RequestId(500)};
  Chronicle chronicle(&plan, ValueNames(), {}, 100);
  chronicle.KeepAround(ViolationMark{violation, violation.at});
  for (int i = 0; i < 1000; ++i) {
    chronicle.OnReply(Time(i / 2), NodeId(0), {.request = RequestId(i)});
  }
  EXPECT_EQ(BrokenBy(chronicle, violation), 500u);
  EXPECT_EQ(chronicle.happenings().size(), 100u);
}

}  // namespace
}  // namespace distdb::sim
