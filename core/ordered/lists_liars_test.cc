// The same while the members change.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/consensus/messages.h"
#include "core/event.h"
#include "core/ordered/engine.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/state_sum.h"
#include "core/ordered/test_util.h"
#include "core/protocol/members.h"
#include "core/store/entry.h"
#include "core/store/entry_codec.h"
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

template <typename Holds>
void GoOnBut(Cluster& cluster, Holds holds) {
  for (int idle = 0; idle < 5;) {
    std::deque<InFlight>& network = cluster.network();
    const auto next =
        std::find_if(network.begin(), network.end(),
                     [&](const InFlight& sent) { return !holds(sent); });
    ++idle;
    if (next != network.end()) {
      InFlight sent = std::move(*next);
      network.erase(next);
      network.push_front(std::move(sent));
      cluster.DeliverOne();
      idle = 0;
    }
    for (int node = 0; node < cluster.nodes(); ++node) {
      if (!cluster.alive(node)) continue;
      cluster.Tick(node);
      cluster.Sync(node);
    }
  }
}

// All nodes are up. Node 3 says one thing that needs no signature, and falls silent.
void ChangeWithSilentNode(bool lies) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Observe(0, 4);
  cluster.Run(5 * kSecond);
  for (int node = 0; node < 4; ++node) ASSERT_EQ(group.ListOf(node).number, 1u);
  const int leader = group.Leader();
  ASSERT_EQ(leader, 1);

  cluster.DropWhere([](const InFlight& sent) { return sent.from == 3; });
  group.Remove(1, 4);
  const Chain& chain = EngineOf(group, 1).chain();
  Beginning begun{.view = FirstViewOf(2),
                  .place = chain.PlaceAt(chain.last()),
                  .safes = {}};
  std::string payload;
  AppendBeginning(payload, begun);
  for (const int node : {0, 1, 2}) {
    if (!lies) break;
    cluster.Inject(
        3, node,
        Tell(Begun{begun.view, begun.place.index},
             {cluster.config(0).epoch, NodeId(3), Seq(1)}, Payload(payload)));
  }
  // Nodes 1 and 2 do not hear each other for a moment: node 0 is the first one that knows.
  GoOnBut(cluster, [](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    return (kind == MessageKind::kAccept && sent.from != 0 && sent.to != 0) ||
           (kind == MessageKind::kSafe && sent.from != 0);
  });
  // What they say to node 0 is lost, as their links to it close. They open again at once.
  std::erase_if(cluster.network(),
                [](const InFlight& sent) { return sent.to == 0; });
  for (const int node : {1, 2}) {
    cluster.Step(0, PeerDown{NodeId(node)});
    cluster.Step(node, PeerDown{NodeId(0)});
    cluster.Step(0, PeerUp{NodeId(node)});
    cluster.Step(node, PeerUp{NodeId(0)});
  }
  cluster.Run(60 * kSecond);
  for (const int node : {0, 1, 2}) {
    EXPECT_EQ(group.ListOf(node).number, 2u) << node;
  }
  cluster.Run(600 * kSecond);
  EXPECT_TRUE(group.CanWrite(1, "after"));
  EXPECT_TRUE(group.CanWrite(0, "after that"));
}

TEST(ListsLiarsTest, ASilentNodeStopsNobody) { ChangeWithSilentNode(false); }
TEST(ListsLiarsTest, AWordWithoutSignatureStopsNobody) {
  ChangeWithSilentNode(true);
}

