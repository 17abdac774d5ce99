// One Byzantine voter of four repeats well-formed messages, and stays within its budgets.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/apply.h"
#include "core/ordered/endpoint_test_util.h"
#include "core/ordered/liar.h"
#include "core/ordered/test_util.h"
#include "core/protocol/next_members.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

TEST(BudgetsTest, NoConfigurationNamesANodeBeyondTheLast) {
  Members last{.number = 1, .voters = NodeSet::FirstN(4)};
  const Members next = ListAgain(last, NodeId(kNodesMax));
  EXPECT_FALSE(ReadMembers(WriteMembers(next)).has_value());
}

TEST(BudgetsTest, AFloodOfSessionsTakesOnePlaceInTheWindow) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  Found(group, 4);
  cluster.Crash(0);
  const Index before = EngineOf(group, kFirstLeader).log().last();
  for (uint32_t life = 10; life <= 500; ++life) {
    const Entry opening =
        SignedEntry(cluster, 0, life, 0, WriteOpening(0, life, false));
    cluster.Step(kFirstLeader,
                 Receive{NodeId(0), Tell(sequence::Propose{1, life},
                                         opening.instance, opening.payload)});
  }
  cluster.Run(kSecond);
  EXPECT_EQ(EngineOf(group, 2).applied(), before + 2);
  EXPECT_EQ(EngineOf(group, 2).log().SessionOf(NodeId(0)).life, 500u);
}

// --- A view that the voters only pass through ---

// Node 0 claims a lost disk twice, and node 3 is 10 ms away. Returns whether node 1 still leads.
bool KeepsItsLeader(bool certifies) {
  Cluster cluster(4, [](Config& config) { config.mode = Mode::kOrdered; });
  cluster.Run(5 * kSecond);
  Liar liar(cluster, 0);
  bool delays = true;
  std::vector<InFlight> delayed;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 0 || sent.to == 0) return true;
    if (delays && sent.to == 3) delayed.push_back(sent);
    return delays && sent.to == 3;
  });
  const auto claim = [&](uint32_t session, uint32_t disk) {
    const InstanceId id = cluster.Id(0, 0);
    std::string bytes = WriteOpening(session, session, /*has_new_disk=*/true,
                                     DiskVersion(disk, /*has_session=*/true));
    AppendSignature(bytes, liar.notary.Sign(Purpose::kWrite, session,
                                            {0, cluster.DigestOf(id, bytes)}));
    cluster.Inject(0, 1,
                   Tell(sequence::Propose{1, session}, id, Payload(bytes)));
    cluster.Run(2 * kMillisecond);
  };
  claim(10, 1);
  const Place head = LastPlaceAt(cluster, 1);
  for (const int to : {1, 2}) liar.Accept(to, 1, head, 0, 0);
  cluster.Run(2 * kMillisecond);
  for (const int to : {1, 2}) liar.GiveUp(to, 1);
  cluster.Inject(
      0, 2,
      Tell(Left{2}, cluster.Id(0, 2),
           Payload(WriteStatement(liar.notary, 2, {.disk = 2, .base = head}))));
  if (certifies) liar.Safe(1, 2, head);
  cluster.Run(6 * kMillisecond);
  delays = false;
  for (const InFlight& sent : std::exchange(delayed, {}))
    cluster.Inject(sent.from, sent.to, sent.message);
  cluster.Run(10 * kMillisecond);
  EXPECT_TRUE(EngineAt(cluster, 1).IsLeading());
  claim(11, 2);
  cluster.Run(10 * kSecond);
  return EngineAt(cluster, 1).IsLeading();
}

TEST(BudgetsTest, TwoClaimsOfALostDiskDeposeNobody) {
  EXPECT_TRUE(KeepsItsLeader(/*certifies=*/false));
}

TEST(BudgetsTest, NoCertificateOfAPassedViewFramesTheLeader) {
  EXPECT_TRUE(KeepsItsLeader(/*certifies=*/true));
}

// --- One state transfer after another ---

