#include "core/broadcast/broadcast.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "core/snapshot/snapshot.h"
#include "core/testing/cluster.h"
#include "core/transfer/transfer.h"
#include "gtest/gtest.h"

namespace distdb::broadcast {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::PutPayload;

void InBroadcastMode(Config& config) { config.mode = Mode::kBroadcast; }

TEST(BroadcastTest, AppliesEverywhereInOneMessageDelay) {
  Cluster cluster(4, InBroadcastMode);
  cluster.Settle();
  int sent = 0;
  cluster.DropWhere([&sent](const InFlight& message) {
    ++sent;
    EXPECT_EQ(message.message.kind, MessageKind::kSend);
    return false;
  });
  cluster.Put(0, "name", "alice");
  cluster.Settle();
  EXPECT_EQ(sent, 3);
  for (int node = 0; node < 4; ++node) {
    EXPECT_EQ(cluster.Get(node, "name"), "alice");
  }
}

TEST(BroadcastTest, ALiarMakesReplicasDiverge) {
  Cluster cluster(4, InBroadcastMode);
  cluster.Settle();
  for (int to = 1; to <= 3; ++to) {
    cluster.Inject(0, to,
                   {.kind = MessageKind::kSend,
                    .instance = cluster.Id(0, 1),
                    .payload = Payload(PutPayload("k", to == 3 ? "b" : "a"))});
  }
  cluster.Run();
  EXPECT_EQ(cluster.Get(1, "k"), "a");
  EXPECT_EQ(cluster.Get(3, "k"), "b");
}

TEST(BroadcastTest, ALostMessageStaysLost) {
  Cluster cluster(4, InBroadcastMode);
  cluster.Settle();
  cluster.DropWhere([](const InFlight& sent) { return sent.to == 3; });
  cluster.Put(0, "k", "v");
  cluster.Run();
  cluster.DropWhere(nullptr);
  cluster.Run();
  EXPECT_EQ(cluster.Get(2, "k"), "v");
  EXPECT_EQ(cluster.Get(3, "k"), "(nil)");
}

// p3 claims to pass on what p0 has sent.
TEST(BroadcastTest, OneForgedNumberEndsNoStream) {
  for (const uint64_t forged : {uint64_t{3}, uint64_t{60'000}, uint64_t{70'000},
                                ~uint64_t{1}, ~uint64_t{0}}) {
    Cluster cluster(4, InBroadcastMode);
    cluster.Put(0, "before", "v");
    cluster.Run();
    for (int to = 0; to < 3; ++to) {
      cluster.Inject(3, to,
                     {.kind = MessageKind::kSend,
                      .instance = cluster.Id(0, forged),
                      .payload = Payload(PutPayload("forged", "v"))});
    }
    cluster.Run();
    for (int i = 0; i < 5; ++i) {
      cluster.Put(0, "k" + std::to_string(i), "v");
      cluster.Run();
    }
    for (int node = 0; node < 4; ++node) {
      for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(cluster.Get(node, "k" + std::to_string(i)), "v")
            << forged << ": k" << i << " at " << node;
      }
    }
    cluster.Crash(0);
    cluster.Restart(0);
    cluster.Put(0, "after", "v");
    cluster.Run();
    EXPECT_EQ(cluster.Get(1, "after"), "v") << forged;
  }
}

