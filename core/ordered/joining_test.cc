// A machine without data gets a checkpoint, and a true one, whatever one voter does.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/etcd/apply.h"
#include "core/ordered/endpoint_test_util.h"
#include "core/ordered/state_sum.h"
#include "core/ordered/test_util.h"
#include "core/store/entries_codec.h"
#include "core/store/value_factory.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

// The cluster once had three voters, where one signature is a certificate. Now it has four, and
// the first leader turns Byzantine. It has kept the log.
class RewrittenPastTest : public ::testing::TestWithParam<int> {
 protected:
  RewrittenPastTest() {
    cluster_.EditSent([this](InFlight& sent) {
      const Message& message = sent.message;
      if (message.kind != MessageKind::kOrder) return;
      const auto order = ReadNumbers<Order>(message.digest);
      entries_[order.index] = {.life = order.life,
                               .instance = message.instance,
                               .payload = message.payload};
    });
    const int founders = GetParam();
    Found(group_, founders);
    founders == 4 ? group_.Remove(0, 3) : group_.Add(0, 3);
    cluster_.Run(kSecond);
    first_ = EngineOf(group_, kFirstLeader).begun();
    three_ = group_.ListOf(0);
    session_ =
        EngineOf(group_, kFirstLeader).log().SessionOf(NodeId(kFirstLeader));
    if (founders == 4) {
      group_.Stop(3);
      group_.Add(0, 3);
      cluster_.Run(kSecond);
    }
    group_.Start(3);
    cluster_.Run(60 * kSecond);
    EXPECT_TRUE(group_.CanWrite(0, "owner"));
    EXPECT_EQ(three_.voters.size(), 3);
    EXPECT_EQ(group_.ListOf(0).voters.size(), 4);
    cluster_.EditSent(nullptr);
  }

  // Shows `victim` the true log up to the three voters, and then commits writes of its own in
  // their name. No message of a correct node is lost or delayed.
  void Deceive(int victim) {
    std::vector<Entry> forged;
    Place end = first_.place;
    for (uint64_t i = 1; i <= 100; ++i) {
      forged.push_back(SignedEntry(cluster_, kFirstLeader, session_.life,
                                   session_.seq.value() + i,
                                   testing::PutPayload("owner", "forged")));
      end = PlaceAfter(end, forged.back());
    }
    const auto send = [&](const Message& message) {
      cluster_.Inject(kFirstLeader, victim, message);
    };
    const InstanceId own = cluster_.Id(kFirstLeader, 1);
    std::string certificate;
    AppendBeginning(certificate, first_);
    cluster_.DropWhere([&](const InFlight& sent) {
      return sent.from == kFirstLeader && sent.to == victim;
    });
    for (int round = 0; round < 50; ++round) {
      for (Index index = 1; index <= first_.place.index; ++index)
        send(OrderMessage(1, entries_.at(index), index));
      send(Tell(Begun{first_.view, first_.place.index}, own,
                Payload(certificate)));
      cluster_.Sync(victim);
      for (size_t i = 0; i < forged.size(); ++i)
        send(OrderMessage(first_.view, forged[i], first_.place.index + 1 + i));
      send(Tell(Accept{first_.view, end.index, end.index}, own,
                Payload(WriteDigest(end.digest))));
      cluster_.Sync(victim);
      ASSERT_NE(cluster_.Get(victim, "owner"), "forged") << round;
      cluster_.Run(10 * kMillisecond);
    }
    cluster_.DropWhere(nullptr);
    cluster_.Run(60 * kSecond);
  }

  ChangingCluster group_{Mode::kOrdered, GetParam()};
  Cluster& cluster_ = group_.cluster();
  std::map<Index, Entry> entries_;
  Beginning first_;
  Members three_;
  Session session_;
};

TEST_P(RewrittenPastTest, ANewEndpointBelievesNoEarlierConfiguration) {
  GrantEndpoint(group_);
  group_.Start(kEndpoint);
  // It once took the word of f + 1 present voters for the end of the first configuration.
  std::string certificate;
  AppendBeginning(certificate, first_);
  cluster_.Inject(0, kEndpoint,
                  Tell(Begun{first_.view, first_.place.index},
                       cluster_.Id(0, 1), Payload(certificate)));
  Deceive(kEndpoint);
  EXPECT_EQ(ReadAt(cluster_, kEndpoint, "owner"), "v");
}

