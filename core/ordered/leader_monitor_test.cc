#include "core/ordered/leader_monitor.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "core/ordered/component_test_util.h"

namespace distdb::ordered {
namespace {

using LeaderMonitorTest = ComponentTest;

TEST_F(LeaderMonitorTest, SuspectsOnlyWhileWorkIsPending) {
  const Duration timeout = monitor_.Timeout();
  monitor_.UpdateTimer();
  EXPECT_EQ(monitor_.NextDeadline(), kNever);
  AcceptEntries(1);
  monitor_.UpdateTimer();
  EXPECT_EQ(monitor_.NextDeadline(), node_.now + timeout);
  Pass(timeout);
  monitor_.Tick(effects_);
  EXPECT_TRUE(monitor_.Suspects());
  log_.Commit(1, CommitReason::kQuorum);
  monitor_.MaybeWithdraw(effects_);
  EXPECT_FALSE(monitor_.Suspects());
}

TEST_F(LeaderMonitorTest, TheTimeoutGrowsOnlyIfItEndsTheView) {
  const Duration timeout = monitor_.Timeout();
  monitor_.NoteTimeout();
  EXPECT_EQ(monitor_.Timeout(), timeout);
  monitor_.NoteViewEntered(effects_);
  EXPECT_EQ(monitor_.Timeout(), 2 * timeout);
  monitor_.NoteViewEntered(effects_);
  monitor_.NoteTimeout();
  monitor_.RestartView();
  monitor_.NoteViewEntered(effects_);
  EXPECT_EQ(monitor_.Timeout(), 2 * timeout);
}

TEST_F(LeaderMonitorTest, UnderLoadASuspicionEndsAfterAWhile) {
  AcceptEntries(1);
  monitor_.UpdateTimer();
  Pass(monitor_.Timeout());
  monitor_.Tick(effects_);
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(monitor_.Suspects());
    Pass(100 * kMillisecond);
    monitor_.NoteCommit();
    monitor_.MaybeWithdraw(effects_);
  }
  EXPECT_FALSE(monitor_.Suspects());
}

TEST_F(LeaderMonitorTest, CommitsDoNotExcuseCensorship) {
  monitor_.Watch(Opening(9));
  monitor_.UpdateTimer();
  Pass(monitor_.Timeout());
  monitor_.NoteCommit();
  monitor_.Tick(effects_);
  EXPECT_TRUE(monitor_.Suspects());
}

TEST_F(LeaderMonitorTest, OneByzantineNodeCannotForceAViewChange) {
  monitor_.NoteRequest(NodeId(3), 1);
  view_changes_.Add(NodeId(3), 99, {});
  EXPECT_FALSE(monitor_.CountRequests(effects_));
  EXPECT_EQ(monitor_.ViewOfPeers(), 0u);
  view_changes_.Add(NodeId(2), 5, {});
  EXPECT_TRUE(monitor_.CountRequests(effects_));
  EXPECT_EQ(monitor_.ViewOfPeers(), 5u);
}

TEST_F(LeaderMonitorTest, JoinsOnlyATransferThatTwoRequestInThisView) {
  monitor_.NoteRequest(NodeId(1), 1);
  for (const auto& [view, transferee] : {std::pair(9u, 3u), {1, 999}, {1, 3}}) {
    EXPECT_FALSE(monitor_.MustViewEnd());
    monitor_.NoteRequest(NodeId(2), 1, transferee);
    monitor_.NoteRequest(NodeId(3), view, transferee);
    monitor_.CountRequests(effects_);
  }
  EXPECT_EQ(monitor_.Request().transferee, 3u);
}

TEST_F(LeaderMonitorTest, ASlowLeaderStaysSuspectedWhileNoWorkIsPending) {
  for (uint64_t seq = 1; seq <= 3; ++seq) {
    const Entry write{0, 1, {Epoch(1), NodeId(0), Seq(seq)}};
    monitor_.pace().NoteSent(node_.now, write.instance, write.life);
    Pass(kSecond);
    monitor_.pace().NoteApplied(node_.now, write, kMillisecond, kSecond);
  }
  monitor_.SuspectIfSlow(effects_);
  monitor_.MaybeWithdraw(effects_);
  EXPECT_TRUE(monitor_.Suspects());
  Pass(60 * kSecond);
  monitor_.MaybeWithdraw(effects_);
  EXPECT_FALSE(monitor_.Suspects());
}

TEST_F(LeaderMonitorTest, OnlyAShortQueueThatDrainsAtAFixedRateExcusesALeader) {
  const auto is_slow = [this](size_t bytes, Duration latency) {
    Pace pace(1);
    for (uint64_t seq = 1; seq <= 100; ++seq) {
      const Entry write{0,
                        1,
                        {Epoch(1), NodeId(0), Seq(seq)},
                        Payload(std::string(bytes, 'v'))};
      pace.NoteSent(node_.now, write.instance, write.life);
      Pass(latency);
      pace.NoteApplied(node_.now, write, kMillisecond, monitor_.Timeout());
    }
    return pace.IsSlow(node_.now);
  };
  EXPECT_FALSE(is_slow(100'000, 150 * kMillisecond));
  EXPECT_FALSE(is_slow(200'000, monitor_.Timeout() / 4 * 3));
  EXPECT_TRUE(is_slow(10'000, 150 * kMillisecond));
  EXPECT_TRUE(is_slow(300'000, 400 * kMillisecond));
}

TEST_F(LeaderMonitorTest,
       DistanceExtendsTheTimeoutButNeitherAPauseNorTheLeaderDoes) {
  const Duration timeout = monitor_.Timeout();
  const auto timeout_after = [this](int pings, Duration trip) {
    for (int i = 0; i < pings; ++i) {
      for (const NodeId other : node_.OtherVoters())
        monitor_.NoteRoundTrip(other, trip);
    }
    return monitor_.ExtendedTimeout();
  };
  monitor_.NoteRoundTrip(node_.leader(), timeout);
  EXPECT_EQ(monitor_.ExtendedTimeout(), timeout);
  EXPECT_EQ(timeout_after(1, timeout / 2), 2 * timeout);
  EXPECT_EQ(timeout_after(1, kMillisecond), timeout);
  EXPECT_EQ(timeout_after(2, 100 * timeout), timeout);
  EXPECT_NEAR(timeout_after(200, 100 * timeout), 4 * timeout, kMillisecond);
  EXPECT_EQ(timeout_after(1, kMillisecond), timeout);
}

TEST_F(LeaderMonitorTest, OnlyRecentLargeEntriesThatEarnTimeExtendTheTimeout) {
  const Duration timeout = monitor_.Timeout();
  const auto timeout_after = [&](size_t bytes, bool earns_time) {
    monitor_.pace().NoteApplied(node_.now,
                                {.payload = Payload(std::string(bytes, 'v'))},
                                kMillisecond, timeout, earns_time);
    return monitor_.ExtendedTimeout();
  };
  EXPECT_EQ(timeout_after(100'000, true), timeout);
  EXPECT_EQ(timeout_after(2'000'000, false), timeout);
  EXPECT_EQ(timeout_after(2'000'000, true), 4 * timeout);
  EXPECT_EQ(timeout_after(100, true), 4 * timeout);
  Pass(10 * kSecond);
  EXPECT_EQ(timeout_after(100, true), timeout);
}

TEST_F(LeaderMonitorTest, AViewThatIsNotInstalledIsNotRestarted) {
  node_.views.Enter(2);
  monitor_.RestartView();
  EXPECT_FALSE(monitor_.MustViewEnd());
}

}  // namespace
}  // namespace distdb::ordered
