#include "core/transfer/transfer.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/protocol/hello.h"
#include "core/store/batch.h"
#include "core/store/entry_codec.h"
#include "core/store/hybrid_clock.h"
#include "core/testing/cluster.h"
#include "core/transfer/collected.h"
#include "core/transfer/range.h"
#include "core/transfer/topic.h"
#include "core/transfer/vote_recovery.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

std::string Key(int i) { return "key" + std::to_string(1000 + i); }

void LoseDiskAndRestart(Cluster& cluster, int node) {
  cluster.Crash(node);
  cluster.LoseDisk(node);
  cluster.Restart(node);
}

void Delete(Cluster& cluster, int node, const std::string& key) {
  Write write;
  write.mutations.push_back({MutationKind::kDelete, key, ""});
  cluster.Tick(node);
  cluster.Step(node, Request{ClientId(1), RequestId(1), std::move(write)});
}

void ExpectSameStore(Cluster& cluster, int a, int b) {
  EXPECT_TRUE(cluster.replica(a).store().entries() ==
              cluster.replica(b).store().entries())
      << cluster.replica(a).store().entries().size() << " and "
      << cluster.replica(b).store().entries().size() << " entries";
}

void ExpectSameWatermarks(Cluster& cluster, int a, int b) {
  for (const NodeId origin : NodeSet::FirstN(cluster.nodes())) {
    EXPECT_EQ(cluster.replica(a).Watermark(origin),
              cluster.replica(b).Watermark(origin));
  }
}

// Does nothing to another message than the answer to a state transfer's question.
void EditPositions(InFlight& sent,
                   const std::function<void(std::vector<uint64_t>&)>& edit) {
  std::pair<transfer::RangeReply, transfer::Collected> answer;
  if (sent.message.kind != MessageKind::kCompared ||
      !ReadAll(sent.message.payload.bytes(), answer) ||
      answer.first.positions.empty())
    return;
  edit(answer.first.positions);
  sent.message.payload = ToPayload(answer);
}

