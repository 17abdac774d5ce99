// Views that begin, and are given up, while f nodes lie.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"
#include "core/ordered/engine.h"
#include "core/ordered/liar.h"
#include "core/ordered/messages.h"
#include "core/ordered/proofs.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::PutPayload;
using ::distdb::testing::UseOrdered;

// Node 3, which does not lead, says "my log is this one, up to entry 2^40".
TEST(ViewsTest, ASealOfSomebodyElseStopsNothing) {
  for (const bool lies : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Silence(3);
    int answered = 0;
    for (int second = 0; second < 300; ++second) {
      const size_t before = cluster.replies(0).size();
      cluster.Put(0, absl::StrCat("k", second), "v");
      for (int i = 0; i < 100; ++i) {
        for (const int node : {0, 1, 2}) {
          if (!lies) break;
          cluster.Inject(
              3, node,
              Tell(Seal{EngineAt(cluster, node).view(), uint64_t{1} << 40},
                   cluster.Id(3, 1), Payload(std::string(96, 'x'))));
        }
        cluster.Run(10 * kMillisecond);
      }
      for (size_t i = before; i < cluster.replies(0).size(); ++i) {
        answered += cluster.replies(0)[i].status.ok();
      }
    }
    EXPECT_GT(answered, 250) << "of 300, " << lies;
  }
}

