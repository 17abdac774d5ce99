#include "sim/campaign/results.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/mix.h"
#include "sim/campaign/results_file.h"
#include "sim/campaign/shard.h"

namespace distdb::sim {
namespace {

SeedReport DrawnReport(uint64_t seed) {
  const uint64_t bits = Mix64(seed);
  SeedReport report{.seed = seed,
                    .events = bits % 50,
                    .mode = bits % 3 == 0 ? Mode::kRaft : Mode::kOrdered,
                    .nodes = static_cast<uint8_t>(bits % 7),
                    .failed = bits % 11 < 6,
                    .property = Property::kTotality};
  report.checked[static_cast<size_t>(Property::kAgreement)] = true;
  report.faults.Count(static_cast<FaultName>(bits % kFaultNames));
  return report;
}

Results ResultsOf(Shard shard, uint64_t seeds) {
  Results results{.campaign = {.seeds = seeds, .shards = shard.count}};
  ShardProgress& progress = results.shards[shard.index];
  for (uint64_t i = shard.ShareOf(seeds); i-- > 0;) {
    progress.NoteRun(i);
    results.Add(DrawnReport(1 + shard.index + i * shard.count), "");
  }
  progress.complete = true;
  return results;
}

TEST(ResultsTest, CountsByModeSizePropertyAndFault) {
  SeedReport report{.seed = 1, .events = 10, .mode = Mode::kRaft, .nodes = 3};
  report.checked[static_cast<size_t>(Property::kAgreement)] = true;
  report.faults.Count(FaultName::kLoss);
  report.faults.Count(FaultName::kLoss);
  Results results;
  results.Add(report, "");
  report.failed = true;
  report.nodes = 5;
  results.Add(report, "");
  EXPECT_EQ(results.total.events, 20u);
  EXPECT_EQ(results.modes["raft"].failed, 1u);
  EXPECT_EQ(results.sizes[5].seeds, 1u);
  EXPECT_EQ(results.properties.size(), 2u);
  EXPECT_EQ(results.properties["Agreement"].seeds, 2u);
  EXPECT_EQ(results.properties["Crash"].failed, 1u);
  EXPECT_EQ(results.faults["loss"].count, 4u);
  EXPECT_EQ(results.faults["loss"].seeds, 2u);
}

TEST(ResultsTest, ASummaryNamesOnlyWhatConcernsItsModes) {
  const auto has = [](const auto& names, const char* name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  };
  Results results;
  results.Add({.seed = 1, .mode = Mode::kRaft, .nodes = 3}, "");
  EXPECT_TRUE(has(results.RelevantFaults(), "hung disk"));
  EXPECT_FALSE(has(results.RelevantFaults(), "forgery"));
  EXPECT_FALSE(has(results.RelevantFaults(), "ignore_pull"));
  EXPECT_TRUE(has(results.UncheckedProperties(), "LogMatching"));
  EXPECT_FALSE(has(results.UncheckedProperties(), "LockStands"));
  results.Add({.seed = 2, .mode = Mode::kOrdered, .nodes = 4}, "");
  EXPECT_TRUE(has(results.RelevantFaults(), "forgery"));
  EXPECT_FALSE(has(results.RelevantFaults(), "equivocation"));
  EXPECT_TRUE(has(results.UncheckedProperties(), "LockStands"));
}

TEST(ResultsTest, ShardsAddUpToTheWholeThroughTheirFiles) {
  for (const uint64_t seeds : {1, 6, 7, 2000}) {
    const Results whole = ResultsOf({}, seeds);
    Results merged = ResultsOf({6, 7}, seeds);
    for (uint64_t index = 0; index < 6; ++index) {
      EXPECT_NE(merged.Missing(/*needs_all_shards=*/true), "");
      const auto shard =
          ParseResults(ResultsJson(ResultsOf({index, 7}, seeds), true));
      ASSERT_TRUE(shard.ok()) << shard.status();
      ASSERT_TRUE(merged.Merge(*shard).ok());
      EXPECT_FALSE(merged.Merge(*shard).ok());
    }
    EXPECT_EQ(merged.Missing(/*needs_all_shards=*/true), "");
    merged.campaign = whole.campaign;
    merged.shards = whole.shards;
    EXPECT_EQ(ResultsJson(merged, true), ResultsJson(whole, true));
  }
}

TEST(ResultsTest, ATruncatedFileIsRefused) {
  const std::string json = ResultsJson(ResultsOf({}, 3), true);
  for (size_t size = 0; size + 1 < json.size(); ++size) {
    EXPECT_FALSE(ParseResults(json.substr(0, size)).ok()) << size;
  }
}

TEST(ResultsTest, ACauseHasNoNodesNumbersOrValues) {
  EXPECT_EQ(
      CauseOf({.what = R"(p1 has "a b" at 3 ms, and {p0, p2} do not: x)"}),
      "_ has _ at _ ms, and _ do not");
  EXPECT_EQ(CauseOf({.what = "p1 aborts", .where = "a.cc:7: b"}), "a.cc:7: b");
}

}  // namespace
}  // namespace distdb::sim