TEST(TransferTest, ANodeWithAnEmptyDiskGetsAllBack) {
  for (const size_t chunk : {1, 100, 65'536}) {
    Cluster cluster(
        4, [chunk](Config& config) { config.snapshot_chunk_bytes = chunk; });
    for (int i = 0; i < 100; ++i) {
      cluster.Put(i % 4, Key(i), std::to_string(i));
      cluster.Settle();
    }
    cluster.Run();
    LoseDiskAndRestart(cluster, 3);
    cluster.Run(60 * kSecond);
    ExpectSameStore(cluster, 0, 3);
    ExpectSameWatermarks(cluster, 0, 3);
    // It takes part again, and is still whole after a restart.
    for (int node = 0; node < 4; ++node) cluster.Put(node, Key(node), "new");
    cluster.Run();
    ExpectSameStore(cluster, 0, 3);
    cluster.Crash(3);
    cluster.Restart(3);
    ExpectSameStore(cluster, 0, 3);
    ExpectSameWatermarks(cluster, 0, 3);
    for (int node = 0; node < 4; ++node) {
      EXPECT_TRUE(cluster.faults(node).empty());
      EXPECT_EQ(cluster.Get(node, Key(0)), "new");
    }
  }
}

// The disk is one of an earlier time; what was deleted since stays deleted.
TEST(TransferTest, ANodeWithAnOldDiskGetsWhatItLacks) {
  Cluster cluster(4);
  for (int i = 0; i < 50; ++i) cluster.Put(i % 4, Key(i), "old");
  cluster.Run();
  const std::vector<Record> old = cluster.disk(3);
  for (int i = 0; i < 50; i += 2) cluster.Put(i % 3, Key(i), "new");
  for (int i = 1; i < 50; i += 4) Delete(cluster, i % 3, Key(i));
  cluster.Run();
  cluster.Crash(3);
  cluster.ReplaceDisk(3, old);
  cluster.Restart(3);
  EXPECT_EQ(cluster.Get(3, Key(0)), "old");
  cluster.Run(60 * kSecond);
  ExpectSameStore(cluster, 0, 3);
  ExpectSameWatermarks(cluster, 0, 3);
}

// Writes of keys that are there, and of new ones, at every moment of it.
TEST(TransferTest, ItEndsWhileWritesGoOn) {
  Cluster cluster(4, [](Config& config) { config.snapshot_chunk_bytes = 200; });
  for (int i = 0; i < 300; ++i) cluster.Put(i % 4, Key(i), "first");
  cluster.Run();
  int asked = 0;
  cluster.EditSent([&](InFlight& sent) {
    asked += sent.message.kind == MessageKind::kCompare ? 1 : 0;
  });
  LoseDiskAndRestart(cluster, 3);
  for (int i = 0; i < 300; ++i) {
    cluster.Put(i % 3, Key(i % 350), std::to_string(i));
    cluster.Run(10 * kMillisecond);
  }
  EXPECT_FALSE(cluster.replica(3).transfer().progress().has_value());
  EXPECT_LT(asked, 1'000);
  cluster.Run();
  ExpectSameStore(cluster, 0, 3);
  ExpectSameWatermarks(cluster, 0, 3);
}

// What a key held last among the writes that the node has told to have; all are
// of node 0, and each has its number as its value.
class HotKeys {
 public:
  explicit HotKeys(Cluster* cluster) : cluster_(*cluster) {}

  void Write() {
    const std::string key = Key(static_cast<int>(++written_ % 40));
    cluster_.Put(0, key, std::to_string(written_));
    history_[key].push_back(written_);
  }
  // Reads all of them at node 3.
  void Read() {
    const uint64_t has = cluster_.replica(3).Watermark(NodeId(0)).value();
    for (const auto& [key, numbers] : history_) {
      uint64_t least = 0;
      for (const uint64_t number : numbers) {
        if (number <= has) least = number;
      }
      const size_t before = cluster_.replies(3).size();
      cluster_.Step(3, Request{ClientId(1), RequestId(9), Get{.key = key}});
      if (cluster_.replies(3).size() == before ||
          !cluster_.replies(3).back().status.ok()) {
        ++waited_;
        continue;
      }
      const Reply& reply = cluster_.replies(3).back();
      const uint64_t shown =
          reply.entries.empty() ? 0 : std::stoull(reply.entries[0].value);
      EXPECT_GE(shown, least) << key << " of " << has << " writes";
    }
  }
  int waited() const { return waited_; }

 private:
  Cluster& cluster_;
  uint64_t written_ = 0;
  std::map<std::string, std::vector<uint64_t>> history_;
  int waited_ = 0;
};

// A read waits where what the node has skipped may have had a newer value.
TEST(TransferTest, NoReadShowsLessThanTheNodeHasToldToHave) {
  for (const size_t room : {size_t{0}, size_t{1} << 20}) {
    Cluster cluster(4, [room](Config& config) {
      config.snapshot_chunk_bytes = 200;
      config.waiting_reads_bytes_max = room + 2 * kKeyBytesMax + 1'000;
    });
    HotKeys keys(&cluster);
    for (int i = 0; i < 100; ++i) keys.Write();
    cluster.Run();
    LoseDiskAndRestart(cluster, 3);
    for (int i = 0; i < 600; ++i) {
      keys.Write();
      cluster.Run(5 * kMillisecond);
      keys.Read();
      if (i % 100 == 99) {
        cluster.Crash(3);
        cluster.Restart(3);
      }
    }
    cluster.Run();
    EXPECT_TRUE(cluster.replica(3).transfer().doubts().empty());
    ExpectSameStore(cluster, 0, 3);
  }
}

// All keys get new values while it compares, and the streams bring them late.
TEST(TransferTest, WhatTheStreamsHaveYetToBringIsWaitedFor) {
  for (const size_t room : {size_t{0}, size_t{1} << 20}) {
    Cluster cluster(4, [room](Config& config) {
      config.waiting_reads_bytes_max = room + 2 * kKeyBytesMax + 1'000;
      config.request_timeout = kSecond;
    });
    HotKeys keys(&cluster);
    for (int i = 0; i < 80; ++i) keys.Write();
    cluster.Run();
    const std::vector<Record> old = cluster.disk(3);
    for (int i = 0; i < 80; ++i) keys.Write();
    cluster.Run();
    const auto lose = [&](std::vector<MessageKind> kinds) {
      cluster.DropWhere([kinds](const InFlight& sent) {
        return sent.to == 3 &&
               std::count(kinds.begin(), kinds.end(), sent.message.kind) > 0;
      });
    };
    cluster.Crash(3);
    cluster.ReplaceDisk(3, old);
    lose({MessageKind::kCompared});
    cluster.Restart(3);
    while (!cluster.replica(3).transfer().progress().has_value()) {
      cluster.Run(10 * kMillisecond);
    }
    for (int i = 0; i < 80; ++i) keys.Write();
    lose({MessageKind::kSend, MessageKind::kEcho, MessageKind::kReady,
          MessageKind::kDelivered, MessageKind::kPayload});
    while (cluster.replica(3).transfer().progress().has_value()) {
      cluster.Run(10 * kMillisecond);
    }
    EXPECT_FALSE(cluster.replica(3).transfer().doubts().empty());
    keys.Read();
    EXPECT_EQ(keys.waited(), 40);
    // The disk says that there is doubt.
    cluster.Crash(3);
    cluster.Restart(3);
    keys.Read();
    EXPECT_EQ(keys.waited(), 80);
    lose({});
    cluster.Run();
    EXPECT_TRUE(cluster.replica(3).transfer().doubts().empty());
    keys.Read();
    EXPECT_EQ(keys.waited(), 80);
    ExpectSameStore(cluster, 0, 3);
  }
}

// Its disk may be new: so it does not say that there are no keys, and begins no
// stream anew.
TEST(TransferTest, ANodeWithNothingWaitsForWhatOthersHave) {
  Cluster cluster(4);
  HotKeys keys(&cluster);
  for (int i = 0; i < 80; ++i) keys.Write();
  cluster.Put(3, "own", "1");
  cluster.Run();
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == 3 && sent.message.kind == MessageKind::kCompared;
  });
  LoseDiskAndRestart(cluster, 3);
  cluster.Run(kSecond);
  EXPECT_TRUE(cluster.replica(3).transfer().HasYetToBegin());
  cluster.Put(3, "own", "2");
  keys.Read();
  EXPECT_EQ(keys.waited(), 40);
  cluster.DropWhere(nullptr);
  cluster.Run();
  EXPECT_TRUE(cluster.replica(3).transfer().IsWhole());
  keys.Read();
  EXPECT_EQ(keys.waited(), 40);
  for (int node = 0; node < 4; ++node) {
    EXPECT_EQ(cluster.Get(node, "own"), "2");
    EXPECT_TRUE(cluster.faults(node).empty());
  }
}

