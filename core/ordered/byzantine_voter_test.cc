// Attacks of one Byzantine voter.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/etcd/apply.h"
#include "core/ordered/forged_log.h"
#include "core/ordered/liar.h"
#include "core/ordered/limits.h"
#include "core/ordered/test_util.h"
#include "core/replica/log_tail.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::UseOrdered;

Transaction Lock(int64_t ttl_ms,
                 OperationCondition condition = OperationCondition::kIfAbsent) {
  return {.operations = {{.kind = OperationKind::kSet,
                          .key = "lock",
                          .value = "mine",
                          .condition = condition,
                          .expiry = {Expiry::Kind::kIn, ttl_ms}}}};
}

Transaction Etcd(const etcd::Request& request) {
  return {.operations = {etcd::AsOperation(request)}};
}

Entry Junk(const Cluster& cluster) {
  return {
      .life = 1, .instance = cluster.Id(1, 9'999), .payload = Payload("junk")};
}

// It gives node 0 entries that nobody else gets, and answers no LOOK.
TEST(ByzantineVoterTest, NoLeaderBlocksReads) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.from == 1 && sent.message.kind == MessageKind::kLooked;
  });
  Place head = LastPlaceAt(cluster, 0);
  for (int i = 1; i <= 1000; ++i) {
    const auto [entry, next] = liar.Write(head, 0, i, "x", "x");
    head = next;
    liar.Order(0, 1, entry, head.index);
  }
  liar.Seal(0, 1, head);
  cluster.Settle();
  ASSERT_EQ(EngineAt(cluster, 0).accepted(), head);
  for (int round = 0; round < 30; ++round) {
    const int node = std::vector{0, 2, 3}[round % 3];
    EXPECT_TRUE(cluster
                    .Call(node,
                          Write{{{.kind = MutationKind::kPut, .key = "k"}}},
                          9 * kSecond)
                    .status.ok());
    EXPECT_TRUE(
        cluster.Call(node, distdb::Get{.key = "k"}, 11 * kSecond).status.ok());
  }
}

// It votes for nothing, so the entries that it gives two voters stay uncommitted. The third has
// either most of them, or others. Asked for entries, it sends nothing, or one that is invalid.
TEST(ByzantineVoterTest, AFetchSkipsTheUncommittedEntriesThatANodeHas) {
  constexpr int kEntries = 200;
  constexpr int kMissing = 5;
  constexpr int kMost = kEntries - kMissing;
  for (const auto& [common, sends_junk] :
       {std::pair{kMost, false}, {kMost, true}, {100, false}, {0, true}}) {
    Cluster cluster(4, [](Config& config) {
      UseOrdered(config);
      config.ordered.fetch_bytes = 500;
    });
    cluster.Run(kSecond);
    Liar liar(cluster, 1);
    std::set<Index> fetched;
    bool is_junk_due = sends_junk;
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.from == 3 && sent.to == 1 &&
          sent.message.kind == MessageKind::kAsk &&
          std::exchange(is_junk_due, false)) {
        const auto ask = ReadNumbers<Ask>(sent.message.digest);
        liar.Order(3, ask.view, Junk(cluster), ask.after + 1, ask.number);
      }
      if (sent.to == 3 && sent.from != 1 &&
          sent.message.kind == MessageKind::kOrder)
        fetched.insert(ReadNumbers<Order>(sent.message.digest).index);
      return sent.to == 1 ||
             (sent.from == 1 && sent.message.kind != MessageKind::kOrder);
    });
    Place head = LastPlaceAt(cluster, 0);
    for (int i = 1; i <= kEntries; ++i) {
      const auto [entry, next] = liar.Write(head, 0, i, "k", "x");
      const Entry other = liar.Write(head, 0, i, "k", "y").first;
      head = next;
      for (const int to : {0, 2}) liar.Order(to, 1, entry, head.index);
      if (i <= kEntries - kMissing)
        liar.Order(3, 1, i <= common ? entry : other, head.index);
    }
    for (const int to : {0, 2, 3}) liar.Seal(to, 1, head);
    cluster.Run(5 * kSecond);
    EXPECT_EQ(cluster.Get(3, "k"), "x") << common;
    EXPECT_EQ(fetched.size(), common == kMost ? kMissing : kEntries);
  }
}

