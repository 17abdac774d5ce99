#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/raft/engine.h"
#include "core/store/value_factory.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::raft {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::UseRaft;

bool IsOfTransfer(const Message& message) {
  return message.kind == MessageKind::kSnapshot ||
         message.kind == MessageKind::kPart;
}

// Three nodes that keep next to nothing for one that is away: node 2. Another
// one, which is not the leader, is up.
class RaftTransferTest : public ::testing::Test {
 protected:
  RaftTransferTest()
      : cluster_(3, [](Config& config) {
          UseRaft(config);
          config.snapshot_log_bytes = 2'000;
          config.snapshot_chunk_bytes = 300;
          config.retained_memory_bytes_max = 1'000;
          config.retained_bytes_max = 10'000;
        }) {
    cluster_.DropWhere([this](const InFlight& sent) {
      if (IsOfTransfer(sent.message)) sent_.push_back(sent);
      return false;
    });
    Write(10, "first");
    cluster_.Crash(2);
  }

  const Engine& EngineOf(int node) {
    return static_cast<const Engine&>(cluster_.replica(node).replicator());
  }

  void Write(int keys, const std::string& value) {
    for (int key = 0; key < keys; ++key) {
      cluster_.Put(0, absl::StrCat("key", key), value);
      cluster_.Run(kSecond);
    }
  }

  void ExpectAllAlike() {
    for (int node = 1; node < 3; ++node) {
      EXPECT_EQ(cluster_.replica(node).store().entries(),
                cluster_.replica(0).store().entries());
      EXPECT_EQ(EngineOf(node).applied(), EngineOf(0).applied());
    }
  }

  Cluster cluster_;
  std::vector<InFlight> sent_;
};

TEST_F(RaftTransferTest, ANodeFarBehindGetsASnapshotAndWhatFollows) {
  Write(100, "second");
  EXPECT_GT(EngineOf(0).log().base(), 20u);
  cluster_.Restart(2);
  cluster_.Run();
  EXPECT_GT(sent_.size(), 2u);
  ExpectAllAlike();
  Write(3, "third");
  ExpectAllAlike();
}