// On a slow line it would get everything twice. But a liar may only say that
// something comes.
TEST(TransferTest, ANodeWithNothingWaitsForWhatIsOnItsWay) {
  Cluster cluster(4);
  for (int i = 0; i < 5; ++i) cluster.Put(i % 3, Key(i), "value");
  cluster.Run();
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == 3 && sent.message.kind == MessageKind::kPayload;
  });
  LoseDiskAndRestart(cluster, 3);
  for (const NodeId peer : NodeSet::FirstN(3)) {
    cluster.Step(3, Transit{.peer = peer, .from_peer = true});
  }
  for (int i = 0; i < 100; ++i) {
    cluster.Run(100 * kMillisecond);
    ASSERT_FALSE(cluster.replica(3).transfer().IsTakingOver());
  }
  cluster.Run(60 * kSecond);
  ExpectSameStore(cluster, 0, 3);
}

// After 80 writes node 3 starts with an empty disk, and hears nobody.
void WipeAndCutOff(Cluster& cluster, HotKeys& keys) {
  for (int i = 0; i < 80; ++i) keys.Write();
  cluster.Run();
  cluster.DropWhere([](const InFlight& sent) { return sent.to == 3; });
  LoseDiskAndRestart(cluster, 3);
}

// It cannot know yet whether there is anything.
TEST(TransferTest, ANodeWithNothingAnswersNoReadBeforeOthersSpeak) {
  Cluster cluster(4);
  HotKeys keys(&cluster);
  WipeAndCutOff(cluster, keys);
  cluster.Run(100 * kMillisecond);
  keys.Read();
  EXPECT_EQ(keys.waited(), 40);
  cluster.DropWhere(nullptr);
  cluster.Run();
  keys.Read();
  EXPECT_EQ(keys.waited(), 40);
}