// It seals ever longer logs, and sends their entries only on request.
TEST(ByzantineVoterTest, NoFetchTakesMoreUncommittedBytesThanTheLimit) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.window_bytes_max = config.payload_bytes_max;
  });
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const std::string value(100'000, 'x');
  const Index first = LastPlaceAt(cluster, 3).index;
  std::vector<Entry> entries;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 3 && sent.to == 1 &&
        sent.message.kind == MessageKind::kAsk) {
      const auto ask = ReadNumbers<Ask>(sent.message.digest);
      for (Index i = ask.after + 1; i <= std::min(ask.index, ask.after + 11);
           ++i)
        liar.Order(3, ask.view, entries[i - first - 1], i, ask.number);
    }
    return sent.to != 3;
  });
  const size_t limit = UncommittedBytesMax(cluster.config(3), 5);
  Place head = LastPlaceAt(cluster, 3);
  while (entries.size() * value.size() < 2 * limit) {
    for (int i = 0; i < 50; ++i) {
      const auto [entry, next] =
          liar.Write(head, 0, entries.size() + 1, "k", value);
      entries.push_back(entry);
      head = next;
    }
    liar.Seal(3, 1, head);
    cluster.Run(300 * kMillisecond);
  }
  const size_t taken = (LastPlaceAt(cluster, 3).index - first) * value.size();
  EXPECT_GT(taken, limit / 2);
  EXPECT_LE(taken, limit);
}

// It answers as if it had compacted one entry more each time.
TEST(ByzantineVoterTest, NoSourceKeepsAFetchBySkippingEntries) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  int answers = 0;
  bool has_asked_another = false;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 3 && sent.message.kind == MessageKind::kAsk) {
      const auto ask = ReadNumbers<Ask>(sent.message.digest);
      has_asked_another |= sent.to != 1;
      if (!has_asked_another) {
        liar.Order(3, ask.view, Junk(cluster), ask.after + 2, ask.number);
        ++answers;
      }
    }
    return sent.to != 3;
  });
  Place head = LastPlaceAt(cluster, 3);
  for (int i = 1; i <= 100; ++i) {
    const auto [entry, next] = liar.Write(head, 0, i, "k", "x");
    head = next;
    if (i < 100) liar.Order(3, 1, entry, head.index);
  }
  liar.Seal(3, 1, head);
  cluster.Run(5 * kSecond);
  EXPECT_TRUE(has_asked_another);
  EXPECT_LE(answers, 3);
}

// The leader shifts the timestamps of node 0's attempt and of node 2's.
int OwnersOfALock(int64_t ttl_ms, Duration first, Duration second) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(100 * kSecond);
  Liar liar(cluster, 1);
  Place head = LastPlaceAt(cluster, 0);
  std::set<InstanceId> seen;
  cluster.DropWhere([&](const InFlight& sent) {
    const Message& message = sent.message;
    if (sent.to == 1 && message.kind == MessageKind::kPropose &&
        seen.insert(message.instance).second) {
      const absl::string_view bytes = message.payload.bytes();
      const Timestamp time(TimestampOfBatch(bytes).value() +
                           (sent.from == 0 ? first : second));
      const Entry entry{.life = 1,
                        .instance = message.instance,
                        .payload = Payload(WithTimestamp(bytes, time))};
      head = {head.index + 1,
              Extend(liar.digester, head.digest,
                     cluster.DigestOf(entry.instance, entry.payload.bytes()))};
      for (const int to : {0, 2, 3}) {
        liar.Order(to, 1, entry, head.index);
        liar.Seal(to, 1, head);
      }
    }
    return sent.from == 1 || sent.to == 1;
  });
  int owners = 0;
  for (const int node : {0, 2}) {
    const Reply reply = cluster.Call(node, Lock(ttl_ms), 1500 * kMillisecond);
    EXPECT_TRUE(reply.status.ok()) << reply.status;
    if (reply.status.ok() && reply.results[0].kind == Result::Kind::kOk)
      ++owners;
  }
  return owners;
}

