#include "core/transfer/rollbacks.h"

#include <string>
#include <vector>

#include "core/replica/health.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

// Node 0 keeps its disk.
class RollbacksTest : public ::testing::Test {
 protected:
  static constexpr int kOldKeys = 10;

  explicit RollbacksTest(Mode mode = Mode::kBracha)
      : cluster_(4, [mode](Config& config) {
          config.mode = mode;
          config.window = 4;
          config.bracha.early = bracha::Early::kWhereMostDo;
          config.bracha.scrub_interval = kSecond;
          config.bracha.forget_interval = kSecond;
        }) {
    Write(1, "old", kOldKeys);
  }

  void Write(int node, const std::string& prefix, int keys) {
    for (int i = 0; i < keys; ++i) {
      cluster_.Put(node, prefix + std::to_string(i), "v");
      cluster_.Run(kSecond);
    }
  }
  void Wipe(std::initializer_list<int> nodes) {
    for (const int node : nodes) {
      cluster_.Crash(node);
      cluster_.LoseDisk(node);
    }
    cluster_.ForgetVotes();
    for (const int node : nodes) cluster_.Restart(node);
    cluster_.Run();
  }
  // Node 0 misses so many writes that it needs a state transfer.
  void Overtake() {
    cluster_.DropWhere(
        [](const testing::InFlight& sent) { return sent.to == 0; });
    Write(1, "new", 2 * kOldKeys);
    ResumeWithoutPayloads();
  }
  static bool IsScrub(const testing::InFlight& sent) {
    return sent.from == 0 && sent.message.kind == MessageKind::kCompare &&
           TopicOf(sent.message.instance.seq) == Topic::kScrub;
  }
  static bool IsPayload(const testing::InFlight& sent) {
    return sent.to == 0 && (sent.message.kind == MessageKind::kSend ||
                            sent.message.kind == MessageKind::kPayload);
  }
  // The state transfer comes before the scrub can notice anything.
  void ResumeWithoutPayloads() {
    cluster_.DropWhere([](const testing::InFlight& sent) {
      return IsPayload(sent) || IsScrub(sent);
    });
    if (!cluster_.alive(0)) cluster_.Restart(0);
    Write(1, "last", 1);
    cluster_.Run();
    EXPECT_EQ(cluster_.Get(0, "last0"), "v");
    cluster_.DropWhere(IsPayload);
    cluster_.Run();
  }
  void DeleteSomeKeys(int node = 1) {
    for (const char* key : {"x", "y", "z"})
      cluster_.Call(
          node, distdb::Write{{{.kind = MutationKind::kDelete, .key = key}}});
    cluster_.Run();
  }
  void RestartPeersFromSnapshots() {
    for (const int node : {1, 2, 3}) {
      cluster_.Step(node, LoadFailed{Token(0)});
      cluster_.Run(kSecond);
      cluster_.Crash(node);
      cluster_.Restart(node);
    }
    cluster_.Run();
  }
  // The peers are still behind in the stream of the old keys, so they answer no scrub.
  void DeleteElsewhereAndOvertake() {
    DeleteSomeKeys(/*node=*/2);
    cluster_.Crash(0);
    Write(1, "newer", 2 * kOldKeys);
    ResumeWithoutPayloads();
  }
  void ExpectOldKeys() {
    for (int i = 0; i < kOldKeys; ++i)
      EXPECT_EQ(cluster_.Get(0, "old" + std::to_string(i)), "v") << i;
  }
  const Replica& survivor() { return cluster_.replica(0); }

  testing::Cluster cluster_;
};

TEST_F(RollbacksTest, TheScrubKeepsWhatPeersLostWhileTheNodeWasDown) {
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  Write(1, "new", 2 * kOldKeys);
  cluster_.Restart(0);
  cluster_.Run();
  ExpectOldKeys();
  EXPECT_EQ(survivor().scrub().lost_by_peers(), uint64_t{kOldKeys});
}

TEST_F(RollbacksTest, AStateTransferKeepsWhatPeersLost) {
  Wipe({1, 2, 3});
  EXPECT_TRUE(survivor().rollbacks().AreIrreparable());
  Overtake();
  ExpectOldKeys();
}

TEST_F(RollbacksTest, ARestartedSurvivorNoticesTheLossFromItsLog) {
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  cluster_.Restart(0);
  cluster_.Run();
  EXPECT_TRUE(survivor().rollbacks().AreIrreparable());
  Overtake();
  ExpectOldKeys();
}

