// What a member may do that lies, and what the others make of it.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/consensus/messages.h"
#include "core/event.h"
#include "core/ordered/disk_status.h"
#include "core/ordered/engine.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/test_util.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/members.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::PutPayload;
using ::distdb::testing::TestDigester;
using ::distdb::testing::UseOrdered;

// Node 1 leads view 1, and lies from now on. It puts `entry` into its log, which its origin, or
// the operator, has not signed.
void Forge(ChangingCluster& group, const Entry& entry) {
  Cluster& cluster = group.cluster();
  const TestDigester digester;
  const OwnKey key(&digester, 1);
  const Epoch epoch = cluster.config(0).epoch;
  const Notary notary{key, digester, epoch, Quorums(4)};
  const Chain& chain = EngineOf(group, 0).chain();
  const Place base = chain.PlaceAt(chain.last());
  for (const int node : {0, 2, 3}) {
    ASSERT_EQ(EngineOf(group, node).chain().last(), base.index);
    ASSERT_EQ(EngineOf(group, node).view(), 1u);
  }
  cluster.DropWhere([](const InFlight& sent) { return sent.from == 1; });

  const Digest content =
      digester.Compute(entry.instance, entry.payload.bytes());
  const Place place{base.index + 1, Extend(digester, base.digest, content)};
  const SignedPlace order{place, notary.Sign(Purpose::kOrder, 1, place)};
  const SignedPlace safe{place, notary.Sign(Purpose::kSafe, 2, place)};
  const std::string statement = WriteStatement(notary, 2,
                                               {.disk = 1,
                                                .begun = {},
                                                .base = base,
                                                .order = order,
                                                .contents = {content},
                                                .locked = 0});
  const InstanceId self{epoch, NodeId(1), Seq(1)};
  for (const int node : {0, 2, 3}) {
    cluster.Inject(
        1, node,
        Tell(
            ordered::Order{.view = 1, .life = entry.life, .index = place.index},
            entry.instance, entry.payload));
    cluster.Inject(
        1, node, Tell(Seal{1, place.index}, self, Payload(WriteSigned(order))));
    cluster.Inject(1, node, Tell(Left{2}, self, Payload(statement)));
    cluster.Inject(
        1, node, Tell(Safe{2, place.index}, self, Payload(WriteSigned(safe))));
  }
  cluster.Run(30 * kSecond);
}

TEST(LiarsTest, OneLiarWritesInTheNameOfAnother) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  cluster.Run(kSecond);
  const Seq seq = group.ReplicatorOf(2).Watermark(NodeId(0)) + 1;
  Forge(group, {.term = 0,
                .life = 1,
                .instance = {cluster.config(0).epoch, NodeId(0), seq},
                .payload = Payload(PutPayload("forged", "by node 1") +
                                   std::string(64, 'x'))});
  for (const int node : {0, 2, 3}) {
    EXPECT_EQ(cluster.Get(node, "forged"), "(nil)") << node;
  }
}

TEST(LiarsTest, OneLiarRemovesAllOthers) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  cluster.Run(kSecond);
  Members next = group.ListOf(0);
  next.number = 1;
  next.changed = NodeId(0);
  next.voters = NodeSet::Of(NodeId(1));
  Forge(group, {.term = 0,
                .life = 0,
                .instance = {cluster.config(0).epoch, NodeId(0), Seq(0)},
                .payload = Payload(WriteMembers(next) + std::string(64, 'x'))});
  for (const int node : {0, 2, 3}) {
    EXPECT_EQ(group.ListOf(node).voters, NodeSet::FirstN(4)) << node;
  }
}

Cluster Forgetful() {
  return Cluster(4, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 0;
    config.snapshot_log_bytes = 1000;
  });
}