TEST(TransferTest, TheFirstWatermarksOfJustEnoughPeersShowThatANodeLacksAll) {
  for (const int origin : {0, 1, 2, 3}) {
    Cluster cluster(4);
    cluster.Put(origin, "key", "value");
    cluster.Run();
    cluster.Crash(2);
    std::set<std::pair<int, NodeId>> told;
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.to != 3 || sent.message.kind == MessageKind::kHello)
        return false;
      return sent.message.kind != MessageKind::kWatermark ||
             !told.emplace(sent.from, sent.message.instance.origin).second;
    });
    LoseDiskAndRestart(cluster, 3);
    cluster.Run(100 * kMillisecond);
    EXPECT_TRUE(cluster.replica(3).transfer().HasYetToBegin()) << origin;
  }
}

// Otherwise it could insist on a floor for which the peers no longer know the position.
TEST(TransferTest, ALaggingNodeLearnsWhatItsPeersHaveDropped) {
  for (const int nodes : {4, 5, 7}) {
    Cluster cluster(nodes);
    for (int i = 0; i < 20; ++i) {
      cluster.Put(0, Key(i), "value");
      cluster.Settle();
    }
    cluster.Run();
    cluster.DropWhere([](const InFlight& sent) {
      return sent.to == 3 && sent.message.kind == MessageKind::kCompared;
    });
    LoseDiskAndRestart(cluster, 3);
    cluster.Run(5 * kSecond);
    EXPECT_GT(cluster.replica(3).replicator().GoneUpTo(NodeId(0)), Seq(0))
        << nodes;
  }
}

// However long it is alone.
TEST(TransferTest, ANodeWithNothingThatIsAloneAnswersNoRead) {
  Cluster cluster(4);
  HotKeys keys(&cluster);
  WipeAndCutOff(cluster, keys);
  for (const NodeId peer : NodeSet::FirstN(3)) {
    cluster.Step(3, PeerDown{peer});
  }
  for (const int reads : {40, 80}) {
    cluster.Run(3 * kSecond);
    keys.Read();
    EXPECT_EQ(keys.waited(), reads);
  }
}

TEST(TransferTest, ACrashAtAnyMomentOnlyCostsTime) {
  Cluster cluster(4, [](Config& config) { config.snapshot_chunk_bytes = 200; });
  for (int i = 0; i < 40; ++i) cluster.Put(i % 4, Key(i), "v");
  cluster.Run();
  cluster.Crash(3);
  cluster.LoseDisk(3);
  for (int steps = 1; steps < 1'000; steps += 7) {
    if (!cluster.alive(3)) cluster.Restart(3);
    for (int i = 0; i < steps; ++i) {
      if (cluster.DeliverOne()) continue;
      for (int node = 0; node < 4; ++node) cluster.Sync(node);
      cluster.Run(100 * kMillisecond);
    }
    cluster.Crash(3, /*kept=*/static_cast<size_t>(steps % 3));
  }
  cluster.Restart(3);
  cluster.Run(60 * kSecond);
  ExpectSameStore(cluster, 0, 3);
  ExpectSameWatermarks(cluster, 0, 3);
}

