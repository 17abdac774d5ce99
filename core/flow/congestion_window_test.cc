#include "core/flow/congestion_window.h"

#include <gtest/gtest.h>

#include <algorithm>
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

// Four equal nodes, whose cluster was quick and from now on takes `latency_of` the bytes in flight.
CongestionWindow AfterSlowdown(size_t write_bytes, const auto& latency_of) {
  CongestionWindow window(100 * kMillisecond, 2 * kSecond, 1 << 24);
  Time now;
  for (int round = 0; round < 40; ++round) {
    const size_t own =
        std::max<size_t>(window.bytes() / write_bytes, 1) * write_bytes;
    const Duration latency = round == 0 ? kMillisecond : latency_of(4 * own);
    now = now + latency;
    window.NoteRound({.latency = latency,
                      .write_bytes = write_bytes,
                      .own_bytes = own,
                      .other_bytes = 3 * own,
                      .members = 4,
                      .is_limited = true},
                     now);
  }
  return window;
}

TEST(CongestionWindowTest, ItOpensAgainAfterAllDisksHaveBecomeSlow) {
  for (const size_t write_bytes : {256, 4'000, 15'000, 30'000}) {
    for (Duration idle = 200 * kMillisecond; idle <= 1200 * kMillisecond;
         idle += 200 * kMillisecond) {
      // At 512 KiB/s, one write of each node would explain that latency.
      if (idle < static_cast<Duration>(4 * write_bytes) * kSecond / (512 << 10))
        continue;
      const CongestionWindow window =
          AfterSlowdown(write_bytes, [&](size_t) { return idle; });
      EXPECT_GE(window.bytes(), 500'000u) << write_bytes << " " << idle;
    }
  }
}

TEST(CongestionWindowTest, WritesUnderLoadMayWaitForSyncsThatOthersHaveBegun) {
  const CongestionWindow window = AfterSlowdown(kWriteBytes, [](size_t bytes) {
    return (bytes < 32 * kWriteBytes ? 600 : 900) * kMillisecond;
  });
  EXPECT_GE(window.bytes(), 50 * kWriteBytes);
}

TEST(CongestionWindowTest, ItStaysSmallAfterAllLinksHaveBecomeSlow) {
  for (const Duration per_byte : {4 * kMicrosecond, 10 * kMicrosecond}) {
    const CongestionWindow window = AfterSlowdown(
        kWriteBytes,
        [&](size_t bytes) { return static_cast<Duration>(bytes) * per_byte; });
    EXPECT_LT(window.bytes(), 2 * kWriteBytes) << per_byte;
  }
}

}  // namespace
}  // namespace distdb::flow