TEST(ByzantineVoterTest, NoTimestampOfALeaderGivesALockTwoOwners) {
  EXPECT_EQ(OwnersOfALock(4'000, 0, 0), 1);
  EXPECT_EQ(OwnersOfALock(60'000, -90 * kSecond, 0), 1);
  EXPECT_EQ(OwnersOfALock(4'000, 0, 4'500 * kMillisecond), 1);
}

TEST(ByzantineVoterTest, NoStepOfTheClocksChangesTheTimeLeftOfALease) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(10 * kSecond);
  cluster.Call(0, Etcd(etcd::LeaseGrant{1, 300}), kSecond);
  for (const Duration step : {600 * kSecond, -600 * kSecond}) {
    const int64_t before = cluster.replica(0).TimeLeftOf(1);
    for (int node = 0; node < 4; ++node) cluster.ShiftClock(node, step);
    cluster.Run(20 * kSecond);
    for (int node = 0; node < 4; ++node)
      EXPECT_NEAR(cluster.replica(node).TimeLeftOf(1), before - 20'000, 1'000);
  }
}

// The leader orders all ticks, but no write of node 0.
TEST(ByzantineVoterTest, NoLeaderCensorsARenewalUntilItsLockHasExpired) {
  for (const bool is_lease : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(10 * kSecond);
    cluster.Call(0, Etcd(etcd::LeaseGrant{1, 2}), kMillisecond);
    cluster.Call(0, is_lease ? Etcd(etcd::Put{"lock", "mine", 1}) : Lock(2'000),
                 1700 * kMillisecond);
    cluster.DropWhere([](const InFlight& sent) {
      return sent.to == 1 && sent.message.kind == MessageKind::kPropose &&
             sent.message.instance.origin == NodeId(0);
    });
    cluster.Put(0, "before", "the renewal");
    cluster.Run(kMillisecond);
    cluster.Call(0,
                 is_lease ? Etcd(etcd::LeaseKeepAlive{1})
                          : Lock(2'000, OperationCondition::kIfPresent),
                 1500 * kMillisecond);
    EXPECT_EQ(cluster.Get(2, "lock"), "mine") << is_lease;
    cluster.Run(10 * kSecond);
    EXPECT_EQ(cluster.Get(2, "lock"), "(nil)") << is_lease;
  }
}

// Node 3 lacks 200 small entries. Node 0 answers with other ones, of 1 MiB.
TEST(ByzantineVoterTest, NoSourceBloatsAFetch) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.DropWhere([](const InFlight& sent) { return sent.to == 3; });
  for (int i = 0; i < 200; ++i) {
    cluster.Put(2, "k", std::to_string(i));
    cluster.Run(kMillisecond);
  }
  Liar liar(cluster, 0);
  const Payload junk(testing::PutPayload("k", std::string(1 << 20, 'x')) +
                     std::string(64, 0));
  const Index first = LastPlaceAt(cluster, 3).index;
  Index taken = 0;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from != 3 || sent.to != 0 ||
        sent.message.kind != MessageKind::kAsk)
      return false;
    const auto ask = ReadNumbers<ordered::Ask>(sent.message.digest);
    if (ask.after == ask.index) return true;  // That is no part of a fetch.
    taken = std::max(taken, ask.after - first);
    liar.Order(3, ask.view,
               {.life = 1,
                .instance = cluster.Id(2, ask.after - first + 1),
                .payload = junk},
               ask.after + 1, ask.number);
    return true;
  });
  cluster.Run(2 * kSecond);
  EXPECT_EQ(taken, 1u);
  EXPECT_EQ(cluster.Get(3, "k"), "199");
}

// The network lets no view of a correct leader begin. Node 2 proposes each of five views with
// a log that is a window longer. Then it falls silent, and the network heals.
TEST(ByzantineVoterTest, NoInitialLogsHaltTheCluster) {
  constexpr View kViews = 5;
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 2);
  const Index window = Protocol2Window(cluster.config(0), Quorums(4));
  std::vector<Entry> entries;
  std::vector<Place> heads = {LastPlaceAt(cluster, 0)};
  while (entries.size() < kViews * window) {
    const auto [entry, next] =
        liar.Write(heads.back(), 0, entries.size() + 1, "k", "v");
    entries.push_back(entry);
    heads.push_back(next);
  }
  const auto answer = [&](int to, const ordered::Ask& ask) {
    for (Index i = ask.after + 1; i > heads[0].index && i <= ask.index; ++i)
      liar.Order(to, ask.view, entries[i - heads[0].index - 1], i, ask.number);
  };
  std::map<int, Payload> view_changes;
  cluster.DropWhere([&](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    if (kind == MessageKind::kLeft && sent.from != 2)
      view_changes[sent.from] = sent.message.payload;
    if (kind == MessageKind::kAsk && sent.to == 2)
      answer(sent.from, ReadNumbers<ordered::Ask>(sent.message.digest));
    return sent.from == 2 || sent.to == 2 || kind == MessageKind::kAccept ||
           kind == MessageKind::kChoice;
  });
  const auto reach = [&](View view) {
    while (EngineAt(cluster, 0).view() < view) cluster.Run(100 * kMillisecond);
  };
  for (const int node : {0, 1, 3}) cluster.Step(node, LetLead{NodeId(2)});
  for (View i = 1; i <= kViews; ++i) {
    reach(4 * i - 2);
    for (const int node : {0, 1, 3})
      liar.Begin(node, 4 * i - 2, heads[i * window], view_changes);
    cluster.Run(10 * kMillisecond);
    ASSERT_EQ(LastPlaceAt(cluster, 0), heads[window]);
  }
  reach(4 * kViews - 1);
  cluster.DropWhere(
      [](const InFlight& sent) { return sent.from == 2 || sent.to == 2; });
  cluster.Run(600 * kSecond);
  cluster.Put(0, "after", "v");
  cluster.Run(kSecond);
  EXPECT_EQ(cluster.Get(3, "after"), "v");
}

