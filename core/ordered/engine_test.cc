#include "core/ordered/engine.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/payload.h"
#include "core/ordered/component_test_util.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/test_util.h"
#include "core/protocol/message.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::UseOrdered;

Cluster MakeCluster(int nodes) { return Cluster(nodes, UseOrdered); }

void ExpectAll(Cluster& cluster, const std::string& key,
               const std::string& value) {
  for (int node = 0; node < cluster.nodes(); ++node) {
    if (!cluster.alive(node)) continue;
    EXPECT_EQ(cluster.Get(node, key), value) << node;
  }
}

TEST(OrderedTest, AWriteAtAnyNodeReachesAll) {
  for (const int nodes : {1, 2, 3, 4, 5, 7}) {
    Cluster cluster = MakeCluster(nodes);
    cluster.Run(kSecond);
    for (int node = 0; node < nodes; ++node) {
      cluster.Put(node, absl::StrCat("k", node), "v");
    }
    cluster.Run(kSecond);
    for (int node = 0; node < nodes; ++node) {
      ExpectAll(cluster, absl::StrCat("k", node), "v");
      EXPECT_EQ(EngineAt(cluster, node).view(), 1u) << nodes;
    }
  }
}

TEST(OrderedTest, TheNextLeaderGoesOnWithAllThatWasDecided) {
  Cluster cluster = MakeCluster(4);
  cluster.Run(kSecond);
  cluster.Put(0, "before", "a");
  cluster.Run(kSecond);
  cluster.Crash(1);  // It leads the first view.
  cluster.Put(0, "after", "b");
  cluster.Run(5 * kSecond);
  ExpectAll(cluster, "before", "a");
  ExpectAll(cluster, "after", "b");
  EXPECT_EQ(EngineAt(cluster, 0).view(), 2u);
}

TEST(OrderedTest, ALeaderThatStartsAgainDoesNotCallItselfLeader) {
  Cluster cluster = MakeCluster(4);
  cluster.Run(kSecond);
  const auto leader = [&] {
    return cluster.replica(1).replicator().Leads()->leader;
  };
  ASSERT_EQ(leader(), NodeId(1));
  for (int node = 0; node < 4; ++node) cluster.Crash(node);
  cluster.Restart(1);
  cluster.Run(kSecond);
  EXPECT_FALSE(leader().has_value());
  for (const int node : {0, 2, 3}) cluster.Restart(node);
  cluster.Run(5 * kSecond);
  EXPECT_EQ(leader(), NodeId(2));
}

TEST(OrderedTest, WhoWasAwayGetsWhatItLacks) {
  Cluster cluster = MakeCluster(4);
  cluster.Run(kSecond);
  cluster.Crash(3);
  for (int i = 0; i < 20; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  cluster.Restart(3);
  cluster.Run(20 * kSecond);
  for (int i = 0; i < 20; ++i) ExpectAll(cluster, absl::StrCat("k", i), "v");
}

// Its nodes keep next to nothing.
Cluster MakeForgetfulCluster(int nodes) {
  return Cluster(nodes, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 0;
    config.snapshot_log_bytes = 1000;
  });
}