TEST_F(RollbacksTest, ASurvivorThatNeverSawTheWatermarksFallKeepsItsKeys) {
  DeleteSomeKeys();
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  Write(1, "new", 3 * kOldKeys);
  DeleteSomeKeys();
  RestartPeersFromSnapshots();
  ResumeWithoutPayloads();
  ExpectOldKeys();
  EXPECT_EQ(survivor().scrub().lost_by_peers(), uint64_t{kOldKeys});
}

TEST_F(RollbacksTest, ASurvivorKeepsWhatOldCopiesOfThePeersDisksLack) {
  DeleteSomeKeys();
  RestartPeersFromSnapshots();
  const std::vector<Record> copies[] = {cluster_.disk(1), cluster_.disk(2),
                                        cluster_.disk(3)};
  Write(1, "since", 1);
  for (const int node : {0, 1, 2, 3}) cluster_.Crash(node);
  cluster_.ForgetVotes();
  for (const int node : {1, 2, 3}) {
    cluster_.ReplaceDisk(node, copies[node - 1]);
    cluster_.Restart(node);
  }
  cluster_.Run();
  Write(1, "new", 2 * kOldKeys);
  DeleteSomeKeys();
  ResumeWithoutPayloads();
  EXPECT_EQ(cluster_.Get(0, "since0"), "v");
}

// By then the peers have collected tombstones that are newer than its keys.
TEST_F(RollbacksTest, ASurvivorRemembersTheLossThroughItsNextAbsence) {
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  Write(1, "new", 2 * kOldKeys);
  cluster_.Restart(0);
  cluster_.Run();
  DeleteSomeKeys();
  ASSERT_GT(cluster_.replica(1).horizon().collected().newest, Timestamp(0));
  cluster_.Crash(0);
  Write(1, "newer", 2 * kOldKeys);
  ResumeWithoutPayloads();
  ExpectOldKeys();
}

TEST_F(RollbacksTest, ASurvivorThatCannotCompareLetsNoTombstoneBeCollected) {
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  // Less than a window is missing, so its log does not show the loss.
  Write(1, "new", kOldKeys - 1);
  cluster_.Restart(0);
  DeleteElsewhereAndOvertake();
  ExpectOldKeys();
}

TEST_F(RollbacksTest, NorDoesOneWhoseScrubHasNotReachedTheLostKeys) {
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  Write(1, "new", kOldKeys);
  cluster_.DropWhere(IsScrub);
  cluster_.Restart(0);
  DeleteElsewhereAndOvertake();
  ExpectOldKeys();
}

TEST_F(RollbacksTest, TombstonesAreCollectedAgainAfterAnAudit) {
  RestartPeersFromSnapshots();
  DeleteSomeKeys();
  for (const int node : {0, 1, 2, 3})
    EXPECT_EQ(cluster_.replica(node).store().entries().size(), kOldKeys + 1u);
}

TEST_F(RollbacksTest, NorDoesOneThatHasOnlySeenTheWatermarksFall) {
  Wipe({1, 2, 3});
  DeleteElsewhereAndOvertake();
  ExpectOldKeys();
}

TEST_F(RollbacksTest, ASurvivorWithAnUndeliveredWriteCanBeBackedUp) {
  Write(0, "own", 1);
  cluster_.Silence(0);
  Write(0, "a stuck key", 1);
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  Write(1, "new", kOldKeys);
  cluster_.DropWhere([](const testing::InFlight& sent) {
    return sent.message.kind == MessageKind::kSend;
  });
  cluster_.Restart(0);
  EXPECT_TRUE(HasItsData(survivor()));
  cluster_.Run(120 * kSecond);
  ExpectOldKeys();
  EXPECT_TRUE(HasItsData(survivor()));
}

TEST_F(RollbacksTest, PeersThatRecoverAreTrustedAgain) {
  Wipe({2, 3});
  Wipe({1});
  EXPECT_TRUE(survivor().rollbacks().Peers().empty());
  EXPECT_FALSE(survivor().scrub().distrusts_peers());
}

class BroadcastRollbacksTest : public RollbacksTest {
 protected:
  BroadcastRollbacksTest() : RollbacksTest(Mode::kBroadcast) {}
};

TEST_F(BroadcastRollbacksTest, AStateTransferKeepsWhatPeersLost) {
  cluster_.Crash(0);
  Wipe({1, 2, 3});
  Write(1, "new", 2 * kOldKeys);
  ResumeWithoutPayloads();
  ExpectOldKeys();
}

}  // namespace
}  // namespace distdb::transfer
