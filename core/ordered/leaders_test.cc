// Leaders that break no rule of the log, and yet do harm: they are slow, or write a false time.

#include <cstdint>
#include <deque>
#include <utility>

#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"
#include "core/ordered/test_util.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;
using ::distdb::testing::UseOrdered;

constexpr int kLeader = 1;  // Of the first view.

class LeadersTest : public ::testing::Test {
 protected:
  LeadersTest() : cluster_(4, UseOrdered) { cluster_.Run(kSecond); }

  // What `is_late` names arrives so much later.
  template <typename Which>
  void Delay(Duration by, Which is_late) {
    cluster_.DropWhere([this, by, is_late](const InFlight& sent) {
      if (is_late(sent)) late_.emplace_back(cluster_.now() + by, sent);
      return is_late(sent);
    });
  }

  // One client writes at node 0 for so long. Returns how many writes were answered.
  size_t Write(Duration time) {
    const size_t before = cluster_.replies(0).size();
    for (const Time end = cluster_.now() + time; cluster_.now() < end;) {
      if (asked_ == cluster_.replies(0).size()) {
        cluster_.Put(0, "key", "value");
        ++asked_;
      }
      cluster_.Run(5 * kMillisecond);
      for (; !late_.empty() && late_.front().first <= cluster_.now();
           late_.pop_front()) {
        cluster_.network().push_back(late_.front().second);
      }
    }
    return cluster_.replies(0).size() - before;
  }

  // All nodes measure long round trips.
  void MoveAllApart() {
    for (int node = 0; node < 4; ++node) {
      for (uint32_t peer = 0; peer < 4; ++peer) {
        if (static_cast<int>(peer) == node) continue;
        cluster_.Step(node, RoundTrip{NodeId(peer), 100 * kMillisecond});
      }
    }
  }

  // The operator gives the first leader its place back. Then it falls silent.
  void ChooseAndSilenceLeader() {
    cluster_.DropWhere([](const InFlight&) { return false; });
    for (int node = 0; node < 4; ++node) {
      cluster_.Step(node, LetLead{NodeId(kLeader)});
    }
    cluster_.Run(kSecond);
    ASSERT_EQ(cluster_.replica(0).replicator().Leads()->leader,
              NodeId(kLeader));
    cluster_.DropWhere(
        [](const InFlight& sent) { return sent.from == kLeader; });
  }

  // The leader believes that all clocks have jumped.
  void ShiftLeadersClocks(Duration to) {
    cluster_.ShiftClock(kLeader, to);
    cluster_.Tick(kLeader);
    for (const uint32_t peer : {0, 2, 3}) {
      cluster_.Step(kLeader, PeerClock{NodeId(peer),
                                       WallTime(cluster_.now().value() + to)});
    }
  }

  void SetForASecond() {
    const Operation set{.kind = OperationKind::kSet,
                        .key = "lock",
                        .value = "mine",
                        .expiry = {Expiry::Kind::kIn, 1'000}};
    cluster_.Step(0,
                  Request{ClientId(2), RequestId(1), Transaction{{}, {set}}});
    ++asked_;
    cluster_.Run(10 * kMillisecond);
  }

  View ViewOfAll() { return EngineAt(cluster_, 0).view(); }

  Cluster cluster_;
  std::deque<std::pair<Time, InFlight>> late_;
  size_t asked_ = 0;
};

TEST_F(LeadersTest, ASlowOneIsGivenUpThoughASingleNodeHasClients) {
  Delay(100 * kMillisecond,
        [](const InFlight& sent) { return sent.from == kLeader; });
  EXPECT_LT(Write(600 * kMillisecond), 7u);
  EXPECT_EQ(ViewOfAll(), 1u);
  Write(2 * kSecond);
  EXPECT_EQ(ViewOfAll(), 2u);
  EXPECT_GT(Write(kSecond), 100u);
}

TEST_F(LeadersTest, SoIsOneThatHoldsBackItsSignaturesAlone) {
  Delay(100 * kMillisecond, [](const InFlight& sent) {
    return sent.from == kLeader && sent.message.kind == MessageKind::kSeal;
  });
  Write(3 * kSecond);
  EXPECT_EQ(ViewOfAll(), 2u);
}

TEST_F(LeadersTest, SoIsOneThatHidesSlowWritesAmongQuickOnes) {
  Delay(200 * kMillisecond, [this](const InFlight& sent) {
    return sent.from == kLeader && asked_ % 3 == 0;
  });
  Write(5 * kSecond);
  EXPECT_EQ(ViewOfAll(), 2u);
}

TEST_F(LeadersTest, NoneIsGivenUpWhereAllNodesAreFarApart) {
  MoveAllApart();
  Delay(50 * kMillisecond, [](const InFlight&) { return true; });
  EXPECT_GT(Write(20 * kSecond), 100u);
  EXPECT_EQ(ViewOfAll(), 1u);
}

TEST_F(LeadersTest, WhereEachIsSlowTheClusterSettlesOnOne) {
  // No round trip tells of it.
  Delay(30 * kMillisecond, [](const InFlight&) { return true; });
  Write(20 * kSecond);
  const View settled = ViewOfAll();
  EXPECT_LE(settled, 5u);
  EXPECT_GT(Write(200 * kSecond), 1'000u);
  EXPECT_EQ(ViewOfAll(), settled);
}

TEST_F(LeadersTest, OneNodeCannotMakeAQuickOneLookSlow) {
  // Node 0 finds it slow, and hands its writes to all.
  Delay(100 * kMillisecond, [](const InFlight& sent) { return sent.to == 0; });
  Write(10 * kSecond);
  EXPECT_EQ(ViewOfAll(), 1u);
}

TEST_F(LeadersTest, ANodeThatIsContentGoesWithTwoThatAreNot) {
  // Node 3 lies: it votes for node 0 alone, and says nothing else.
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.from == 3 &&
           (sent.to != 0 || sent.message.kind != MessageKind::kAccept);
  });
  // Node 2 leaves the view alone. Node 0 had given up for a moment.
  for (const int from : {0, 3}) {
    cluster_.Inject(from, 2, Tell(GiveUp{1}, cluster_.Id(from, 1)));
  }
  cluster_.Step(2, PeerDown{NodeId(kLeader)});
  cluster_.Run(kMillisecond);
  cluster_.Step(2, PeerUp{NodeId(kLeader)});
  ASSERT_EQ(EngineAt(cluster_, 2).view(), 2u);
  cluster_.Put(0, "name", "alice");
  cluster_.Run(100 * kMillisecond);
  ASSERT_EQ(cluster_.Get(0, "name"), "alice");
  ASSERT_EQ(cluster_.Get(kLeader, "name"), "(nil)");
  cluster_.Run(2 * kSecond);
  EXPECT_EQ(cluster_.Get(kLeader, "name"), "alice");
  EXPECT_EQ(cluster_.Get(2, "name"), "alice");
}

TEST_F(LeadersTest, NoneMakesTheTimeRunStepByStep) {
  for (Duration ahead = 0; ahead < 400 * kSecond; ahead += 4 * kSecond) {
    ShiftLeadersClocks(ahead);
    Write(20 * kMillisecond);
  }
  EXPECT_GT(Write(2 * kSecond), 100u);
  const int64_t now_ms = cluster_.now().value() / kMillisecond;
  EXPECT_LE(cluster_.replica(0).store().time(), now_ms + 5'100);
}

TEST_F(LeadersTest, OneThatLetsNoKeyExpireIsGivenUp) {
  SetForASecond();
  // It says all but what would let the time go on.
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.from == kLeader && sent.message.kind != MessageKind::kAccept;
  });
  // The voters time their ticks like writes.
  cluster_.Run(1'200 * kMillisecond);
  EXPECT_EQ(cluster_.Get(0, "lock"), "mine");
  cluster_.Run(2 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "lock"), "(nil)");
  EXPECT_EQ(ViewOfAll(), 2u);
}