TEST(BroadcastTest, WhoFallsTooFarBehindAsksForWhatItLacks) {
  Cluster cluster(2, InBroadcastMode);
  cluster.Settle();
  const auto lose = [](const InFlight& sent) { return sent.to == 1; };
  cluster.DropWhere(lose);
  cluster.Put(0, "k", "v");
  cluster.Run();
  const Message far = {.kind = MessageKind::kSend,
                       .instance = cluster.Id(0, 100'000),
                       .payload = Payload(PutPayload("far", "v"))};
  // The first answer is lost, too.
  cluster.Inject(0, 1, far);
  cluster.Run();
  cluster.DropWhere(nullptr);
  cluster.Inject(0, 1, far);
  cluster.Run();
  EXPECT_EQ(cluster.Get(1, "k"), "v");
  EXPECT_EQ(cluster.Get(1, "far"), "(nil)");
}

TEST(BroadcastTest, ANodeThatStartsSynchronizesFromAPeer) {
  constexpr int kWrites = 200;  // More than one chunk.
  Cluster cluster(3, InBroadcastMode);
  cluster.Crash(2);
  for (int i = 0; i < kWrites; ++i) {
    cluster.Put(i % 2, "k" + std::to_string(i), "v");
    cluster.Settle();
  }
  cluster.Crash(1);
  cluster.Restart(2);
  cluster.Run();
  for (int i = 0; i < kWrites; ++i) {
    EXPECT_EQ(cluster.Get(2, "k" + std::to_string(i)), "v") << i;
  }
  EXPECT_EQ(cluster.replica(2).Watermark(NodeId(1)), Seq(kWrites / 2));
}

// Node 0 misses `writes` writes of the others. Returns how many payloads it then gets. The first
// `silent` peers lose theirs.
int CatchUp(int nodes, int writes, int silent) {
  Cluster cluster(nodes, InBroadcastMode);
  cluster.Settle();
  cluster.Crash(0);
  for (int i = 0; i < writes; ++i) {
    cluster.Put(1 + i % (nodes - 1), "k" + std::to_string(i), "v");
    cluster.Settle();
  }
  int payloads = 0;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.message.kind == MessageKind::kCompare) return true;
    if (sent.message.kind != MessageKind::kSend) return false;
    payloads += sent.from > silent ? 1 : 0;
    return sent.from <= silent;
  });
  cluster.Restart(0);
  cluster.Run(60 * kSecond);
  EXPECT_EQ(std::ssize(cluster.replica(0).store().entries()), writes);
  return payloads;
}

TEST(BroadcastTest, ANodeGetsWhatItHasMissedOnceWhicheverPeersAnswer) {
  for (const int nodes : {3, 7}) {
    for (int silent = 0; silent < nodes - 1; ++silent)
      EXPECT_EQ(CatchUp(nodes, 600, silent), 600) << nodes << " " << silent;
  }
}

TEST(BroadcastTest, ANodeCatchesUpSoonWhicheverPeersHaveDroppedThePayloads) {
  constexpr int kWrites = 30;
  for (const std::vector<int>& full : {std::vector{1}, {2}, {1, 2}}) {
    Cluster cluster(3, InBroadcastMode);
    cluster.Put(0, "k0", "old");
    cluster.Run();
    cluster.Crash(0);
    for (int i = 0; i < kWrites; ++i)
      cluster.Put(1 + i % 2, "k" + std::to_string(i), "new");
    cluster.Run();
    for (const int node : full)
      cluster.Step(node, Reclaim{Reclaim::Need::kShort});
    cluster.Restart(0);
    cluster.Run(3 * kSecond);  // Less than a silent source is waited for.
    for (int i = 0; i < kWrites; ++i)
      EXPECT_EQ(cluster.Get(0, "k" + std::to_string(i)), "new") << full.back();
    EXPECT_TRUE(cluster.replica(0).transfer().IsWhole());
  }
}

TEST(BroadcastTest, ANodeAsksNoPeerWhoseOfferAnotherHasCovered) {
  constexpr int kWrites = 10;
  for (const int nodes : {3, 7}) {
    Cluster cluster(nodes, InBroadcastMode);
    cluster.Settle();
    cluster.Crash(0);
    for (int i = 0; i < kWrites; ++i) {
      cluster.Put(1, "k" + std::to_string(i), "v");
      cluster.Settle();
    }
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.message.kind == MessageKind::kPull) {
        EXPECT_LE(sent.message.instance.seq, Seq(kWrites)) << sent.to;
      }
      return sent.message.kind == MessageKind::kCompare;
    });
    cluster.Restart(0);
    cluster.Run(60 * kSecond);
    EXPECT_EQ(std::ssize(cluster.replica(0).store().entries()), kWrites);
  }
}

