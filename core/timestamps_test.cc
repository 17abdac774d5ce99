// What a liar can do to the order of writes by stamping its own as it likes.

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "core/store/batch.h"
#include "core/store/hybrid_clock.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::SendOf;
using ::distdb::testing::VoteOf;

constexpr Timestamp kLargest{std::numeric_limits<uint64_t>::max()};

std::string PutAt(Timestamp timestamp, const std::string& key,
                  const std::string& value) {
  BatchBuilder builder;
  builder.Add({MutationKind::kPut, key, value});
  return builder.Build(timestamp);
}

void SendToAll(Cluster& cluster, const InstanceId& id,
               const std::string& payload) {
  const int origin = static_cast<int>(id.origin.value());
  for (int node = 0; node < cluster.nodes(); ++node) {
    if (node != origin) cluster.Inject(origin, node, SendOf(id, payload));
  }
}

// All nodes hear from two others that this was delivered, as it is where older
// versions have voted for it.
void DeliverAsOlderVersions(Cluster& cluster, const InstanceId& id,
                            const std::string& payload) {
  const Digest digest = cluster.DigestOf(id, payload);
  const int nodes = cluster.nodes();
  for (int node = 0; node < nodes; ++node) {
    for (const int peer : {(node + 1) % nodes, (node + 2) % nodes}) {
      cluster.Inject(peer, node, VoteOf(MessageKind::kDelivered, id, digest));
    }
    cluster.Inject((node + 1) % nodes, node,
                   {.kind = MessageKind::kPayload,
                    .instance = id,
                    .payload = Payload(payload)});
  }
  cluster.Run();
}

// Each of these nodes in turn writes the key, and all have what it wrote.
void ExpectLastWriteWins(Cluster& cluster, const std::vector<int>& writers) {
  for (int round = 0; round < 2; ++round) {
    for (const int writer : writers) {
      const std::string value =
          std::to_string(round) + " of " + std::to_string(writer);
      cluster.Put(writer, "k", value);
      cluster.Run();
      for (const int node : writers) {
        EXPECT_EQ(cluster.Get(node, "k"), value) << "at node " << node;
      }
    }
  }
}

TEST(TimestampsTest, AWriteWinsOverOneWhoseSendItsNodeHasReceived) {
  for (const Mode mode : {Mode::kBracha, Mode::kBroadcast}) {
    Cluster cluster(4, [mode](Config& config) { config.mode = mode; });
    cluster.Run();
    const std::string first = PutAt(kHearsayEnd - kSecond, "k", "first");
    cluster.Step(0, Receive{NodeId(3), SendOf(cluster.Id(3, 1), first)});
    ASSERT_EQ(cluster.Get(0, "k"), "(nil)");
    cluster.Put(0, "k", "second");
    cluster.Tick(0);
    cluster.Silence(3);
    SendToAll(cluster, cluster.Id(3, 1), first);
    cluster.Run();
    for (int node = 0; node < 3; ++node)
      EXPECT_EQ(cluster.Get(node, "k"), "second") << "at node " << node;
  }
}

// Or a Byzantine node could take one clock so far that no other node votes for its writes.
TEST(TimestampsTest, OnlyAValidSendWithinTheBoundOnHearsayMovesTheClock) {
  Cluster cluster(4);
  cluster.Silence(3);
  cluster.Run();
  const Timestamp before = cluster.replica(0).latest_timestamp();
  const std::string valid = PutAt(kHearsayEnd - 1, "k", "v");
  InstanceId of_other_epoch = cluster.Id(3, 1);
  of_other_epoch.epoch = Epoch(of_other_epoch.epoch.value() + 1);
  for (const Message& send :
       {SendOf(cluster.Id(3, 1), valid + "trailing"),
        SendOf(cluster.Id(2, 1), valid), SendOf(of_other_epoch, valid),
        SendOf(cluster.Id(3, 1), PutAt(kHearsayEnd, "k", "v"))}) {
    cluster.Step(0, Receive{NodeId(3), send});
    EXPECT_EQ(cluster.replica(0).latest_timestamp(), before);
  }
  cluster.Step(0, Receive{NodeId(3), SendOf(cluster.Id(3, 2), valid)});
  EXPECT_EQ(cluster.replica(0).latest_timestamp(), kHearsayEnd - 1);
  ExpectLastWriteWins(cluster, {0, 1, 2});
}