TEST(OrderedTest, WhoLacksWhatIsGoneGetsTheState) {
  Cluster cluster = MakeForgetfulCluster(4);
  cluster.Run(kSecond);
  cluster.Crash(3);
  for (int i = 0; i < 40; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  int pieces = 0;
  cluster.EditSent([&](auto& sent) {
    if (sent.message.kind == MessageKind::kPiece) ++pieces;
  });
  cluster.Restart(3);
  cluster.Run(20 * kSecond);
  EXPECT_GT(pieces, 0);
  for (int i = 0; i < 40; ++i) ExpectAll(cluster, absl::StrCat("k", i), "v");
  cluster.Put(3, "after", "w");
  cluster.Run(5 * kSecond);
  ExpectAll(cluster, "after", "w");
}

TEST(OrderedTest, AFalsePieceIsAskedForElsewhere) {
  Cluster cluster = MakeForgetfulCluster(4);
  cluster.Run(kSecond);
  cluster.Crash(3);
  for (int i = 0; i < 40; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  int false_ones = 0;
  cluster.EditSent([&](auto& sent) {
    if (sent.from != 0 || sent.message.kind != MessageKind::kPiece) return;
    std::string run(sent.message.payload.bytes());
    const size_t value = run.rfind('v');
    if (value == std::string::npos) return;
    run[value] = 'w';
    sent.message.payload = Payload(std::move(run));
    ++false_ones;
  });
  cluster.Restart(3);
  cluster.Run(30 * kSecond);
  EXPECT_GT(false_ones, 0);
  for (int i = 0; i < 40; ++i) ExpectAll(cluster, absl::StrCat("k", i), "v");
}

TEST(OrderedTest, WhoHasLostItsDiskIsLetInAgain) {
  for (const int lost : {1, 3}) {  // Node 1 leads.
    Cluster cluster = MakeCluster(4);
    cluster.Run(kSecond);
    for (int i = 0; i < 10; ++i) cluster.Put(i % 4, absl::StrCat("k", i), "v");
    cluster.Run(kSecond);
    cluster.Crash(lost);
    cluster.LoseDisk(lost);
    cluster.Restart(lost);
    cluster.Run(30 * kSecond);
    for (int i = 0; i < 10; ++i) ExpectAll(cluster, absl::StrCat("k", i), "v");
    EXPECT_TRUE(cluster.replica(lost).replicator().Counts(NodeId(lost)));
    // It counts: now another one may fail.
    cluster.Crash(0);
    cluster.Put(lost, "after", "w");
    cluster.Run(10 * kSecond);
    ExpectAll(cluster, "after", "w");
  }
}

TEST(OrderedTest, WhoHoldsSomethingElseThanTheOthersGetsTheirState) {
  Cluster cluster = MakeForgetfulCluster(4);
  cluster.Run(kSecond);
  // All others tell node 3 of the same state, which is not its own.
  Index first = 0;
  int asks = 0;
  cluster.EditSent([&](auto& sent) {
    if (sent.from == 3 && sent.message.kind == MessageKind::kKnow) ++asks;
    if (sent.to != 3 || sent.message.kind != MessageKind::kVouch) return;
    const auto vouch = ReadNumbers<Vouch>(sent.message.digest);
    if (first == 0) first = vouch.index;
    std::string state(sent.message.payload.bytes());
    if (vouch.index != first || state.empty()) return;
    state[20] ^= 1;
    sent.message.payload = Payload(std::move(state));
  });
  for (int i = 0; i < 60; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  cluster.Run(60 * kSecond);
  EXPECT_GT(asks, 0) << "It was let in again.";
  for (int i = 0; i < 60; ++i) ExpectAll(cluster, absl::StrCat("k", i), "v");
  EXPECT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
}

TEST(OrderedTest, ANewClusterWaitsForNoLiar) {
  Cluster cluster = MakeCluster(4);
  // One says that it knows all others.
  cluster.EditSent([](auto& sent) {
    if (sent.from != 2 || sent.message.kind != MessageKind::kKnow) return;
    auto know = ReadNumbers<Know>(sent.message.digest);
    if (know.answer == Know::kAsks) return;
    know = {.answer = Know::kIsKnown, .life = 7};
    sent.message = Tell(know, sent.message.instance);
  });
  cluster.Run(kSecond);
  cluster.Put(0, "name", "alice");
  cluster.Run(kSecond);
  ExpectAll(cluster, "name", "alice");
}

TEST(OrderedTest, AWriteThatTheLeaderDoesNotHearGoesByWayOfOthers) {
  Cluster cluster = MakeCluster(4);
  cluster.Run(kSecond);
  cluster.DropWhere(
      [](const auto& sent) { return sent.from == 0 && sent.to == 1; });
  cluster.Put(0, "name", "alice");
  cluster.Run(5 * kSecond);
  ExpectAll(cluster, "name", "alice");
}

TEST(OrderedTest, WhoIsLiedToByItsLeaderGetsWhatTheOthersHaveDecided) {
  Cluster cluster = MakeCluster(4);
  cluster.Run(kSecond);
  // Node 3 hears of other entries than the leader has signed.
  cluster.EditSent([](auto& sent) {
    if (sent.from != 1 || sent.to != 3 ||
        sent.message.kind != MessageKind::kOrder) {
      return;
    }
    std::string payload(sent.message.payload.bytes());
    payload.back() ^= 1;
    sent.message.payload = Payload(std::move(payload));
  });
  cluster.Put(0, "name", "alice");
  cluster.Run(20 * kSecond);
  ExpectAll(cluster, "name", "alice");
}

TEST(OrderedTest, WhoAsksForMoreThanThereIsGetsNothing) {
  Cluster cluster = MakeCluster(4);
  cluster.Put(0, "name", "alice");
  cluster.Run(kSecond);
  const Place place = EngineAt(cluster, 0).chain().PlaceAt(1);
  std::string digest;
  AppendDigest(digest, place.digest);
  for (const Index after : {Index{1}, Index{2}, ~Index{0}}) {
    cluster.Inject(3, 0,
                   Tell(Ask{.view = 1, .number = 1, .after = after, .index = 1},
                        cluster.Id(3, 0), Payload(digest)));
  }
  cluster.Put(0, "name", "bob");
  cluster.Run(kSecond);
  ExpectAll(cluster, "name", "bob");
}

TEST(OrderedTest, AllMayStartAgain) {
  Cluster cluster = MakeCluster(4);
  cluster.Run(kSecond);
  cluster.Put(2, "name", "alice");
  cluster.Run(kSecond);
  for (int node = 0; node < 4; ++node) cluster.Crash(node);
  for (int node = 0; node < 4; ++node) cluster.Restart(node);
  cluster.Run(20 * kSecond);
  ExpectAll(cluster, "name", "alice");
  cluster.Put(1, "name", "bob");
  cluster.Run(10 * kSecond);
  ExpectAll(cluster, "name", "bob");
}

// An admitted engine whose session is open. The test speaks for the others.
class LoneEngineTest : public ComponentTest {
 protected:
  LoneEngineTest() {
    certificates_.NoteAdmitted(/*generation=*/1, /*is_new=*/true, effects_);
    node_.wal.AppendView(/*disk=*/1, effects_);
    std::vector<Delivery> recovered;
    engine_ = *Engine::Create(node_.config, {}, effects_.persist, recovered);
    engine_->HandleTick(node_.now, effects_);
    const Entry opening{0, 1, {Epoch(1)}, proposer_.Opening()};
    engine_->HandleMessage(NodeId(1), OrderOf(opening, 1), effects_);
    for (const int peer : {1, 2})
      Hear(peer, Accept{1, 1, 1}, WriteDigest(After({}, opening).digest));
    engine_->HandlePersisted(effects_.persist.back().token, effects_);
  }

  void Hear(int from, const auto& numbers, std::string payload = {}) {
    engine_->HandleMessage(
        NodeId(from), Tell(numbers, {Epoch(1)}, Payload(payload)), effects_);
  }
  void ShowDisk(int from, const DiskCertificate& disk) {
    Hear(from, Safe{0, disk.generation},
         Signed(static_cast<int>(disk.node.value()), Purpose::kDisk, 0,
                disk.AsPlace()));
  }

  std::unique_ptr<Engine> engine_;
};

TEST_F(LoneEngineTest, ATickNeedsTheReadOfItsBarrierAndAnAdmittedDisk) {
  engine_->BeginBarrier();
  engine_->HandleTick(node_.now, effects_);
  EXPECT_FALSE(engine_->MayTick());
  const uint64_t ticket = TakeSent<Look>().at(0).ticket;
  for (const int peer : {1, 2}) Hear(peer, Looked{ticket, 1});
  EXPECT_TRUE(engine_->MayTick());
  ShowDisk(1, {NodeId(0), /*generation=*/2});
  EXPECT_FALSE(engine_->MayTick());
}

TEST_F(LoneEngineTest, NoTickIsProposedOnAFullDisk) {
  ASSERT_TRUE(engine_->MayTick());
  engine_->HandleMessage(NodeId(1), OrderOf(Opening(1), 2), effects_);
  engine_->HandlePersistFailed(effects_.persist.back().token, effects_);
  EXPECT_FALSE(engine_->MayTick());
}

TEST_F(LoneEngineTest, ASecondFounderNeitherServesNorAsksNorAnswers) {
  ShowDisk(1, {NodeId(0), 1, /*id=*/7});
  EXPECT_FALSE(engine_->Admission().ok());
  ShowDisk(2, {NodeId(2), /*generation=*/0});
  EXPECT_TRUE(TakeSent<Know>().empty());
}

TEST_F(LoneEngineTest, AStrayAnswerDoesNotRevokeTheDisk) {
  for (const int peer : {1, 2}) Hear(peer, Vouch{.index = 9});
  Hear(3, Order{.view = 1, .life = 1, .index = 2, .asked = 1});
  EXPECT_TRUE(engine_->Counts(NodeId(0)));
}

TEST_F(LoneEngineTest,
       AWipedFounderAsksOnlyForACheckpointOfALaterConfiguration) {
  std::vector<Delivery> recovered;
  engine_ = *Engine::Create(node_.config, {}, {}, recovered);
  engine_->HandleTick(node_.now, effects_);
  for (const int peer : {1, 2})
    Hear(peer, Accept{FirstViewOf(1), 9, 9}, WriteDigest(Digest{{1}}));
  effects_ = {};
  engine_->HandleTick(node_.now + kSecond, effects_);
  EXPECT_FALSE(TakeSent<Get>().empty());
  EXPECT_TRUE(TakeSent<Ask>().empty());
}

TEST(ReadRoundTest, OnlyVotersAnswer) {
  Reads reads(Quorums(4), /*numbers=*/5, NodeId(0), /*process=*/1);
  const uint64_t read = reads.Begin();
  const Look look = reads.Ask(Time(), /*own=*/0);
  for (const int peer : {1, 4, 2}) {
    reads.Hear(NodeId(peer), {look.ticket});
    reads.Find(/*applied=*/0);
    EXPECT_EQ(reads.readable() == read, peer == 2);
  }
}

TEST_F(LoneEngineTest, ASecondFounderCanStillAskForItsReadmission) {
  for (const uint64_t id : {7, 8}) ShowDisk(3, {NodeId(3), 1, id});
  effects_ = {};
  Hear(3, Know{});
  EXPECT_EQ(TakeSent<Know>().size(), 1u);
  engine_->HandleMessage(
      NodeId(3),
      Tell(sequence::Propose{1, 1}, Opening(1).instance, Opening(1).payload),
      effects_);
  EXPECT_EQ(TakeSent<sequence::Propose>().size(), 1u);
}

}  // namespace
}  // namespace distdb::ordered
