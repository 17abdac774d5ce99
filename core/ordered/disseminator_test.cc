#include "core/ordered/disseminator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/ordered/messages.h"
#include "core/ordered/pace.h"
#include "core/ordered/reassembler.h"
#include "core/ordered/test_util.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::InFlight;
using ::testing::AllOf;
using ::testing::Gt;
using ::testing::Le;

class DisseminatorTest : public ::testing::Test {
 protected:
  static constexpr int kLeader = 1;
  static constexpr size_t kBytes = 100'000;

  DisseminatorTest() {
    cluster_.Run(kSecond);
    cluster_.DropWhere([this](const InFlight& sent) {
      if (!cluster_.alive(sent.to)) return true;
      sent_[sent.from] += sent.message.payload.size();
      received_[sent.to] += sent.message.payload.size();
      ++counts_[{sent.from, sent.message.kind}];
      return Drops(sent);
    });
  }
  virtual bool Drops(const InFlight& /*sent*/) { return false; }

  void BackUp(std::initializer_list<int> peers, bool is_backed_up = true,
              Duration time = 2 * kSecond) {
    for (const int peer : peers) {
      cluster_.Step(kLeader, Transit{.peer = NodeId(peer),
                                     .to_peer = is_backed_up,
                                     .is_backed_up = is_backed_up});
    }
    cluster_.Run(time);
  }
  // Returns how many times the leader has sent the value.
  size_t Write(int origin) {
    const std::string value(kBytes, ++letter_);
    sent_ = received_ = {};
    cluster_.Put(origin, "k", value);
    cluster_.Run(kSecond);
    for (int node = 0; node < cluster_.nodes(); ++node) {
      if (!cluster_.alive(node)) continue;
      EXPECT_TRUE(cluster_.Get(node, "k") == value) << node;
      EXPECT_TRUE(cluster_.faults(node).empty());
      EXPECT_EQ(EngineAt(cluster_, node).view(), 1u);
    }
    return sent_[kLeader] / kBytes;
  }
  int Count(int from, MessageKind kind) { return counts_[{from, kind}]; }
  Message SliceOf(Index index, uint32_t number, NodeSet to, size_t bytes) {
    return Tell(Slice{1, number, index, to.bits()}, cluster_.Id(0, 1),
                Payload(std::string(bytes, 'x')));
  }

  testing::Cluster cluster_{4, testing::UseOrdered};
  std::array<size_t, 4> sent_ = {};
  std::array<size_t, 4> received_ = {};
  std::map<std::pair<int, MessageKind>, int> counts_;
  char letter_ = 'a';
};

