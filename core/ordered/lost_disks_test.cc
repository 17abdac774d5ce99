// What Byzantine voters gain from lost disks, real or claimed, and what too many lost disks do.

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/ordered/disk_certificates.h"
#include "core/ordered/endpoint_test_util.h"
#include "core/ordered/liar.h"
#include "core/ordered/test_util.h"
#include "core/replica/health.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

Cluster::Tweak WithFormat(uint32_t format) {
  return [format](Config& config) {
    config.mode = Mode::kOrdered;
    config.entry_format = format;
    config.snapshot_log_bytes = 3'000;
  };
}

bool Commits(Cluster& cluster, int node, const std::string& key = "k") {
  const Write write{{{.kind = MutationKind::kPut, .key = key, .value = "v"}}};
  return cluster.Call(node, write, 5 * kSecond).status.ok();
}

// Node 0 claims lost disks. It may also add its suspicion to the requests for a new view, which
// node 2 is the first to send.
TEST(LostDisksTest, ClaimingLostDisksChoosesNoLeader) {
  for (const uint32_t format :
       {kFirstEntryFormat, kEntryFormat3, kEntryFormat4}) {
    for (const bool suspects : {false, true}) {
      Cluster cluster(4, WithFormat(format));
      cluster.Run(5 * kSecond);
      cluster.Silence(0);
      Liar liar(cluster, 0);
      const InstanceId id = cluster.Id(0, 0);
      for (uint32_t session = 10; session < 110; ++session) {
        const Inspector engine = EngineAt(cluster, 2);
        const uint32_t disk = engine.log().SessionOf(NodeId(0)).disk;
        std::string bytes = WriteOpening(
            session, session, /*has_new_disk=*/true,
            format == kEntryFormat4 ? DiskVersion(disk, /*has_session=*/true)
                                    : 0);
        AppendSignature(bytes,
                        liar.notary.Sign(Purpose::kWrite, session,
                                         {0, cluster.DigestOf(id, bytes)}));
        for (const int to : {1, 2, 3}) {
          if (suspects) liar.GiveUp(to, engine.view());
          cluster.Inject(
              0, to, Tell(sequence::Propose{1, session}, id, Payload(bytes)));
        }
        cluster.Run(100 * kMillisecond);
        ASSERT_TRUE(EngineAt(cluster, 1).IsLeading())
            << format << " " << suspects << " " << session;
      }
      EXPECT_EQ(EngineAt(cluster, 2).log().SessionOf(NodeId(0)).disk, 5u);
    }
  }
}

// Node 3 loses its disk, and restarts once while it waits. It recovers fully. Much later node 0
// turns Byzantine, repeats the first request and falls silent.
TEST(LostDisksTest, NoOldRequestTakesAVoteAway) {
  for (const uint32_t format :
       {kFirstEntryFormat, kEntryFormat3, kEntryFormat4}) {
    // Each process draws a session number. The first one's is the higher in half of all cases.
    for (uint64_t process = 1; process <= 6; ++process) {
      Cluster cluster(4, WithFormat(format));
      cluster.Run(5 * kSecond);
      std::optional<Message> request;
      cluster.DropWhere([&](const InFlight& sent) {
        if (sent.from != 3 || sent.message.kind != MessageKind::kPropose)
          return false;
        request = sent.message;
        return true;
      });
      Wipe(cluster, 3);
      cluster.config(3).raft.process = process;
      cluster.Restart(3);
      cluster.Run(kSecond);
      cluster.Crash(3);
      cluster.DropWhere(nullptr);
      cluster.Restart(3);
      cluster.Run(600 * kSecond);
      ASSERT_TRUE(EngineAt(cluster, 3).CanVote());

      cluster.Silence(0);
      for (const int to : {1, 2}) cluster.Inject(0, to, request.value());
      cluster.Run(60 * kSecond);
      EXPECT_TRUE(EngineAt(cluster, 3).CanVote()) << format << " " << process;
      // A read needs a quorum too, and an old format takes no writes.
      EXPECT_TRUE(cluster.Call(1, distdb::Get{.key = "k"}).status.ok())
          << format << " " << process;
      EXPECT_EQ(Commits(cluster, 1), format == kEntryFormat4) << process;
    }
  }
}

