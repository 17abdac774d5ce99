#include "core/transfer/tombstone_horizon.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/config.h"
#include "core/replicator.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "core/testing/cluster.h"
#include "core/transfer/range.h"
#include "core/transfer/scrub.h"
#include "core/transfer/topic.h"
#include "core/transfer/transfer.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

std::string Key(int i) { return "key" + std::to_string(1000 + i); }

void Forgets(Config& config) { config.bracha.forget_interval = 10 * kSecond; }

void Delete(Cluster& cluster, int node, const std::string& key) {
  Write write;
  write.mutations.push_back({MutationKind::kDelete, key, ""});
  cluster.Tick(node);
  cluster.Step(node, Request{ClientId(1), RequestId(1), std::move(write)});
}

size_t Tombstones(Cluster& cluster, int node) {
  const Store& store = cluster.replica(node).store();
  return store.entries().size() - store.live_keys();
}

// Sessions that come and go.
void WriteAndDelete(Cluster& cluster, int count) {
  for (int i = 0; i < count; ++i) cluster.Put(i % 4, Key(i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < count; ++i) Delete(cluster, (i + 1) % 4, Key(i));
  cluster.Run(kSecond);
}

// Of the last four writes, which came at one moment, any may be the newest.
TEST(HorizonTest, DeletedKeysAreForgotten) {
  Cluster cluster(4, Forgets);
  for (int round = 0; round < 3; ++round) {
    WriteAndDelete(cluster, 100);
    cluster.Run(60 * kSecond);
    for (int node = 0; node < 4; ++node) {
      EXPECT_LE(Tombstones(cluster, node), 4u);
      EXPECT_EQ(cluster.replica(node).scrub().corrected(), 0u);
      EXPECT_TRUE(cluster.faults(node).empty());
    }
  }
}

TEST(HorizonTest, AnIdleOriginHoldsNothingUp) {
  Cluster cluster(4, Forgets);
  for (int i = 0; i < 10; ++i) cluster.Put(0, Key(i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < 10; ++i) Delete(cluster, 0, Key(i));
  cluster.Run(60 * kSecond);
  for (int node = 0; node < 4; ++node) EXPECT_EQ(Tombstones(cluster, node), 1u);
}

// There is always a write on its way, which some have heard of, and others not yet.
TEST(HorizonTest, DeletedKeysAreForgottenUnderLoad) {
  Cluster cluster(
      4, [](Config& config) { config.bracha.forget_interval = kSecond; });
  for (int i = 0; i < 100; ++i) cluster.Put(0, Key(i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < 100; ++i) Delete(cluster, 0, Key(i));
  // The third node hears of each write before it gets it.
  for (int i = 0; i < 500; ++i) {
    cluster.Put(0, "busy", std::to_string(i));
    for (const uint32_t peer : {0, 1, 3}) {
      cluster.Step(
          2,
          Receive{NodeId(peer),
                  {.kind = MessageKind::kWatermark,
                   .instance = {Epoch(0), NodeId(0),
                                cluster.replica(2).Watermark(NodeId(0)) + 2}}});
    }
    cluster.Run(20 * kMillisecond);
  }
  for (int node = 0; node < 4; ++node) EXPECT_LE(Tombstones(cluster, node), 1u);
}

// Writes one snapshot after the other.
class Busy final : public Replicator {
 public:
  void BeginNextSnapshot() { ++number_; }

  bool IsWritingSnapshot() const override { return true; }
  SnapshotPoint SnapshotOf() const override { return {number_}; }
  Seq Watermark(NodeId) const override { return Seq(0); }
  Known KnownOf(NodeId) const override {
    return {.votes = std::vector<Seq>(4)};
  }
  PeerView View(NodeId) const override {
    return {.up = true, .watermarks = std::vector<Seq>(4)};
  }

  absl::Status Admission() const override { return absl::OkStatus(); }
  InstanceId Propose(Payload, Effects&) override { return {}; }
  void HandleTick(Time, Effects&) override {}
  void HandleMessage(NodeId, const Message&, Effects&) override {}
  void HandlePersisted(Token, Effects&) override {}
  void HandlePersistFailed(Token, Effects&) override {}
  void HandlePeerUp(NodeId, Effects&) override {}
  void HandlePeerDown(NodeId) override {}
  Time NextDeadline() const override { return kNever; }

 private:
  Seq number_{1};
};

TEST(HorizonTest, DeletedKeysAreForgottenWhereSnapshotsNeverPause) {
  Config config;
  config.nodes = 4;
  Forgets(config);
  Busy replicator;
  const transfer::Transfer idle(config, /*proof=*/2);
  transfer::TombstoneHorizon horizon(config);
  Store store;
  Effects effects;
  for (const uint64_t seq : {1, 2, 3}) {
    store.Restore(Key(static_cast<int>(seq)),
                  {.version = {Timestamp(seq), NodeId(0), Seq(seq), 0},
                   .deleted = true,
                   .value = {}});
  }
  const std::vector<transfer::Promise> promises(
      4, transfer::Promise{Seq(0), Timestamp(100)});
  for (const uint32_t peer : {1, 2, 3}) {
    horizon.HandlePromises(
        NodeId(peer),
        transfer::MessageWith(promises, MessageKind::kCompare,
                              transfer::kPromisesNumber, config),
        store, replicator, effects);
  }
  Time now;
  const auto keys_after_a_tick = [&] {
    now = now + config.bracha.forget_interval;
    horizon.HandleTick(now, /*applied=*/Timestamp(3), /*is_whole=*/true, idle,
                       replicator, store, effects);
    return store.entries().size();
  };
  EXPECT_EQ(keys_after_a_tick(), 3u);
  EXPECT_EQ(keys_after_a_tick(), 3u) << "an older one may stand behind it";
  replicator.BeginNextSnapshot();
  EXPECT_EQ(keys_after_a_tick(), 1u);
}

// Older writes of it may still come.
TEST(HorizonTest, AMemberThatIsAwayHoldsItUp) {
  Cluster cluster(4, Forgets);
  cluster.Run(kSecond);
  cluster.Crash(3);
  for (int i = 0; i < 10; ++i) cluster.Put(0, Key(i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < 10; ++i) Delete(cluster, 0, Key(i));
  cluster.Run(60 * kSecond);
  EXPECT_EQ(Tombstones(cluster, 0), 10u);
  const auto held_up_by = [&cluster] {
    const Replica& replica = cluster.replica(0);
    return replica.horizon().HeldUpBy(replica.replicator());
  };
  EXPECT_EQ(held_up_by(), NodeSet::Of(NodeId(3)));
  cluster.Restart(3);
  cluster.Run(60 * kSecond);
  EXPECT_TRUE(held_up_by().empty());
  for (int node = 0; node < 4; ++node) EXPECT_EQ(Tombstones(cluster, node), 1u);
}

// Its log has them still. The others have forgotten them, and have none to speak of.
TEST(HorizonTest, ANodeThatRestartsForgetsThemAgain) {
  Cluster cluster(4, Forgets);
  for (int i = 0; i < 10; ++i) cluster.Put(0, Key(i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < 10; ++i) Delete(cluster, 0, Key(i));
  cluster.Run(60 * kSecond);
  cluster.Crash(3);
  cluster.Restart(3);
  EXPECT_EQ(Tombstones(cluster, 3), 10u);
  cluster.Run(60 * kSecond);
  EXPECT_EQ(Tombstones(cluster, 3), 1u);
  const Replica& replica = cluster.replica(3);
  EXPECT_TRUE(replica.horizon().HeldUpBy(replica.replicator()).empty());
  // Then they have nothing more to say of it.
  int told = 0;
  cluster.DropWhere([&told](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    told += kind == MessageKind::kCompare || kind == MessageKind::kCompared;
    return false;
  });
  cluster.Run(60 * kSecond);
  EXPECT_EQ(told, 0);
}

// It has them still, and nobody else knows of them any more.
TEST(HorizonTest, AnOldDiskBringsNoDeletedKeyBack) {
  Cluster cluster(4, [](Config& config) {
    Forgets(config);
    config.retained_bytes_max = 4 * 4'000;
  });
  for (int i = 0; i < 50; ++i) cluster.Put(i % 4, Key(i), "v");
  cluster.Run();
  const std::vector<Record> old = cluster.disk(3);
  for (int i = 0; i < 50; i += 2) Delete(cluster, i % 4, Key(i));
  cluster.Run(60 * kSecond);
  EXPECT_EQ(Tombstones(cluster, 0), 1u);
  cluster.Crash(3);
  cluster.ReplaceDisk(3, old);
  cluster.Restart(3);
  cluster.Run(60 * kSecond);
  for (int node = 0; node < 4; ++node) {
    EXPECT_EQ(cluster.replica(node).store().live_keys(), 25u) << node;
    EXPECT_EQ(cluster.Get(node, Key(0)), "(nil)") << node;
    EXPECT_EQ(cluster.Get(node, Key(1)), "v") << node;
  }
}

// The peers either have their stores from state transfers, and so have dropped no tombstone
// themselves, or do not say what they have dropped, as release beb9458 may.
TEST(HorizonTest, AnOldDiskBringsNoDeletedKeyBackWhateverItsPeersKnow) {
  for (const bool are_replaced : {false, true}) {
    Cluster cluster(4, [](Config& config) {
      Forgets(config);
      config.retained_bytes_max = 4 * 4'000;
    });
    for (int i = 0; i < 50; ++i) cluster.Put(i % 4, Key(i), "v");
    cluster.Run();
    const std::vector<Record> old = cluster.disk(3);
    for (int i = 0; i < 50; i += 2) Delete(cluster, i % 4, Key(i));
    cluster.Run(60 * kSecond);
    for (int node = 0; node < 3 && are_replaced; ++node) {
      cluster.Crash(node);
      cluster.LoseDisk(node);
      cluster.Restart(node);
      cluster.Run(60 * kSecond);
      cluster.Crash(node);
      cluster.Restart(node);
    }
    cluster.EditSent([are_replaced](InFlight& sent) {
      Message& message = sent.message;
      std::pair<transfer::RangeReply, transfer::Collected> reply;
      if (!are_replaced && message.kind == MessageKind::kCompared &&
          transfer::TopicOf(message.instance.seq) ==
              transfer::Topic::kEntries &&
          ReadAll(message.payload.bytes(), reply))
        message.payload = ToPayload(reply.first);
    });
    cluster.Crash(3);
    cluster.ReplaceDisk(3, old);
    cluster.Restart(3);
    cluster.Run(60 * kSecond);
    EXPECT_EQ(cluster.replica(3).store().live_keys(), 25u) << are_replaced;
    EXPECT_EQ(cluster.replica(3).scrub().lost_by_peers(), 0u);
  }
}

// Node 1 writes "k", which is deleted, and forgotten. Returns when it was written.
Timestamp WriteAndForget(Cluster& cluster) {
  cluster.Put(1, "k", "v");
  cluster.Run(kSecond);
  const Timestamp then =
      cluster.replica(0).store().Find("k")->version.timestamp;
  Delete(cluster, 0, "k");
  Delete(cluster, 0, "other");
  cluster.Run(60 * kSecond);
  EXPECT_EQ(Tombstones(cluster, 0), 1u);
  return then;
}

// The same node writes it again, as if that had been at `then`.
void WriteAgain(Cluster& cluster, Timestamp then) {
  cluster.EditSent([then](InFlight& sent) {
    if (sent.from != 1 || sent.message.kind != MessageKind::kSend) return;
    sent.message.payload =
        Payload(WithTimestamp(sent.message.payload.bytes(), then));
  });
  cluster.Put(1, "k", "old");
  cluster.Run();
}

// It writes with an old time what has been deleted and forgotten since.
void ExpectNoVoteForABrokenPromise(bool all_restart) {
  Cluster cluster(4, Forgets);
  const Timestamp then = WriteAndForget(cluster);
  for (int node = 0; node < 4 && all_restart; ++node) cluster.Crash(node);
  for (int node = 0; node < 4 && all_restart; ++node) cluster.Restart(node);
  WriteAgain(cluster, then);
  for (const int node : {0, 2, 3}) {
    EXPECT_EQ(cluster.Get(node, "k"), "(nil)");
    EXPECT_EQ(cluster.replica(node).Watermark(NodeId(1)), Seq(1));
  }
}

TEST(HorizonTest, WhoBreaksItsPromiseIsNotVotedFor) {
  ExpectNoVoteForABrokenPromise(/*all_restart=*/false);
}

// A later promise says less of what lies between: that binds it all the same.
TEST(HorizonTest, ALaterPromiseTakesNothingBack) {
  Cluster cluster(4, Forgets);
  const Timestamp then = WriteAndForget(cluster);
  std::vector<transfer::Promise> promises(4);
  promises[1] = {Seq(100), Timestamp(then.value() + 3'600 * kSecond)};
  const Config& config = cluster.replica(1).config();
  for (const int node : {0, 2, 3}) {
    cluster.Step(node,
                 Receive{NodeId(1), transfer::MessageWith(
                                        promises, MessageKind::kCompare,
                                        transfer::kPromisesNumber, config)});
  }
  WriteAgain(cluster, then);
  for (const int node : {0, 2, 3}) EXPECT_EQ(cluster.Get(node, "k"), "(nil)");
}

TEST(HorizonTest, PromisesOutliveRestarts) {
  ExpectNoVoteForABrokenPromise(/*all_restart=*/true);
}

// Its clock lags, so what it writes next would be older than it has promised. It has
// not heard of others' writes again before it does.
TEST(HorizonTest, ANodeThatLostItsDiskWritesNothingOlderThanItPromised) {
  Cluster cluster(4, Forgets);
  cluster.ShiftClock(3, -3600 * kSecond);
  for (int i = 0; i < 10; ++i) cluster.Put(0, Key(i), "v");
  cluster.Run(kSecond);
  for (int i = 0; i < 10; ++i) Delete(cluster, 0, Key(i));
  cluster.Run(60 * kSecond);
  cluster.Crash(3);
  cluster.ReplaceDisk(3, {});
  bool has_written = false;
  cluster.DropWhere([&has_written](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    has_written |= sent.from == 3 && kind == MessageKind::kSend;
    return !has_written && sent.to == 3 && kind == MessageKind::kWatermark;
  });
  cluster.Restart(3);
  cluster.Put(3, "k", "v");
  cluster.Run(60 * kSecond);
  EXPECT_TRUE(has_written);
  for (int node = 0; node < 4; ++node) EXPECT_EQ(cluster.Get(node, "k"), "v");
}

TEST(PromisesInTheLogTest, ThoseOfASmallerClusterAreRefused) {
  testing::Cluster cluster(
      3, [](Config& config) { config.bracha.forget_interval = kSecond; });
  cluster.Call(0,
               distdb::Write{
                   .mutations = {{.kind = MutationKind::kDelete, .key = "a"},
                                 {.kind = MutationKind::kDelete, .key = "b"}}});
  cluster.Run();
  Config grown = cluster.config(0);
  grown.nodes = 4;
  EXPECT_TRUE(
      absl::IsDataLoss(Replica::Create(grown, cluster.disk(0)).status()));
}

}  // namespace
}  // namespace distdb