TEST(BroadcastTest, ABacklogInOneStreamHoldsUpNoOther) {
  Cluster cluster(3, InBroadcastMode);
  cluster.Settle();
  cluster.Crash(0);
  // Node 1 does not get the write of node 2, and its answers are on their way.
  cluster.DropWhere([](const InFlight& sent) {
    return sent.message.kind == MessageKind::kSend &&
           (sent.from == 1 || sent.to == 1);
  });
  for (const int node : {1, 2}) cluster.Put(node, std::to_string(node), "v");
  cluster.Settle();
  cluster.Restart(0);
  cluster.Settle();
  EXPECT_EQ(cluster.Get(0, "2"), "v");
}

TEST(BroadcastTest, WatermarksThatOvertakeThePayloadsAskForThemOnce) {
  Cluster cluster(2, InBroadcastMode);
  cluster.Settle();
  cluster.Crash(1);
  cluster.Put(0, "k", "v");
  cluster.Settle();
  int pulls = 0;
  cluster.DropWhere([&pulls](const InFlight& sent) {
    pulls += sent.message.kind == MessageKind::kPull ? 1 : 0;
    return sent.message.kind == MessageKind::kSend;
  });
  cluster.Restart(1);
  cluster.Settle();
  for (int i = 0; i < 10; ++i) {
    cluster.Inject(
        0, 1, {.kind = MessageKind::kWatermark, .instance = cluster.Id(0, 1)});
    cluster.Settle();
  }
  EXPECT_EQ(pulls, 1);
  // A channel that opens again asks again.
  cluster.DropWhere(nullptr);
  cluster.Crash(1);
  cluster.Restart(1);
  cluster.Run();
  EXPECT_EQ(cluster.Get(1, "k"), "v");
}

TEST(BroadcastTest, ANodeSynchronizesAlsoWhereWatermarksOvertakeAllPayloads) {
  constexpr int kWrites = 200;  // More than one chunk.
  Cluster cluster(2, InBroadcastMode);
  cluster.Settle();
  cluster.Crash(1);
  for (int i = 0; i < kWrites; ++i) {
    cluster.Put(0, "k" + std::to_string(i), "v");
    cluster.Settle();
  }
  cluster.Restart(1);
  do {
    cluster.Sync(0);
    cluster.Sync(1);
    std::stable_partition(cluster.network().begin(), cluster.network().end(),
                          [](const InFlight& sent) {
                            return sent.message.kind == MessageKind::kWatermark;
                          });
  } while (cluster.DeliverOne());
  cluster.Settle();
  EXPECT_EQ(cluster.replica(1).Watermark(NodeId(0)), Seq(kWrites));
}

TEST(BroadcastTest, ANodeGoesOnSynchronizingAfterAChunkThatItHasAlready) {
  constexpr int kWrites = 70;  // More than one chunk.
  Cluster cluster(3, InBroadcastMode);
  cluster.Settle();
  cluster.Crash(2);
  for (int i = 0; i < kWrites; ++i) {
    if (i == 64) cluster.Silence(0);  // Node 1 gets exactly one chunk.
    cluster.Put(0, "k" + std::to_string(i), "v");
    cluster.Settle();
  }
  std::vector<InFlight> late;
  cluster.DropWhere([&late](const InFlight& sent) {
    if (sent.message.kind == MessageKind::kCompare) return true;
    if (sent.from != 0 || sent.message.kind != MessageKind::kSend) return false;
    late.push_back(sent);
    return true;
  });
  cluster.Restart(2);
  cluster.Run(6 * kSecond);  // Node 0 is no longer the source.
  ASSERT_EQ(cluster.replica(2).Watermark(NodeId(0)), Seq(64));
  cluster.DropWhere(nullptr);
  cluster.network().assign(late.begin(), late.end());
  cluster.Settle();
  EXPECT_EQ(cluster.replica(2).Watermark(NodeId(0)), Seq(kWrites));
}

