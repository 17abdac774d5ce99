// What a node knows after a start, where others lie.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/ordered/engine.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/test_util.h"
#include "core/protocol/digest_signer.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::PutPayload;
using ::distdb::testing::TestDigester;
using ::distdb::testing::UseOrdered;

// Node 1 lies, and the test speaks for it. Node 0 starts again, with all that it had synced.
void DecideTwice(bool restarts) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(1, "before", "v");
  cluster.Run(kSecond);
  const auto engine = [&](int node) { return EngineAt(cluster, node); };
  const TestDigester digester;
  const DigestSigner key(&digester, NodeId(1));
  const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
  const Place base = engine(0).chain().PlaceAt(engine(0).chain().last());
  const InstanceId liar = cluster.Id(1, 1);
  std::function<bool(int, int, MessageKind)> is_lost =
      [](int, int, MessageKind) { return false; };
  cluster.DropWhere([&](const InFlight& sent) {
    return sent.from == 1 || is_lost(sent.from, sent.to, sent.message.kind);
  });

  // View 1: only node 2 hears of an entry.
  const InstanceId id = cluster.Id(
      1, cluster.replica(0).replicator().Watermark(NodeId(1)).value() + 1);
  const Payload payload =
      SignedWrite(cluster, 0, notary, id, PutPayload("name", "first"));
  const Place place{
      base.index + 1,
      Extend(digester, base.digest, digester.Compute(id, payload.bytes()))};
  cluster.Inject(
      1, 2,
      Tell(ordered::Order{.view = 1, .life = 1, .index = place.index}, id,
           payload));
  cluster.Inject(1, 2,
                 Tell(Seal{1, place.index}, liar,
                      Payload(WriteSigned(
                          {place, notary.Sign(Purpose::kOrder, 1, place)}))));
  cluster.Run(50 * kMillisecond);
  ASSERT_TRUE(engine(2).chain().Has(place));

  // View 2: node 2 leads, and begins it with that entry. Nodes 0 and 3 do not hear so.
  is_lost = [](int from, int, MessageKind kind) {
    return from == 2 && kind != MessageKind::kLeft &&
           kind != MessageKind::kGiveUp;
  };
  cluster.Inject(1, 2,
                 Tell(Safe{2, place.index}, liar,
                      Payload(WriteSigned(
                          {place, notary.Sign(Purpose::kSafe, 2, place)}))));
  cluster.Put(0, "x", "v");
  cluster.Put(3, "y", "v");
  for (int i = 0;
       i < 100 &&
       !(engine(2).view() == 2 &&
         cluster.replica(2).replicator().Leads()->leader == NodeId(2));
       ++i) {
    cluster.Run(20 * kMillisecond);
  }
  ASSERT_EQ(cluster.replica(2).replicator().Leads()->leader, NodeId(2));
  ASSERT_TRUE(engine(2).chain().Has(place));

  // They go on to view 3. What its leader says does not reach node 0 yet.
  is_lost = [](int from, int to, MessageKind kind) {
    return from == 2 || to == 2 ||
           (from == 3 && to == 0 && kind != MessageKind::kGiveUp);
  };
  for (const int node : {0, 3}) {
    cluster.Inject(1, node, Tell(GiveUp{2}, liar));
  }
  for (int i = 0; i < 500 && engine(0).view() + engine(3).view() < 6; ++i) {
    cluster.Run(20 * kMillisecond);
  }
  ASSERT_EQ(engine(0).view(), 3u);
  ASSERT_EQ(engine(3).view(), 3u);
  cluster.Inject(1, 3,
                 Tell(Left{3}, liar,
                      Payload(WriteStatement(notary, 3,
                                             {.disk = 1,
                                              .begun = {},
                                              .base = base,
                                              .order = {},
                                              .contents = {},
                                              .locked = 0}))));
  cluster.Run(100 * kMillisecond);

  // Node 0 hears of node 2 how view 2 began, and starts again.
  is_lost = [](int from, int to, MessageKind) {
    return (from == 3 && to != 1) || (to == 3 && from != 1);
  };
  cluster.Run(10 * kSecond);
  ASSERT_EQ(engine(0).view(), 3u);
  ASSERT_TRUE(engine(0).chain().Has(place));
  if (restarts) {
    cluster.Crash(0);
    cluster.Restart(0);
  }
  std::string digest;
  AppendDigest(digest, place.digest);
  cluster.Inject(1, 2,
                 Tell(Accept{2, place.index, 0, 0}, liar, Payload(digest)));
  cluster.Run(kSecond);
  const std::string at_node_2 = cluster.Get(2, "name");

  // View 3 begins without that entry.
  is_lost = [](int from, int to, MessageKind) { return from == 2 || to == 2; };
  cluster.Run(kSecond);
  cluster.Put(0, "name", "second");
  for (int i = 0; i < 100; ++i) {
    cluster.Run(100 * kMillisecond);
    const Chain& chain = engine(3).chain();
    digest.clear();
    AppendDigest(digest, *chain.At(chain.last()));
    for (const int node : {0, 3}) {
      cluster.Inject(1, node,
                     Tell(Accept{engine(3).view(), chain.last(), 0, 0}, liar,
                          Payload(digest)));
    }
  }
  EXPECT_EQ(cluster.Get(3, "name"), "second");
  ASSERT_GT(engine(3).chain().last(), base.index);
  const bool is_same = engine(3).chain().Has(place);
  EXPECT_TRUE(at_node_2 == "(nil)" || is_same)
      << "entry " << place.index << " is \"name\" = \"" << at_node_2
      << "\" at node 2, and another one at nodes 0 and 3";
}