TEST_P(RewrittenPastTest, NorDoesAWipedFounder) {
  Wipe(cluster_, 0);
  // The files of four founders are safe as they are. Those of three mean f = 0.
  GetParam() == 4 ? cluster_.Restart(0) : group_.Start(0);
  Deceive(0);
  EXPECT_EQ(ReadAt(cluster_, 0, "owner"), "v");
  EXPECT_TRUE(EngineAt(cluster_, 0).CanVote());
}

INSTANTIATE_TEST_SUITE_P(Founders, RewrittenPastTest, ::testing::Values(3, 4));

// A voter that lags and a Byzantine one could attest such a checkpoint together.
TEST(FirstCheckpointTest, NoCheckpointIsTakenThatIsOlderThanTheFiles) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4);
  ASSERT_TRUE(group.CanWrite(0, "owner"));
  group.Observe(0, kEndpoint);
  cluster.Run(kSecond);
  cluster.config(kEndpoint).joins_from = 2;
  group.Start(kEndpoint);
  cluster.Run(10 * kSecond);
  EXPECT_EQ(cluster.Get(kEndpoint, "owner"), "(nil)");
  group.Observe(0, 5);
  cluster.Run(kSecond);
  EXPECT_EQ(ReadAt(cluster, kEndpoint, "owner"), "v");

  // Files that are newer than a disk take nothing from it.
  cluster.Crash(kEndpoint);
  cluster.config(kEndpoint).joins_from = 3;
  cluster.Restart(kEndpoint);
  EXPECT_EQ(ReadAt(cluster, kEndpoint, "owner"), "v");
}

TEST(JoiningTest, TheAttestedDigestCoversEveryBitOfACheckpoint) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4);
  using Step = etcd::RestoreStep;
  for (const Step::Kind kind : {Step::Kind::kBegin, Step::Kind::kFinish})
    cluster.Call(0,
                 Transaction{.operations = {etcd::AsOperation(Step{kind, 9})}});
  GrantEndpoint(group);
  group.Start(kEndpoint);
  cluster.Run(30 * kSecond);
  ASSERT_TRUE(group.CanWrite(kEndpoint));
  const std::vector<etcd::Request> requests = {
      etcd::Begin{},
      etcd::Put{"a", std::string(kStoredBytesMin, 'x')},
      etcd::Put{"stored", std::string(kStoredBytesMin, 'y')},
      etcd::LeaseGrant{7, 600},
      etcd::Put{"a", "1"},
      etcd::Put{"a", "2"},
      etcd::Put{"b", "1", 7},
      etcd::Retain{.bytes = 100'000}};
  for (const etcd::Request& request : requests) {
    cluster.Call(kEndpoint,
                 Transaction{.operations = {etcd::AsOperation(request)}},
                 20 * kSecond);
  }
  group.Observe(0, 5);  // A reconfiguration takes a checkpoint.
  cluster.Run(kSecond);
  std::string bytes;
  for (const Record& record : cluster.disk(0)) {
    if (record.kind == RecordKind::kSnapshotBegin) bytes.clear();
    if (record.kind == RecordKind::kSnapshotEntries)
      bytes += std::string(record.payload.bytes());
  }
  std::set<EntryKind> kinds;
  int stored_values = 0;
  ASSERT_TRUE(VisitEntries(bytes, [&](const EntryItem& item) {
                kinds.insert(item.kind);
                stored_values += item.stored_size > 0;
              }).ok());
  EXPECT_EQ(stored_values, 2) << "one of a key, and one in the history";
  for (const EntryKind kind :
       {EntryKind::kChange, EntryKind::kLease, EntryKind::kLeaseVotes,
        EntryKind::kVoterClock, EntryKind::kRetention, EntryKind::kTime,
        EntryKind::kRestoreState}) {
    EXPECT_TRUE(kinds.contains(kind)) << static_cast<int>(kind);
  }
  const testing::TestDigester digester;
  const auto sum_of = [&](const std::string& run) {
    StateSum sum(&digester);
    return sum.Add(run).ok() ? sum.Finish() : Digest();
  };
  const Digest attested = sum_of(bytes);
  for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string other = bytes;
    other[bit / 8] = static_cast<char>(other[bit / 8] ^ 1 << bit % 8);
    EXPECT_NE(sum_of(other), attested) << bit;
  }
}