TEST(ListsLiarsTest, ANewMachineBelievesNoSingleNode) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Stop(2);
  group.Replace(0, 2);
  cluster.Run(5 * kSecond);
  ASSERT_EQ(group.ListOf(0).number, 1u);

  // Node 3 lies to it: it has a state of its own, with members of its own.
  const TestDigester digester;
  distdb::Entry entry{.version = {Timestamp(1), NodeId(0), Seq(1)}};
  entry.value = "a lie";
  std::string run;
  distdb::AppendEntry(run, "before", entry);
  StateSum sum(&digester);
  ASSERT_TRUE(sum.Add(run).ok());
  Members members = group.ListOf(3);
  members.number = 9;
  members.voters = NodeSet::Of(NodeId(2)).With(NodeId(3));
  const State state{.place = {1'000, {}},
                    .sum = sum.Finish(),
                    .size = run.size(),
                    .log_bytes = 1,
                    .sessions = std::vector<sequence::Session>(6),
                    .members = members,
                    .listed = {900, {}}};
  const Payload told(WriteState(state));
  const InstanceId self{cluster.config(0).epoch, NodeId(3), Seq(1)};
  cluster.DropWhere([&](const InFlight& sent) {
    return (sent.from == 3 && sent.to == 2) ||
           !group.AreLinked(sent.from, sent.to);
  });
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from != 2 || sent.to != 3) return;
    if (sent.message.kind != MessageKind::kGet) return;
    if (ReadNumbers<Get>(sent.message.digest).index != 1'000) return;
    cluster.Inject(3, 2, Tell(Piece{1'000, 0}, self, Payload(run)));
  });
  group.Start(2);
  cluster.Inject(3, 2, Tell(Vouch{1'000, 1}, self, told));
  cluster.Run(60 * kSecond);
  EXPECT_EQ(cluster.Get(2, "before"), "v");
  EXPECT_EQ(group.ListOf(2).number, 1u);
  // And node 3 falls silent. The other three are up.
  cluster.DropWhere([&](const InFlight& sent) {
    return sent.from == 3 || !group.AreLinked(sent.from, sent.to);
  });
  cluster.Run(60 * kSecond);
  EXPECT_TRUE(group.CanWrite(0, "after"));
}

TEST(ListsLiarsTest, AReadSeesWhatLaterMembersHaveAnswered) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "name"));  // "v"
  // Another machine takes the place of node 2, which is up, and correct. Here it says nothing
  // but what it would.
  group.Stop(2);
  group.Replace(1, 2);
  // Node 0 applies the list, and is cut off before it hears that others have.
  GoOnBut(cluster, [](const InFlight& sent) {
    return sent.to == 0 && (sent.message.kind == MessageKind::kSafe ||
                            sent.message.kind == MessageKind::kBegun);
  });
  std::erase_if(cluster.network(),
                [](const InFlight& sent) { return sent.to == 0; });
  const Inspector engine = EngineOf(group, 0);
  const Index end = engine.chain().last();
  ASSERT_EQ(group.ListOf(0).number, 0u);
  ASSERT_EQ(group.ListOf(1).number, 1u);
  uint64_t ticket = 0;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == 0 && sent.message.kind == MessageKind::kLook) {
      ticket = ReadNumbers<Look>(sent.message.digest).ticket;
    }
    return sent.from == 0 || sent.to == 0 ||
           !group.AreLinked(sent.from, sent.to);
  });
  group.Start(2);
  cluster.Run(20 * kSecond);
  const size_t before = cluster.replies(1).size();
  cluster.Put(1, "name", "new");
  cluster.Run(5 * kSecond);
  ASSERT_GT(cluster.replies(1).size(), before);
  ASSERT_TRUE(cluster.replies(1).back().status.ok());

  const size_t read = cluster.replies(0).size();
  cluster.Step(0, Request{ClientId(1), RequestId(999), distdb::Get{"name"}});
  cluster.Run(kMillisecond);
  ASSERT_GT(ticket, 0u);
  // The old machine of node 2 is still there, as who goes is the last to do so. Node 3 lies.
  for (const int node : {2, 3}) {
    cluster.Inject(node, 0,
                   Tell(Looked{ticket, end},
                        {cluster.config(0).epoch, NodeId(node), Seq(1)}));
  }
  cluster.Run(kMillisecond);
  if (cluster.replies(0).size() == read) return;
  const Reply& reply = cluster.replies(0).back();
  ASSERT_TRUE(reply.status.ok()) << reply.status;
  ASSERT_EQ(reply.entries.size(), 1u);
  EXPECT_EQ(reply.entries[0].value, "new");
}