// One that invents entries, hides them, ends early, or names other positions.
TEST(TransferTest, ALiarChangesNothing) {
  using Lie = std::function<void(transfer::RangeReply&)>;
  const auto with_entry = [](transfer::RangeReply& answer, uint64_t timestamp) {
    answer.is_same = false;
    AppendEntry(answer.entries, "key1010x",
                {.version = {Timestamp(timestamp), NodeId(1), Seq(1), 0},
                 .value = "invented"});
  };
  const Lie lies[] = {
      [&](transfer::RangeReply& answer) { with_entry(answer, 1); },
      [&](transfer::RangeReply& answer) { with_entry(answer, 1ull << 62); },
      [](transfer::RangeReply& answer) { answer = {.is_same = true}; },
      [](transfer::RangeReply& answer) { answer = {}; },
      [](transfer::RangeReply& answer) { answer.last = "key1000"; },
      [](transfer::RangeReply& answer) { answer.entries = "no entry"; },
      [](transfer::RangeReply& answer) {
        for (uint64_t& position : answer.positions) position = 7;
      },
  };
  for (const Lie& lie : lies) {
    Cluster cluster(4,
                    [](Config& config) { config.snapshot_chunk_bytes = 300; });
    for (int i = 0; i < 100; ++i) cluster.Put(i % 4, Key(i), "v");
    cluster.Run();
    int lied = 0;
    cluster.EditSent([&](InFlight& sent) {
      if (sent.from != 1 || sent.message.kind != MessageKind::kCompared) return;
      transfer::RangeReply answer;
      FieldReader reader(sent.message.payload.bytes());
      reader(answer);
      lie(answer);
      std::string bytes;
      FieldWriter writer(&bytes);
      writer(answer);
      sent.message.payload = Payload(std::move(bytes));
      ++lied;
    });
    LoseDiskAndRestart(cluster, 3);
    cluster.Run(100 * kSecond);
    EXPECT_GT(lied, 0);
    ExpectSameStore(cluster, 0, 3);
    ExpectSameWatermarks(cluster, 0, 3);
    // What it keeps of the streams it measures as the others do.
    for (int i = 0; i < 20; ++i) cluster.Put(i % 4, Key(i), "again");
    cluster.Run();
    ExpectSameStore(cluster, 0, 3);
  }
}

// It was writing when it lost its disk. Some have its writes, and some do not.
TEST(TransferTest, ANodeThatLostItsDiskWhileItWroteWritesAgain) {
  for (int steps = 0; steps < 60; ++steps) {
    Cluster cluster(4);
    for (int i = 0; i < 20; ++i) cluster.Put(i % 4, Key(i), "v");
    cluster.Run();
    cluster.Put(3, "a", "1");
    cluster.Tick(3);
    cluster.Sync(3);
    cluster.Put(3, "b", "1");
    cluster.Tick(3);
    cluster.Sync(3);
    for (int i = 0; i < steps; ++i) {
      if (!cluster.DeliverOne()) {
        for (int node = 0; node < 4; ++node) cluster.Sync(node);
      }
    }
    std::erase_if(cluster.network(),
                  [](const InFlight& sent) { return sent.from == 3; });
    LoseDiskAndRestart(cluster, 3);
    cluster.Run(60 * kSecond);
    cluster.Put(3, "own", "2");
    cluster.Run(60 * kSecond);
    for (int node = 0; node < 4; ++node) {
      EXPECT_EQ(cluster.Get(node, "own"), "2") << steps << " " << node;
    }
  }
}

// Two of ten lie: it had begun to write something that nobody takes for a write.
TEST(TransferTest, ANodeThatLostItsDiskSaysNothingMalformedAgain) {
  for (const char* const lie : {"", "no write"}) {
    Cluster cluster(10);
    for (int i = 0; i < 20; ++i) cluster.Put(i % 10, Key(i), "v");
    cluster.Run();
    cluster.EditSent([&cluster, lie](InFlight& sent) {
      transfer::Recollection known;
      if (sent.from > 1 || sent.message.kind != MessageKind::kCompared ||
          transfer::TopicOf(sent.message.instance.seq) !=
              transfer::Topic::kRecall ||
          !ReadAll(sent.message.payload.bytes(), known)) {
        return;
      }
      known.seq = cluster.replica(0).Watermark(NodeId(9)) + 1;
      known.payload = Payload(std::string(lie));
      sent.message.payload = ToPayload(known);
    });
    LoseDiskAndRestart(cluster, 9);
    cluster.Run(60 * kSecond);
    cluster.Put(9, "own", "new");
    cluster.Run(60 * kSecond);
    for (int node = 0; node < 10; ++node) {
      EXPECT_EQ(cluster.Get(node, "own"), "new") << node;
    }
  }
}