// Runs with a write every 50 ms, so that no two checkpoints at unrelated indexes match. Returns
// the time until `node` has `key`, or a minute.
Duration TimeToGet(Cluster& cluster, int node, const std::string& key) {
  const Time start = cluster.now();
  while (cluster.Get(node, key) == "(nil)" &&
         cluster.now() < start + 60 * kSecond) {
    cluster.Put(0, "heartbeat", "v");
    cluster.Run(50 * kMillisecond);
  }
  return cluster.now() - start;
}

// Voter 3 asks each correct one for checkpoints, at different times, so that each takes some
// that no other has. It may repeat their attestations to a new observer, with no pieces to offer.
TEST(JoiningTest, NoEchoedAttestationKeepsANodeFromACheckpoint) {
  for (const bool echoes : {false, true}) {
    ChangingCluster group(Mode::kOrdered, 4);
    Cluster& cluster = group.cluster();
    // For 72 pieces, which take a store of 5 MB with the default size.
    Found(group, 4, kLatestEntryFormat, /*piece_bytes=*/100);
    for (int i = 0; i < 200; ++i)
      cluster.Put(0, std::to_string(i), std::string(100, 'v'));
    cluster.Run(kSecond);
    group.Observe(0, kEndpoint);
    cluster.Run(30 * kSecond);
    cluster.DropWhere([&](const InFlight& sent) {
      const Message& message = sent.message;
      if (echoes && sent.to == kEndpoint && sent.from != 3 &&
          message.kind == MessageKind::kVouch && message.payload.size() > 0) {
        const Vouch echo{ReadNumbers<Vouch>(message.digest).index,
                         /*pieces=*/0};
        cluster.Inject(3, kEndpoint,
                       Tell(echo, cluster.Id(3, 1), message.payload));
      }
      return sent.from == 3 && sent.to == kEndpoint;
    });
    for (const int voter : {0, 1, 2}) {
      cluster.Put(0, "heartbeat", "v");
      cluster.Run(kSecond);
      cluster.Step(voter, LoadFailed{Token(0), "it takes a local checkpoint"});
      cluster.Run(kSecond);
    }
    group.Start(kEndpoint);
    EXPECT_LT(TimeToGet(cluster, kEndpoint, "0"), 2 * kSecond) << echoes;
  }
}

// With three voters f is 0, but the files of four demand two equal checkpoints.
TEST(JoiningTest, ANewMachineJoinsAlthoughFHasShrunkSinceItsFiles) {
  for (const bool observes : {false, true}) {
    ChangingCluster group(Mode::kOrdered, 4);
    Cluster& cluster = group.cluster();
    Found(group, 4);
    cluster.DropWhere(
        [](const InFlight& sent) { return sent.to == 4 || sent.from == 4; });
    observes ? group.Observe(0, 4) : group.Add(0, 4);
    cluster.Run(kSecond);
    group.Start(4);
    group.Remove(0, 3);
    cluster.Run(10 * kSecond);
    ASSERT_EQ(group.ListOf(0).voters.size(), 3);
    group.Stop(3);
    for (const int voter : {0, 1, 2}) {
      ASSERT_TRUE(group.CanWrite(0));
      cluster.Step(voter, LoadFailed{Token(0), "it takes a local checkpoint"});
      cluster.Run(kSecond);
    }
    ASSERT_TRUE(group.CanWrite(0, "last"));
    cluster.DropWhere(nullptr);
    // The last resort would take longer.
    cluster.Run(cluster.config(4).resend_interval_max * 3 / 2);
    EXPECT_EQ(cluster.Get(4, "last"), "v") << observes;
  }
}

TEST(JoiningTest, ANewMachineJoinsAlthoughItsVotersShareNoCheckpoint) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4);
  cluster.DropWhere([](const InFlight& sent) { return sent.to == 4; });
  group.Add(0, 4);
  cluster.Run(kSecond);
  group.Start(4);
  group.Remove(0, 3);
  cluster.Run(10 * kSecond);
  group.Stop(3);
  ASSERT_TRUE(group.CanWrite(0));
  cluster.Run(kSecond);
  for (const int voter : {1, 2})
    cluster.Step(voter, LoadFailed{Token(0), "it takes a local checkpoint"});
  cluster.Run(kSecond);
  ASSERT_TRUE(group.CanWrite(0, "last"));
  group.Stop(2);
  cluster.DropWhere(nullptr);
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(4, "last"), "v");
}