TEST(RestartsTest, NobodyVotesInAViewThatItHasLeft) { DecideTwice(false); }
TEST(RestartsTest, NobodyDoesSoAfterARestart) { DecideTwice(true); }

// Node 1 leads view 1, tells node 0 of a write that is not signed, and falls silent. Node 0 finds
// that out, and starts again.
TEST(RestartsTest, ARestartMakesNoEntryTrue) {
  for (const bool restarts : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Put(2, "before", "v");
    cluster.Run(kSecond);
    cluster.DropWhere([](const InFlight& sent) { return sent.from == 1; });
    const TestDigester digester;
    const DigestSigner key(&digester, NodeId(1));
    const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
    const Chain& chain = EngineAt(cluster, 0).chain();
    const Place base = chain.PlaceAt(chain.last());
    const InstanceId id = cluster.Id(
        2, cluster.replica(0).replicator().Watermark(NodeId(2)).value() + 1);
    const Payload payload(PutPayload("forged", "by node 1") +
                          std::string(64, 'x'));
    const Place place{
        base.index + 1,
        Extend(digester, base.digest, digester.Compute(id, payload.bytes()))};
    cluster.Inject(
        1, 0,
        Tell(ordered::Order{.view = 1, .life = 1, .index = place.index}, id,
             payload));
    cluster.Inject(1, 0,
                   Tell(Seal{1, place.index}, cluster.Id(1, 1),
                        Payload(WriteSigned(
                            {place, notary.Sign(Purpose::kOrder, 1, place)}))));
    cluster.Run(10 * kMillisecond);
    ASSERT_FALSE(cluster.faults(0).empty()) << "it has found that out";
    if (restarts) {
      cluster.Crash(0);
      cluster.Restart(0);
    }
    cluster.Run(kSecond);
    cluster.Put(3, "after", "v");
    cluster.Run(600 * kSecond);
    for (const int node : {0, 2, 3}) {
      EXPECT_EQ(cluster.Get(node, "forged"), "(nil)") << restarts;
      EXPECT_EQ(cluster.Get(node, "after"), "v") << restarts;
    }
  }
}