TEST_F(RaftTransferTest, WritesGoOnHoweverLongANodeIsAway) {
  for (int i = 0; i < 30; ++i) Write(10, std::string(100, 'v'));
  for (const Reply& reply : cluster_.replies(0)) {
    EXPECT_TRUE(reply.status.ok()) << reply.status;
  }
  EXPECT_LT(EngineOf(0).log().bytes(), 10'000u);
}

TEST_F(RaftTransferTest, WhatWasInstalledIsThereAfterARestart) {
  Write(100, "second");
  cluster_.Restart(2);
  cluster_.Run();
  cluster_.Crash(2);
  cluster_.Restart(2);
  EXPECT_EQ(cluster_.Get(2, "key99"), "second");
  cluster_.Run();
  ExpectAllAlike();
}

// The store is larger than all that is kept of the log. So the next snapshot is far away,
// and nothing could be forgotten if this one were sent in vain.
TEST_F(RaftTransferTest, ASnapshotArrivesWhileWritesGoOn) {
  Write(100, std::string(300, 'v'));
  while (EngineOf(0).log().bytes() < 10'000) Write(1, std::string(300, 'v'));
  cluster_.Restart(2);
  for (int i = 0; i < 4'000; ++i) {
    if (i % 40 == 0) cluster_.Put(0, "key0", std::to_string(i));
    if (!cluster_.DeliverOne()) cluster_.Tick(0);
    for (int node = 0; node < 3; ++node) cluster_.Sync(node);
  }
  EXPECT_GT(EngineOf(2).applied() + 5, EngineOf(0).applied());
}

TEST_F(RaftTransferTest, AtWhateverPartANodeCrashesItBeginsAnew) {
  Write(60, "second");
  cluster_.Restart(2);
  for (size_t parts = 1; parts < 40; ++parts) {
    // Up to a part, and then some of what was on its way to the disk is there.
    const size_t before = sent_.size();
    for (int step = 0; step < 10'000 && sent_.size() < before + parts; ++step) {
      if (!cluster_.DeliverOne()) cluster_.Run(10 * kMillisecond);
      if (EngineOf(2).applied() == EngineOf(0).applied()) break;
    }
    cluster_.Crash(2, parts % 4);
    cluster_.Restart(2);
  }
  cluster_.Run();
  ExpectAllAlike();
}

TEST_F(RaftTransferTest, ASlowLinkDoesNotRestartTheTransfer) {
  for (int key = 0; key < 30; ++key) {
    cluster_.Put(0, absl::StrCat("key", key),
                 absl::StrCat(key, std::string(kStoredBytesMin, 'v')));
    cluster_.Run(kSecond);
  }
  std::vector<InFlight> delayed;
  int headers = 0;
  cluster_.DropWhere([&](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    headers += kind == MessageKind::kSnapshot;
    if (kind != MessageKind::kPart && kind != MessageKind::kValues)
      return false;
    delayed.push_back(sent);
    return true;
  });
  cluster_.Restart(2);
  for (int round = 0; round < 100; ++round) {
    cluster_.Run(4 * cluster_.config(2).resend_interval);
    for (const InFlight& sent : std::exchange(delayed, {}))
      cluster_.network().push_back(sent);
  }
  ExpectAllAlike();
  EXPECT_EQ(headers, 1);
}

TEST_F(RaftTransferTest, AnotherLeaderGoesOn) {
  Write(100, "second");
  cluster_.Restart(2);
  while (sent_.size() < 3 && cluster_.DeliverOne()) {
  }
  const int leader = EngineOf(0).role() == Role::kLeader ? 0 : 1;
  cluster_.Crash(leader);
  cluster_.Run();
  cluster_.Restart(leader);
  cluster_.Run();
  ExpectAllAlike();
}

// It is sent again in time, and no other before it has come.
TEST_F(RaftTransferTest, ALostFirstPartMakesNoStorm) {
  Write(100, "second");
  bool is_lossy = true;
  cluster_.DropWhere([&](const InFlight& sent) {
    if (!is_lossy || !IsOfTransfer(sent.message)) return false;
    sent_.push_back(sent);
    // (A storm would have no end.)
    return sent.message.kind == MessageKind::kSnapshot || sent_.size() > 1'000;
  });
  cluster_.Restart(2);
  cluster_.Run(kSecond);
  EXPECT_GT(sent_.size(), 2u);
  EXPECT_LT(sent_.size(), 20u);
  is_lossy = false;
  cluster_.Run();
  ExpectAllAlike();
}

TEST_F(RaftTransferTest, PartsThatOvertakeEachOtherCostNoTime) {
  Write(100, "second");
  // All parts that fly at one time arrive in the reverse order.
  std::vector<InFlight> held;
  cluster_.DropWhere([&](const InFlight& sent) {
    if (IsOfTransfer(sent.message)) held.push_back(sent);
    return IsOfTransfer(sent.message);
  });
  cluster_.Restart(2);
  while (held.empty()) cluster_.Run(10 * kMillisecond);
  const Time begin = cluster_.now();
  while (!held.empty()) {
    const std::vector<InFlight> flying = std::exchange(held, {});
    for (auto sent = flying.rbegin(); sent != flying.rend(); ++sent) {
      cluster_.Inject(0, 2, sent->message);
    }
    cluster_.Settle();
  }
  EXPECT_GT(EngineOf(2).log().base(), 20u);
  EXPECT_EQ(cluster_.now(), begin);
}

// Of five nodes that keep next to nothing, 3 and 4 are away.
class TransferToSeveralTest : public ::testing::Test {
 protected:
  TransferToSeveralTest()
      : cluster_(5, [](Config& config) {
          UseRaft(config);
          config.snapshot_log_bytes = 2'000;
          config.snapshot_chunk_bytes = 300;
          config.retained_memory_bytes_max = 1'000;
        }) {
    Write(10);
    cluster_.Crash(3);
    cluster_.Crash(4);
    Write(100);
  }

  void Write(int keys) {
    for (int key = 0; key < keys; ++key) {
      cluster_.Put(0, absl::StrCat("key", key), "value");
      cluster_.Run(kSecond);
    }
  }

  void ExpectWhole(int node) {
    EXPECT_EQ(cluster_.replica(node).store().entries(),
              cluster_.replica(0).store().entries());
  }

  Cluster cluster_;
};

// Its own snapshot was on its way as it began to hear nothing.
TEST_F(TransferToSeveralTest, ANodeThatHearsNothingHoldsNobodyUp) {
  bool is_deaf = false;
  cluster_.DropWhere([&](const InFlight& sent) {
    const bool drops = is_deaf && sent.to == 4;
    if (sent.to == 4 && sent.message.kind == MessageKind::kSnapshot) {
      is_deaf = true;
    }
    return drops;
  });
  cluster_.Restart(4);
  while (!is_deaf) cluster_.Run(10 * kMillisecond);
  cluster_.Restart(3);
  cluster_.Run(30 * kSecond);
  ExpectWhole(3);
}

// It has a new one, which is too small: there is nothing on it that could go.
TEST_F(TransferToSeveralTest, ANodeWhoseDiskIsFullHoldsNobodyUp) {
  size_t parts = 0;
  cluster_.DropWhere([&](const InFlight& sent) {
    if (sent.to == 4 && sent.message.kind == MessageKind::kPart) {
      if (parts == 0) cluster_.FillDisk(4);
      ++parts;
    }
    return false;
  });
  cluster_.LoseDisk(4);
  cluster_.Restart(4);
  while (parts == 0) cluster_.Run(10 * kMillisecond);
  cluster_.Restart(3);
  cluster_.Run(60 * kSecond);
  ExpectWhole(3);
  EXPECT_LT(parts, 1'000u) << "nor is it sent all of it again and again";
  cluster_.EmptyDisk(4);
  cluster_.Run(60 * kSecond);
  ExpectWhole(4);
}

// The room that is left is for an own one, which lets the log be cut.
TEST_F(RaftTransferTest, AFullDiskIsFreedBeforeItTakesASnapshot) {
  Write(100, "second");
  cluster_.FillDisk(2);
  cluster_.Restart(2);
  cluster_.Run(kSecond);
  ASSERT_TRUE(cluster_.replica(2).IsMakingRoom());
  bool takes = false;
  cluster_.DropWhere([&takes](const InFlight& sent) {
    takes = takes || sent.message.kind == MessageKind::kTaken;
    return false;
  });
  cluster_.Run(30 * kSecond);
  EXPECT_FALSE(takes);
  cluster_.EmptyDisk(2);
  cluster_.Run(60 * kSecond);
  EXPECT_FALSE(cluster_.replica(2).IsMakingRoom());
  ExpectAllAlike();
}

TEST_F(RaftTransferTest, AnOlderSnapshotChangesNothing) {
  Write(100, "second");
  cluster_.Restart(2);
  cluster_.Run();
  Write(5, "third");
  const std::vector<InFlight> late = sent_;
  ASSERT_FALSE(late.empty());
  for (const InFlight& sent : late) {
    cluster_.Inject(sent.from, sent.to, sent.message);
  }
  cluster_.Settle();
  ExpectAllAlike();
  EXPECT_EQ(cluster_.Get(2, "key4"), "third");
}

TEST_F(RaftTransferTest, APartThatIsNoneIsRefused) {
  Write(100, "second");
  cluster_.DropWhere([this](const InFlight& sent) {
    if (sent.message.kind == MessageKind::kPart && sent_.empty()) {
      sent_.push_back(sent);
      return true;
    }
    return false;
  });
  cluster_.Restart(2);
  while (sent_.empty() && cluster_.DeliverOne()) {
  }
  ASSERT_FALSE(sent_.empty());
  InFlight wrong = sent_[0];
  wrong.message.payload = Payload("no entries");
  cluster_.Inject(wrong.from, wrong.to, wrong.message);
  cluster_.Run();
  ASSERT_FALSE(cluster_.faults(2).empty());
  EXPECT_EQ(cluster_.faults(2)[0].kind, FaultKind::kMalformedPayload);
  ExpectAllAlike();
}

}  // namespace
}  // namespace distdb::raft
