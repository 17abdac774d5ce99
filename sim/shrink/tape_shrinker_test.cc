#include "sim/shrink/tape_shrinker.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "sim/choice/tape_text.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {
namespace {

TEST(TapeShrinkerTest, WhatIsLeftIsSmallerAndFailsAlikeFromItsText) {
  const RunOptions options{
      .mode = Mode::kBroadcast, .nodes = 3, .claims = {Property::kTotality}};
  int shrunk_runs = 0;
  for (uint64_t seed = 1; seed < 100 && shrunk_runs < 5; ++seed) {
    const RunResult first = RunSeed(seed, options);
    if (!first.violation.has_value()) continue;
    ++shrunk_runs;
    SeedDriver driver(seed);
    const ShrunkTape shrunk = ShrinkTape(
        &driver,
        [&](Driver* answers, Tape* record) {
          return RunDriver(answers, options, {}, record);
        },
        100'000, [](const ShrunkTape&) { return true; });
    EXPECT_LT(shrunk.tape.size(), shrunk.decisions_before / 2) << seed;
    const auto tape = ReadTape("tape", WriteTape(shrunk.tape));
    ASSERT_TRUE(tape.ok());
    TapeDriver replay(&*tape);
    const RunResult again = RunDriver(&replay, options);
    EXPECT_EQ(again.hash, shrunk.run.hash);
    EXPECT_EQ(ResultWord(again), ResultWord(first));
    EXPECT_LE(again.events, first.events);
  }
  EXPECT_EQ(shrunk_runs, 5);
}

}  // namespace
}  // namespace distdb::sim