TEST(BroadcastTest, ARestartDoesNotWaitLongerForWhatAFullPeerHasNotApplied) {
  for (const int writes : {1, 10, 200}) {
    Cluster cluster(4, InBroadcastMode);
    cluster.Run();
    cluster.FillDisk(2);
    cluster.Crash(3);
    for (int i = 0; i < writes; ++i) {
      cluster.Put(0, "k", "old");
      cluster.Settle();
    }
    cluster.Crash(0);
    cluster.Restart(0);
    cluster.Run(kSecond);
    cluster.Put(0, "k", "new");
    cluster.Settle();
    EXPECT_EQ(cluster.Get(1, "k"), "new") << writes;
  }
}

// Node 0 misses a write of node 1, and the newer one of `origin`, which then dies. It notices only
// the first. Returns its value in the end.
std::string MissTwoWrites(Cluster& cluster, int origin, bool leaves_gap) {
  cluster.Put(0, "k", "first");
  cluster.Run();
  if (leaves_gap) {
    cluster.Silence(origin);
    cluster.Put(origin, "gap", "v");
    cluster.Settle();
  }
  cluster.DropWhere([](const InFlight& sent) { return sent.to != 1; });
  for (const int node : {1, origin}) {
    cluster.Put(node, "k", node == 1 ? "skipped" : "newer");
    cluster.Run(10 * kMillisecond);
  }
  cluster.Crash(origin);
  cluster.Run(kSecond);
  cluster.DropWhere(nullptr);
  cluster.Put(1, "other", "v");
  cluster.Run(120 * kSecond);
  EXPECT_EQ(cluster.replica(0).Watermark(NodeId(1)),
            cluster.replica(1).Watermark(NodeId(1)));
  return cluster.Get(0, "k");
}

TEST(BroadcastTest, ASkippedWriteGivesWayToANewerOneWhoseWatermarkWasLost) {
  for (const bool has_given_up_before : {false, true}) {
    Cluster cluster(4, InBroadcastMode);
    if (has_given_up_before) {
      MissTwoWrites(cluster, 3, /*leaves_gap=*/true);
      ASSERT_TRUE(cluster.replica(0).transfer().HasGivenUp());
    }
    EXPECT_EQ(MissTwoWrites(cluster, 2, /*leaves_gap=*/false), "newer")
        << has_given_up_before;
  }
}

TEST(BroadcastTest, WhatWasAnsweredSurvivesACrash) {
  Cluster cluster(2, InBroadcastMode);
  cluster.Put(0, "k", "v");
  cluster.Settle();
  ASSERT_EQ(cluster.replies(0).size(), 1u);
  cluster.Crash(0);
  cluster.Restart(0);
  EXPECT_EQ(cluster.Get(0, "k"), "v");
}

TEST(BroadcastTest, MalformedPayloadsAreNotApplied) {
  Cluster cluster(2, InBroadcastMode);
  cluster.Settle();
  cluster.Inject(0, 1,
                 {.kind = MessageKind::kSend,
                  .instance = cluster.Id(0, 1),
                  .payload = Payload("no batch")});
  cluster.Run();
  EXPECT_TRUE(cluster.delivered(1).empty());
  ASSERT_EQ(cluster.faults(1).size(), 1u);
  EXPECT_EQ(cluster.faults(1)[0].kind, FaultKind::kMalformedPayload);
}

void SnapshotOften(Config& config) {
  config.mode = Mode::kBroadcast;
  config.snapshot_log_bytes = 2000;
}