TEST_F(LeadersTest, OneStaysThoughAllClocksStepBeyondTheEndOfAKey) {
  cluster_.Run(20 * kSecond);
  SetForASecond();
  for (int node = 0; node < 4; ++node) {
    cluster_.ShiftClock(node, 3'600 * kSecond);
  }
  EXPECT_GT(Write(kSecond), 100u);
  EXPECT_EQ(cluster_.Get(0, "lock"), "(nil)");
  EXPECT_EQ(ViewOfAll(), 1u);
}

TEST_F(LeadersTest, OneThatLetsKeysExpireStays) {
  SetForASecond();
  cluster_.Run(60 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "lock"), "(nil)");
  EXPECT_EQ(ViewOfAll(), 1u);
}

TEST_F(LeadersTest, TheOperatorChoosesOneByTellingMoreThanFNodes) {
  for (const uint32_t wanted : {0, 3, 2, 2, 1}) {
    for (const int told : {0, 3}) cluster_.Step(told, LetLead{NodeId(wanted)});
    EXPECT_GT(Write(100 * kMillisecond), 10u);
    for (int node = 0; node < 4; ++node) {
      EXPECT_EQ(cluster_.replica(node).replicator().Leads()->leader,
                NodeId(wanted));
    }
  }
  const View view = ViewOfAll();
  Write(5 * kSecond);
  EXPECT_EQ(ViewOfAll(), view);
}

TEST_F(LeadersTest, ALiarStallsWritesNoLongerForBeingChosenAgainAndAgain) {
  for (const int node : {0, 2, 3}) {  // It also makes its round trips long.
    cluster_.Step(node, RoundTrip{NodeId(kLeader), 200 * kMillisecond});
  }
  for (int time = 0; time < 6; ++time) {
    ChooseAndSilenceLeader();
    EXPECT_GT(Write(800 * kMillisecond), 10u) << time;
  }
}

TEST_F(LeadersTest, ChoosingOneKeepsThePatienceThatSlowLinksCallFor) {
  MoveAllApart();
  ChooseAndSilenceLeader();
  ASSERT_GT(Write(800 * kMillisecond), 10u);
  ChooseAndSilenceLeader();
  EXPECT_EQ(Write(800 * kMillisecond), 0u);
  EXPECT_GT(Write(600 * kMillisecond), 10u);
}

TEST_F(LeadersTest, ASingleNodeChoosesNone) {
  cluster_.Step(0, LetLead{NodeId(3)});
  EXPECT_GT(Write(5 * kSecond), 500u);
  // By now it has taken its word back.
  cluster_.Step(2, LetLead{NodeId(3)});
  Write(kSecond);
  EXPECT_EQ(ViewOfAll(), 1u);
}

TEST_F(LeadersTest, WhereTheChosenOneIsDownTheNextOneLeads) {
  cluster_.Crash(3);
  for (int node = 0; node < 3; ++node) cluster_.Step(node, LetLead{NodeId(3)});
  EXPECT_GT(Write(100 * kMillisecond), 10u);
  EXPECT_EQ(ViewOfAll(), 4u);
}

}  // namespace
}  // namespace distdb::ordered