void LeaveBehind(Cluster& cluster) {
  cluster.Run(kSecond);
  cluster.Crash(3);
  for (int i = 0; i < 40; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
}

void SendStateWithoutEnd(bool others_are_late) {
  Cluster cluster = Forgetful();
  LeaveBehind(cluster);
  // Node 0 vouches for the true state, but says that it has more pieces.
  std::vector<Get> asked;
  uint64_t bytes = 0;
  const Time others_from = cluster.now() + (others_are_late ? 60 * kSecond : 0);
  cluster.DropWhere([&](const InFlight& sent) {
    return (sent.from == 0 || cluster.now() < others_from) && sent.to == 3 &&
           sent.message.kind == MessageKind::kPiece;
  });
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from == 0 && sent.to == 3 &&
        sent.message.kind == MessageKind::kVouch) {
      auto vouch = ReadNumbers<Vouch>(sent.message.digest);
      if (vouch.pieces > 0) vouch.pieces = uint64_t{1} << 40;
      sent.message.digest = WriteNumbers(vouch);
    }
    if (sent.from == 3 && sent.to == 0 &&
        sent.message.kind == MessageKind::kGet) {
      asked.push_back(ReadNumbers<Get>(sent.message.digest));
    }
  });
  cluster.Restart(3);
  for (int round = 0; round < 2'000; ++round) {
    for (const Get& get : std::exchange(asked, {})) {
      for (uint32_t i = 0; i < get.count; ++i) {
        bytes += 10'000;
        cluster.Inject(0, 3,
                       Tell(Piece{get.index, get.piece + i}, cluster.Id(0, 1),
                            Payload(std::string(10'000, 'x'))));
      }
    }
    cluster.Run(300 * kMillisecond);
  }
  EXPECT_EQ(cluster.Get(3, "k0"), "v") << "after ten minutes";
  EXPECT_LT(bytes, 10'000'000u) << "are kept at node 3";
}

TEST(LiarsTest, NobodySendsAStateWithoutEnd) { SendStateWithoutEnd(false); }
TEST(LiarsTest, NorWhereTheOthersAreLate) { SendStateWithoutEnd(true); }

TEST(LiarsTest, NobodyIsWaitedForForEver) {
  for (const bool lies : {false, true}) {
    Cluster cluster = Forgetful();
    LeaveBehind(cluster);
    cluster.DropWhere([](const InFlight& sent) {
      return sent.from == 0 && sent.to == 3 &&
             sent.message.kind == MessageKind::kPiece;
    });
    cluster.Restart(3);
    // Node 0 says once that something is on its way.
    if (lies) cluster.Step(3, Transit{NodeId(0), false, true});
    cluster.Run(600 * kSecond);
    EXPECT_EQ(cluster.Get(3, "k0"), "v") << lies;
  }
}

// Node 3 was away. Node 0 sends it one false entry at a time.
TEST(LiarsTest, WhoSendsOtherEntriesIsAskedNoMore) {
  for (const bool lies : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Crash(3);
    for (int i = 0; i < 20; ++i) {
      cluster.Put(1, absl::StrCat("k", i), "v");
      cluster.Run(100 * kMillisecond);
    }
    int asked = 0;
    cluster.DropWhere([](const InFlight& sent) {
      return sent.from == 0 && sent.to == 3 &&
             sent.message.kind == MessageKind::kOrder;
    });
    cluster.EditSent([&](InFlight& sent) {
      if (!lies || sent.from != 3 || sent.to != 0 ||
          sent.message.kind != MessageKind::kAsk) {
        return;
      }
      const auto ask = ReadNumbers<Ask>(sent.message.digest);
      if (ask.index == 0) return;
      ++asked;
      const Index first = EngineAt(cluster, 3).chain().last() + 1;
      const auto say = [&](Index index) {
        const uint32_t life = 1'000 + static_cast<uint32_t>(index);
        cluster.Inject(
            0, 3,
            Tell(ordered::Order{.view = ask.view,
                                .life = life,
                                .index = index,
                                .asked = ask.number},
                 cluster.Id(0, 0),
                 Payload(WriteOpening(0, life, /*has_new_disk=*/false) +
                         std::string(64, 'x'))));
      };
      say(ask.after + 1);
      if (ask.after + 1 == ask.index) say(first);
    });
    cluster.Restart(3);
    cluster.Run(600 * kSecond);
    EXPECT_EQ(cluster.Get(3, "k19"), "v")
        << lies << ": node 0 was asked " << asked << " times";
  }
}

TEST(LiarsTest, ALeaderThatDoesNotReadLeavesNothingOut) {
  for (const bool is_on_its_way : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.DropWhere([](const InFlight& sent) {
      return sent.from == 0 && sent.to == 1 &&
             sent.message.kind == MessageKind::kPropose;
    });
    cluster.Put(0, "name", "alice");
    if (is_on_its_way) cluster.Step(0, Transit{NodeId(1), true, false});
    cluster.Run(600 * kSecond);
    EXPECT_EQ(cluster.Get(2, "name"), "alice") << is_on_its_way;
  }
}

TEST(LiarsTest, ALeaderSendsNoLogWithoutEnd) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 1'000'000;
    config.window_bytes_max = 1'000'000;
  });
  cluster.Run(kSecond);
  cluster.Put(1, "name", "alice");
  cluster.Run(kSecond);
  cluster.DropWhere([](const InFlight& sent) { return sent.from == 1; });
  const TestDigester digester;
  const DigestSigner key(&digester, NodeId(1));
  const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
  const Chain& chain = EngineAt(cluster, 0).chain();
  std::vector<Place> places = {chain.PlaceAt(chain.last())};
  Seq seq = cluster.replica(0).replicator().Watermark(NodeId(1));
  for (size_t round = 1; round < 400; ++round) {
    for (int i = 0; i < 10; ++i) {
      ++seq;
      const InstanceId id = cluster.Id(1, seq.value());
      const Payload payload = SignedWrite(
          cluster, 0, notary, id, PutPayload("key", std::string(10'000, 'x')));
      places.push_back({places.back().index + 1,
                        Extend(digester, places.back().digest,
                               digester.Compute(id, payload.bytes()))});
      for (const int node : {0, 2, 3}) {
        cluster.Inject(1, node,
                       Tell(ordered::Order{.view = 1,
                                           .life = 1,
                                           .index = places.back().index},
                            id, payload));
      }
    }
    // One of the ten is signed.
    const Place& place = places[round];
    for (const int node : {0, 2, 3}) {
      cluster.Inject(
          1, node,
          Tell(Seal{1, place.index}, cluster.Id(1, 1),
               Payload(WriteSigned(
                   {place, notary.Sign(Purpose::kOrder, 1, place)}))));
    }
    cluster.Run(300 * kMillisecond);
  }
  for (const int node : {0, 2, 3}) {
    const Inspector engine = EngineAt(cluster, node);
    EXPECT_GT(engine.decided(), places[10].index) << "its writes are valid";
    // A window and a payload of each member, and of two more in the reorder buffer.
    EXPECT_LT(engine.log().BytesBetween(engine.decided(), engine.log().last()),
              12'500'000u)
        << node;
    EXPECT_LT(engine.normal_case().buffered().bytes(), 6'200'000u) << node;
  }
}

// Node 1 leads. It sends node 3 openings and lists with another life, under the true digest.
TEST(LiarsTest, NobodyTakesAnEntryWithAnotherLife) {
  for (const bool is_list : {false, true}) {
    ChangingCluster group(Mode::kOrdered, 5);
    Cluster& cluster = group.cluster();
    ASSERT_TRUE(group.CanWrite(0, "before"));
    int lies = 0;
    cluster.EditSent([&](InFlight& sent) {
      Message& message = sent.message;
      if (sent.from != 1 || sent.to != 3 ||
          message.kind != MessageKind::kOrder ||
          message.instance.seq != Seq(0)) {
        return;
      }
      auto order = ReadNumbers<ordered::Order>(message.digest);
      order.life += 100;
      message.digest = WriteNumbers(order);
      ++lies;
    });
    if (is_list) {
      group.Remove(0, 4);
    } else {
      cluster.Crash(0);
      cluster.Restart(0);
    }
    ASSERT_TRUE(group.CanWrite(0, "after"));
    ASSERT_GT(lies, 0);
    EXPECT_EQ(cluster.Get(3, "after"), "v") << is_list;
    EXPECT_EQ(group.ListOf(3).number, group.ListOf(0).number);
  }
}

// Machine 3 claims the last view that there is, and is replaced. Node 2 hears of that by a state.
TEST(LiarsTest, WhatAReplacedMachineHasSaidCountsForNoOther) {
  ChangingCluster group(Mode::kOrdered, 6);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  constexpr View kLast = ~View{0};
  cluster.Inject(3, 2,
                 Tell(Accept{kLast, 0, 0, 0}, cluster.Id(3, 1),
                      Payload(WriteDigest(Digest()))));
  cluster.Inject(3, 2, Tell(Left{kLast}, cluster.Id(3, 1), Payload("?")));
  cluster.Settle();
  group.Stop(3);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == 2 && sent.message.kind != MessageKind::kVouch &&
           sent.message.kind != MessageKind::kPiece;
  });
  group.Replace(0, 3);
  cluster.Run();
  ASSERT_EQ(group.ListOf(2).number, 1u);
  cluster.DropWhere(nullptr);
  group.Start(3);
  cluster.Run();
  // As a leader it needs the word of the new machine.
  ASSERT_NE(group.Leader(), 2);
  for (const int node : {0, 5}) cluster.Crash(node);
  for (const int node : {1, 2, 3, 4}) cluster.Step(node, LetLead{NodeId(2)});
  EXPECT_TRUE(group.CanWrite(2, "after"));
  EXPECT_EQ(group.Leader(), 2);
}

// Node 1 leads. It sends node 0 an opening in the name of node 0, with the last life that there is.
TEST(LiarsTest, NobodyUsesUpTheLivesOfAnother) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  constexpr uint32_t kLife = (1 << 20) - 2;
  const Index index = LastPlaceAt(cluster, 0).index + 1;
  cluster.Silence(1);
  cluster.Inject(1, 0,
                 Tell(ordered::Order{.view = 1, .life = kLife, .index = index},
                      cluster.Id(0, 0),
                      Payload(WriteOpening(0, kLife, /*has_new_disk=*/false) +
                              std::string(64, 'x'))));
  cluster.Settle();
  ASSERT_EQ(LastPlaceAt(cluster, 0).index, index);
  for (const std::string value : {"first", "second"}) {
    cluster.Crash(0);
    cluster.Restart(0);
    cluster.Put(2, "other", value);
    cluster.Run();
    cluster.Put(0, "name", value);
    cluster.Run();
    EXPECT_EQ(cluster.Get(2, "name"), value);
  }
}