// Two others have heard of its last write, and its new life hears of them late.
TEST(TransferTest, ANodeWithAnOldDiskWaitsForThoseWhoAreCutOff) {
  Cluster cluster(5);
  for (int i = 0; i < 20; ++i) cluster.Put(i % 5, Key(i), "v");
  cluster.Run();
  const std::vector<Record> old = cluster.disk(1);
  cluster.DropWhere([](const InFlight& sent) { return sent.to > 2; });
  cluster.Put(1, "a", "1");
  cluster.Tick(1);
  cluster.Settle();
  cluster.Crash(1);
  cluster.ReplaceDisk(1, old);
  cluster.DropWhere([](const InFlight& sent) {
    return (sent.from == 1 && sent.to != 0) || (sent.to == 1 && sent.from != 0);
  });
  cluster.Restart(1);
  cluster.Put(1, "own", "2");
  cluster.Run(800 * kMillisecond);
  cluster.DropWhere(nullptr);
  cluster.Run(60 * kSecond);
  for (int node = 0; node < 5; ++node) {
    EXPECT_EQ(cluster.Get(node, "own"), "2") << node;
  }
}

// Two of three are enough for a write, also after one of them has restarted. One that
// has lost its disk may have told only the third one what it wrote.
TEST(TransferTest, OfThreeNodesOneThatHasItsDiskNeedsNoThirdToWriteAgain) {
  for (const bool loses_disk : {false, true}) {
    Cluster cluster(3);
    for (int i = 0; i < 9; ++i) cluster.Put(i % 3, Key(i), "v");
    cluster.Run();
    cluster.Crash(2);
    cluster.Put(1, "a", "1");
    cluster.Run();
    cluster.Crash(1);
    if (loses_disk) cluster.LoseDisk(1);
    cluster.Restart(1);
    cluster.Put(1, "b", "2");
    cluster.Run(60 * kSecond);
    EXPECT_EQ(cluster.Get(0, "b"), loses_disk ? "(nil)" : "2");
    cluster.Restart(2);
    cluster.Put(1, "b", "3");
    cluster.Run(60 * kSecond);
    for (int node = 0; node < 3; ++node) {
      EXPECT_EQ(cluster.Get(node, "b"), "3") << node;
    }
  }
}

// One that lies about where the streams go on, and is sooner than an honest peer each
// time that the node asks.
TEST(TransferTest, ALiarThatIsSoonerThanOthersDoesNotHoldItUp) {
  Cluster cluster(4);
  for (int i = 0; i < 100; ++i) cluster.Put(i % 4, Key(i), "v");
  cluster.Run();
  int lied = 0;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from != 1) return;
    EditPositions(sent, [&](std::vector<uint64_t>& positions) {
      for (uint64_t& position : positions) ++position;
      ++lied;
    });
  });
  std::set<Seq> questions;
  cluster.DropWhere([&](const InFlight& sent) {
    return sent.from == 2 && sent.message.kind == MessageKind::kCompared &&
           questions.insert(sent.message.instance.seq).second;
  });
  LoseDiskAndRestart(cluster, 3);
  cluster.Run(20 * kSecond);
  ExpectSameStore(cluster, 0, 3);
  ExpectSameWatermarks(cluster, 0, 3);
  EXPECT_GT(lied, 0);
}