TEST(TimestampsTest, TheLastWriteWinsWhateverALiarStamps) {
  for (const Timestamp stamp :
       {kClocksEnd - 1, kClocksEnd, kTimestampsEnd - 1, kTimestampsEnd,
        Timestamp(uint64_t{1} << 63), kLargest}) {
    SCOPED_TRACE(stamp.value());
    Cluster cluster(4);
    cluster.Silence(3);
    cluster.Settle();
    SendToAll(cluster, cluster.Id(3, 1), PutAt(stamp, "k", "lie"));
    cluster.Run();
    const bool is_taken = stamp < kClocksEnd;
    EXPECT_EQ(cluster.Get(0, "k"), is_taken ? "lie" : "(nil)");
    EXPECT_EQ(cluster.faults(0).size(), IsPossible(stamp) ? 0u : 1u);
    ExpectLastWriteWins(cluster, {0, 1, 2});
  }
}

TEST(TimestampsTest, AnImpossibleOneThatWasDeliveredLosesAlsoAfterARestart) {
  Cluster cluster(4, [](Config& config) { config.snapshot_log_bytes = 1'000; });
  cluster.Settle();
  cluster.Put(0, "old", "true");
  cluster.Run();
  DeliverAsOlderVersions(cluster, cluster.Id(3, 1),
                         PutAt(kLargest, "old", "lie"));
  DeliverAsOlderVersions(cluster, cluster.Id(3, 2),
                         PutAt(kLargest, "k", "lie"));
  for (int node = 0; node < 4; ++node) {
    EXPECT_EQ(cluster.Get(node, "old"), "true");
    EXPECT_EQ(cluster.Get(node, "k"), "lie") << "nothing else was written";
  }
  // First from the records themselves, then from a snapshot.
  for (int restarts = 0; restarts < 2; ++restarts) {
    for (int node = 0; node < 4; ++node) cluster.Crash(node);
    for (int node = 0; node < 4; ++node) cluster.Restart(node);
    cluster.Run();
    for (int node = 0; node < 4; ++node) {
      EXPECT_EQ(cluster.Get(node, "k"), "lie");
    }
    for (int i = 0; i < 20; ++i) {
      cluster.Put(i % 4, "other", std::string(100, 'x'));
      cluster.Run(kSecond);
    }
  }
  ExpectLastWriteWins(cluster, {0, 1, 2, 3});
}

// A node of an earlier version has taken the largest timestamp over, and its
// next write is on its way when the others are already of this one.
TEST(TimestampsTest, WhoHasTakenAnImpossibleOneOverIsNotShutOut) {
  Cluster cluster(4);
  cluster.Silence(3);
  cluster.Settle();
  DeliverAsOlderVersions(cluster, cluster.Id(2, 1),
                         PutAt(kLargest, "k", "lie"));
  SendToAll(cluster, cluster.Id(3, 1), PutAt(kLargest, "k2", "victim's"));
  cluster.Run();
  for (int node = 0; node < 3; ++node) {
    EXPECT_EQ(cluster.Get(node, "k2"), "victim's");
    EXPECT_TRUE(cluster.faults(node).empty());
  }
}

TEST(TimestampsTest, WhoWasAwayVotesOnceItHasCaughtUp) {
  Cluster cluster(7);
  cluster.Silence(6);
  cluster.Settle();
  cluster.Crash(5);
  for (uint64_t leap = 0; leap < 3; ++leap) {
    const Timestamp stamp = kClocksEnd - 1 + leap * kLeapMax;
    SendToAll(cluster, cluster.Id(6, leap + 1), PutAt(stamp, "k", "lie"));
    cluster.Run();
  }
  EXPECT_EQ(cluster.delivered(0).size(), 3u);
  // From now on nothing is delivered without the vote of who was away.
  cluster.Crash(0);
  cluster.Put(1, "k", "true");
  cluster.Settle();
  cluster.Restart(5);
  cluster.Run();
  EXPECT_EQ(cluster.Get(1, "k"), "true");
  EXPECT_EQ(cluster.Get(5, "k"), "true");
}

TEST(TimestampsTest, WithoutVotesAnImpossibleOneLosesToo) {
  Cluster cluster(4, [](Config& config) { config.mode = Mode::kBroadcast; });
  cluster.Silence(3);
  cluster.Settle();
  SendToAll(cluster, cluster.Id(3, 1), PutAt(kLargest, "k", "lie"));
  cluster.Run();
  EXPECT_EQ(cluster.Get(0, "k"), "lie") << "a gap would never be closed";
  for (const int writer : {0, 1, 2}) {
    const std::string value = "of " + std::to_string(writer);
    cluster.Put(writer, "k", value);
    cluster.Run();
    for (int node = 0; node < 3; ++node)
      EXPECT_EQ(cluster.Get(node, "k"), value);
  }
}

}  // namespace
}  // namespace distdb
