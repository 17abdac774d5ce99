#include "core/flow/baseline.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <optional>

namespace distdb::flow {
namespace {

constexpr Duration kFar = 100 * kMillisecond;

void Hear(Baseline& baseline, int peer, Duration round_trip,
          Duration sync_time) {
  baseline.NoteRoundTrip(NodeId(peer), round_trip);
  baseline.NoteSyncTime(NodeId(peer), sync_time);
}

TEST(BaselineTest, FByzantineVotersNeitherRaiseNorLowerItsLowerEnd) {
  for (const int faults : {1, 2, 3}) {
    const int voters = 3 * faults + 1;
    // The second node is an endpoint.
    for (const int self : {0, voters}) {
      for (const Duration lie :
           {Duration{0}, 3'600 * kSecond, kNever.value()}) {
        Baseline baseline({.self = NodeId(self), .mode = Mode::kOrdered});
        for (int peer = self == 0 ? 1 : 0; peer < voters; ++peer) {
          const bool lies = peer >= voters - faults;
          Hear(baseline, peer, lies ? lie : kFar, lies ? lie : kFar / 2);
        }
        EXPECT_EQ(baseline
                      .Latency(NodeSet::FirstN(voters),
                               /*leader=*/NodeId(voters - 1),
                               /*own_sync_time=*/0)
                      .least,
                  2 * kFar + 6 * kFar / 2);
      }
    }
  }
}

TEST(BaselineTest, AFarNodeCountsOnlyIfItLeadsOrTheQuorumNeedsIt) {
  Baseline baseline({.self = NodeId(0), .mode = Mode::kRaft});
  const auto latency = [&](int leader) {
    return baseline.Latency(NodeSet::FirstN(3), NodeId(leader), 0).least;
  };
  Hear(baseline, 1, 1, 0);
  Hear(baseline, 2, kFar, 0);
  EXPECT_EQ(latency(0), 2);
  EXPECT_EQ(latency(2), 2 * kFar);
  baseline.NoteDown(NodeId(1));
  EXPECT_EQ(latency(0), 2 * kFar);
}

TEST(BaselineTest, AQuorumNeedsEitherTheSlowDiskOrTheFarNode) {
  for (const Duration sync_time : {kFar / 4, kFar}) {
    Baseline baseline({.self = NodeId(0), .mode = Mode::kRaft});
    Hear(baseline, 1, 0, sync_time);
    Hear(baseline, 2, kFar, 0);
    EXPECT_EQ(baseline.Latency(NodeSet::FirstN(3), NodeId(0), 0).least,
              std::min(6 * sync_time, 2 * kFar));
  }
}

TEST(BaselineTest, ALiarDoesNotStandInForAVoterThatIsNotMeasured) {
  Baseline baseline({.self = NodeId(0), .mode = Mode::kOrdered});
  Hear(baseline, 1, kFar, 0);
  Hear(baseline, 2, 100 * kFar, 0);
  EXPECT_EQ(baseline.Latency(NodeSet::FirstN(4), NodeId(0), 0).least, 2 * kFar);
}

TEST(BaselineTest, TheSlowestVoterIsTheUpperEndIfAllThatIsNeededIsMeasured) {
  Baseline baseline({.self = NodeId(0), .mode = Mode::kRaft});
  const auto most = [&](int leader) {
    return baseline.Latency(NodeSet::FirstN(3), NodeId(leader), 0).most;
  };
  EXPECT_EQ(most(0), LatencyRange::kUnknown);  // No quorum.
  Hear(baseline, 1, 1, 1);
  EXPECT_EQ(most(0), 8);
  EXPECT_EQ(most(2), LatencyRange::kUnknown);  // The leader is behind a relay.
  Hear(baseline, 2, kFar, 0);
  EXPECT_EQ(most(0), LatencyRange::kUnknown);  // No sync time.
  Hear(baseline, 2, kFar, 1);
  EXPECT_EQ(most(0), 2 * kFar + 6);
}

TEST(BaselineTest, OnlyALastingRiseOfTheRoundTripCounts) {
  Baseline baseline({.self = NodeId(0), .mode = Mode::kRaft});
  Hear(baseline, 1, 1, 0);
  for (size_t pings = 1; pings <= Baseline::kRoundTripsKept; ++pings) {
    EXPECT_EQ(baseline.Latency(NodeSet::FirstN(2), std::nullopt, 0).least, 2);
    Hear(baseline, 1, kFar, 0);
  }
  EXPECT_EQ(baseline.Latency(NodeSet::FirstN(2), std::nullopt, 0).least,
            2 * kFar);
}

}  // namespace
}  // namespace distdb::flow