// Node 0 is a follower, and sends only true data. It commits ticks, one per millisecond, until
// there is a checkpoint that the endpoint has not asked for. If it `offers` those, it withholds the
// last piece of each for 3 s. Returns how many reads the restarted endpoint answers in 30 s.
int ReadsAfterARestart(bool offers) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  StartWithEndpoint(group);
  group.SetGrant(0, "app",
                 Grant{NodeSet::Of(NodeId(kEndpoint)), {""}, 1 << 30});
  for (int node = 0; node <= kEndpoint; ++node) {
    cluster.Run(5 * kSecond);
    cluster.Crash(node);
    cluster.config(node).snapshot_log_bytes = 4 << 20;
    cluster.Restart(node);
  }
  cluster.Run(5 * kSecond);
  group.SetGrant(0, "app",
                 Grant{NodeSet::Of(NodeId(kEndpoint)), {""}, 1 << 29});
  cluster.Run(5 * kSecond);
  EXPECT_EQ(group.Leader(), kFirstLeader);
  for (int i = 0; i < 10'000; ++i)
    cluster.Put(kEndpoint, std::to_string(i), std::string(300, 'v'));
  cluster.Run(5 * kSecond);
  cluster.Crash(kEndpoint);

  Message offer;
  std::map<Index, uint64_t> pieces = {{0, 0}};
  Index asked = 0;
  Message last_piece;
  Time release_at = kNever;
  cluster.DropWhere([&](const InFlight& sent) {
    const Message& message = sent.message;
    if (sent.from != 0) return false;
    if (message.kind == MessageKind::kVouch && sent.to == kFirstLeader) {
      const auto vouch = ReadNumbers<Vouch>(message.digest);
      pieces[vouch.index] = vouch.pieces;
      offer = message;
    }
    if (sent.to != kEndpoint) return false;
    if (message.kind != MessageKind::kPiece) return true;
    const auto piece = ReadNumbers<Piece>(message.digest);
    if (piece.piece + 1 < pieces[piece.index]) return false;
    asked = piece.index;
    last_piece = message;
    release_at = cluster.now() + 3'030 * kMillisecond;
    return true;
  });
  ExpiryTick tick{.quorum = 2};
  tick.leases.resize(200);
  const auto step = [&] {
    if (pieces.rbegin()->first == asked) {
      const Session own = EngineOf(group, 0).log().SessionOf(NodeId(0));
      const Entry entry = SignedEntry(cluster, 0, own.life, own.seq.value() + 1,
                                      TickBatch(Timestamp(0), tick));
      cluster.Inject(
          0, kFirstLeader,
          Tell(sequence::Propose{0, own.life}, entry.instance, entry.payload));
    }
    cluster.Run(kMillisecond);
  };
  for (int i = 0; i < 2'000; ++i) step();
  EXPECT_EQ(pieces.size(), 2u);

  cluster.Restart(kEndpoint);
  cluster.Step(kEndpoint, Transit{NodeId(0), false, /*from_peer=*/true});
  const auto before = std::ssize(cluster.replies(kEndpoint));
  for (int ms = 0; ms < 30'000; ++ms) {
    if (offers) cluster.Inject(0, kEndpoint, offer);
    if (cluster.now() >= release_at) {
      cluster.Inject(0, kEndpoint, last_piece);
      release_at = kNever;
    }
    if (!offers && ms % 3'000 == 0) asked = pieces.rbegin()->first;
    if (ms % 1'000 == 0) {
      Request read{ClientId(1), RequestId(1'000'000 + ms),
                   distdb::Get{.key = "0"}};
      read.timeout = 1800 * kMillisecond;
      cluster.Step(kEndpoint, read);
    }
    step();
  }
  const std::vector<Reply>& replies = cluster.replies(kEndpoint);
  return static_cast<int>(
      std::count_if(replies.begin() + before, replies.end(),
                    [](const Reply& reply) { return reply.status.ok(); }));
}

TEST(BudgetsTest, AnEndpointCatchesUpBesideAVoterThatCausesLoad) {
  EXPECT_GE(ReadsAfterARestart(/*offers=*/false), 25);
}

TEST(BudgetsTest, NoVoterKeepsAnEndpointInStateTransfers) {
  EXPECT_GE(ReadsAfterARestart(/*offers=*/true), 25);
}

// --- A leader that raises the timeouts, or wastes disk space ---

// The test leads in the place of node 1. No message of a correct node is lost or delayed.
class PatientLeaderTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group_));
    Ask(etcd::Begin{});
    // Past the minute's tick: one that is held up for long gives leases a grace period.
    cluster_.Run(25 * kSecond);
    view_ = EngineOf(group_, 0).view();
    head_ = LastPlaceAt(cluster_, 0);
    sessions_ = EngineOf(group_, 0).log().sessions();
    cluster_.DropWhere([this](const InFlight& sent) {
      const Message& message = sent.message;
      if (sent.to != kFirstLeader) return sent.from == kFirstLeader;
      if (message.kind == MessageKind::kGiveUp)
        suspects_[sent.from] = ReadNumbers<GiveUp>(message.digest).view != 0;
      if (message.kind == MessageKind::kPropose &&
          message.instance.seq != Seq(0)) {
        held_[{message.instance.origin.value(), message.instance.seq}] = {
            .life = ReadNumbers<sequence::Propose>(message.digest).life,
            .instance = message.instance,
            .payload = message.payload};
      }
      return true;
    });
  }

  void Send(const Command& command) {
    cluster_.Step(kEndpoint, Request{ClientId(1), RequestId(++id_), command});
  }
  void Ask(const etcd::Request& request) {
    Send(Transaction{.operations = {etcd::AsOperation(request)}});
  }

  void Commit(const Entry& entry) {
    const testing::TestDigester digester;
    const OwnKey key(&digester, kFirstLeader);
    const Notary notary{key, digester, cluster_.config(0).epoch, Quorums(4)};
    entry.Take(sessions_);
    head_ = PlaceAfter(head_, entry);
    const Payload seal(
        WriteSigned({head_, notary.Sign(Purpose::kOrder, view_, head_)}));
    for (const int to : {0, 2, 3, kEndpoint}) {
      cluster_.Inject(kFirstLeader, to,
                      OrderMessage(view_, entry, head_.index));
      cluster_.Inject(
          kFirstLeader, to,
          Tell(Seal{view_, head_.index}, cluster_.Id(kFirstLeader, 1), seal));
    }
  }

  // Orders the proposals that have come, those of voters first, once a millisecond.
  void Lead(Duration time) {
    for (; time > 0; time -= kMillisecond) {
      for (const auto& [id, entry] : std::exchange(held_, {})) {
        if (sessions_[id.first].IsNext(id.second, entry.life)) Commit(entry);
      }
      cluster_.Run(kMillisecond);
    }
  }

  // Gives two voters a proposal of the leader's own each, 100 ms apart, and orders it only once
  // that voter's timer has expired. It serves all writes meanwhile.
  void RaiseTimeouts() {
    uint32_t life = sessions_[kFirstLeader].life;
    for (int round = 0; round < 5; ++round) {
      std::map<int, Entry> baits;
      for (const int voter : {0, 2}) {
        ++life;
        const Entry& own = baits[voter] = SignedEntry(
            cluster_, kFirstLeader, life, 0, WriteOpening(0, life, false));
        cluster_.Inject(
            kFirstLeader, voter,
            Tell(sequence::Propose{view_, life}, own.instance, own.payload));
        Lead(100 * kMillisecond);
      }
      for (const auto& [voter, own] : baits) {
        for (int i = 0; i < 500 && !suspects_[voter]; ++i) {
          Send(Write{{{.kind = MutationKind::kPut, .key = "k"}}});
          Lead(20 * kMillisecond);
        }
        Commit(own);
        Lead(10 * kMillisecond);
      }
    }
  }

  // The leader orders nothing for 9.1 s. Meanwhile clients write 50 times a second, and renew a
  // lease of 9 s every 3 s. Returns whether the lease's key is still there.
  bool KeepsLockThroughAHalt() {
    Ask(etcd::LeaseGrant{7, 9});
    Ask(etcd::Put{"lock", "alice", 7});
    Lead(10 * kMillisecond);
    EXPECT_EQ(cluster_.Get(kEndpoint, "lock"), "alice");
    for (int step = 1; step <= 455; ++step) {
      Send(Write{{{.kind = MutationKind::kPut, .key = "k"}}});
      if (step % 150 == 0) Ask(etcd::LeaseKeepAlive{7});
      cluster_.Run(20 * kMillisecond);
    }
    // It orders the endpoint's full window, then the ticks, and then the renewals.
    Lead(kMillisecond);
    cluster_.Run(100 * kMillisecond);
    Lead(kSecond);
    return cluster_.Get(kEndpoint, "lock") == "alice";
  }

  ChangingCluster group_{Mode::kOrdered, 4};
  Cluster& cluster_ = group_.cluster();
  View view_ = 0;
  Place head_;
  std::vector<Session> sessions_;
  std::map<std::pair<uint32_t, Seq>, Entry> held_;
  std::map<int, bool> suspects_;
  uint64_t id_ = 1'000'000;
};