// Counts the checkpoints that voter 0 completes.
void CountCheckpoints(Cluster& cluster, int& taken) {
  cluster.EditSent([&taken](InFlight& sent) {
    taken += sent.from == 0 && sent.to == 2 &&
             sent.message.kind == MessageKind::kVouch;
  });
}

TEST(JoiningTest, NoSingleAttestationMakesTheVotersTakeCheckpoints) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group));
  int taken = 0;
  CountCheckpoints(cluster, taken);
  for (uint64_t second = 0; second < 100; ++second) {
    for (const int victim : {0, kEndpoint}) {
      cluster.Inject(3, victim,
                     Tell(Vouch{(uint64_t{1} << 50) + second, 1},
                          cluster.Id(3, 1), Payload("no state")));
    }
    cluster.Put(kEndpoint, "k", "v");
    cluster.Run(kSecond);
  }
  EXPECT_EQ(taken, 0);
}

TEST(JoiningTest, AWipedObserverGetsACheckpointAtOnceAndEndsNoView) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4);
  group.Observe(0, kEndpoint);
  cluster.Run(kSecond);
  group.Start(kEndpoint);
  const View view = EngineOf(group, 0).view();
  for (const std::string key : {"first", "second", "third"}) {
    ASSERT_TRUE(group.CanWrite(0, key));
    ASSERT_TRUE(group.CanWrite(kEndpoint));
    Wipe(cluster, kEndpoint);
    group.Start(kEndpoint);
    EXPECT_LT(TimeToGet(cluster, kEndpoint, key), kSecond) << key;
  }
  EXPECT_EQ(EngineOf(group, 0).view(), view);
}

// It takes the outdated checkpoint of its reconfiguration before it hears that it is known.
TEST(FirstCheckpointTest, AWipedObserverGoesOnAskingInAnIdleCluster) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group));
  ASSERT_TRUE(group.CanWrite(kEndpoint));
  Wipe(cluster, kEndpoint);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.message.kind == MessageKind::kKnow ||
           sent.message.kind == MessageKind::kAccept;
  });
  group.Start(kEndpoint);
  cluster.Run(kSecond);
  cluster.DropWhere(nullptr);
  cluster.Run(kSecond);
  EXPECT_EQ(cluster.Get(kEndpoint, "name"), "v");
}

TEST(FirstCheckpointTest, AnObserverOnAnOldCopyOfItsDiskGetsOneToo) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group));
  const std::vector<Record> copy = cluster.disk(kEndpoint);
  ASSERT_TRUE(group.CanWrite(kEndpoint, "later"));
  ASSERT_TRUE(group.CanWrite(kEndpoint));
  cluster.Crash(kEndpoint);
  cluster.ReplaceDisk(kEndpoint, copy);
  cluster.Restart(kEndpoint);
  cluster.Run(2 * kSecond);
  EXPECT_EQ(ReadAt(cluster, kEndpoint, "later"), "v");
  EXPECT_TRUE(group.CanWrite(kEndpoint));
}

// The silenced endpoint claims to have lost its disk once more.
void ClaimLostDisk(ChangingCluster& group) {
  Cluster& cluster = group.cluster();
  const Session last = EngineOf(group, 0).log().SessionOf(NodeId(kEndpoint));
  const uint32_t session = last.life + 1;
  const Entry request =
      SignedEntry(cluster, kEndpoint, session, 0,
                  WriteOpening(1, session, true,
                               DiskVersion(last.disk, /*has_session=*/true)));
  for (int voter = 0; voter < 4; ++voter) {
    cluster.Inject(kEndpoint, voter,
                   Tell(sequence::Propose{EngineOf(group, 0).view(), session},
                        request.instance, request.payload));
  }
}