// Node 2 leads view 2, and shows two logs of the same length with which it may begin. Node 0
// vouches for one of them. The view begins with the other one, which node 0 had before.
TEST(RestartsTest, AStartFindsTheLogThatWasThere) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(2, "before", "v");
  cluster.Run(kSecond);
  const auto engine = [&](int node) { return EngineAt(cluster, node); };
  const TestDigester digester;
  const DigestSigner key(&digester, NodeId(2));
  const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
  const InstanceId liar = cluster.Id(2, 1);
  const Place base = engine(0).chain().PlaceAt(engine(0).chain().last());

  // Node 1, which is correct, leads view 1. What it signs comes late, and then nothing comes.
  std::function<bool(const InFlight&)> is_lost = [](const InFlight& sent) {
    return sent.from == 1 && sent.message.kind != MessageKind::kOrder;
  };
  cluster.DropWhere(
      [&](const InFlight& sent) { return sent.from == 2 || is_lost(sent); });
  std::map<int, Payload> statements;
  const InstanceId id = cluster.Id(
      2, cluster.replica(0).replicator().Watermark(NodeId(2)).value() + 1);
  const Payload payload =
      SignedWrite(cluster, 0, notary, id, PutPayload("name", "other"));
  cluster.EditSent([&](InFlight& sent) {
    if (sent.message.kind == MessageKind::kLeft) {
      statements[sent.from] = sent.message.payload;
    }
    if (sent.to != 2 || sent.message.kind != MessageKind::kAsk) return;
    const auto ask = ReadNumbers<Ask>(sent.message.digest);
    if (ask.index != base.index + 1) return;
    cluster.Inject(2, sent.from,
                   Tell(ordered::Order{.view = ask.view,
                                       .life = 1,
                                       .index = ask.index,
                                       .asked = ask.number},
                        id, payload));
  });
  cluster.Put(1, "name", "right");
  cluster.Run(50 * kMillisecond);
  ASSERT_EQ(engine(0).chain().last(), base.index + 1);
  const Place right = engine(0).chain().PlaceAt(base.index + 1);
  ASSERT_TRUE(engine(3).chain().Has(right));
  const Place other{
      base.index + 1,
      Extend(digester, base.digest, digester.Compute(id, payload.bytes()))};
  is_lost = [](const InFlight& sent) { return sent.from == 1 || sent.to == 1; };
  for (const int node : {0, 3}) {
    cluster.Inject(2, node, Tell(GiveUp{1}, liar));
  }
  for (int i = 0; i < 500 && engine(0).view() + engine(3).view() < 4; ++i) {
    cluster.Run(10 * kMillisecond);
  }
  ASSERT_EQ(engine(0).view() + engine(3).view(), 4u);
  ASSERT_EQ(statements.size(), 2u);

  statements[2] = Payload(WriteStatement(notary, 2,
                                         {.disk = 1,
                                          .begun = {},
                                          .base = base,
                                          .order = {},
                                          .contents = {},
                                          .locked = 0}));
  const auto choose = [&](int node, const Place& place) {
    std::string choice =
        WriteSigned({place, notary.Sign(Purpose::kOrder, 2, place)});
    for (const auto& [from, statement] : statements) {
      AppendNumbers(choice, static_cast<uint8_t>(from),
                    static_cast<uint32_t>(statement.size()));
      absl::StrAppend(&choice, statement.bytes());
    }
    cluster.Inject(2, node,
                   Tell(Choice{2, place.index}, liar, Payload(choice)));
    cluster.Run(50 * kMillisecond);
  };
  choose(0, other);
  choose(3, right);
  for (const int node : {0, 3}) {
    cluster.Inject(2, node,
                   Tell(Safe{2, right.index}, liar,
                        Payload(WriteSigned(
                            {right, notary.Sign(Purpose::kSafe, 2, right)}))));
  }
  cluster.Run(50 * kMillisecond);
  // Node 1 is back, and node 2 is silent from now on.
  is_lost = [](const InFlight&) { return false; };
  cluster.Run(10 * kSecond);
  for (int i = 0; i < 5; ++i) {
    cluster.Put(0, absl::StrCat("k", i), "v");
    cluster.Run(5 * kSecond);
  }
  for (const int node : {0, 1, 3}) {
    ASSERT_EQ(cluster.Get(node, "name"), "right");
    ASSERT_EQ(cluster.Get(node, "k4"), "v");
  }
  cluster.Crash(0);
  cluster.Restart(0);
  EXPECT_EQ(cluster.Get(0, "name"), "right") << "after a restart";
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(0, "name"), "right") << "a minute later";
  cluster.Put(0, "after", "v");
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(1, "after"), "v");
}

