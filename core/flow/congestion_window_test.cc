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

// Four equal nodes, whose cluster takes `latency_of` the bytes in flight.
void RunRounds(CongestionWindow& window, size_t write_bytes, int rounds,
               const auto& latency_of, Duration sync_time = 0) {
  Time now;
  for (int round = 0; round < rounds; ++round) {
    const size_t own =
        std::max<size_t>(window.bytes() / write_bytes, 1) * write_bytes;
    const Duration latency = latency_of(4 * own);
    now = now + latency;
    window.NoteRound({.latency = latency,
                      .write_bytes = write_bytes,
                      .own_bytes = own,
                      .other_bytes = 3 * own,
                      .members = 4,
                      .is_limited = true,
                      .sync_time = sync_time},
                     now);
  }
}

// The same in a cluster that was quick before.
CongestionWindow AfterSlowdown(size_t write_bytes, const auto& latency_of,
                               Duration sync_time = 0) {
  CongestionWindow window(100 * kMillisecond, 2 * kSecond, 1 << 24);
  RunRounds(window, write_bytes, 1, [](size_t) { return kMillisecond; });
  RunRounds(window, write_bytes, 40, latency_of, sync_time);
  return window;
}

TEST(CongestionWindowTest, ItOpensAgainAfterTheOthersDisksHaveBecomeSlow) {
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

TEST(CongestionWindowTest, ASlowLocalDiskWidensItForWritesOfAnySize) {
  for (const size_t write_bytes : {256, 15'000, 200'000, 700'000}) {
    for (const Duration sync : {50 * kMillisecond, 500 * kMillisecond}) {
      const CongestionWindow window = AfterSlowdown(
          write_bytes, [&](size_t) { return 3 * sync; }, sync);
      EXPECT_GE(window.bytes(), 2'000'000u) << write_bytes << " " << sync;
    }
  }
}

TEST(CongestionWindowTest, OverloadKeepsNoLatencyThatAnEarlierDelayAllowed) {
  constexpr size_t kBytes = 15'000;
  for (const Duration sync : {Duration{0}, 300 * kMillisecond}) {
    for (const Duration per_byte : {kMicrosecond, 3 * kMicrosecond}) {
      CongestionWindow window = AfterSlowdown(
          kBytes, [](size_t) { return 900 * kMillisecond; }, sync);
      ASSERT_GT(window.allowed_latency(), 900 * kMillisecond);
      RunRounds(window, kBytes, 80, [&](size_t bytes) {
        return static_cast<Duration>(bytes) * per_byte;
      });
      EXPECT_LT(window.allowed_latency(), 250 * kMillisecond)
          << sync << " " << per_byte;
    }
  }
}

TEST(CongestionWindowTest, ItStaysSmallAfterAllLinksHaveBecomeSlow) {
  for (const Duration per_byte : {4 * kMicrosecond, 10 * kMicrosecond}) {
    const CongestionWindow window = AfterSlowdown(
        kWriteBytes,
        [&](size_t bytes) { return static_cast<Duration>(bytes) * per_byte; });
    EXPECT_LT(window.bytes(), 3 * kWriteBytes) << per_byte;
  }
}

}  // namespace
}  // namespace distdb::flow
