// Snapshots that a node asks for because it needs the space, while another member is down.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/testing/cluster.h"

namespace distdb {
namespace {

constexpr Reclaim kSnapshot{Reclaim::Need::kNone, /*wants_snapshot=*/true};
constexpr Reclaim kSheddingSnapshot{Reclaim::Need::kShort,
                                    /*wants_snapshot=*/true};
constexpr Reclaim kShort{Reclaim::Need::kShort};
constexpr Reclaim kStuck{Reclaim::Need::kStuck};

class FreeingSpaceTest : public ::testing::TestWithParam<Mode> {
 protected:
  static constexpr int kDown = 3;

  FreeingSpaceTest() {
    cluster_.Run(5 * kSecond);
    cluster_.Crash(kDown);
    cluster_.Run(5 * kSecond);
    for (int i = 0; i < 20; ++i) Put(std::string(10'000, 'v'));
    Put("small");
  }

  void Put(const std::string& value) {
    ASSERT_TRUE(cluster_.Call(0, Write{{{MutationKind::kPut, "k", value}}})
                    .status.ok());
  }
  void Ask(int node, const Event& event) {
    cluster_.Step(node, event);
    cluster_.Run(kSecond);
  }
  // In mode ordered, no other node takes one at the same index.
  void TakeLocalSnapshot(int node) { Ask(node, LoadFailed{Token(0), "test"}); }
  size_t DiskBytes(int node) const {
    size_t bytes = 0;
    for (const Record& record : cluster_.disk(node))
      bytes += record.payload.size();
    return bytes;
  }
  uint64_t Snapshots(int node) {
    return cluster_.replica(node).replicator().SnapshotOf().number.value();
  }

  testing::Cluster cluster_{4, [](Config& config) {
                              config.mode = GetParam();
                              config.snapshot_chunk_bytes = 1024;
                            }};
};

TEST_P(FreeingSpaceTest, OneSnapshotFreesTheLogWhileWritesGoOn) {
  for (int node = 0; node < kDown; ++node) {
    ASSERT_GT(DiskBytes(node), 200'000u);
    Ask(node, kSheddingSnapshot);
    EXPECT_LT(DiskBytes(node), 10'000u) << node;
    Put(std::to_string(node));
  }
  for (int node = 0; node <= kDown; ++node) {
    if (node != kDown) cluster_.Crash(node);
    cluster_.Restart(node);
  }
  cluster_.Run(15 * kSecond);
  for (int node = 0; node <= kDown; ++node)
    EXPECT_EQ(cluster_.Get(node, "k"), "2") << node;
}

TEST_P(FreeingSpaceTest, WhatACrashKeptFromBeingFreedNeedsNoSecondSnapshot) {
  cluster_.SetDiscards(0, false);
  Ask(0, kSheddingSnapshot);
  Put("later");
  cluster_.Crash(0);
  ASSERT_GT(DiskBytes(0), 200'000u);
  cluster_.SetDiscards(0, true);
  cluster_.Restart(0);
  const uint64_t snapshots = Snapshots(0);
  Ask(0, kShort);
  EXPECT_LT(DiskBytes(0), 10'000u);
  EXPECT_EQ(Snapshots(0), snapshots);
  cluster_.Crash(0);
  cluster_.Restart(0);
  cluster_.Run(15 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "k"), "later");
}

TEST_P(FreeingSpaceTest, AStartFreesNoReplacedEntryThatRecoveryStillPasses) {
  cluster_.Restart(kDown);
  cluster_.Run(15 * kSecond);
  const auto leader = static_cast<int>(
      cluster_.replica(0).replicator().Leads()->leader->value());
  bool is_cut = true;
  cluster_.DropWhere([&](const testing::InFlight& sent) {
    return is_cut && (sent.from == leader || sent.to == leader);
  });
  const auto append = [&](const std::string& value) {
    cluster_.Call(leader, Write{{{MutationKind::kPut, "lost", value}}},
                  10 * kMillisecond);
  };
  append("before");
  cluster_.Step(leader, LoadFailed{Token(0), "test"});
  cluster_.Run(10 * kMillisecond);
  append("after");
  cluster_.Run(15 * kSecond);
  is_cut = false;
  cluster_.Run(15 * kSecond);
  Put("later");
  for (int start = 0; start < 2; ++start) {
    cluster_.Crash(leader);
    cluster_.Restart(leader);
    Ask(leader, kShort);
  }
  cluster_.Run(15 * kSecond);
  EXPECT_EQ(cluster_.Get(leader, "k"), "later");
}

TEST_P(FreeingSpaceTest, ANodeThatIsNotShortKeepsTheEntriesOfTheAbsentMember) {
  Ask(0, kSnapshot);
  EXPECT_EQ(Snapshots(0), 1u);
  EXPECT_GT(DiskBytes(0), 200'000u);
}

TEST_P(FreeingSpaceTest, WithAllMembersUpNoOtherNodeWritesASnapshot) {
  cluster_.Restart(kDown);
  cluster_.Run(15 * kSecond);
  Ask(0, kSheddingSnapshot);
  EXPECT_LT(DiskBytes(0), 10'000u);
  EXPECT_EQ(Snapshots(1), 0u);
}

TEST_P(FreeingSpaceTest,
       ANodeMakesOthersWriteAtMostSixteenSnapshotsAndOneAMinute) {
  const Time began = cluster_.now();
  for (int start = 0; start < 4; ++start) {
    for (int i = 0; i < 10; ++i) Ask(0, kSheddingSnapshot);
    cluster_.Crash(0);  // It forgets how often it has asked.
    cluster_.Restart(0);
    cluster_.Run(10 * kSecond);
  }
  EXPECT_LE(static_cast<int64_t>(Snapshots(1)),
            16 + (cluster_.now() - began) / (60 * kSecond));
}

TEST_P(FreeingSpaceTest, AFullFollowerQueuesLittleForItsDisk) {
  cluster_.Restart(kDown);
  cluster_.Run(15 * kSecond);
  cluster_.FillDisk(kDown);
  for (int i = 0; i < 30; ++i) Put(std::string(100'000, 'v'));
  Put("last");
  EXPECT_LT(cluster_.replica(kDown).Memory().retained_payloads, 1'000'000u);
  cluster_.EmptyDisk(kDown);
  cluster_.Run(15 * kSecond);
  EXPECT_EQ(cluster_.Get(kDown, "k"), "last");
}

using FreeingRaftLogTest = FreeingSpaceTest;

TEST_P(FreeingRaftLogTest, AFullLeaderFreesTheOlderSnapshotThatItIsSending) {
  const auto leader = static_cast<int>(
      cluster_.replica(0).replicator().Leads()->leader->value());
  Ask(leader, kSheddingSnapshot);
  cluster_.FillDisk(kDown);
  cluster_.Restart(kDown);
  for (int i = 0; i < 20; ++i) Put(std::string(10'000, 'v'));
  Put("later");
  Ask(leader, kSnapshot);
  ASSERT_GT(DiskBytes(leader), 200'000u);
  cluster_.FillDisk(leader);
  cluster_.Call(leader, Write{{{MutationKind::kPut, "other", "v"}}},
                kMillisecond);
  cluster_.Run(10 * kMillisecond);
  cluster_.Step(leader, kShort);
  EXPECT_LT(DiskBytes(leader), 10'000u);
  for (const int node : {leader, kDown}) cluster_.EmptyDisk(node);
  cluster_.Run(15 * kSecond);
  EXPECT_EQ(cluster_.Get(kDown, "k"), "later");
}

using FreeingCheckpointsTest = FreeingSpaceTest;

TEST_P(FreeingCheckpointsTest, OneThatAPeerRequestsFreesTheLogOfAShortNode) {
  Ask(1, kShort);
  EXPECT_EQ(Snapshots(1), 0u);
  Ask(0, kSnapshot);
  EXPECT_LT(DiskBytes(1), 10'000u);
  EXPECT_GT(DiskBytes(2), 200'000u);
}

TEST_P(FreeingCheckpointsTest, AFullDiskFreesWhatAnEarlierOneHasKept) {
  Ask(0, kSnapshot);
  for (const int node : {1, 2}) {
    Put("kept");
    // The second one has to find in its records what it may free.
    if (node == 2) {
      cluster_.Crash(node);
      cluster_.Restart(node);
      cluster_.Run(15 * kSecond);
    }
    ASSERT_GT(DiskBytes(node), 200'000u);
    cluster_.FillDisk(node);
    cluster_.Call(0, Write{{{MutationKind::kPut, "other", "v"}}}, kMillisecond);
    cluster_.Run(10 * kMillisecond);
    for (int second = 0; second < 2; ++second) Ask(node, kShort);
    EXPECT_LT(DiskBytes(node), 10'000u) << node;
    cluster_.Crash(node);
    cluster_.EmptyDisk(node);
    cluster_.Restart(node);
    cluster_.Run(15 * kSecond);
    EXPECT_EQ(cluster_.Get(node, "k"), "kept");
  }
  cluster_.Restart(kDown);
  cluster_.Run(15 * kSecond);
  EXPECT_EQ(cluster_.Get(kDown, "k"), "kept");
}

class UnequalCheckpointsTest : public FreeingSpaceTest {
 protected:
  void SetUp() override {
    for (int node = 0; node < kDown; ++node) {
      Put(std::to_string(node));
      TakeLocalSnapshot(node);
      Ask(node, kShort);
      ASSERT_GT(DiskBytes(node), 200'000u) << "one may still become stable";
    }
    Put("kept");
  }
  // All at once, since the first would request a common checkpoint.
  void GetStuck() {
    for (int node = 0; node < kDown; ++node) cluster_.Step(node, kStuck);
    for (int node = 0; node < kDown; ++node) {
      ASSERT_LT(DiskBytes(node), 10'000u) << node;
      cluster_.Step(node, kShort);
    }
  }
  void FillDisks() {
    for (int node = 0; node < kDown; ++node) {
      cluster_.FillDisk(node);
      cluster_.Call(node, Write{{{MutationKind::kPut, "other", "v"}}},
                    10 * kMillisecond);
    }
  }

  // Without node 0 nothing commits, so only a checkpoint that exists already can help.
  void ExpectCommonCheckpoint() {
    cluster_.Crash(0);
    cluster_.Restart(kDown);
    cluster_.Run(10 * kSecond);
    EXPECT_EQ(cluster_.Get(kDown, "k"), "kept");
  }
};

TEST_P(UnequalCheckpointsTest, AnIdleClusterTakesACommonOneAtOnce) {
  GetStuck();
  cluster_.Run(kSecond);
  ExpectCommonCheckpoint();
}

TEST_P(UnequalCheckpointsTest, ACommonOneFollowsIfAWriteWaitedForTheRoom) {
  FillDisks();
  GetStuck();
  for (int node = 0; node < kDown; ++node) cluster_.EmptyDisk(node);
  cluster_.Run(60 * kSecond);
  ExpectCommonCheckpoint();
}

TEST_P(UnequalCheckpointsTest,
       ARequestIsRepeatedEverMoreRarelyUntilItSucceeds) {
  bool drops_attestations = true;
  cluster_.DropWhere([&](const testing::InFlight& sent) {
    return drops_attestations && sent.message.kind == MessageKind::kVouch;
  });
  const uint64_t before = Snapshots(0);
  cluster_.Step(0, kStuck);
  cluster_.Step(0, kShort);
  cluster_.Run(600 * kSecond);
  EXPECT_GT(Snapshots(0), before + 1);
  EXPECT_LE(Snapshots(0), before + 7);
  drops_attestations = false;
  cluster_.Run(700 * kSecond);
  const uint64_t after = Snapshots(0);
  cluster_.Run(2400 * kSecond);
  EXPECT_EQ(Snapshots(0), after);
  ExpectCommonCheckpoint();
}

TEST_P(UnequalCheckpointsTest, AfterRestartsAMemberGetsOneWhileWritesGoOn) {
  GetStuck();
  for (int node = 0; node < kDown; ++node) {
    cluster_.Crash(node);
    cluster_.Restart(node);
    cluster_.Run(15 * kSecond);
  }
  cluster_.Restart(kDown);
  const Time deadline = cluster_.now() + 60 * kSecond;
  while (cluster_.Get(kDown, "k") != "kept") {
    ASSERT_LT(cluster_.now(), deadline);
    cluster_.Call(0, Write{{{MutationKind::kPut, "other", "v"}}});
  }
}

TEST_P(FreeingCheckpointsTest, WithoutRoomAnOlderOneIsFreedAlthoughItWasSent) {
  for (int node = 0; node < kDown; ++node) Ask(node, kSheddingSnapshot);
  cluster_.Restart(kDown);
  cluster_.Run(5 * kSecond);
  ASSERT_EQ(cluster_.Get(kDown, "k"), "small");
  cluster_.Crash(kDown);
  for (int i = 0; i < 5; ++i) Put(std::string(50'000, 'v'));
  Put("later");
  for (int node = 0; node < kDown; ++node) {
    Ask(node, kSheddingSnapshot);
    Ask(node, kStuck);
    EXPECT_LT(DiskBytes(node), 10'000u) << node;
  }
}

TEST_P(FreeingCheckpointsTest, AnUnstableOneFreesNothingThatAQuorumLacks) {
  cluster_.DropWhere([](const testing::InFlight& sent) {
    return sent.to == 2 && sent.message.kind == MessageKind::kAccept;
  });
  Put("not committed at node 2");
  TakeLocalSnapshot(0);
  Ask(0, kStuck);
  EXPECT_GT(DiskBytes(0), 200'000u);
}

TEST_P(FreeingSpaceTest, AFullFollowerPinsNothingAtNodesThatAreShort) {
  cluster_.Restart(kDown);
  cluster_.Run(15 * kSecond);
  cluster_.FillDisk(kDown);
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 5; ++i) Put(std::string(100'000, 'v'));
    Put("small");
    for (int node = 0; node < kDown; ++node) {
      Ask(node, kSheddingSnapshot);
      // In mode ordered, the first checkpoint shows that the follower lags.
      EXPECT_TRUE(round == 0 || DiskBytes(node) < 10'000)
          << round << " " << node;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Modes, FreeingSpaceTest,
                         ::testing::Values(Mode::kRaft, Mode::kOrdered));
INSTANTIATE_TEST_SUITE_P(Raft, FreeingRaftLogTest,
                         ::testing::Values(Mode::kRaft));
INSTANTIATE_TEST_SUITE_P(Ordered, UnequalCheckpointsTest,
                         ::testing::Values(Mode::kOrdered));
INSTANTIATE_TEST_SUITE_P(Ordered, FreeingCheckpointsTest,
                         ::testing::Values(Mode::kOrdered));

}  // namespace
}  // namespace distdb