// Node 3 has lost its disk once, and was let in with another one. Then somebody puts an old copy
// of its folder back, from before that.
void PutOldCopyBack(bool crashes) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 0;
    config.snapshot_log_bytes = 1'000;
  });
  cluster.Run(kSecond);
  cluster.Put(0, "a", "v");
  cluster.Run(kSecond);
  const std::vector<Record> copy = cluster.disk(3);
  cluster.Crash(3);
  cluster.LoseDisk(3);
  cluster.Restart(3);
  cluster.Run(20 * kSecond);
  ASSERT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
  cluster.Crash(3);
  for (int i = 0; i < 40; ++i) {
    cluster.Put(i % 3, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  cluster.ReplaceDisk(3, copy);
  int asks = 0;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from == 3 && sent.message.kind == MessageKind::kKnow) ++asks;
  });
  cluster.Restart(3);
  if (crashes) {
    // It has the state on disk, and has yet to write what follows from that.
    std::vector<Record> disk;
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.from != 3) return false;
      if (sent.message.kind == MessageKind::kKnow && disk.empty())
        disk = cluster.disk(3);
      return !disk.empty();
    });
    cluster.Run();
    cluster.Crash(3);
    cluster.ReplaceDisk(3, disk);
    cluster.DropWhere(nullptr);
    asks = 0;
    cluster.Restart(3);
  }
  cluster.Run(60 * kSecond);
  ASSERT_EQ(cluster.Get(3, "k39"), "v");
  EXPECT_GT(asks, 0) << "it has to be let in again";
  EXPECT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
  const auto leader = cluster.replica(0).replicator().Leads()->leader;
  ASSERT_TRUE(leader.has_value());
  ASSERT_NE(leader, NodeId(3));
  cluster.Crash(static_cast<int>(leader->value()));
  const int writer = leader == NodeId(0) ? 1 : 0;
  cluster.Put(writer, "after", "w");
  cluster.Run(600 * kSecond);
  EXPECT_EQ(cluster.Get(writer, "after"), "w") << "three of four are up";
}

TEST(RestartsTest, AnOldCopyOfAFolderIsFoundOut) { PutOldCopyBack(false); }
TEST(RestartsTest, ACrashDoesNotHideIt) { PutOldCopyBack(true); }

// Node 3 loses its disk for the second time. Node 0 tells it too small a life, and its opening
// reaches no leader. The state that it gets has the entry that let its last disk in.
TEST(RestartsTest, NobodyIsLetInByTheEntryOfAnEarlierDisk) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 0;
    config.snapshot_log_bytes = 1'000;
  });
  cluster.Run(kSecond);
  for (int loss = 0; loss < 2; ++loss) {
    ASSERT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
    cluster.Put(0, "name", "alice");
    cluster.Run(kSecond);
    cluster.Crash(3);
    cluster.LoseDisk(3);
    cluster.Restart(3);
    if (loss == 0) cluster.Run();
  }
  cluster.EditSent([](InFlight& sent) {
    if (sent.from != 0 || sent.message.kind != MessageKind::kKnow) return;
    sent.message.digest = WriteNumbers(Know{Know::kIsKnown, 0});
  });
  cluster.network().clear();
  cluster.DropWhere([](const InFlight& sent) {
    return (sent.from == 3 && sent.message.kind == MessageKind::kPropose) ||
           (sent.from == 1 && sent.message.kind == MessageKind::kKnow);
  });
  for (int i = 0; i < 40; ++i) {
    cluster.Put(0, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  // It would take part from the next view on.
  for (const int node : {0, 1, 2}) cluster.Step(node, LetLead{NodeId(0)});
  cluster.Run();
  ASSERT_EQ(cluster.Get(3, "name"), "alice");
  EXPECT_FALSE(cluster.replica(3).replicator().Counts(NodeId(3)));
  cluster.DropWhere(nullptr);
  cluster.Run(60 * kSecond);
  EXPECT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
}

// Begins the cluster's first start again, under the test's rules for messages.
void StartOverWithout(Cluster& cluster, int missing) {
  for (int node = 0; node < cluster.nodes(); ++node) {
    cluster.Crash(node);
    cluster.LoseDisk(node);
  }
  cluster.network().clear();
  for (int node = 0; node < cluster.nodes(); ++node) {
    if (node != missing) cluster.Restart(node);
  }
}

// The last f voters claim to know node 0, which is new, while node 2 has yet to start. They help
// to commit meanwhile, and then fall silent.
void ClaimToKnowANewVoter(int nodes, uint32_t session) {
  SCOPED_TRACE(absl::StrCat(nodes, " voters, session ", session));
  const int first_byzantine = nodes - (nodes - 1) / 3;
  Cluster cluster(nodes, UseOrdered);
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from >= first_byzantine && sent.to == 0 &&
        sent.message.kind == MessageKind::kKnow &&
        ReadNumbers<Know>(sent.message.digest).answer == Know::kIsNew) {
      sent.message.digest = WriteNumbers(Know{Know::kIsKnown, session});
    }
  });
  cluster.DropWhere([](const InFlight& sent) {
    return sent.from == 0 && sent.message.kind == MessageKind::kPropose;
  });
  StartOverWithout(cluster, 2);
  cluster.Run();
  // It cannot tell the claim of a session from the truth, with the others lagging.
  if (session > 0) {
    EXPECT_FALSE(cluster.replica(0).replicator().Counts(NodeId(0)));
  }
  cluster.DropWhere(
      [&](const InFlight& sent) { return sent.from >= first_byzantine; });
  cluster.Restart(2);
  cluster.Run();
  cluster.Put(0, "name", "alice");
  cluster.Run();
  EXPECT_EQ(cluster.Get(2, "name"), "alice");
}