void ShortLog(Config& config) {
  UseOrdered(config);
  config.snapshot_log_bytes = config.retained_memory_bytes_max = 8192;
  config.retained_bytes_max = 16384;
}

// Node 3 tells only node 0 nothing. The others have no use for a checkpoint of new keys.
TEST(ByzantineVoterTest, NoSilenceKeepsTheWholeLogInOneNodesMemory) {
  Cluster cluster(4, ShortLog);
  cluster.Run(kSecond);
  cluster.DropWhere(
      [](const InFlight& sent) { return sent.from == 3 && sent.to == 0; });
  for (int i = 0; i < 300; ++i) {
    const etcd::Put put{std::to_string(i), std::string(500, 'v')};
    ASSERT_TRUE(cluster.Call(1, Etcd(put)).status.ok());
    cluster.Run(200 * kMillisecond);
  }
  EXPECT_GT(EngineAt(cluster, 0).log().base(), 100u);
}

// While node 3 is down, a checkpoint is stable only with all other attestations.
TEST(ByzantineVoterTest, NoLostAttestationKeepsTheWholeLogInMemory) {
  Cluster cluster(4, ShortLog);
  cluster.Run(kSecond);
  cluster.Crash(3);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == 0 && sent.message.kind == MessageKind::kVouch;
  });
  for (int i = 0; i < 100; ++i) {
    cluster.Put(1, "k", std::string(500, 'v'));
    cluster.Run(200 * kMillisecond);
  }
  ASSERT_GT(EngineAt(cluster, 0).log().bytes(), 16384u);
  const Index base = EngineAt(cluster, 0).log().base();
  cluster.DropWhere(nullptr);
  // A node asks as its log grows. This is too little for a new checkpoint.
  cluster.Put(1, "k", "v");
  cluster.Run();
  EXPECT_GT(EngineAt(cluster, 0).log().base(), base);
}