// Node 3 has never run. Node 1 leads, sends the others an opening in its name, and falls silent.
TEST(LiarsTest, NobodyMakesANewNodeLookLikeOneThatHasLostItsDisk) {
  Cluster cluster(4, UseOrdered);
  for (const int node : {0, 1, 2, 3}) {
    cluster.Crash(node);
    cluster.LoseDisk(node);
  }
  for (const int node : {0, 1, 2}) cluster.Restart(node);
  cluster.Run(kSecond);
  cluster.Silence(1);
  const Index index = LastPlaceAt(cluster, 0).index + 1;
  for (const int node : {0, 2}) {
    cluster.Inject(1, node,
                   Tell(ordered::Order{.view = 1, .life = 1, .index = index},
                        cluster.Id(3, 0),
                        Payload(WriteOpening(0, 1, /*has_new_disk=*/false) +
                                std::string(64, 'x'))));
  }
  cluster.Settle();
  ASSERT_EQ(LastPlaceAt(cluster, 2).index, index);
  cluster.Restart(3);
  cluster.Put(0, "name", "alice");
  cluster.Run();
  EXPECT_EQ(cluster.Get(3, "name"), "alice");
}

// Node 0 vouches for the true state again and again, and says that it has none of its pieces.
TEST(LiarsTest, WhoVouchesWithoutPiecesKeepsNobodyFromAState) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 0;
    config.snapshot_log_bytes = 1'000;
    config.snapshot_chunk_bytes = 1;
  });
  cluster.Run(kSecond);
  cluster.Crash(3);
  for (int i = 0; i < 400; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  uint64_t pieces = 0;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.to != 3 || sent.message.kind != MessageKind::kVouch) return false;
    if (sent.from == 0) return true;
    Message echo = sent.message;
    auto vouch = ReadNumbers<Vouch>(echo.digest);
    pieces = std::max(pieces, std::exchange(vouch.pieces, 0));
    echo.digest = WriteNumbers(vouch);
    cluster.Inject(0, 3, echo);
    return false;
  });
  cluster.Restart(3);
  cluster.Run(5 * kSecond);
  ASSERT_GT(pieces, 100u);
  EXPECT_EQ(cluster.Get(3, "k0"), "v");
}