TEST(RestartsTest, ByzantineVotersCannotMakeANewVoterDependOnThem) {
  for (const int nodes : {7, 10}) {
    for (const uint32_t session : {0u, 1u, UINT32_MAX}) {
      ClaimToKnowANewVoter(nodes, session);
    }
  }
}

// Of seven voters, one is down. Node 0 loses its disk before the log has its session.
TEST(RestartsTest, ALostDiskVotesAgainHoweverManySawItsFirstVotes) {
  for (int witnesses = 0; witnesses <= 5; ++witnesses) {
    Cluster cluster(7, UseOrdered);
    cluster.DropWhere([&](const InFlight& sent) {
      return sent.from == 0 && sent.message.kind != MessageKind::kKnow &&
             (sent.message.kind != MessageKind::kAccept || sent.to > witnesses);
    });
    StartOverWithout(cluster, 6);
    cluster.Run(kSecond);
    cluster.Crash(0);
    cluster.LoseDisk(0);
    cluster.DropWhere(nullptr);
    cluster.Restart(0);
    cluster.Run(60 * kSecond);
    cluster.Crash(5);
    cluster.Put(0, "name", "alice");
    cluster.Run();
    EXPECT_EQ(cluster.Get(1, "name"), "alice") << witnesses;
  }
}

// A node that has lost its state may fetch the log from its beginning, and crash in the middle.
TEST(RestartsTest, AnEntryThatComesAgainCutsNothingOfASnapshot) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.snapshot_log_bytes = 2'000;
  });
  cluster.Crash(2);  // So all entries are kept.
  for (int i = 0; i < 40; ++i) {
    cluster.Put(0, absl::StrCat("k", i), "v");
    cluster.Run(100 * kMillisecond);
  }
  cluster.Crash(3);
  std::vector<Record> disk = cluster.disk(3);
  const auto find = [&](RecordKind kind) {
    return std::find_if(disk.begin(), disk.end(),
                        [&](const Record& each) { return each.kind == kind; });
  };
  ASSERT_NE(find(RecordKind::kSnapshotEnd), disk.end());
  Record again = *find(RecordKind::kHeld);
  again.token = disk.back().token + 1;
  disk.push_back(again);
  cluster.ReplaceDisk(3, disk);
  cluster.Restart(3);
  ASSERT_TRUE(cluster.alive(3));
  EXPECT_EQ(cluster.Get(3, "k30"), "v");
}

// All nodes write a snapshot when node 3 loses its disk.
TEST(RestartsTest, WhoLosesItsDiskDuringASnapshotIsLetIn) {
  for (const int keys : {10, 3'000}) {
    Cluster cluster(4, [](Config& config) {
      UseOrdered(config);
      config.snapshot_log_bytes = 1 << 20;
      config.snapshot_chunk_bytes = 1;
    });
    cluster.Run(kSecond);
    for (int i = 0; i < keys; ++i) {
      cluster.Put(i % 3, absl::StrCat("k", i), "v");
      if (i % 50 == 49) cluster.Run(100 * kMillisecond);
    }
    cluster.Run(kSecond);
    const auto step = [&](int count) {
      for (int i = 0; i < count; ++i) {
        cluster.DeliverOne();
        for (int node = 0; node < 4; ++node) {
          cluster.Tick(node);
          cluster.Sync(node);
        }
      }
    };
    cluster.Put(0, "large", std::string(1'000'000, 'x'));
    step(200);
    cluster.Put(0, "name", "alice");
    step(200);
    ASSERT_EQ(cluster.Get(3, "name"), "alice");
    cluster.Crash(3);
    cluster.LoseDisk(3);
    cluster.Restart(3);
    cluster.Run(600 * kSecond);
    EXPECT_EQ(cluster.Get(3, "name"), "alice") << keys;
    EXPECT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3))) << keys;
    // Now another one may fail.
    cluster.Crash(0);
    cluster.Put(1, "after", "v");
    cluster.Run(600 * kSecond);
    EXPECT_EQ(cluster.Get(2, "after"), "v") << "three of four are up, " << keys;
  }
}