TEST(ByzantineVoterTest, ViewsSlowDownAndNeverLeaveTheirConfiguration) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.ordered.views = 8;
  });
  cluster.Run(kSecond);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.message.kind == MessageKind::kAccept;
  });
  cluster.Put(0, "k", "v");
  cluster.Run(kScarceViewTime);
  EXPECT_EQ(EngineAt(cluster, 0).view(), 5u);
  cluster.Run(10 * kScarceViewTime);
  EXPECT_EQ(EngineAt(cluster, 0).view(), 8u);
  cluster.DropWhere(nullptr);
  cluster.Run();
  EXPECT_EQ(cluster.Get(3, "k"), "v");
}

// It leads the first view of each configuration.
TEST(ByzantineVoterTest, ItsSilenceCostsEachReconfigurationOneShortTimeout) {
  testing::ChangingCluster group(Mode::kOrdered, 4, kFirstEntryFormat);
  Cluster& cluster = group.cluster();
  cluster.Run(kSecond);
  group.Upgrade(0);
  cluster.Run(kSecond);
  ASSERT_EQ(group.Leader(), 1);
  cluster.Silence(1);
  for (uint64_t round = 1; round <= 8; ++round) {
    group.SetGrant(0, "app", Grant{NodeSet::FirstN(1), {""}, round << 20});
    cluster.Run(kMillisecond);
    const Write write{{{.kind = MutationKind::kPut, .key = "k"}}};
    EXPECT_TRUE(cluster.Call(0, write, 2 * kSecond).status.ok()) << round;
  }
  EXPECT_GE(group.ListOf(0).number, 8u);
}

TEST(ByzantineVoterTest, ItsWritesCountUntilTheFirstGrantAndNeverAfter) {
  testing::ChangingCluster group(Mode::kOrdered, 4, kFirstEntryFormat);
  Cluster& cluster = group.cluster();
  cluster.Run(kSecond);
  group.Upgrade(0);
  cluster.Run(kSecond);
  const auto flush_as_leader = [&] {
    ASSERT_TRUE(group.CanWrite(0));
    ASSERT_EQ(group.Leader(), 1);
    ForgedLog log(group.ReplicatorOf(1), NodeId(1));
    log.Append(BatchWith({OperationKind::kFlush}));
    for (const int to : {0, 2, 3}) {
      for (const Message& each :
           {log.AsProposal(), log.AsOrder(), log.AsSeal(), log.AsCommitted()})
        cluster.Inject(1, to, each);
    }
    cluster.Settle();
    cluster.Crash(1);
    cluster.Run(5 * kSecond);
    cluster.Restart(1);
    cluster.Run(5 * kSecond);
  };
  flush_as_leader();
  EXPECT_EQ(cluster.Get(0, "name"), "(nil)");
  group.SetGrant(0, "app", Grant{NodeSet::FirstN(1), {""}, 1 << 20});
  cluster.Run(kSecond);
  flush_as_leader();
  EXPECT_EQ(cluster.Get(0, "name"), "v");
  EXPECT_TRUE(absl::IsPermissionDenied(
      cluster.Call(2, distdb::Get{.key = "name"}).status));
}