TEST(LiarsTest, NobodyUsesUpTheLivesOfWhoReplacesIt) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  cluster.Silence(3);
  const TestDigester digester;
  const OwnKey key(&digester, 3);
  const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
  const InstanceId id = cluster.Id(3, 0);
  const Index before = EngineOf(group, 0).decided();
  for (int bits = 10; bits <= 32; ++bits) {
    const auto life = static_cast<uint32_t>((uint64_t{1} << bits) - 1);
    std::string bytes = WriteOpening(0, life, /*has_new_disk=*/false);
    AppendSignature(bytes, notary.Sign(Purpose::kWrite, life,
                                       {0, digester.Compute(id, bytes)}));
    cluster.Inject(3, 1, Tell(sequence::Propose{1, life}, id, Payload(bytes)));
    cluster.Run(10 * kMillisecond);
  }
  ASSERT_GT(EngineOf(group, 0).decided(), before);
  group.Stop(3);
  cluster.DropWhere(nullptr);
  group.Replace(0, 3);
  cluster.Run();
  group.Start(3);
  cluster.Run();
  EXPECT_TRUE(group.CanWrite(3, "after"));
}

// Node 3 is silent, but that it opens one session after the other, "with another disk".
TEST(LiarsTest, OneNodeDoesNotEndAllViews) {
  for (const bool lies : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.DropWhere([](const InFlight& sent) { return sent.from == 3; });
    const TestDigester digester;
    const DigestSigner key(&digester, NodeId(3));
    const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
    const InstanceId id = cluster.Id(3, 0);
    const auto disk = [&] {
      return EngineAt(cluster, 0).log().SessionOf(NodeId(3)).disk;
    };
    uint32_t life = 100;
    int writes = 0;
    for (int second = 0; second < 600; ++second) {
      const size_t before = cluster.replies(0).size();
      cluster.Put(0, absl::StrCat("k", second), "v");
      for (int i = 0; i < 100; ++i) {
        const uint32_t replaces = DiskVersion(disk(), /*has_session=*/true);
        std::string bytes =
            WriteOpening(0, ++life, /*has_new_disk=*/true, replaces);
        AppendSignature(bytes, notary.Sign(Purpose::kWrite, life,
                                           {0, digester.Compute(id, bytes)}));
        for (const int node : {0, 1, 2}) {
          if (!lies) break;
          cluster.Inject(3, node,
                         Tell(sequence::Propose{1, life}, id, Payload(bytes)));
        }
        cluster.Run(10 * kMillisecond);
      }
      if (cluster.replies(0).size() > before) ++writes;
    }
    EXPECT_EQ(disk() > 5, lies) << "its requests are valid";
    int ok = 0;
    for (const Reply& reply : cluster.replies(0)) ok += reply.status.ok();
    EXPECT_GT(writes, 590) << "of 600 are answered within a second";
    EXPECT_GT(ok, 590) << "of 600 are answered OK at all";
  }
}