// Nodes may have snapshots of other places only, so that nobody can believe one.
TEST(RestartsTest, WhoAsksLongForAStateGetsOneOfTheSamePlaceFromAll) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(0, "name", "alice");
  cluster.Run(kSecond);
  std::map<int, Index> vouched;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.message.kind != MessageKind::kVouch ||
        sent.message.payload.size() == 0)
      return;
    vouched[sent.from] = ReadNumbers<Vouch>(sent.message.digest).index;
  });
  const auto ask_for = [&](int seconds) {
    const InstanceId id{cluster.config(3).epoch, NodeId(3), Seq(1)};
    for (int i = 0; i < seconds; ++i) {
      for (const int node : {0, 1}) {
        cluster.Step(node, Receive{NodeId(3), Tell(ordered::Get(), id)});
      }
      cluster.Run(kSecond);
    }
  };
  ask_for(5);
  EXPECT_TRUE(vouched.empty()) << "a snapshot is dear";
  ask_for(60);
  EXPECT_GT(vouched[0], 0u);
  EXPECT_EQ(vouched[0], vouched[1]);
}

// All others tell node 3 once of the same state, which is not its own: it takes theirs.
TEST(RestartsTest, WhoLosesItsStateGetsThatOfTheOthersAtOnce) {
  Cluster cluster(4, [](Config& config) {
    UseOrdered(config);
    config.retained_memory_bytes_max = 0;
    config.snapshot_log_bytes = 16'000;
  });
  cluster.Run(kSecond);
  Index first = 0;
  int asks = 0;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from == 3 && sent.message.kind == MessageKind::kKnow) ++asks;
    if (sent.to != 3 || sent.message.kind != MessageKind::kVouch) return;
    const auto vouch = ReadNumbers<Vouch>(sent.message.digest);
    if (first == 0) first = vouch.index;
    std::string state(sent.message.payload.bytes());
    if (vouch.index != first || state.empty() || asks > 0) return;
    state[20] ^= 1;
    sent.message.payload = Payload(std::move(state));
  });
  // What it says to be let in again comes late.
  cluster.DropWhere([&](const InFlight& sent) {
    return sent.from == 3 && asks > 0 && cluster.now() < Time(200 * kSecond);
  });
  int writes = 0;
  for (; asks == 0 && writes < 1'000; ++writes) {
    cluster.Put(writes % 3, absl::StrCat("k", writes), "v");
    cluster.Run(100 * kMillisecond);
  }
  ASSERT_GT(asks, 0);
  for (int i = 0; i < 5; ++i) {
    cluster.Put(0, "after", absl::StrCat(i));
    cluster.Run(60 * kSecond);
  }
  EXPECT_EQ(cluster.Get(3, "after"), "4") << writes;
  EXPECT_EQ(cluster.Get(3, "k0"), "v");
  EXPECT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
}

// Each further disk would have to wait twice as long.
TEST(RestartsTest, WhoGetsItsDataSlowlyIsLetInOnce) {
  Cluster cluster(4, UseOrdered);
  cluster.Put(0, "name", "alice");
  cluster.Run(kSecond);
  cluster.Crash(3);
  cluster.LoseDisk(3);
  cluster.DropWhere([](const InFlight& sent) {
    return sent.to == 3 && sent.message.kind != MessageKind::kKnow;
  });
  cluster.Restart(3);
  cluster.Run(40 * kSecond);
  EXPECT_EQ(EngineAt(cluster, 0).log().SessionOf(NodeId(3)).disk, 2u);
  EXPECT_EQ(EngineAt(cluster, 0).view(),
            5u);  // The next one of the same leader.
  cluster.DropWhere(nullptr);
  cluster.Run(5 * kSecond);
  EXPECT_TRUE(cluster.replica(3).replicator().Counts(NodeId(3)));
}

}  // namespace
}  // namespace distdb::ordered