// Node 3 shows its next write only to the followers, and others to the leader.
TEST(ByzantineVoterTest, NoOriginFramesACorrectLeader) {
  for (const uint32_t session : {1, 2}) {
    Cluster cluster(4, [](Config& config) {
      UseOrdered(config);
      config.ordered.uncommitted_entries = 16;
    });
    cluster.Run(kSecond);
    cluster.Silence(3);
    const Liar liar(cluster, 3);
    const auto propose = [&](int to, uint32_t in_session, uint64_t seq) {
      const InstanceId id = cluster.Id(3, seq);
      std::string bytes = EmptyBatch(Timestamp(0));
      AppendSignature(bytes,
                      liar.notary.Sign(Purpose::kStampedWrite, in_session,
                                       {seq, cluster.DigestOf(id, bytes)}));
      cluster.Inject(
          3, to, Tell(sequence::Propose{1, in_session}, id, Payload(bytes)));
    };
    for (uint64_t seq = 3; seq < 50; ++seq) propose(1, session, seq);
    for (const int follower : {0, 2}) propose(follower, 1, 1);
    cluster.Run();
    EXPECT_EQ(EngineAt(cluster, 0).view(), 1u);
    EXPECT_EQ(cluster.replica(0).replicator().Watermark(NodeId(3)), Seq(1));
  }
}

TEST(ByzantineVoterTest, NoUnsignedEntryGetsIntoABackupWithoutAQuorum) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  const auto [entry, head] =
      liar.Write(LastPlaceAt(cluster, 0), 0, 1, "k", "v");
  Entry forged = entry;
  forged.instance.origin = NodeId(2);
  liar.Order(0, 1, entry, head.index);
  liar.Order(0, 1, forged, head.index + 1);
  cluster.Settle();
  ASSERT_EQ(LastPlaceAt(cluster, 0).index, head.index + 1);
  EXPECT_EQ(UnappliedCounter().Count(cluster.replica(0)), 1u);
}

// A restarted node asks in every iteration of its event loop, until it has caught up.
TEST(UnappliedCounterTest, HashesNeitherAnUnchangedTailNorVerifiedEntries) {
  struct CountingDigester final : Digester {
    Digest Compute(const InstanceId& id,
                   absl::string_view bytes) const override {
      ++calls;
      return testing::TestDigester().Compute(id, bytes);
    }
    mutable int calls = 0;
  } digester;
  Cluster cluster(4, [&](Config& config) {
    UseOrdered(config);
    config.digester = &digester;
  });
  cluster.Run(kSecond);
  UnappliedCounter counter;
  const auto hashes_to_count = [&](size_t writes) {
    cluster.Settle();
    digester.calls = 0;
    EXPECT_EQ(counter.Count(cluster.replica(0)), writes);
    return digester.calls;
  };
  EXPECT_EQ(hashes_to_count(0), 0);
  Liar liar(cluster, 1);
  const auto [entry, head] =
      liar.Write(LastPlaceAt(cluster, 0), 0, 1, "k", "v");
  liar.Order(0, 1, entry, head.index);
  EXPECT_GT(hashes_to_count(1), 0);
  EXPECT_EQ(hashes_to_count(1), 0);
  liar.Seal(0, 1, head);
  cluster.Run(kMillisecond);
  counter = {};
  EXPECT_EQ(hashes_to_count(1), 0);
}

TEST(ExpiryByVotesTest, AKeyThatEndedDuringAnOutageIsNeitherReadNorRevived) {
  for (const int first_down : {0, 1}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    ASSERT_TRUE(cluster.Call(0, Lock(10'000)).status.ok());
    for (int node = first_down; node < 4; ++node) cluster.Crash(node);
    cluster.Run(100 * kSecond);
    for (int node = first_down; node < 4; ++node) cluster.Restart(node);
    cluster.Run(kMillisecond);
    cluster.Call(0, Lock(900'000, OperationCondition::kIfPresent),
                 kMillisecond);
    const Reply read = cluster.Call(0, distdb::Get{.key = "lock"}, 3 * kSecond);
    EXPECT_TRUE(read.status.ok() && read.entries.empty()) << read.status;
    EXPECT_EQ(cluster.Get(2, "lock"), "(nil)");
  }
}

}  // namespace
}  // namespace distdb::ordered