// Overwrites a few keys at the nodes that are up, in turn.
void Overwrite(Cluster& cluster, int first, int count) {
  for (int i = first; i < first + count; ++i) {
    const int node = i % cluster.nodes();
    if (!cluster.alive(node)) continue;
    cluster.Put(node, "key" + std::to_string(i % 5),
                "value" + std::to_string(i));
    cluster.Settle();
  }
  cluster.Run(kSecond);
}

void ExpectAllHold(Cluster& cluster, int first, int last) {
  for (int node = 0; node < cluster.nodes(); ++node) {
    for (int i = first; i <= last; ++i) {
      EXPECT_EQ(cluster.Get(node, "key" + std::to_string(i % 5)),
                "value" + std::to_string(i))
          << node;
    }
  }
}

TEST(BroadcastTest, WhatAllHaveIsForgottenAndTheLogStaysShort) {
  Cluster cluster(3, SnapshotOften);
  cluster.Settle();
  for (int round = 0; round < 40; ++round) {
    Overwrite(cluster, round * 10, 10);
    for (int node = 0; node < 3; ++node) {
      EXPECT_EQ(cluster.replica(node).Memory().retained_payloads, 0u);
      EXPECT_LT(cluster.disk(node).size(), 100u);
    }
  }
  EXPECT_GT(cluster.delivered(0).size(), 300u);
  const Seq watermark = cluster.replica(1).Watermark(NodeId(2));
  for (int node = 0; node < 3; ++node) cluster.Crash(node);
  for (int node = 0; node < 3; ++node) cluster.Restart(node);
  ExpectAllHold(cluster, 395, 399);
  EXPECT_EQ(cluster.replica(1).Watermark(NodeId(2)), watermark);
  // Its streams go on, so that what is written now is news to the others.
  Overwrite(cluster, 400, 30);
  ExpectAllHold(cluster, 425, 429);
}

TEST(BroadcastTest, WhatAMemberLacksIsKeptOverSnapshotsAndRestarts) {
  Cluster cluster(3, SnapshotOften);
  cluster.Settle();
  Overwrite(cluster, 0, 30);
  cluster.Crash(2);
  Overwrite(cluster, 30, 100);
  ASSERT_TRUE(FindSnapshot(cluster.disk(0)).has_value());
  EXPECT_GT(cluster.replica(0).Memory().retained_payloads, 0u);
  cluster.Crash(0);
  cluster.Crash(1);
  cluster.Restart(0);
  cluster.Restart(1);
  Overwrite(cluster, 130, 30);
  cluster.Restart(2);
  cluster.Run();
  for (int origin = 0; origin < 3; ++origin) {
    EXPECT_EQ(cluster.replica(2).Watermark(NodeId(origin)),
              cluster.replica(0).Watermark(NodeId(origin)));
  }
  for (int node = 1; node < 3; ++node) {
    EXPECT_TRUE(cluster.replica(node).store().entries() ==
                cluster.replica(0).store().entries());
  }
  Overwrite(cluster, 160, 3);
  EXPECT_EQ(cluster.replica(0).Memory().retained_payloads, 0u);
}

TEST(BroadcastTest, WithoutTransfersAMemberThatStaysAwayStopsWrites) {
  Cluster cluster(3, [](Config& config) {
    SnapshotOften(config);
    config.retained_bytes_max = 2000;
    config.bracha.transfers = false;
  });
  cluster.Settle();
  cluster.Crash(2);
  Overwrite(cluster, 0, 300);
  EXPECT_EQ(cluster.replies(0).back().status.code(),
            absl::StatusCode::kResourceExhausted);
  EXPECT_LT(cluster.replica(0).Memory().retained_payloads, 2200u);
  EXPECT_LT(cluster.disk(0).size(), 200u);
  cluster.Restart(2);
  cluster.Run();
  Overwrite(cluster, 300, 6);
  EXPECT_TRUE(cluster.replies(0).back().status.ok());
}

