// State transfers that have only just enough peers to finish.

#include <deque>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/bracha/production.h"
#include "core/replica.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

using testing::InFlight;

// A node that misses 20 writes needs a state transfer.
void RetainLittle(Config& config) {
  config.bracha = bracha::kProduction;
  config.window = 1;
  config.retained_bytes_max = 6'400;
  config.snapshot_log_bytes = 1'000;
}

void WriteBeyondRetention(testing::Cluster& cluster, int origin,
                          const std::string& key) {
  for (int i = 0; i < 20; ++i) {
    cluster.Put(origin, key, "old");
    cluster.Run(kSecond);
  }
}

// `upgrades`: the log is as release 715b95d would have written it.
void Reboot(testing::Cluster& cluster, int node, bool upgrades = false) {
  cluster.Crash(node);
  std::vector<Record> log = cluster.disk(node);
  for (Record& record : log) {
    if (upgrades && record.kind == RecordKind::kSnapshotEnd)
      record.payload = Payload();
  }
  cluster.ReplaceDisk(node, std::move(log));
  cluster.Restart(node);
}

// Node 3 is beyond the retention, and node 0 has lost the vote that let only node 2 decide a write.
void ExpectBothToCatchUp(const std::vector<int>& restarted, bool upgrades) {
  testing::Cluster cluster(4, RetainLittle);
  cluster.Run();
  cluster.Crash(3);
  WriteBeyondRetention(cluster, 2, "k");
  for (const int node : restarted) Reboot(cluster, node, upgrades);
  cluster.Run();
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to != 2 && sent.message.kind != MessageKind::kSend;
  });
  cluster.Put(2, "k", "new");
  cluster.Run(kSecond);
  ASSERT_EQ(cluster.Get(2, "k"), "new");
  ASSERT_EQ(cluster.Get(1, "k"), "old");
  cluster.Crash(0);
  cluster.LoseDisk(0);
  cluster.ForgetVotes();
  cluster.DropWhere(nullptr);
  for (const int node : {0, 3}) cluster.Restart(node);
  cluster.Run(300 * kSecond);
  for (int node = 0; node < 4; ++node)
    EXPECT_EQ(cluster.Get(node, "k"), "new")
        << node << " after " << restarted.size() << " restarts";
}

TEST(LostDiskAndLaggardTest, BothCatchUpWhicheverPeersHaveRestarted) {
  for (const bool upgrades : {false, true}) {
    for (const std::vector<int>& restarted :
         {std::vector<int>{}, {1}, {2}, {1, 2}})
      ExpectBothToCatchUp(restarted, upgrades);
  }
}

TEST(DeadPeerTest, ATransferDoesNotWaitForAWriteThatOnlyItHadDelivered) {
  for (const auto& [dead, origin, laggard] :
       {std::tuple(0, 1, 2), {1, 2, 0}, {2, 0, 1}}) {
    testing::Cluster cluster(3, RetainLittle);
    cluster.Run();
    cluster.Crash(laggard);
    WriteBeyondRetention(cluster, origin, "k");
    cluster.DropWhere([origin = origin](const InFlight& sent) {
      return sent.to == origin || sent.message.kind == MessageKind::kCompared;
    });
    cluster.Put(origin, "k", "new");
    cluster.Restart(laggard);
    cluster.Run(kSecond);
    ASSERT_GT(cluster.replica(dead).Watermark(NodeId(origin)),
              cluster.replica(origin).Watermark(NodeId(origin)));
    cluster.Crash(dead);
    cluster.DropWhere(nullptr);
    cluster.Run(300 * kSecond);
    EXPECT_EQ(cluster.Get(origin, "k"), "new");
    EXPECT_EQ(cluster.Get(laggard, "k"), "new");
  }
}

// Node 3 has skipped the writes of two keys. One of them has changed again since.
class RestartInDoubtTest : public ::testing::Test {
 protected:
  RestartInDoubtTest() {
    cluster_.Run();
    cluster_.Crash(3);
    WriteBeyondRetention(cluster_, 1, "settled");
    WriteBeyondRetention(cluster_, 2, "changed");
    cluster_.Put(0, "changed", "new");
    cluster_.Run(kSecond);
    cluster_.DropWhere([](const InFlight& sent) {
      const Message& message = sent.message;
      return sent.to == 3 && message.instance.origin == NodeId(0) &&
             message.kind != MessageKind::kHello;
    });
    cluster_.Restart(3);
    for (int i = 0; i < 10'000 && doubts().empty(); ++i)
      cluster_.Run(10 * kMillisecond);
    cluster_.DropWhere([](const InFlight& sent) { return sent.to == 3; });
  }
  const Doubts& doubts() { return cluster_.replica(3).transfer().doubts(); }

  testing::Cluster cluster_{4, RetainLittle};
};

// With all keys in doubt it could not serve the transfer of a peer whose help it needs itself.
TEST_F(RestartInDoubtTest, OnlyTheSameKeysAreInDoubt) {
  for (int restarts = 0; restarts < 3; ++restarts) {
    EXPECT_TRUE(doubts().IsAbout("changed")) << restarts;
    EXPECT_FALSE(doubts().IsAbout("settled")) << restarts;
    // The next restart finds a newer snapshot.
    cluster_.Step(3, LoadFailed{Token(0)});
    cluster_.Run(kSecond);
    Reboot(cluster_, 3);
  }
  cluster_.DropWhere(nullptr);
  cluster_.Run();
  EXPECT_TRUE(doubts().empty());
  EXPECT_EQ(cluster_.Get(3, "changed"), "new");
}

TEST_F(RestartInDoubtTest, AllKeysAreInDoubtAfterAnUpgrade) {
  Reboot(cluster_, 3, /*upgrades=*/true);
  EXPECT_TRUE(doubts().IsAbout("changed"));
  EXPECT_TRUE(doubts().IsAbout("settled"));
}

// The peers then answer no check at its old floor.
TEST_F(RestartInDoubtTest, ItCatchesUpWithPeersThatHaveMovedOnAndUpgraded) {
  cluster_.Run();
  WriteBeyondRetention(cluster_, 1, "later");
  for (const int node : {0, 1, 2}) Reboot(cluster_, node, /*upgrades=*/true);
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.to == 3 && sent.message.kind == MessageKind::kPayload;
  });
  cluster_.Run(300 * kSecond);
  EXPECT_EQ(cluster_.Get(3, "changed"), "new");
  EXPECT_EQ(cluster_.Get(3, "later"), "old");
}