// No voter lies. Node 1, which leads, is down. Nodes 4 and 5 observe.
TEST(ListsLiarsTest, ObserversBeginNoView) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  group.Observe(0, 4);
  cluster.Run(5 * kSecond);
  group.Observe(0, 5);
  cluster.Run(5 * kSecond);
  ASSERT_EQ(group.ListOf(0).number, 2u);
  const ordered::View view = EngineOf(group, 0).view();
  ASSERT_EQ(group.Leader(), 1);
  ASSERT_EQ(view, FirstViewOf(2));

  const TestDigester digester;
  const Epoch epoch = cluster.config(0).epoch;
  const Chain& chain = EngineOf(group, 0).chain();
  const Place base = chain.PlaceAt(chain.last());
  const Seq seq = group.ReplicatorOf(3).Watermark(NodeId(0)) + 1;
  const InstanceId id{epoch, NodeId(0), seq};
  const Payload payload(PutPayload("forged", "by observers") +
                        std::string(64, 'x'));
  const Place place{
      base.index + 1,
      Extend(digester, base.digest, digester.Compute(id, payload.bytes()))};
  for (const int observer : {4, 5}) {
    const OwnKey key(&digester, observer);
    const Notary notary{key, digester, epoch, Quorums(4)};
    for (const int node : {0, 2, 3}) {
      cluster.Inject(
          observer, node,
          Tell(Safe{view + 1, place.index},
               {epoch, NodeId(static_cast<uint32_t>(observer)), Seq(1)},
               Payload(WriteSigned(
                   {place, notary.Sign(Purpose::kSafe, view + 1, place)}))));
    }
  }
  cluster.EditSent([&](InFlight& sent) {
    if (sent.to < 4 || sent.message.kind != MessageKind::kAsk) return;
    const auto ask = ReadNumbers<Ask>(sent.message.digest);
    if (ask.index != place.index) return;
    cluster.Inject(sent.to, sent.from,
                   Tell(ordered::Order{.view = ask.view,
                                       .life = 1,
                                       .index = place.index,
                                       .asked = ask.number},
                        id, payload));
  });
  cluster.Settle();
  cluster.Crash(1);
  cluster.Run(30 * kSecond);
  for (const int node : {0, 2, 3}) {
    EXPECT_EQ(cluster.Get(node, "forged"), "(nil)") << node;
  }
}

// Node 4 is removed, and has asked others to pass on a write before it goes.
TEST(ListsLiarsTest, WhatARemovedNodeWantedIsForgotten) {
  for (const bool has_asked : {false, true}) {
    ChangingCluster group(Mode::kOrdered, 5);
    Cluster& cluster = group.cluster();
    ASSERT_TRUE(group.CanWrite(4, "before"));
    cluster.Run(kSecond);
    const TestDigester digester;
    const OwnKey key(&digester, 4);
    const Epoch epoch = cluster.config(0).epoch;
    const Notary notary{key, digester, epoch, Quorums(5)};
    const InstanceId id{epoch, NodeId(4),
                        group.ReplicatorOf(0).Watermark(NodeId(4)) + 1};
    const Payload write =
        SignedWrite(cluster, 0, notary, id, PutPayload("k", "v"));
    ASSERT_EQ(group.Leader(), 1);
    group.Remove(1, 4);
    for (const int node : {0, 2, 3}) {
      if (!has_asked) break;
      cluster.network().push_front(
          {4, node, Tell(sequence::Propose{1, 1}, id, write)});
    }
    cluster.Run(kSecond);
    group.StopThoseThatHaveGone();
    ASSERT_FALSE(cluster.alive(4));
    ASSERT_EQ(group.ListOf(0).number, 1u);
    const ordered::View view = EngineOf(group, 0).view();
    for (int i = 0; i < 600; ++i) {
      cluster.Put(i % 4, absl::StrCat("k", i), "v");
      cluster.Run(kSecond);
    }
    size_t blamed = 0;
    for (const int node : {0, 1, 2, 3}) {
      blamed += cluster.faults(node).size();
    }
    EXPECT_LE(EngineOf(group, 0).view(), view + 1) << has_asked;
    EXPECT_EQ(blamed, 0u) << "all four are correct";
    EXPECT_EQ(cluster.Get(0, "k599"), "v") << has_asked;
  }
}

// Node 1 leads. It leaves a change out, and sends it back to whoever hands it over.
TEST(ListsLiarsTest, AChangeDoesNotGoToAndFro) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  ASSERT_TRUE(group.CanWrite(0, "before"));
  ASSERT_EQ(group.Leader(), 1);
  int handed = 0;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.to != 1 || sent.message.kind != MessageKind::kPropose)
      return false;
    if (++handed < 1'000) cluster.Inject(1, sent.from, sent.message);
    return true;
  });
  // By the second time the others have lost their patience, and hand it over themselves.
  for (int i = 0; i < 2; ++i) {
    group.Observe(0, 4);
    cluster.Run(cluster.config(0).raft.election_timeout * 3 / 2);
  }
  EXPECT_GE(handed, 4);
  EXPECT_LE(handed, 10);
}