// Node 1 leads view 1, says with what it will begin one of its views in a far future, and falls
// silent.
TEST(ViewsTest, AChoiceForALaterViewHidesNoOther) {
  for (const bool lies : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Silence(1);
    cluster.Put(0, "name", "alice");
    for (int i = 0; i < 360'000; ++i) {
      for (const int node : {0, 2, 3}) {
        if (!lies) break;
        cluster.Inject(1, node,
                       Tell(Choice{4'001, 1}, cluster.Id(1, 1),
                            Payload(std::string(96, 'x'))));
      }
      cluster.Run(10 * kMillisecond);
    }
    EXPECT_EQ(cluster.Get(2, "name"), "alice") << "after an hour, " << lies;
  }
}

// For so long node 2 of four tells the leader of each view, before anybody else does, that view 2
// had begun, and how.
void ClaimBeginning(Liar& liar, const Beginning& begun, const Place& base,
                    Duration time) {
  Cluster& cluster = liar.cluster;
  std::map<int, View> told;  // To each node for the next view that it leads.
  for (; time > 0; time -= 100 * kMillisecond) {
    View last = 0;
    for (const int node : {0, 1, 3}) {
      last = std::max(last, EngineAt(cluster, node).view());
    }
    for (const int node : {0, 1, 3}) {
      View next = std::max<View>(last, 3);
      while (next % 4 != static_cast<View>(node)) ++next;
      if (std::exchange(told[node], next) == next) continue;
      cluster.Inject(2, node,
                     Tell(Left{next}, cluster.Id(2, next),
                          Payload(WriteStatement(
                              liar.notary, next,
                              {.disk = 1, .begun = begun, .base = base}))));
    }
    cluster.Run(100 * kMillisecond);
  }
}

// Node 2 leads view 2. It shows node 0 a log that nobody else has, and node 0 vouches for it. All
// others go on to view 3. Node 2 says there that view 2 had begun, and how.
TEST(ViewsTest, WhoVouchesForALogKeepsIt) {
  for (const bool lies : {false, true}) {
    Cluster cluster(4, UseOrdered);
    cluster.Run(kSecond);
    cluster.Put(0, "before", "v");
    cluster.Run(kSecond);
    Liar liar(cluster, 2);
    const Place base = LastPlaceAt(cluster, 0);
    const auto [entry, place] = liar.Write(base, 0, 1, "name", "of node 2");
    cluster.Silence(2);
    std::map<int, Payload> statements;
    std::optional<SignedPlace> safe;
    cluster.EditSent([&, place = place, entry = entry](InFlight& sent) {
      const Message& message = sent.message;
      if (message.kind == MessageKind::kLeft &&
          ReadNumbers<Left>(message.digest).view == 2) {
        statements[sent.from] = message.payload;
      }
      if (message.kind == MessageKind::kSafe && sent.from == 0 &&
          ReadNumbers<Safe>(message.digest).view == 2) {
        ByteReader reader(message.payload.bytes());
        safe = ReadSigned(ReadNumbers<Safe>(message.digest).index, reader);
      }
      if (sent.to != 2 || message.kind != MessageKind::kAsk) return;
      const auto ask = ReadNumbers<Ask>(message.digest);
      if (ask.index != place.index || ask.view != 2) return;
      liar.Order(sent.from, ask.view, entry, ask.index, ask.number);
    });
    // Node 1, which leads view 1, starts again.
    cluster.Crash(1);
    for (const int node : {0, 3}) liar.GiveUp(node, 1);
    cluster.Run(50 * kMillisecond);
    ASSERT_EQ(EngineAt(cluster, 0).view(), 2u);
    ASSERT_EQ(EngineAt(cluster, 3).view(), 2u);
    ASSERT_EQ(statements.size(), 2u);
    statements[2] = Payload(
        WriteStatement(liar.notary, 2, {.disk = 1, .begun = {}, .base = base}));
    liar.Begin(0, 2, place, statements);
    cluster.Run(50 * kMillisecond);
    ASSERT_TRUE(safe.has_value());
    ASSERT_EQ(safe->place, place);
    cluster.Restart(1);

    const Beginning begun{
        .view = 2,
        .place = place,
        .safes = {{NodeId(0), safe->signature},
                  {NodeId(2), liar.notary.Sign(Purpose::kSafe, 2, place)}}};
    ASSERT_TRUE(begun.IsProven(liar.notary));
    cluster.Put(3, "after", "v");
    if (lies) {
      ClaimBeginning(liar, begun, base, 3'600 * kSecond);
    } else {
      cluster.Run(3'600 * kSecond);
    }
    EXPECT_EQ(cluster.Get(0, "after"), "v")
        << "after an hour, " << lies << ", in view "
        << EngineAt(cluster, 0).view();
  }
}

// The same, where node 0 has that log no more. It may have started again, or have vouched for many
// others since.
TEST(ViewsTest, ALogThatALiarAloneHasStopsNoView) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar liar(cluster, 2);
  const Place base = LastPlaceAt(cluster, 0);
  const Place place = liar.Write(base, 0, 1, "name", "of node 2").second;
  Beginning begun{.view = 2, .place = place, .safes = {}};
  for (const int node : {0, 2}) {
    begun.safes.emplace_back(
        NodeId(node),
        Liar(cluster, node).notary.Sign(Purpose::kSafe, 2, place));
  }
  ASSERT_TRUE(begun.IsProven(liar.notary));
  cluster.Silence(2);
  cluster.Crash(1);  // It leads view 1.
  cluster.Restart(1);
  cluster.Put(3, "after", "v");
  ClaimBeginning(liar, begun, base, 10 * kSecond);
  for (const int node : {0, 1, 3}) {
    EXPECT_EQ(cluster.Get(node, "before"), "v");
    EXPECT_EQ(cluster.Get(node, "after"), "v");
  }
}

// Readiness, and etcd's clients that require a leader, go by what Leads() says.
TEST(ViewsTest, AVoterAloneInALaterViewKnowsTheLeaderThatServesIt) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  const auto known_at = [&](int node) {
    return *cluster.replica(node).replicator().Leads();
  };
  const auto claims_to_leave = [&](int node) {
    cluster.Inject(node, 3, Tell(Left{2}, cluster.Id(node, 2), Payload("x")));
    cluster.Settle();
  };
  for (const int node : {0, 2}) Liar(cluster, node).GiveUp(3, 1);
  cluster.Run(kSecond);
  ASSERT_EQ(EngineAt(cluster, 3).view(), 2u);
  ASSERT_EQ(EngineAt(cluster, 0).view(), 1u);
  cluster.Put(3, "key", "value");
  cluster.Run(kSecond);
  ASSERT_EQ(cluster.replies(3).size(), 1u);
  EXPECT_TRUE(cluster.replies(3)[0].status.ok());
  EXPECT_EQ(known_at(3), known_at(0));

  cluster.Step(3, PeerDown{NodeId(1)});
  EXPECT_EQ(known_at(3).leader, std::nullopt);
  cluster.Step(3, PeerUp{NodeId(1)});
  claims_to_leave(0);
  EXPECT_EQ(known_at(3), known_at(0)) << "that one may be Byzantine";
  claims_to_leave(2);
  EXPECT_EQ(known_at(3).leader, std::nullopt);
}

// Of seven nodes 1 and 2 lie. Nodes 0, 3 and 4 accept an entry in view 1, and are about to lock it
// when node 4 leaves the view.
TEST(ViewsTest, NobodyLocksInAViewThatItHasLeft) {
  for (const bool restarts : {false, true}) {
    Cluster cluster(7, UseOrdered);
    cluster.Run(kSecond);
    cluster.Put(0, "before", "v");
    cluster.Run(kSecond);
    Liar one(cluster, 1);
    Liar two(cluster, 2);
    const NodeSet stay = NodeSet::Of(NodeId(0)).With(NodeId(3));
    const NodeSet others = NodeSet::Of(NodeId(5)).With(NodeId(6));
    const auto is_in = [](NodeSet nodes, int node) {
      return nodes.Contains(NodeId(node));
    };
    const Place base = LastPlaceAt(cluster, 0);
    std::map<int, Payload> statements;
    const auto is_word_on_views = [](const InFlight& sent) {
      return sent.message.kind == MessageKind::kLeft ||
             sent.message.kind == MessageKind::kGiveUp;
    };
    // What nodes 5 and 6 say to nodes 0 and 3 comes late, and so do the votes of view 1 to them.
    cluster.DropWhere([&](const InFlight& sent) {
      if (sent.from == 1 || sent.from == 2) return true;
      if (sent.message.kind == MessageKind::kLeft &&
          ReadNumbers<Left>(sent.message.digest).view == 2) {
        statements.emplace(sent.from, sent.message.payload);  // The first one.
      }
      if (is_in(others, sent.from)) return is_in(stay, sent.to);
      if (is_in(stay, sent.from)) return is_in(others, sent.to);
      return is_in(others, sent.to) && !is_word_on_views(sent);
    });

    const auto [x, at_x] = one.Write(base, 0, 1, "name", "first");
    for (const int node : {0, 3, 4}) {
      one.Order(node, 1, x, at_x.index);
      one.Seal(node, 1, at_x);
      one.Accept(node, 1, at_x, 0, 0);
      two.Accept(node, 1, at_x, 0, 0);
    }
    cluster.Settle();
    for (const int node : {5, 6}) {
      one.GiveUp(node, 1);
      two.GiveUp(node, 1);
      cluster.Step(node, PeerDown{NodeId(1)});
    }
    cluster.Settle();
    ASSERT_EQ(EngineAt(cluster, 4).view(), 1u);
    // Node 4 writes its LOCK, and hears the liars give up before that is on disk.
    cluster.Pass(100 * kMillisecond);
    cluster.Tick(4);
    ASSERT_FALSE(cluster.IsSynced(4));
    one.GiveUp(4, 1);
    two.GiveUp(4, 1);
    while (cluster.DeliverOne()) continue;
    ASSERT_EQ(EngineAt(cluster, 4).view(), 2u);
    cluster.Run(100 * kMillisecond);
    ASSERT_EQ(EngineAt(cluster, 0).view(), 1u);
    ASSERT_EQ(EngineAt(cluster, 3).view(), 1u);
    ASSERT_EQ(EngineAt(cluster, 5).view(), 2u);
    ASSERT_EQ(EngineAt(cluster, 6).view(), 2u);
    ASSERT_EQ(statements.size(), 3u);

    for (const int node : {0, 3}) {
      one.Accept(node, 1, at_x, 0, at_x.index);
      two.Accept(node, 1, at_x, 0, at_x.index);
    }
    cluster.Run(50 * kMillisecond);
    ASSERT_EQ(cluster.Get(0, "name"), "(nil)");
    if (restarts) {
      cluster.Crash(4);
      cluster.Restart(4);
      cluster.Run(50 * kMillisecond);
    }
    const std::string at_node_0 = cluster.Get(0, "name");

    // View 2 begins without it.
    cluster.DropWhere([&](const InFlight& sent) {
      return sent.from == 1 || sent.from == 2 || is_in(stay, sent.from) ||
             is_in(stay, sent.to);
    });
    for (Liar* const liar : {&one, &two}) {
      statements[liar->self] = Payload(WriteStatement(
          liar->notary, 2, {.disk = 1, .begun = {}, .base = base}));
    }
    for (const int node : {4, 5, 6}) two.Begin(node, 2, base, statements);
    cluster.Run(50 * kMillisecond);
    const auto [y, at_y] = two.Write(base, 5, 1, "name", "second");
    for (const int node : {4, 5, 6}) {
      two.Order(node, 2, y, at_y.index);
      two.Seal(node, 2, at_y);
      one.Accept(node, 2, at_y, 0, at_y.index);
      two.Accept(node, 2, at_y, 0, at_y.index);
    }
    cluster.Run(200 * kMillisecond);
    EXPECT_TRUE(at_node_0 == "(nil)" || cluster.Get(5, "name") != "second")
        << "entry " << at_x.index << " is another one at node 5";
  }
}

// Of seven nodes 1 and 2 lie, and node 1 leads. Node 6 has an entry that three correct nodes lock.
// Then it fetches another log, which the liars say that they have locked.
TEST(ViewsTest, LocksCountForNoOtherLog) {
  Cluster cluster(7, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar leader(cluster, 1);
  Liar other(cluster, 2);
  const Place base = LastPlaceAt(cluster, 0);
  const auto locked = leader.Write(base, 0, 1, "name", "locked");
  const auto first = leader.Write(base, 0, 1, "name", "false");
  const auto second = leader.Write(first.second, 0, 2, "other", "false");
  int locks = 0;
  bool is_cut_off = false;
  cluster.DropWhere([&](const InFlight& sent) {
    const Message& message = sent.message;
    if (sent.from == 6 && sent.to == 1 && message.kind == MessageKind::kAsk) {
      const uint32_t number = ReadNumbers<Ask>(message.digest).number;
      leader.Order(6, 1, first.first, first.second.index, number);
      leader.Order(6, 1, second.first, second.second.index, number);
    }
    if (sent.from == 1 || sent.from == 2 || sent.to == 5) return true;
    if (sent.to != 6) return false;
    if (is_cut_off || message.kind != MessageKind::kAccept) return true;
    locks += ReadNumbers<Accept>(message.digest).locked > base.index;
    return false;
  });
  leader.Order(6, 1, locked.first, locked.second.index);
  for (const int node : {0, 3, 4}) {
    leader.Order(node, 1, locked.first, locked.second.index);
    leader.Seal(node, 1, locked.second);
    leader.Accept(node, 1, locked.second, 0, 0);
    other.Accept(node, 1, locked.second, 0, 0);
  }
  cluster.Run(10 * kMillisecond);
  ASSERT_GE(locks, 3);
  is_cut_off = true;
  leader.Seal(6, 1, second.second);
  cluster.Run(100 * kMillisecond);
  ASSERT_EQ(LastPlaceAt(cluster, 6), second.second);
  leader.Accept(6, 1, second.second, 0, second.second.index);
  other.Accept(6, 1, second.second, 0, second.second.index);
  cluster.Run(10 * kMillisecond);
  EXPECT_EQ(EngineAt(cluster, 6).decided(), base.index);
}

// Of six nodes node 1 lies, and leads view 1. Nodes 0, 2 and 3 get one entry, and decide it. Nodes
// 4 and 5 get another one. Node 4 takes over the state of the others, which ends with that entry.
TEST(ViewsTest, WhoWasLiedToDoesNotCallThatDecided) {
  for (const bool has_state : {false, true}) {
    Cluster cluster(6, [](Config& config) {
      UseOrdered(config);
      config.snapshot_log_bytes = 20'000;
    });
    cluster.Run(kSecond);
    cluster.Put(0, "before", "v");
    cluster.Run(kSecond);
    Liar liar(cluster, 1);
    const Place base = LastPlaceAt(cluster, 0);
    // ACCEPTs for the right log come late to nodes 4 and 5, and node 5 hears of no state yet.
    const auto is_right = [](int node) { return node != 4 && node != 5; };
    cluster.DropWhere([&](const InFlight& sent) {
      return sent.from == 1 || (is_right(sent.from) && sent.to == 5) ||
             (is_right(sent.from) && sent.to == 4 &&
              sent.message.kind == MessageKind::kAccept);
    });
    const auto [first, at_first] = liar.Write(base, 0, 1, "name", "first");
    const auto [second, at_second] = liar.Write(
        base, 0, 1, "name", std::string(has_state ? 40'000 : 10, 'x'));
    for (const int node : {0, 2, 3, 4, 5}) {
      const Place& place = is_right(node) ? at_second : at_first;
      liar.Order(node, 1, is_right(node) ? second : first, place.index);
      liar.Seal(node, 1, place);
      liar.Accept(node, 1, place, 0, 0);
    }
    cluster.Run(400 * kMillisecond);
    ASSERT_NE(cluster.Get(0, "name"), "(nil)") << "is decided";
    ASSERT_EQ(cluster.Get(4, "name") == cluster.Get(0, "name"), has_state);
    ASSERT_EQ(EngineAt(cluster, 5).view(), 1u);
    liar.Accept(5, 1, at_first, at_first.index, 0);
    cluster.Run(10 * kSecond);
    EXPECT_EQ(cluster.Get(5, "name"), "(nil)")
        << "entry " << at_first.index << " is another one at node 0, "
        << has_state;
  }
}

// Node 2 leads view 2, and begins it with two logs. Nodes 0 and 1 accept the first one, so that it
// is decided. Node 1 begins a snapshot as it begins the view, and starts again.
TEST(ViewsTest, ASnapshotForgetsNoVote) {
  for (const bool restarts : {false, true}) {
    Cluster cluster(4, [](Config& config) {
      UseOrdered(config);
      config.snapshot_log_bytes = 20'000;
    });
    cluster.Run(kSecond);
    cluster.Put(0, "before", "v");
    cluster.Run(kSecond);
    Liar liar(cluster, 2);
    const Place base = LastPlaceAt(cluster, 0);
    const auto [x, at_x] =
        liar.Write(base, 0, 1, "name", std::string(200'000, 'x'));
    const auto [y, at_y] = liar.Write(base, 0, 1, "name", "y");
    std::function<bool(int, int)> is_lost = [](int, int) { return false; };
    cluster.DropWhere([&](const InFlight& sent) {
      return sent.from == 2 || is_lost(sent.from, sent.to);
    });
    std::map<int, Payload> statements;
    cluster.EditSent([&, x = x, y = y, at_x = at_x](InFlight& sent) {
      if (sent.message.kind == MessageKind::kLeft &&
          ReadNumbers<Left>(sent.message.digest).view == 2) {
        statements.emplace(sent.from, sent.message.payload);
      }
      if (sent.to != 2 || sent.message.kind != MessageKind::kAsk) return;
      const auto ask = ReadNumbers<Ask>(sent.message.digest);
      if (ask.index != at_x.index || ask.view != 2) return;
      liar.Order(sent.from, 2, sent.from == 3 ? y : x, ask.index, ask.number);
    });
    cluster.Crash(1);
    for (const int node : {0, 3}) liar.GiveUp(node, 1);
    cluster.Run(10 * kMillisecond);
    cluster.Restart(1);
    cluster.Run(250 * kMillisecond);
    for (const int node : {0, 1, 3}) {
      ASSERT_EQ(EngineAt(cluster, node).view(), 2u) << node;
    }
    is_lost = [](int from, int to) {
      return to != 2 && (from == 3 || to == 3 || (from == 0 && to == 1));
    };
    statements[2] = Payload(
        WriteStatement(liar.notary, 2, {.disk = 1, .begun = {}, .base = base}));
    for (const int node : {0, 1, 3}) {
      liar.Begin(node, 2, node == 3 ? at_y : at_x, statements);
    }
    cluster.Run(10 * kMillisecond);
    for (const int node : {0, 1, 3}) {
      liar.Safe(node, 2, node == 3 ? at_y : at_x);
    }
    cluster.Run(10 * kMillisecond);
    ASSERT_TRUE(EngineAt(cluster, 1).chain().Has(at_x));
    ASSERT_TRUE(EngineAt(cluster, 3).chain().Has(at_y));
    liar.Accept(0, 2, at_x, 0, 0);
    cluster.Run(10 * kMillisecond);
    ASSERT_EQ(cluster.Get(0, "name"), std::string(200'000, 'x'));
    ASSERT_EQ(cluster.Get(1, "name"), "(nil)");

    // Nodes 1 and 3 go on to view 3, which node 3 leads. Node 0 hears of it later.
    if (restarts) {
      cluster.Crash(1);
      cluster.Restart(1);
    }
    is_lost = [](int from, int to) { return from == 0 || to == 0; };
    for (const int node : {1, 3}) {
      liar.GiveUp(node, 2);
      cluster.Inject(
          2, node,
          Tell(Left{3}, cluster.Id(2, 3),
               Payload(WriteStatement(
                   liar.notary, 3, {.disk = 1, .begun = {}, .base = base}))));
    }
    for (int i = 0; i < 50; ++i) {
      cluster.Run(100 * kMillisecond);
      const Chain& chain = EngineAt(cluster, 3).chain();
      for (const int node : {1, 3}) {
        liar.Accept(node, EngineAt(cluster, 3).view(),
                    chain.PlaceAt(chain.last()), 0, 0);
      }
    }
    EXPECT_NE(cluster.Get(3, "name"), "y")
        << "entry " << at_x.index << " is another one at node 0, " << restarts;
  }
}

// Node 1 leads. It signs a log that never ends, and sends node 0 as much of that as it asks for.
TEST(ViewsTest, NobodyFetchesALogWithoutEnd) {
  Cluster cluster(4, UseOrdered);
  cluster.Run(kSecond);
  cluster.Put(0, "before", "v");
  cluster.Run(kSecond);
  Liar liar(cluster, 1);
  cluster.Silence(1);
  constexpr size_t kBytes = 100'000;
  size_t bytes = 0;
  Seq seq = cluster.replica(0).replicator().Watermark(NodeId(1));
  Index last = EngineAt(cluster, 0).chain().last();
  const Payload payload(PutPayload("key", std::string(kBytes, 'x')) +
                        std::string(64, 'x'));
  std::optional<Ask> asked;
  cluster.EditSent([&](InFlight& sent) {
    if (sent.from != 0 || sent.to != 1 ||
        sent.message.kind != MessageKind::kAsk) {
      return;
    }
    const auto ask = ReadNumbers<Ask>(sent.message.digest);
    if (ask.index == uint64_t{1} << 40) asked = ask;
  });
  liar.Seal(0, 1, {uint64_t{1} << 40, Digest()});
  for (int i = 0; i < 6'000 && bytes < 500'000'000; ++i) {
    cluster.Run(10 * kMillisecond);
    if (!asked.has_value() || asked->after != last) continue;
    for (int j = 0; j < 11; ++j) {
      ++last;
      bytes += kBytes;
      liar.Order(0, 1,
                 {.term = 0,
                  .life = 1,
                  .instance = cluster.Id(1, (++seq).value()),
                  .payload = payload},
                 last, asked->number);
    }
  }
  EXPECT_LT(bytes, 100'000'000u) << "are kept at node 0";
}

// Node 2 leads view 2, and has forgotten what the others still know of the log. Node 3 lies.
TEST(ViewsTest, WhoHasForgottenMoreLooksLikeNoLiar) {
  for (const bool lies : {false, true}) {
    Cluster cluster(4, [](Config& config) {
      UseOrdered(config);
      config.retained_memory_bytes_max = 0;
      config.snapshot_log_bytes = 1'000;
    });
    cluster.Run(kSecond);
    for (int i = 0; i < 40; ++i) {
      cluster.Put(i % 3, absl::StrCat("k", i), "v");
      cluster.Run(100 * kMillisecond);
    }
    cluster.Crash(2);
    cluster.Restart(2);
    cluster.Run(5 * kSecond);
    ASSERT_GT(EngineAt(cluster, 2).chain().base(), 1u);
    ASSERT_EQ(EngineAt(cluster, 0).chain().base(), 0u);
    ASSERT_EQ(EngineAt(cluster, 1).chain().base(), 0u);
    ASSERT_EQ(EngineAt(cluster, 2).view(), 1u);
    Liar liar(cluster, 3);
    cluster.Silence(3);
    const Place base =
        lies ? Place{1, Digest()} : EngineAt(cluster, 0).chain().PlaceAt(1);
    cluster.Inject(
        3, 2,
        Tell(Left{2}, cluster.Id(3, 2),
             Payload(WriteStatement(liar.notary, 2,
                                    {.disk = 1, .begun = {}, .base = base}))));
    for (const int node : {0, 2}) {
      liar.GiveUp(node, 1);
      cluster.Step(node, PeerDown{NodeId(1)});
    }
    cluster.Run(50 * kMillisecond);
    for (const int node : {0, 2}) cluster.Step(node, PeerUp{NodeId(1)});
    cluster.Put(0, "after", "v");
    cluster.Run(60 * kSecond);
    ASSERT_EQ(cluster.Get(0, "after"), "v");
    EXPECT_EQ(EngineAt(cluster, 0).view(), 2u) << lies;
  }
}

}  // namespace
}  // namespace distdb::ordered