TEST(RestartedPeerTest, ItAnswersForTheSameFloorsAsBefore) {
  testing::Cluster cluster(4, RetainLittle);
  for (const char* key : {"a", "b", "c"})
    cluster.Call(1, Write{{{.kind = MutationKind::kDelete, .key = key}}});
  cluster.Run(60 * kSecond);
  WriteBeyondRetention(cluster, 1, "k");
  const Collected before = cluster.replica(0).horizon().collected();
  ASSERT_GT(before.newest, Timestamp(0));
  ASSERT_EQ(before.floor[1], Seq(3));
  Reboot(cluster, 0);
  cluster.Run();
  EXPECT_EQ(cluster.replica(0).horizon().collected().floor, before.floor);
  EXPECT_EQ(cluster.replica(0).horizon().collected().newest, before.newest);

  Reboot(cluster, 0, /*upgrades=*/true);
  EXPECT_EQ(cluster.replica(0).horizon().collected().floor[1], Seq(23));
}

// Node 3's disk is full from so many steps after the request until a state transfer has brought it
// its own writes. Returns the reply to the first.
Reply WriteAtAFullDisk(const std::vector<MutationKind>& kinds, int steps) {
  testing::Cluster cluster(
      4, [](Config& config) { config.request_timeout = 60 * kSecond; });
  cluster.Put(0, "key", "v");
  cluster.Run();
  RequestId request(1'000);
  for (const MutationKind kind : kinds) {
    cluster.Step(3, Request{ClientId(1), ++request,
                            Write{{{.kind = kind, .key = "key"}}}});
    cluster.Tick(3);
  }
  for (int step = 0; step < steps; ++step) {
    for (int node = 0; node < 4; ++node) cluster.Sync(node);
    cluster.DeliverOne();
  }
  cluster.FillDisk(3);
  cluster.Run(10 * kSecond);
  cluster.EmptyDisk(3);
  cluster.Run();
  EXPECT_EQ(cluster.replies(3).size(), kinds.size());
  return cluster.replies(3).at(0);
}

TEST(FullDiskTest, ADeleteNeverReportsThatItsLiveKeyWasMissing) {
  for (const size_t deletes : {1, 2, 3}) {
    for (int steps = 0; steps < 40; ++steps) {
      const Reply reply =
          WriteAtAFullDisk(std::vector(deletes, MutationKind::kDelete), steps);
      EXPECT_TRUE(reply.existed == 1 || !reply.status.ok())
          << deletes << " deletes, " << steps << " steps";
    }
  }
}

TEST(FullDiskTest, APutThatIsDeliveredAsATransferEndsIsAcknowledged) {
  for (int steps = 0; steps < 40; ++steps)
    EXPECT_TRUE(WriteAtAFullDisk({MutationKind::kPut}, steps).status.ok())
        << steps;
}

// As with a slow disk, it always lags a little. Two origins write only now and then.
TEST(SlowNodeTest, TheFirstWriteOfAnIdleOriginStartsNoStateTransfer) {
  constexpr Duration kDelay = 300 * kMillisecond;
  testing::Cluster cluster(4);
  cluster.Run();
  std::deque<std::pair<Time, InFlight>> delayed;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.to != 3 || sent.message.kind == MessageKind::kWatermark)
      return false;
    delayed.emplace_back(cluster.now() + kDelay, sent);
    return true;
  });
  for (int step = 1; step <= 2'000; ++step) {
    if (step % 5 == 0) cluster.Put(0, "steady", "v");
    if (step % 173 == 0) cluster.Put(1, "rare", "v");
    if (step % 191 == 0) cluster.Put(2, "rare", "v");
    cluster.Run(10 * kMillisecond);
    while (!delayed.empty() && delayed.front().first <= cluster.now()) {
      const InFlight sent = delayed.front().second;
      delayed.pop_front();
      cluster.Inject(sent.from, sent.to, sent.message);
    }
    ASSERT_FALSE(cluster.replica(3).transfer().progress().has_value()) << step;
  }
}

}  // namespace
}  // namespace distdb::transfer