TEST_F(DisseminatorTest, TheOriginFindsItsWriteAmongItsProposals) {
  EXPECT_EQ(Write(0), 2u);
  EXPECT_LT(received_[0], 2'000u);
}

TEST_F(DisseminatorTest, AnOriginThatLacksTheProposalAsksForIt) {
  cluster_.EditSent([](InFlight& sent) {
    if (sent.message.kind == MessageKind::kHeader) ++sent.message.instance.seq;
  });
  EXPECT_EQ(Write(0), 3u);
  EXPECT_EQ(Count(0, MessageKind::kMissing), 1);
}

TEST_F(DisseminatorTest, EachByteLeavesTheLeaderOnceWhileItIsCongested) {
  BackUp({0});  // A Byzantine voter can do that to its own link.
  EXPECT_EQ(Write(kLeader), 3u);
  BackUp({2});
  for (const int origin : {0, kLeader}) {
    EXPECT_EQ(Write(origin), 1u);
    for (const int follower : {2, 3}) {
      EXPECT_LT(sent_[follower], kBytes);
      EXPECT_EQ(received_[follower] / kBytes, 1u);
    }
  }
  BackUp({2}, false);
  EXPECT_EQ(Write(kLeader), 3u);
}

// Direct sending would fill such links, and its delay would shrink the origins' windows.
TEST_F(DisseminatorTest, RelayingGoesOnWhileItFillsAPartOfTheLinks) {
  for (const int busy_ms : {50, 30, 20, 15}) {
    BackUp({0, 2});
    for (int period = 0; period < 100; ++period) {
      for (const bool is_busy : {true, false}) {
        BackUp({0, 2}, is_busy,
               (is_busy ? busy_ms : 100 - busy_ms) * kMillisecond);
      }
    }
    EXPECT_EQ(Write(kLeader), 1u) << busy_ms;
  }
}

TEST_F(DisseminatorTest, LinksThatAreMostlyIdleStartNoRelaying) {
  for (const int busy_ms : {5, 10, 15}) {
    for (int period = 0; period < 100; ++period) {
      BackUp({0, 2}, true, busy_ms * kMillisecond);
      BackUp({0, 2}, false, 3 * busy_ms * kMillisecond);
    }
    EXPECT_EQ(Write(kLeader), 3u) << busy_ms;
  }
}

TEST_F(DisseminatorTest, SlicesThatDoNotMatchTheHeaderAreReplaced) {
  BackUp({0, 2});
  cluster_.EditSent([](InFlight& sent) {
    if (sent.from == 2 && sent.message.kind == MessageKind::kSlice)
      sent.message.payload =
          Payload(std::string(sent.message.payload.size(), 'x'));
  });
  EXPECT_EQ(Write(kLeader), 3u);
}

TEST_F(DisseminatorTest, AVoterWaitsOnlyAPartOfTheLeadersAllowance) {
  BackUp({0, 2});
  cluster_.DropWhere([](const InFlight& sent) { return sent.from == 2; });
  const Duration timeout = cluster_.config(0).raft.election_timeout;
  for (const size_t bytes : {40'000, 100'000}) {
    cluster_.Put(kLeader, "k", std::string(bytes, 'v'));
    cluster_.Run((LeastAllowance(timeout) + TimeBehind(bytes, timeout)) * 6 /
                 10);
    EXPECT_EQ(cluster_.Get(0, "k").size(), bytes);
  }
}

TEST_F(DisseminatorTest, AnEntryThatIsCompleteEarlyHurriesNoOther) {
  BackUp({0, 2});
  cluster_.DropWhere([this](const InFlight& sent) {
    ++counts_[{sent.from, sent.message.kind}];
    return sent.from == 2;
  });
  cluster_.Put(kLeader, "long", std::string(kBytes, 'v'));
  cluster_.Run(kMillisecond);
  cluster_.Put(0, "own", "v");
  cluster_.Run(50 * kMillisecond);
  EXPECT_EQ(Count(0, MessageKind::kMissing), 0);
}

TEST_F(DisseminatorTest, AVoterThatIsDownRelaysNothing) {
  BackUp({0, 2});
  cluster_.Crash(3);
  EXPECT_EQ(Write(kLeader), 1u);
  EXPECT_EQ(Count(0, MessageKind::kMissing), 0);
}

TEST_F(DisseminatorTest, ANodeOfTheLastReleaseGetsWholeEntries) {
  for (const int node : {0, kLeader, 2})
    cluster_.Step(node, PeerUp{NodeId(3), /*takes_slices=*/false});
  BackUp({0, 2});
  cluster_.EditSent([](InFlight& sent) {
    EXPECT_TRUE(sent.to != 3 || sent.message.kind < MessageKind::kHeader);
  });
  EXPECT_EQ(Write(kLeader), 2u);
  EXPECT_EQ(Write(3), 2u);
  cluster_.Inject(kLeader, 0, SliceOf(99, 0, NodeSet::Of(NodeId(3)), 1));
  cluster_.Settle();
}

TEST_F(DisseminatorTest, OnlyTheLeadersSlicesAreForwarded) {
  for (const int from : {3, kLeader}) {
    cluster_.Inject(from, 0, SliceOf(99, 0, NodeSet(~uint64_t{0}), 1));
    cluster_.Settle();
    EXPECT_EQ(Count(0, MessageKind::kSlice), from == kLeader ? 2 : 0);
  }
}

TEST_F(DisseminatorTest, ALeaderGetsLittleMoreForwardedThanItCommits) {
  const size_t budget = Reassembler::HeldBytesMax(cluster_.config(0));
  const auto flood = [&] {
    sent_ = {};
    for (uint32_t number = 0; number < 2 * budget / 10'000; ++number) {
      cluster_.Step(
          0, Receive{NodeId(kLeader),
                     SliceOf(99, number, NodeSet::Of(NodeId(2)), 10'000)});
    }
    return sent_[0];
  };
  EXPECT_THAT(flood(), AllOf(Gt(budget / 2), Le(budget)));
  EXPECT_EQ(flood(), 0u);
  Write(kLeader);
  EXPECT_THAT(flood(), AllOf(Gt(kBytes / 2), Le(kBytes + 10'000)));
}

TEST_F(DisseminatorTest, NothingIsForwardedForASuspectedLeader) {
  cluster_.Silence(kLeader);
  cluster_.Put(0, "k", "v");
  cluster_.Step(0, PeerDown{NodeId(kLeader)});
  cluster_.Tick(0);
  cluster_.network().clear();
  cluster_.Step(
      0, Receive{NodeId(kLeader), SliceOf(99, 0, NodeSet::Of(NodeId(2)), 1)});
  for (const InFlight& sent : cluster_.network())
    EXPECT_NE(sent.message.kind, MessageKind::kSlice);
}

TEST_F(DisseminatorTest, EntriesThatAreSentAgainPauseTheRelaying) {
  BackUp({0, 2});
  cluster_.EditSent([](InFlight& sent) {
    if (sent.from == 2 && sent.message.kind == MessageKind::kSlice)
      sent.message.payload = Payload(std::string("x"));
  });
  sent_ = {};
  constexpr size_t kWrites = 200;
  for (size_t i = 0; i < kWrites; ++i) {
    cluster_.Put(kLeader, "k", std::string(kBytes, 'v'));
    cluster_.Run(100 * kMillisecond);
  }
  EXPECT_LT(Count(0, MessageKind::kMissing), 60);
  cluster_.EditSent(nullptr);
  cluster_.Run(5 * kSecond);
  EXPECT_EQ(Write(kLeader), 1u);
}

TEST_F(DisseminatorTest, AnEntryWhoseRequestIsLostIsFetchedBeforeTheTimeout) {
  BackUp({0, 2});
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.from == 2 || sent.message.kind == MessageKind::kMissing;
  });
  cluster_.Put(kLeader, "k", std::string(kBytes, 'v'));
  cluster_.Run(400 * kMillisecond);
  EXPECT_EQ(cluster_.Get(0, "k").size(), kBytes);
}

// Node 2 starves node 3 of a long write that commits without it, and then stops voting.
TEST_F(DisseminatorTest, WhatOthersHaveAppliedEarnsARelayerNoTime) {
  BackUp({0, 2});
  bool votes = true;
  cluster_.DropWhere([&](const InFlight& sent) {
    return sent.from == 2 && (!votes || sent.to == 3);
  });
  cluster_.Put(kLeader, "long", std::string(3 * kBytes, 'v'));
  cluster_.Run(kMillisecond);
  ASSERT_EQ(cluster_.Get(0, "long").size(), 3 * kBytes);
  votes = false;
  cluster_.Put(0, "short", "v");
  cluster_.Run(LeastAllowance(cluster_.config(0).raft.election_timeout));
  EXPECT_EQ(cluster_.Get(0, "short"), "v");
}

// The same, but only node 0 gets the vote. So the leader takes the long write for uncommitted, and
// lets node 3 wait for it.
TEST_F(DisseminatorTest, WhatOneVoterHasAppliedEarlyFramesNoLeader) {
  BackUp({0, 2});
  bool votes = true;
  cluster_.DropWhere([&](const InFlight& sent) {
    ++counts_[{sent.from, sent.message.kind}];
    return sent.from == 2 && (!votes || sent.to != 0);
  });
  for (const int origin : {kLeader, 0}) {
    for (int round = 0; round < 6; ++round) {
      const std::string value(3 * kBytes, ++letter_);
      votes = true;
      cluster_.Put(origin, "long", value);
      cluster_.Run(kMillisecond);
      ASSERT_TRUE(cluster_.Get(0, "long") == value);
      votes = false;
      cluster_.Put(0, "short", absl::StrCat(round));
      cluster_.Run(kSecond);
      ASSERT_EQ(cluster_.Get(0, "short"), absl::StrCat(round));
      ASSERT_EQ(Count(0, MessageKind::kGiveUp), 0) << origin << ", " << round;
    }
  }
}

TEST_F(DisseminatorTest, AFloodOfSlicesUsesOnlyItsSendersBudget) {
  const size_t budget = Reassembler::HeldBytesMax(cluster_.config(0));
  for (Index index = 100; index < 100 + 2 * budget / kBytes; ++index)
    cluster_.Step(0, Receive{NodeId(3), SliceOf(index, 0, {}, kBytes)});
  const size_t held =
      EngineAt(cluster_, 0).reassembler().HeldBytesOf(NodeId(3));
  EXPECT_LE(held, budget);
  EXPECT_GT(held, budget / 2);
  BackUp({0, 2});
  EXPECT_EQ(Write(3), 1u);
}

TEST_F(DisseminatorTest, AMemberGetsAnEntryAgainOnlyOnce) {
  cluster_.Crash(2);  // So the leader retains the entry.
  Write(0);
  const Index last = EngineAt(cluster_, kLeader).log().last();
  sent_ = {};
  for (int i = 0; i < 5; ++i)
    cluster_.Inject(3, kLeader, Tell(Missing{1, last}, cluster_.Id(3, 1)));
  cluster_.Settle();
  EXPECT_EQ(sent_[kLeader] / kBytes, 1u);
}

// Four voters, whose leader is congested, and an observer.
class RelayedObserverTest : public ::testing::Test {
 protected:
  static constexpr int kObserver = 4;

  RelayedObserverTest() {
    group_.Observe(0, kObserver);
    cluster_.Run();
    group_.Start(kObserver);
    cluster_.Run();
    leader_ = static_cast<int>(EngineAt(cluster_, 0).view() % 4);
    for (const int step : {1, 2}) {
      cluster_.Step(leader_, Transit{.peer = NodeId((leader_ + step) % 4),
                                     .to_peer = true,
                                     .is_backed_up = true});
    }
  }

  testing::ChangingCluster group_{Mode::kOrdered, 4};
  testing::Cluster& cluster_ = group_.cluster();
  int leader_ = 0;
};

TEST_F(RelayedObserverTest, ItWaitsForLostSlicesInProportionToTheBacklog) {
  const Duration timeout = cluster_.config(0).raft.election_timeout;
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.to == kObserver && sent.message.kind == MessageKind::kSlice;
  });
  for (const size_t bytes : {300, 3'000, 30'000}) {
    cluster_.Run(2 * kSecond);
    cluster_.Put(leader_, "k", std::string(bytes, 'v'));
    cluster_.Run(2 * (LeastAllowance(timeout) + TimeBehind(bytes, timeout)));
    EXPECT_EQ(cluster_.Get(kObserver, "k").size(), bytes);
  }
}

// After one fetch, an observer fetches whatever the votes name without waiting for the leader.
TEST_F(RelayedObserverTest, ItFetchesNothingWhoseSlicesAreInTransit) {
  cluster_.DropWhere([&](const InFlight& sent) {
    return sent.from == leader_ && sent.to == kObserver;
  });
  cluster_.Put(leader_, "withheld", "v");
  cluster_.Run(2 * kSecond);
  ASSERT_EQ(cluster_.Get(kObserver, "withheld"), "v");

  std::vector<InFlight> slices;
  cluster_.DropWhere([&](const InFlight& sent) {
    if (sent.to != kObserver) return false;
    EXPECT_NE(sent.message.kind, MessageKind::kOrder);
    if (sent.message.kind == MessageKind::kSlice) slices.push_back(sent);
    return sent.message.kind == MessageKind::kSlice;
  });
  for (const int delay_ms : {1, 50, 200}) {
    const std::string value(50'000 + delay_ms, 'v');
    cluster_.Put(leader_, "k", value);
    cluster_.Run(delay_ms * kMillisecond);
    for (const InFlight& sent : std::exchange(slices, {}))
      cluster_.Step(kObserver, Receive{NodeId(sent.from), sent.message});
    cluster_.Settle();
    EXPECT_TRUE(cluster_.Get(kObserver, "k") == value) << delay_ms;
  }
}

// Node 2 withholds its votes, suspects the leader, and plays this trick on each slice.
enum class Trick { kDrops, kCorrupts, kDelays };

class FaultyRelayerTest
    : public DisseminatorTest,
      public ::testing::WithParamInterface<std::pair<Trick, Duration>> {
 protected:
  static constexpr int kRelayer = 2;

  bool Drops(const InFlight& sent) override {
    if (sent.from != kRelayer) return false;
    const auto [trick, delay] = GetParam();
    if (sent.message.kind == MessageKind::kSlice && trick != Trick::kDrops) {
      InFlight& late = late_.emplace(cluster_.now() + delay, sent)->second;
      if (trick == Trick::kCorrupts)
        late.message.payload =
            Payload(std::string(sent.message.payload.size(), 'x'));
    }
    return true;
  }
  void Run(Duration time) {
    for (const Time end = cluster_.now() + time; cluster_.now() < end;
         cluster_.Run(kMillisecond)) {
      while (!late_.empty() && late_.begin()->first <= cluster_.now()) {
        const InFlight sent = late_.extract(late_.begin()).mapped();
        cluster_.Step(sent.to, Receive{NodeId(kRelayer), sent.message});
      }
    }
  }

  std::multimap<Time, InFlight> late_;
};

TEST_P(FaultyRelayerTest, NeitherStopsWritesNorFramesTheLeader) {
  BackUp({0, 3});
  for (const int node : {0, kLeader, 3})
    cluster_.Inject(kRelayer, node, Tell(GiveUp{1}, cluster_.Id(kRelayer, 1)));
  // Each long write has a short one behind it, whose allowance is small.
  for (const size_t bytes : {2'000, 40'000, 400'000}) {
    for (int round = 0; round < 30; ++round) {
      const std::string value(bytes, static_cast<char>('a' + round));
      cluster_.Put(kLeader, "long", value);
      Run(round % 3 * kMillisecond);
      cluster_.Put(0, "short", absl::StrCat(round));
      cluster_.Put(3, "medium", value.substr(0, 1'500));
      Run(250 * kMillisecond);
      for (const int node : {0, kLeader, 3}) {
        ASSERT_TRUE(cluster_.Get(node, "long") == value) << bytes;
        ASSERT_EQ(cluster_.Get(node, "short"), absl::StrCat(round));
        ASSERT_EQ(Count(node, MessageKind::kGiveUp), 0) << bytes;
        ASSERT_TRUE(cluster_.faults(node).empty());
      }
    }
  }
  EXPECT_GT(Count(kRelayer, MessageKind::kSlice), 90) << "little was relayed";
}

// The delays lie on both sides of the limits for those sizes.
INSTANTIATE_TEST_SUITE_P(
    , FaultyRelayerTest,
    ::testing::Values(std::pair(Trick::kDrops, 0),
                      std::pair(Trick::kCorrupts, 0),
                      std::pair(Trick::kCorrupts, 9 * kMillisecond),
                      std::pair(Trick::kDelays, 9 * kMillisecond),
                      std::pair(Trick::kDelays, 45 * kMillisecond),
                      std::pair(Trick::kDelays, 170 * kMillisecond)));

}  // namespace
}  // namespace distdb::ordered