TEST_F(PatientLeaderTest, ALeaderThatHaltsIsDeposedInTime) {
  EXPECT_TRUE(KeepsLockThroughAHalt());
  EXPECT_GT(EngineOf(group_, 0).view(), view_);
}

TEST_F(PatientLeaderTest, NoLeaderHaltsUntilARenewedLockHasExpired) {
  RaiseTimeouts();
  EXPECT_TRUE(KeepsLockThroughAHalt());
  EXPECT_GT(EngineOf(group_, 0).view(), view_);
}

TEST_F(PatientLeaderTest, NoLeaderMakesANodeWriteEntriesInVainWithoutEnd) {
  ExpiryTick tick{.quorum = 2};
  tick.leases.resize(1'000);
  const std::string junk = TickBatch(Timestamp(0), tick);
  constexpr uint64_t kEntriesPerRound = 40;
  for (int round = 0; round < 10; ++round) {
    const Session own = sessions_[kFirstLeader];
    for (uint64_t i = 1; i <= kEntriesPerRound; ++i) {
      const Entry entry = SignedEntry(cluster_, kFirstLeader, own.life,
                                      own.seq.value() + i, junk);
      cluster_.Inject(kFirstLeader, kEndpoint,
                      OrderMessage(view_, entry, head_.index + i));
    }
    Send(Write{{{.kind = MutationKind::kPut,
                 .key = "k",
                 .value = std::to_string(round)}}});
    Lead(kSecond);
    ASSERT_EQ(cluster_.Get(kEndpoint, "k"), std::to_string(round));
  }
  size_t bytes = 0;
  for (const Record& record : cluster_.disk(kEndpoint))
    bytes += record.payload.size();
  EXPECT_LT(bytes,
            OrderedLimits().fetch_bytes + kEntriesPerRound * junk.size());
}

}  // namespace
}  // namespace distdb::ordered