// Under load, peers collect the instances at the floor long before the comparison ends.
TEST(TransferTest, APositionStaysKnownAfterThePeersHaveForgottenIt) {
  for (int idle = 0; idle < 4; ++idle) {
    Cluster cluster(4,
                    [](Config& config) { config.snapshot_chunk_bytes = 200; });
    for (int i = 0; i < 100; ++i)
      cluster.Put((idle + 1 + i % 3) % 4, Key(i), "v");
    cluster.Run();
    std::set<int> have_answered;
    cluster.EditSent([&](InFlight& sent) {
      EditPositions(sent, [&](std::vector<uint64_t>& positions) {
        positions[idle] = transfer::kNoPosition;
        if (!have_answered.insert(sent.from).second)
          std::ranges::fill(positions, transfer::kNoPosition);
      });
    });
    LoseDiskAndRestart(cluster, 3);
    cluster.Run(20 * kSecond);
    EXPECT_GE(have_answered.size(), 2u);
    ExpectSameStore(cluster, 0, 3);
    ExpectSameWatermarks(cluster, 0, 3);
  }
}

// A liar has taken all clocks to their end. Who has skipped its write goes on from
// there all the same, also where only others have what took its place.
TEST(TransferTest, ItKnowsTheTimeOfWhatItSkips) {
  Cluster cluster(4, [](Config& config) { config.window = 2; });
  cluster.EditSent([](InFlight& sent) {
    if (sent.from != 1 || sent.message.kind != MessageKind::kSend) return;
    sent.message.payload =
        Payload(WithTimestamp(sent.message.payload.bytes(), kClocksEnd - 1));
  });
  for (int i = 0; i < 8; ++i) cluster.Put(1, "k", std::to_string(i));
  cluster.Run();
  EXPECT_EQ(cluster.Get(0, "k"), "7");
  cluster.Crash(3);
  cluster.LoseDisk(3);
  bool may_answer = false;
  bool may_tell = true;
  cluster.DropWhere([&may_answer, &may_tell](const InFlight& sent) {
    return sent.to == 3 && sent.message.kind != MessageKind::kHello &&
           (sent.message.kind != MessageKind::kWatermark || !may_tell) &&
           (sent.message.kind != MessageKind::kCompared || !may_answer);
  });
  cluster.Restart(3);
  cluster.Run(3 * kSecond);
  EXPECT_TRUE(cluster.replica(3).transfer().progress().has_value());
  may_tell = false;
  cluster.Put(0, "k", "later");
  cluster.Run(kSecond);
  may_answer = true;
  while (cluster.replica(3).Watermark(NodeId(1)) == Seq(0)) {
    cluster.Run(10 * kMillisecond);
  }
  EXPECT_FALSE(cluster.replica(3).transfer().doubts().empty());
  EXPECT_EQ(cluster.replica(3).transfer().named(), kClocksEnd);
}

// Two correct nodes are one write behind, and need the vote of the node. Nobody
// keeps what it lacks, and of two liars one tells too much, and one nothing.
TEST(TransferTest, TheFloorLiesWhereEnoughOthersAre) {
  Cluster cluster(7, [](Config& config) {
    config.window = 2;
    config.retained_bytes_max = 7 * 400;
  });
  cluster.Crash(6);
  cluster.LoseDisk(6);
  const auto is_liar = [](int node) { return node == 1 || node == 3; };
  cluster.Put(5, "a", std::string(200, 'x'));
  cluster.Run();
  cluster.Put(5, "b", std::string(200, 'y'));
  cluster.Run();
  cluster.DropWhere([&](const InFlight& sent) {
    return is_liar(sent.from) && (sent.to == 2 || sent.to == 5) &&
           sent.message.kind != MessageKind::kEcho;
  });
  cluster.Put(5, "c", std::string(200, 'z'));
  cluster.Run();
  EXPECT_EQ(cluster.replica(0).Watermark(NodeId(5)), Seq(3));
  EXPECT_EQ(cluster.replica(5).Watermark(NodeId(5)), Seq(2));
  cluster.DropWhere([&](const InFlight& sent) {
    return sent.from == 3 ||
           (sent.from == 1 && sent.message.kind != MessageKind::kWatermark);
  });
  cluster.EditSent([](InFlight& sent) {
    if (sent.from == 1) sent.message.instance.seq = Seq(1'000'000);
  });
  cluster.Restart(6);
  cluster.Run(60 * kSecond);
  for (const int node : {0, 2, 4, 5, 6}) {
    EXPECT_EQ(cluster.replica(node).Watermark(NodeId(5)), Seq(3)) << node;
  }
  ExpectSameStore(cluster, 0, 6);
}

