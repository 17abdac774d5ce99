#include "core/flow/congestion_window.h"

#include <gtest/gtest.h>

#include <cstddef>

#include "core/types.h"

namespace distdb::flow {
namespace {

constexpr size_t kWriteBytes = 40'000;

// Four nodes with one write each are slower than the target. `others` commit during a round.
size_t WindowAfterRounds(int period, size_t others) {
  CongestionWindow window(100 * kMillisecond, 5 * kSecond, 1 << 20);
  Time now;
  for (int round = 1; round <= 60; ++round) {
    // The others' writes of every `period`-th round are counted in the next.
    const bool is_short = round % period == 0;
    const Duration latency = (is_short ? 250 : 200) * kMillisecond;
    now = now + latency;
    window.NoteRound({.latency = latency,
                      .write_bytes = kWriteBytes,
                      .own_bytes = kWriteBytes,
                      .other_bytes = (is_short ? others : 3) * kWriteBytes,
                      .members = 4,
                      .is_limited = true},
                     now);
  }
  return window.bytes();
}

TEST(CongestionWindowTest, SomeRoundsThatMissTheQueueDoNotWidenIt) {
  for (const int period : {2, 3, 10}) {
    for (const size_t others : {0, 1, 2})
      EXPECT_LT(WindowAfterRounds(period, others), kWriteBytes) << period;
  }
}

TEST(CongestionWindowTest, ALatencyThatNoRoundsBytesExplainWidensIt) {
  EXPECT_GE(WindowAfterRounds(/*period=*/1, /*others=*/0), kWriteBytes);
}

}  // namespace
}  // namespace distdb::flow
