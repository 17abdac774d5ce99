// Slow disks make a cluster slow, and do not break it.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "core/replica.h"
#include "core/testing/cluster.h"

namespace distdb {
namespace {

// The mode, and how long each fsync takes.
class SlowDisksTest
    : public ::testing::TestWithParam<std::tuple<Mode, Duration>> {
 protected:
  static constexpr int kNodes = 4;

  // Each node writes. The disks differ a little.
  void ExpectWritesWithin(int fsyncs) {
    constexpr Duration kStep = 25 * kMillisecond;
    const Duration fsync = std::get<1>(GetParam());
    const std::string value = absl::StrCat(cluster_.now().value());
    for (int node = 0; node < kNodes; ++node) {
      if (cluster_.alive(node)) cluster_.Put(node, absl::StrCat(node), value);
    }
    for (Duration time = 0; time < fsyncs * fsync; time += kStep) {
      cluster_.Pass(kStep);
      for (int node = 0; node < kNodes; ++node) {
        if (!cluster_.alive(node)) continue;
        cluster_.Tick(node);
        if (cluster_.IsSynced(node)) synced_at_[node] = cluster_.now();
        if (cluster_.now() < synced_at_[node] + fsync + node * kStep) continue;
        cluster_.Sync(node);
        synced_at_[node] = cluster_.now();
      }
      while (cluster_.DeliverOne()) {
      }
    }
    for (int node = 0; node < kNodes; ++node) {
      if (!cluster_.alive(node)) continue;
      EXPECT_EQ(cluster_.Get(node, absl::StrCat(node)), value) << node;
    }
  }
  Leadership Known() {
    return cluster_.replica(0).replicator().Leads().value();
  }

  testing::Cluster cluster_{kNodes, [](Config& config) {
                              config.mode = std::get<0>(GetParam());
                              config.request_timeout = kRequestTimeoutMax;
                            }};
  Time synced_at_[kNodes];
};
INSTANTIATE_TEST_SUITE_P(
    All, SlowDisksTest,
    ::testing::Combine(::testing::Values(Mode::kRaft, Mode::kOrdered),
                       ::testing::Values(600 * kMillisecond,
                                         1'500 * kMillisecond, 4 * kSecond)));

TEST_P(SlowDisksTest, TheLeaderStaysAndADeadOneIsReplaced) {
  cluster_.Run(5 * kSecond);
  std::fill_n(synced_at_, kNodes, cluster_.now());
  ExpectWritesWithin(20);
  const Leadership before = Known();
  for (int round = 0; round < 5; ++round) ExpectWritesWithin(8);
  ASSERT_EQ(Known().term, before.term);
  cluster_.Crash(static_cast<int>(before.leader.value().value()));
  ExpectWritesWithin(30);
}

}  // namespace
}  // namespace distdb