// Node 2 votes, loses its disk before anything is committed, and asks for readmission. Then all
// restart, so the others forget its vote and take it for new.
TEST(LostDisksTest, AFirstSessionVoidsTheRequestsBeforeIt) {
  Cluster cluster(4, WithFormat(kEntryFormat4));
  std::optional<Message> request;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from != 2 || sent.message.kind != MessageKind::kPropose)
      return false;
    request = sent.message;
    return true;
  });
  cluster.Run(5 * kSecond);
  Wipe(cluster, 2);
  cluster.Restart(2);
  cluster.Run(kSecond);
  const Message old_request = request.value();
  ASSERT_TRUE((Entry{.life = 1, .payload = old_request.payload}.LetsInDisk()));

  for (int node = 0; node < 4; ++node) cluster.Crash(node);
  cluster.DropWhere(nullptr);
  for (int node = 0; node < 4; ++node) cluster.Restart(node);
  cluster.Run(20 * kSecond);
  ASSERT_TRUE(Commits(cluster, 2));
  ASSERT_EQ(EngineAt(cluster, 2).log().SessionOf(NodeId(2)).disk, 1u);

  for (const int to : {0, 1, 3}) cluster.Inject(2, to, old_request);
  cluster.Run(20 * kSecond);
  EXPECT_EQ(EngineAt(cluster, 2).log().SessionOf(NodeId(2)).disk, 1u);
  EXPECT_TRUE(EngineAt(cluster, 2).CanVote());
}

// It is held up until the next process has asked, so that one names a generation that is gone.
TEST(LostDisksTest, ARequestThatLosesTheRaceIsRenewedAndFramesNoLeader) {
  for (uint64_t process = 1; process <= 6; ++process) {
    Cluster cluster(4, WithFormat(kEntryFormat4));
    cluster.Run(5 * kSecond);
    std::vector<Message> requests;
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.from != 3 || sent.message.kind != MessageKind::kPropose)
        return false;
      requests.push_back(sent.message);
      return true;
    });
    cluster.config(3).raft.process = process;
    for (int start = 0; start < 2; ++start) {
      Wipe(cluster, 3);
      cluster.Restart(3);
      cluster.Run(200 * kMillisecond);
    }
    cluster.DropWhere(nullptr);
    cluster.Inject(3, 1, requests.front());
    for (const int to : {0, 2}) cluster.Inject(3, to, requests.back());
    cluster.Run(20 * kSecond);
    EXPECT_TRUE(EngineAt(cluster, 3).CanVote()) << process;
    EXPECT_TRUE(EngineAt(cluster, 1).IsLeading()) << process;
  }
}

TEST(LostDisksTest, NoViewChangeIsTooSlowForAReadmission) {
  for (const uint32_t format : {kEntryFormat3, kEntryFormat4}) {
    Cluster cluster(4, WithFormat(format));
    cluster.Run(5 * kSecond);
    cluster.DropWhere([](const InFlight& sent) {
      return sent.message.kind == MessageKind::kChoice;
    });
    Wipe(cluster, 3);
    cluster.Restart(3);
    cluster.Run(40 * kSecond);
    ASSERT_FALSE(EngineAt(cluster, 3).CanVote());
    // It would get no further if it had given up its first request.
    cluster.DropWhere([](const InFlight& sent) {
      return sent.from == 3 && sent.message.kind == MessageKind::kPropose;
    });
    cluster.Run(120 * kSecond);
    EXPECT_TRUE(EngineAt(cluster, 3).CanVote()) << format;
  }
}

void ExpectNoSecondCluster(Cluster& cluster, int wiped) {
  for (int node = 0; node < wiped; ++node) {
    EXPECT_FALSE(HasItsData(cluster.replica(node))) << node;
    EXPECT_FALSE(Commits(cluster, node)) << node;
    EXPECT_FALSE(
        cluster.Call(node, distdb::Get{.key = "old"}, 5 * kSecond).status.ok());
    EXPECT_FALSE(cluster.replica(wiped).replicator().Counts(NodeId(node)))
        << node;
  }
  EXPECT_EQ(cluster.Get(wiped, "old"), "v");
}

TEST(FoundersTest, WipedVotersFoundNothingBesideASurvivor) {
  for (const int nodes : {4, 7}) {
    Cluster cluster(nodes, WithFormat(kLatestEntryFormat));
    cluster.Run(kSecond);
    // The survivor restarts from a checkpoint, whose log has none of their entries.
    for (int i = 0; i < 100; ++i)
      ASSERT_TRUE(Commits(cluster, nodes - 1, "old"));
    for (int node = 0; node < nodes - 1; ++node) Wipe(cluster, node);
    cluster.Crash(nodes - 1);
    cluster.Restart(nodes - 1);
    for (int node = 0; node < nodes - 1; ++node) {
      cluster.Restart(node);
      cluster.Run(kSecond);
    }
    cluster.Run(60 * kSecond);
    for (int node = 0; node < nodes - 1; ++node)
      EXPECT_EQ(EngineAt(cluster, node).log().last(), 0u);
    ExpectNoSecondCluster(cluster, nodes - 1);
  }
}