TEST(BroadcastTest, ASnapshotOfAnotherModeIsRefused) {
  Cluster naive(4, SnapshotOften);
  Cluster bracha(4, [](Config& config) { config.snapshot_log_bytes = 2000; });
  for (Cluster* cluster : {&naive, &bracha}) {
    cluster->Settle();
    Overwrite(*cluster, 0, 100);
    // Of the snapshot alone, without the records that tell the modes apart.
    std::vector<Record> records;
    const auto place = FindSnapshot(cluster->disk(0));
    ASSERT_TRUE(place.has_value());
    for (size_t i = place->begin; i <= place->end; ++i) {
      const Record& record = cluster->disk(0)[i];
      if (IsOfSnapshot(record.kind)) records.push_back(record);
    }
    Config config = cluster->replica(0).config();
    EXPECT_TRUE(Replica::Create(config, records).ok());
    config.mode = cluster == &naive ? Mode::kBracha : Mode::kBroadcast;
    EXPECT_EQ(Replica::Create(config, records).status().code(),
              absl::StatusCode::kDataLoss);
  }
}

void ExpectSameStore(Cluster& cluster, int a, int b) {
  EXPECT_TRUE(cluster.replica(a).store().entries() ==
              cluster.replica(b).store().entries())
      << cluster.replica(a).store().entries().size() << " and "
      << cluster.replica(b).store().entries().size() << " entries";
}

// Nobody keeps what it lacks, so it gets ranges of keys from another one.
TEST(BroadcastTest, WhoIsAwayForLongStopsNobodyAndGetsAllBack) {
  Cluster cluster(4, [](Config& config) {
    InBroadcastMode(config);
    config.retained_bytes_max = 2'000;
  });
  cluster.Put(3, "before", "v");
  cluster.Run();
  cluster.Crash(3);
  for (int i = 0; i < 300; ++i) {
    cluster.Put(i % 3, "k" + std::to_string(i % 40), std::to_string(i));
    cluster.Settle();
    EXPECT_LE(cluster.replica(0).Memory().retained_payloads, 2'000u);
  }
  cluster.Restart(3);
  cluster.Run(60 * kSecond);
  ExpectSameStore(cluster, 0, 3);
  for (int node = 0; node < 4; ++node) {
    for (const Reply& reply : cluster.replies(node)) {
      EXPECT_TRUE(reply.status.ok()) << reply.status;
    }
    cluster.Put(node, "last", std::to_string(node));
    cluster.Run();
  }
  cluster.Crash(3);
  cluster.Restart(3);
  cluster.Run();
  ExpectSameStore(cluster, 0, 3);
  EXPECT_EQ(cluster.Get(3, "last"), "3");
}

TEST(BroadcastTest, ANodeThatLostItsDiskGetsAllBackAndUsesNoNumberTwice) {
  for (const size_t retained : {size_t{500}, size_t{1} << 20}) {
    Cluster cluster(3, [retained](Config& config) {
      InBroadcastMode(config);
      config.retained_bytes_max = retained;
    });
    for (int i = 0; i < 60; ++i) {
      cluster.Put(i % 3, "k" + std::to_string(i), "old");
      cluster.Run(10 * kMillisecond);
    }
    const std::vector<Record> old = cluster.disk(2);
    for (int i = 0; i < 30; ++i) {
      cluster.Put(i % 3, "k" + std::to_string(i), "newer");
      cluster.Run(10 * kMillisecond);
    }
    cluster.Run();
    for (const bool has_old_disk : {false, true}) {
      cluster.Crash(2);
      cluster.LoseDisk(2);
      if (has_old_disk) cluster.ReplaceDisk(2, old);
      cluster.Restart(2);
      cluster.Put(2, "k1", "newest");
      cluster.Run(60 * kSecond);
      for (int node = 0; node < 3; ++node) {
        EXPECT_EQ(cluster.Get(node, "k1"), "newest") << retained;
      }
      ExpectSameStore(cluster, 0, 2);
      cluster.Put(0, "k1", "older again");
      cluster.Run();
    }
  }
}

}  // namespace
}  // namespace distdb::broadcast