// Node 1 leads, and signs another log for node 3, which accepts it.
void SignAnotherLog(Cluster& cluster) {
  const TestDigester digester;
  const DigestSigner key(&digester, NodeId(1));
  const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
  const InstanceId id = cluster.Id(1, 0);
  constexpr uint32_t kLife = 100;
  std::string session = WriteOpening(0, kLife, /*has_new_disk=*/false);
  AppendSignature(session, notary.Sign(Purpose::kWrite, kLife,
                                       {0, digester.Compute(id, session)}));
  const Chain& chain = EngineAt(cluster, 3).chain();
  const Place place{chain.last() + 1, Extend(digester, *chain.At(chain.last()),
                                             digester.Compute(id, session))};
  cluster.Inject(
      1, 3,
      Tell(ordered::Order{.view = 1, .life = kLife, .index = place.index}, id,
           Payload(session)));
  cluster.Inject(1, 3,
                 Tell(Seal{1, place.index}, cluster.Id(1, 1),
                      Payload(WriteSigned(
                          {place, notary.Sign(Purpose::kOrder, 1, place)}))));
  cluster.Run(10 * kMillisecond);
  ASSERT_EQ(EngineAt(cluster, 3).accepted(), place);
}

// The leader says nothing more to that node.
TEST(LiarsTest, WhoWasLiedToCatchesUpThoughClientsNeverPause) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.DropWhere([](const InFlight& sent) {
    if (sent.to != 3) return false;
    if (sent.message.kind != MessageKind::kAccept) return sent.from == 1;
    // Under load each vote is for more than is decided.
    const auto accept = ReadNumbers<Accept>(sent.message.digest);
    return sent.from == 1 || accept.decided >= accept.index;
  });
  SignAnotherLog(cluster);
  for (int i = 0; i < 100; ++i) {
    cluster.Put(0, absl::StrCat("k", i), "v");
    cluster.Run(20 * kMillisecond);
  }
  ASSERT_EQ(EngineAt(cluster, 0).view(), 1u);
  EXPECT_GE(cluster.replica(3).replicator().Watermark(NodeId(0)), Seq(50));
}