TEST(JoiningTest, AnObserverThatAsksForEverCausesFewCheckpoints) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group));
  const View view = EngineOf(group, 0).view();
  int taken = 0;
  CountCheckpoints(cluster, taken);
  cluster.Silence(kEndpoint);
  for (int second = 0; second < 300; ++second) {
    ClaimLostDisk(group);
    for (int voter = 0; voter < 4; ++voter)
      cluster.Inject(kEndpoint, voter, Tell(Get(), cluster.Id(kEndpoint, 1)));
    // A voter that forgets the backoff must not hold it against the leader.
    if (second == 140 || second == 150) {
      const int voter = second == 140 ? 2 : 3;
      cluster.Crash(voter);
      cluster.Restart(voter);
    }
    cluster.Run(kSecond);
  }
  EXPECT_EQ(taken, 9);  // After 0, 1, 3, 7, … 255 seconds.
  EXPECT_EQ(EngineOf(group, 0).view(), view);
}

// A checkpoint takes over 100 fsyncs, and each voter has 5 to 20 between two requests. Many
// observers need less time for that than this one, whose backoff must pass.
TEST(JoiningTest, ObserversThatAskFasterThanCheckpointsTakeStarveNone) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4, kLatestEntryFormat, /*piece_bytes=*/1);
  for (int i = 0; i < 100; ++i) cluster.Put(0, std::to_string(i), "v");
  group.Observe(0, kEndpoint);
  cluster.Run(kSecond);
  group.Start(kEndpoint);
  cluster.Run(30 * kSecond);
  ASSERT_TRUE(group.CanWrite(kEndpoint));
  cluster.Silence(kEndpoint);
  const Index before = EngineOf(group, 0).applied();
  std::map<Index, std::set<int>> attesters;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.message.kind == MessageKind::kVouch &&
        sent.message.payload.size() > 0)
      attesters[ReadNumbers<Vouch>(sent.message.digest).index].insert(
          sent.from);
  });
  constexpr int kRequests = 100;
  for (int request = 0; request < kRequests; ++request) {
    cluster.Pass(1'100 * kSecond);
    ClaimLostDisk(group);
    for (int round = 0; round < 5; ++round) {
      for (int voter = 0; voter < 4; ++voter) {
        while (cluster.DeliverOne()) {
        }
        cluster.Tick(voter);
        for (int fsync = 0; fsync <= voter; ++fsync) cluster.Sync(voter);
      }
    }
  }
  EXPECT_GE(EngineOf(group, 0).log().SessionOf(NodeId(kEndpoint)).disk,
            kRequests);
  std::erase_if(attesters, [&](const auto& each) {
    return each.first <= before || each.second.size() < 4;
  });
  EXPECT_GE(attesters.size(), 2u);
}

TEST(JoiningTest, NoRequestsOfAnObserverRestartAnothersDownload) {
  constexpr int kNew = 5;
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4, kLatestEntryFormat, /*piece_bytes=*/1);
  for (int i = 0; i < 200; ++i) cluster.Put(0, std::to_string(i), "v");
  group.Observe(0, kEndpoint);
  cluster.Run(kSecond);
  group.Start(kEndpoint);
  cluster.Run(30 * kSecond);
  ASSERT_TRUE(group.CanWrite(kEndpoint));
  group.Observe(0, kNew);
  cluster.Run(kSecond);
  cluster.Silence(kEndpoint);
  // The new machine downloads that checkpoint, at ten pieces a second.
  const Index wanted = EngineOf(group, 0).begun().place.index;
  uint64_t pieces = 0;
  cluster.EditSent([&](InFlight& sent) {
    pieces += sent.from == 0 && sent.message.kind == MessageKind::kPiece;
  });
  const uint32_t first =
      EngineOf(group, 0).log().SessionOf(NodeId(kEndpoint)).disk;
  for (uint64_t piece = 0; piece < 170; ++piece) {
    cluster.Inject(kNew, 0, Tell(Get{wanted, piece, 1}, cluster.Id(kNew, 1)));
    ClaimLostDisk(group);
    cluster.Run(100 * kMillisecond);
  }
  EXPECT_EQ(EngineOf(group, 0).log().SessionOf(NodeId(kEndpoint)).disk,
            first + 5);
  EXPECT_EQ(pieces, 170u);
}