// Nodes 0 and 1 lie: to node 2 alone they say all that it takes to deliver a write. Node
// 3 hears of that from these three, and is cut off from the others, who need its READY.
TEST(TransferTest, ItSkipsNothingForWhichOthersNeedItsVote) {
  Cluster cluster(7);
  cluster.Put(2, "name", "bob");
  cluster.Run();
  cluster.DropWhere([](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    const bool is_echo =
        kind == MessageKind::kSend || kind == MessageKind::kEcho;
    const bool is_ready =
        kind == MessageKind::kReady || kind == MessageKind::kDelivered;
    if (sent.from < 2 && sent.to > 2) {
      return is_ready || (is_echo && sent.to > 4) ||
             (kind == MessageKind::kCompared && sent.to > 3);
    }
    const bool is_cut =
        (sent.from == 3 && sent.to > 3) || (sent.to == 3 && sent.from > 3);
    return is_cut && !is_echo;
  });
  cluster.Put(0, "name", "alice");
  cluster.Run(60 * kSecond);
  ASSERT_EQ(cluster.Get(2, "name"), "alice");
  ASSERT_EQ(cluster.Get(4, "name"), "bob");
  cluster.DropWhere(
      [](const InFlight& sent) { return sent.from < 2 || sent.to < 2; });
  cluster.Run(60 * kSecond);
  for (int node = 2; node < 7; ++node) {
    EXPECT_EQ(cluster.Get(node, "name"), "alice") << node;
  }
}

// All members had all, so nobody keeps it. Four of the others are up, which is less than
// what proves that enough correct ones have it.
TEST(TransferTest, ANodeWithAnEmptyDiskGetsAllBackWhileTwoAreDown) {
  for (const bool all_restart : {false, true}) {
    Cluster cluster(7,
                    [](Config& config) { config.snapshot_log_bytes = 10'000; });
    for (int i = 0; i < 300; ++i) {
      cluster.Put(i % 7, Key(i % 50), std::to_string(i));
      cluster.Settle();
    }
    cluster.Run();
    cluster.Crash(5);
    cluster.Crash(6);
    for (int node = 0; node < 4 && all_restart; ++node) cluster.Crash(node);
    for (int node = 0; node < 4 && all_restart; ++node) cluster.Restart(node);
    LoseDiskAndRestart(cluster, 4);
    cluster.Run(60 * kSecond);
    ExpectSameStore(cluster, 0, 4);
    ExpectSameWatermarks(cluster, 0, 4);
    cluster.Put(4, "own", "new");
    cluster.Run(60 * kSecond);
    EXPECT_EQ(cluster.Get(0, "own"), "new") << all_restart;
  }
}

TEST(TransferTest, ASilentPeerCostsLittle) {
  Cluster cluster(4, [](Config& config) { config.snapshot_chunk_bytes = 300; });
  for (int i = 0; i < 300; ++i) cluster.Put(i % 4, Key(i), "v");
  cluster.Run();
  cluster.DropWhere([](const InFlight& sent) {
    return sent.from == 1 && sent.message.kind == MessageKind::kCompared;
  });
  LoseDiskAndRestart(cluster, 3);
  cluster.Run(4 * kSecond);
  ExpectSameStore(cluster, 0, 3);
}

// Release beb9458 depends on both.
TEST(TransferTest, ANodeSaysThatItAnswersCompareAndReadsCollected) {
  using enum Hello::Meaning;
  EXPECT_EQ(Tell({kProcess, NodeId(0), kProcessesBegin}).instance.epoch,
            Epoch(1));
  Cluster cluster(4);
  cluster.Run();
  int answers = 0;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.to == 3 && sent.message == Tell(Hello{kKnowsCompare})) ++answers;
  });
  for (const Hello::Meaning question : {kAsksWhoKnows, kAsksToo})
    cluster.Step(0, Receive{NodeId(3), Tell(Hello{question})});
  cluster.Run();
  EXPECT_EQ(answers, 2);
}

}  // namespace
}  // namespace distdb