// Nobody else writes, and its client writes again as soon as it has the answer.
void ExpectEachWriteIsAnsweredSoon(Cluster& cluster, int node) {
  for (size_t i = 0; i < 30; ++i) {
    const Time asked = cluster.now();
    cluster.Put(node, "k", absl::StrCat(i));
    while (cluster.replies(node).size() == i) cluster.Run(kMillisecond);
    ASSERT_TRUE(cluster.replies(node).back().status.ok()) << i;
    ASSERT_LT(cluster.now() - asked, 500 * kMillisecond) << i;
  }
  EXPECT_EQ(EngineAt(cluster, 0).view(), 1u) << "the liar still leads";
}

TEST(LiarsTest, WhoAloneWasLiedToStillServesItsClients) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.DropWhere(
      [](const InFlight& sent) { return sent.from == 1 && sent.to == 3; });
  SignAnotherLog(cluster);
  ExpectEachWriteIsAnsweredSoon(cluster, 3);
}

TEST(LiarsTest, WhoAloneLacksTheVotesOfLiarsStillServesItsClients) {
  Cluster cluster(7, UseOrdered);
  cluster.Run(kSecond);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.message.kind == MessageKind::kAccept && sent.to == 6 &&
           (sent.from == 1 || sent.from == 2);
  });
  ExpectEachWriteIsAnsweredSoon(cluster, 6);
}

}  // namespace
}  // namespace distdb::ordered