// Node 4 is to come, and its machine has yet to be started.
TEST(ListsLiarsTest, WhoHasNotComeDoesNotCount) {
  for (const bool lies : {false, true}) {
    ChangingCluster group(Mode::kOrdered, 4);
    Cluster& cluster = group.cluster();
    ASSERT_TRUE(group.CanWrite(0, "before"));
    group.Add(0, 4);
    cluster.Run(5 * kSecond);
    ASSERT_TRUE(group.ListOf(0).listeners.Contains(NodeId(4)));
    ASSERT_EQ(group.Leader(), 1);  // It is correct.
    Members next = group.ListOf(0);
    ++next.number;
    next.changed = NodeId(4);
    next.is_new_machine = false;
    next.listeners.Erase(NodeId(4));
    next.voters.Insert(NodeId(4));
    if (lies) {
      cluster.Inject(3, 1,
                     Tell(sequence::Propose{1, 0},
                          {cluster.config(0).epoch, NodeId(4), Seq(0)},
                          Payload(WriteMembers(next) + std::string(64, '\0'))));
    }
    cluster.Run(5 * kSecond);
    cluster.DropWhere([](const InFlight& sent) { return sent.from == 3; });
    cluster.Run(60 * kSecond);
    EXPECT_FALSE(group.ListOf(0).voters.Contains(NodeId(4))) << lies;
    EXPECT_TRUE(group.CanWrite(0, "after")) << lies;
  }
}

// What SignProposal (node/command/operators_word.cc) signs, where it is asked for that change and
// the node that it asks lies.
void Sign(ChangingCluster& group, int by, const Members& next) {
  const TestDigester digester;
  const OwnKey key(&digester, static_cast<int>(kOperator.value()));
  std::string signature;
  AppendSignature(signature,
                  key.Sign(OperatorsText(group.cluster().config(0).epoch,
                                         WriteMembers(next))));
  group.cluster().Step(by, ChangeMembers{next, signature});
  group.cluster().Run(5 * kSecond);
}

// The operator has been asked to sign that node 4 is added.
TEST(ListsLiarsTest, TheFirstListNamesTheMachinesOfAll) {
  ChangingCluster group(Mode::kOrdered, 4);
  Members next = group.ListOf(0);
  next.number = 1;
  next.changed = NodeId(4);
  next.is_new_machine = true;
  next.listeners.Insert(NodeId(4));
  for (const int node : {1, 3, 4}) {
    next.machines[NodeId(static_cast<uint32_t>(node))].key =
        absl::StrCat("the first of ", node);
  }
  Sign(group, 3, next);
  EXPECT_EQ(group.ListOf(1).number, 0u)
      << "it leaves out the keys of nodes 0 and 2";
}

// The operator has been asked to sign that node 4 is removed, once.
TEST(ListsLiarsTest, ASignatureIsGoodForOneChange) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  group.Observe(0, 4);
  cluster.Run(5 * kSecond);
  ASSERT_EQ(group.ListOf(0).number, 1u);
  Members next = group.ListOf(0);
  next.number = 4;  // Not 2.
  next.changed = NodeId(4);
  next.is_new_machine = false;
  next.observers.Erase(NodeId(4));
  next.gone.push_back(next.machines[NodeId(4)].key);
  next.machines.erase(NodeId(4));
  // It comes to nothing. Another node is asked, and then another machine comes.
  group.Remove(0, 4);
  cluster.Run(5 * kSecond);
  group.Stop(4);
  group.Observe(0, 4);
  cluster.Run(5 * kSecond);
  ASSERT_EQ(group.ListOf(0).number, 3u);
  ASSERT_TRUE(group.ListOf(0).observers.Contains(NodeId(4)));
  Sign(group, 3, next);
  EXPECT_TRUE(group.ListOf(0).observers.Contains(NodeId(4)));
}

}  // namespace
}  // namespace distdb::ordered