// Its request comes while the voters write a checkpoint that it cannot replace.
TEST(FirstCheckpointTest, AWipedObserverWhoseRequestIsSkippedAsksAgain) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4, kLatestEntryFormat, /*piece_bytes=*/1);
  for (int i = 0; i < 200; ++i) cluster.Put(0, std::to_string(i), "v");
  group.Observe(0, kEndpoint);
  cluster.Run(kSecond);
  group.Start(kEndpoint);
  cluster.Run(30 * kSecond);
  const auto step = [&](int rounds) {
    for (int round = 0; round < rounds; ++round) {
      while (cluster.DeliverOne()) {
      }
      for (int node = 0; node <= kEndpoint; ++node) {
        cluster.Tick(node);
        cluster.Sync(node);
      }
      cluster.Pass(kMillisecond);
    }
  };
  group.SetGrant(0, "app",
                 Grant{NodeSet::Of(NodeId(kEndpoint)), {""}, 1 << 20});
  step(20);
  cluster.Put(kEndpoint, "meanwhile", "v");
  step(20);
  ASSERT_EQ(cluster.Get(kEndpoint, "meanwhile"), "v");
  const auto generation = [&] {
    return EngineOf(group, 0).log().SessionOf(NodeId(kEndpoint)).disk;
  };
  const uint32_t first = generation();
  Wipe(cluster, kEndpoint);
  group.Start(kEndpoint);
  step(20);
  ASSERT_EQ(generation(), first + 1);
  cluster.Run(10 * kSecond);
  EXPECT_EQ(cluster.Get(kEndpoint, "meanwhile"), "v");
}

TEST(FirstCheckpointTest,
     ALeaderThatCensorsTheRequestOfAWipedEndpointIsDeposed) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group));
  Wipe(cluster, kEndpoint);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == kFirstLeader &&
           sent.message.instance.origin == NodeId(kEndpoint);
  });
  group.Start(kEndpoint);
  EXPECT_LT(TimeToGet(cluster, kEndpoint, "name"), 2 * kSecond);
}

// Nobody would take another one for the learner, and writes go on.
TEST(FirstCheckpointTest,
     NeitherACrashNorAFullDiskCostsTheCheckpointOfAReconfiguration) {
  for (const bool crashes : {false, true}) {
    ChangingCluster group(Mode::kOrdered, 4);
    Cluster& cluster = group.cluster();
    Found(group, 4, kLatestEntryFormat, /*piece_bytes=*/1);
    for (int i = 0; i < 50; ++i) cluster.Put(0, std::to_string(i), "v");
    cluster.Run(kSecond);
    group.Add(0, 4);
    const auto have_switched = [&] {
      return group.ListOf(0).number + group.ListOf(1).number +
                 group.ListOf(2).number + group.ListOf(3).number ==
             4;
    };
    const auto step = [&] {
      while (cluster.DeliverOne()) {
      }
      for (int node = 0; node < 4; ++node) {
        cluster.Tick(node);
        cluster.Sync(node);
      }
    };
    while (!have_switched()) step();
    // These are applied while the checkpoints are being written.
    for (int i = 0; i < 3; ++i) {
      cluster.Put(0, "meanwhile", std::to_string(i));
      for (int round = 0; round < 5; ++round) step();
    }
    for (int node = 0; node < 4; ++node) {
      ASSERT_NE(cluster.disk(node).back().kind, RecordKind::kSnapshotEnd);
      crashes ? cluster.Crash(node) : cluster.FillDisk(node);
    }
    cluster.Run(kSecond);
    for (int node = 0; node < 4; ++node)
      crashes ? cluster.Restart(node) : cluster.EmptyDisk(node);
    cluster.Run(5 * kSecond);
    group.Start(4);
    EXPECT_LT(TimeToGet(cluster, 4, "49"), kSecond) << crashes;
  }
}

TEST(FirstCheckpointTest,
     AnObserverDoesNotCountOnceTwoVotersHaveCompactedWhatItLacks) {
  ChangingCluster group(Mode::kOrdered, 4);
  ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group));
  Cluster& cluster = group.cluster();
  const Vouch compacted{.index = LastPlaceAt(cluster, kEndpoint).index + 1};
  for (const int voter : {0, 2}) {
    cluster.Step(kEndpoint,
                 Receive{NodeId(voter), Tell(compacted, cluster.Id(voter, 0))});
    EXPECT_EQ(group.ReplicatorOf(kEndpoint).Counts(NodeId(kEndpoint)),
              voter == 0);
  }
}

}  // namespace
}  // namespace distdb::ordered