TEST(FoundersTest, ASurvivorThatComesLateStopsThemAndKeepsItsData) {
  Cluster cluster(4, WithFormat(kLatestEntryFormat));
  cluster.Run(kSecond);
  ASSERT_TRUE(Commits(cluster, 3, "old"));
  ASSERT_TRUE(
      Commits(cluster, 3));  // Its record says that the first one is committed.
  for (const int node : {0, 1, 2}) Wipe(cluster, node);
  cluster.Crash(3);
  for (const int node : {0, 1, 2}) cluster.Restart(node);
  cluster.Run(5 * kSecond);
  // Their checkpoints are ahead of the survivor's log.
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(Commits(cluster, 0, "new"));
  cluster.Crash(0);
  cluster.Restart(0);

  // At first its proofs do not arrive.
  cluster.DropWhere([](const InFlight& sent) {
    return sent.from == 3 && IsDiskCertificate(sent.message);
  });
  cluster.Restart(3);
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(3, "old"), "v");
  cluster.DropWhere(nullptr);
  cluster.Crash(3);
  cluster.Restart(3);
  cluster.Run(60 * kSecond);
  ExpectNoSecondCluster(cluster, 3);

  // Nor do they go on once the survivor has been shut down.
  for (const int node : {0, 1, 2, 3}) cluster.Crash(node);
  for (const int node : {0, 1, 2}) cluster.Restart(node);
  cluster.Run(60 * kSecond);
  EXPECT_FALSE(Commits(cluster, 0));
  EXPECT_EQ(cluster.Get(0, "new"), "v");
}

// Node 3 says that it knows the others, shows them all certificates that it has, and makes some up.
TEST(FoundersTest, NoVoterBlocksOrStopsANewCluster) {
  Cluster cluster(4, WithFormat(kLatestEntryFormat));
  for (int node = 0; node < 4; ++node) Wipe(cluster, node);
  const Liar liar(cluster, 3);
  std::vector<Message> certificates;
  cluster.EditSent([&](InFlight& sent) {
    if (IsDiskCertificate(sent.message) && sent.to == 3)
      certificates.push_back(sent.message);
    if (sent.from == 3 && sent.message.kind == MessageKind::kKnow)
      sent.message.digest = WriteNumbers(Know{Know::kIsKnown, 1, 1});
  });
  for (const uint32_t node : {0, 1, 2}) {
    const Place place = DiskCertificate{NodeId(node), 1, 7}.AsPlace();
    certificates.push_back(Tell(
        Safe{0, place.index}, cluster.Id(3, 1),
        Payload(
            WriteSigned({place, liar.notary.Sign(Purpose::kDisk, 0, place)}))));
  }
  for (int node = 0; node < 4; ++node) cluster.Restart(node);
  const auto show_all = [&](Duration time) {
    for (const Message& each : std::vector(certificates)) {
      for (const int to : {0, 1, 2}) cluster.Inject(3, to, each);
    }
    cluster.Run(time);
  };
  show_all(kSecond);
  EXPECT_TRUE(Commits(cluster, 0));
  ASSERT_GE(certificates.size(), 6u);
  for (const int node : {0, 1, 2}) {
    cluster.Crash(node);
    cluster.Restart(node);
    show_all(5 * kSecond);
    EXPECT_TRUE(Commits(cluster, node));
  }
}

TEST(FoundersTest, TheCertificateOfALostDiskDoesNotHarmItsSuccessor) {
  Cluster cluster(4, WithFormat(kLatestEntryFormat));
  cluster.Run(kSecond);
  for (int loss = 0; loss < 2; ++loss) {
    Wipe(cluster, 3);
    cluster.Restart(3);
    cluster.Run(10 * kSecond);
    cluster.Crash(3);
    cluster.Restart(3);  // The others show it the first one again.
    cluster.Run(kSecond);
    EXPECT_TRUE(EngineAt(cluster, 3).CanVote());
  }
}

TEST(FoundersTest, AQuorumOfFoundersDoesNotWaitForTheRest) {
  Cluster cluster(4, WithFormat(kLatestEntryFormat));
  for (int node = 0; node < 4; ++node) Wipe(cluster, node);
  for (int node = 0; node < 3; ++node) cluster.Restart(node);
  cluster.Run(10 * kMillisecond);
  EXPECT_TRUE(EngineAt(cluster, 0).CanVote());
}

// Both clusters have certified a first reconfiguration, at different indexes.
TEST(FoundingTest, ACertificateOfTheEarlierClusterBreaksNoInvariant) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(group.CanWrite(0));
  group.Observe(0, kEndpoint);
  cluster.Run(kSecond);
  const Beginning earlier = EngineOf(group, 0).begun();
  std::string certificate;
  AppendBeginning(certificate, earlier);

  Found(group, 4);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == 0 && (sent.message.kind == MessageKind::kSafe ||
                            sent.message.kind == MessageKind::kBegun ||
                            sent.message.kind == MessageKind::kVouch);
  });
  group.Observe(2, kEndpoint);
  cluster.Run(kSecond);
  ASSERT_TRUE(EngineOf(group, 0).IsReconfiguring());
  cluster.Inject(3, 0,
                 Tell(Begun{earlier.view, earlier.place.index},
                      cluster.Id(3, 1), Payload(certificate)));
  cluster.Run(kSecond);
  EXPECT_TRUE(EngineOf(group, 0).IsReconfiguring());
}

}  // namespace
}  // namespace distdb::ordered
