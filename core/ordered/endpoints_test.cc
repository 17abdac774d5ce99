// An endpoint depends on no leader, and checks every entry for itself.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/ordered/endpoint_test_util.h"
#include "core/ordered/test_util.h"
#include "core/protocol/next_members.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {
namespace {

using ::distdb::testing::ChangingCluster;
using ::distdb::testing::Cluster;
using ::distdb::testing::InFlight;

class StarvedEndpointTest : public ::testing::Test {
 protected:
  static constexpr int kSeconds = 60;

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(StartWithEndpoint(group_));
    group_.SetGrant(0, "load",
                    Grant{NodeSet::Of(NodeId(0)), {"load"}, 1 << 20});
    cluster_.Run(5 * kSecond);
    ASSERT_EQ(group_.Leader(), kFirstLeader);
    view_ = EngineOf(group_, 0).view();
    cluster_.DropWhere([](const InFlight& sent) {
      return sent.from == kFirstLeader && sent.to == kEndpoint;
    });
  }

  // Sends a write and a read each second, and counts those that succeed within the real node's
  // timeout. `meanwhile` runs every 50 ms.
  int CountAnswers(const std::function<void()>& meanwhile) {
    const auto before =
        static_cast<ptrdiff_t>(cluster_.replies(kEndpoint).size());
    uint64_t id = 1'000'000;
    for (int step = 0; step < 20 * kSeconds; ++step) {
      if (step % 20 == 0) {
        const Write write{{{.kind = MutationKind::kPut, .key = "k"}}};
        for (const Command& command :
             {Command(write), Command(distdb::Get{.key = "k"})}) {
          Request request{ClientId(1), RequestId(++id), command};
          request.timeout = 1800 * kMillisecond;
          cluster_.Step(kEndpoint, request);
        }
      }
      meanwhile();
      cluster_.Run(50 * kMillisecond);
    }
    EXPECT_EQ(EngineOf(group_, 0).view(), view_) << "the leader was to stay";
    const std::vector<Reply>& replies = cluster_.replies(kEndpoint);
    return static_cast<int>(
        std::count_if(replies.begin() + before, replies.end(),
                      [](const Reply& reply) { return reply.status.ok(); }));
  }

  // The leader orders an entry every `interval`, for ten seconds. Returns for how long `node` has
  // lagged at most. `meanwhile` runs every 50 ms.
  Duration LagUnderLoad(int node, Duration interval,
                        const std::function<void()>& meanwhile) {
    constexpr Duration kStep = 10 * kMillisecond;
    const Write write{{{.kind = MutationKind::kPut, .key = "load"}}};
    const Index first = EngineOf(group_, 0).applied();
    std::deque<Index> lacked;  // What node 0 had applied, at each step.
    size_t lag = 0;
    for (Duration at = 0; at < 10 * kSecond; at += kStep) {
      if (at % interval == 0)
        cluster_.Step(0, Request{ClientId(1), RequestId(++request_), write});
      if (at % (50 * kMillisecond) == 0) meanwhile();
      cluster_.Run(kStep);
      lacked.push_back(EngineOf(group_, 0).applied());
      std::erase_if(lacked, [&](Index index) {
        return index <= EngineOf(group_, node).applied();
      });
      lag = std::max(lag, lacked.size());
    }
    EXPECT_GE(EngineOf(group_, 0).applied(), first + 9 * kSecond / interval);
    return static_cast<Duration>(lag) * kStep;
  }

  // The leader sends `node` an entry that nobody else gets.
  void OrderNoOp(int node) {
    const sequence::Log& log = EngineOf(group_, node).log();
    const Session& own = log.SessionOf(NodeId(kFirstLeader));
    const Index next = log.last() + 1;
    const Entry no_op =
        SignedEntry(cluster_, kFirstLeader, own.life, own.seq.value() + 1,
                    EmptyBatch(Timestamp(0)));
    cluster_.Step(
        node, Receive{NodeId(kFirstLeader), OrderMessage(view_, no_op, next)});
    EXPECT_EQ(log.last(), next) << "the entry was to fit";
  }

  static constexpr Duration kLoads[] = {10 * kMillisecond, 400 * kMillisecond};
  uint64_t request_ = 1'000'000;
  ChangingCluster group_{Mode::kOrdered, 4};
  Cluster& cluster_ = group_.cluster();
  View view_ = 0;
};

TEST_F(StarvedEndpointTest, ASilentLeaderCostsNoAnswer) {
  EXPECT_EQ(CountAnswers([] {}), 2 * kSeconds);
}

// The leader keeps two voters from confirming its commits: one gets no seal and cannot vote,
// and one lacks the leader's vote.
TEST_F(StarvedEndpointTest, AVoterWithoutSealsCostsNoAnswer) {
  cluster_.DropWhere([](const InFlight& sent) {
    const MessageKind kind = sent.message.kind;
    return sent.from == kFirstLeader &&
           (sent.to == 3 ? kind == MessageKind::kSeal
                         : sent.to != 2 && kind == MessageKind::kAccept);
  });
  EXPECT_EQ(CountAnswers([] {}), 2 * kSeconds);
  EXPECT_EQ(EngineOf(group_, 0).applied(), EngineOf(group_, 2).applied());
}

// As if the leader sealed other indexes for each voter.
TEST_F(StarvedEndpointTest, VotesThatAllDifferCostLittleTime) {
  cluster_.DropWhere([this](const InFlight& sent) {
    if (sent.to != kEndpoint) return false;
    if (sent.from == kFirstLeader) return true;
    if (sent.message.kind != MessageKind::kAccept) return false;
    const auto vote = ReadNumbers<Accept>(sent.message.digest);
    return vote.unrecorded != Accept::kUnrecordedMax &&
           vote.index % 4 != static_cast<Index>(sent.from);
  });
  EXPECT_LT(LagUnderLoad(kEndpoint, kLoads[0], [] {}), kSecond);
  // It hears only every fourth vote of each voter.
  EXPECT_LT(LagUnderLoad(kEndpoint, kLoads[1], [] {}), 2 * kSecond);
}

// A correct voter has voted for a fork, and replaced it since. The leader repeats that vote.
TEST_F(StarvedEndpointTest, VotesForALogThatNobodyHoldsCostLittleTime) {
  const Index commit = EngineOf(group_, kEndpoint).decided();
  const Message vote = Tell(
      Accept{.view = view_, .index = commit + 5'000, .decided = commit + 1},
      cluster_.Id(0, view_), Payload(WriteDigest(Digest{{1}})));
  for (const int voter : {kFirstLeader, 2})
    cluster_.Step(kEndpoint, Receive{NodeId(voter), vote});
  for (const Duration interval : kLoads)
    EXPECT_LT(LagUnderLoad(kEndpoint, interval, [] {}), kSecond);
}

TEST_F(StarvedEndpointTest, AVoterDoesNotWaitForEntriesThatTrickleIn) {
  std::deque<Message> withheld;
  cluster_.DropWhere([&](const InFlight& sent) {
    if (sent.from != kFirstLeader || sent.to != 3) return false;
    if (sent.message.kind == MessageKind::kOrder)
      withheld.push_back(sent.message);
    return true;
  });
  const auto trickle = [&] {
    if (withheld.empty()) return;
    cluster_.Inject(kFirstLeader, 3, withheld.front());
    withheld.pop_front();
  };
  EXPECT_LT(LagUnderLoad(3, kLoads[0], trickle), kSecond);
}

TEST_F(StarvedEndpointTest, AVoterDoesNotWaitForAForkThatTricklesIn) {
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.from == kFirstLeader && sent.to == 3;
  });
  // Under the lighter load it would see a seal that exposes the fork, and take no more of it.
  EXPECT_LT(LagUnderLoad(3, kLoads[0], [&] { OrderNoOp(3); }), kSecond);
}

TEST_F(StarvedEndpointTest, AVoterDoesNotWaitForALeaderThatSeemsFarAway) {
  cluster_.DropWhere([](const InFlight& sent) {
    return sent.from == kFirstLeader && sent.to == 3;
  });
  const auto answer_late = [&] {
    cluster_.Step(3, RoundTrip{NodeId(kFirstLeader), 1'700 * kMillisecond});
  };
  EXPECT_LT(LagUnderLoad(3, kLoads[1], answer_late), kSecond);
}

TEST_F(StarvedEndpointTest, EntriesThatNeverCommitCostNoAnswer) {
  EXPECT_EQ(CountAnswers([&] { OrderNoOp(kEndpoint); }), 2 * kSeconds);
}

TEST_F(StarvedEndpointTest, LatePongsCostNoAnswer) {
  cluster_.Step(kEndpoint, RoundTrip{NodeId(kFirstLeader), 2 * kSecond});
  EXPECT_EQ(CountAnswers([] {}), 2 * kSeconds);
}

TEST_F(StarvedEndpointTest, AFalseClaimThatEntriesAreInTransitCostsNoAnswer) {
  cluster_.Step(kEndpoint,
                Transit{.peer = NodeId(kFirstLeader), .from_peer = true});
  EXPECT_EQ(CountAnswers([] {}), 2 * kSeconds);
  EXPECT_EQ(CountAnswers([this] { OrderNoOp(kEndpoint); }), 2 * kSeconds);
}

TEST_F(StarvedEndpointTest, OnlyTheFirstWriteWaitsForATimer) {
  const Write write{{{.kind = MutationKind::kPut, .key = "k"}}};
  ASSERT_TRUE(cluster_.Call(kEndpoint, write, kSecond).status.ok());
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(cluster_.Call(kEndpoint, write, kMillisecond).status.ok()) << i;
  }
}

// As if some bug let one voter speak for all of them, each reports the entry as committed, and
// sends it as the leader or as the source of a fetch. Returns whether the endpoint applies it.
bool AppliesOnTheWordOfAllVoters(
    bool is_fetched, const std::function<Entry(ChangingCluster&)>& forge) {
  ChangingCluster group(Mode::kOrdered, 4);
  Cluster& cluster = group.cluster();
  StartWithEndpoint(group);
  const Entry entry = forge(group);
  const View view = EngineOf(group, 0).view();
  const Place head = PlaceAfter(LastPlaceAt(cluster, kEndpoint), entry);
  std::vector<InFlight> asks;
  cluster.DropWhere([&](const InFlight& sent) {
    if (sent.from == kEndpoint && sent.message.kind == MessageKind::kAsk)
      asks.push_back(sent);
    return sent.from == kEndpoint || sent.to == kEndpoint;
  });
  if (!is_fetched)
    cluster.Inject(kFirstLeader, kEndpoint,
                   OrderMessage(view, entry, head.index));
  for (int voter = 0; voter < 4; ++voter) {
    cluster.Inject(
        voter, kEndpoint,
        Tell(Accept{view, head.index, head.index}, cluster.Id(voter, view),
             Payload(WriteDigest(head.digest))));
  }
  for (int step = 0; step < 100; ++step) {
    cluster.Run(20 * kMillisecond);
    for (const InFlight& ask : std::exchange(asks, {})) {
      if (!is_fetched) continue;
      cluster.Inject(ask.to, kEndpoint,
                     OrderMessage(view, entry, head.index,
                                  ReadNumbers<Ask>(ask.message.digest).number));
    }
  }
  return EngineOf(group, kEndpoint).applied() >= head.index;
}

TEST(EndpointChecksTest, NoWordOfTheVotersInventsAWrite) {
  const auto by = [](int origin, int signer, uint64_t ahead, std::string body) {
    return [=](ChangingCluster& group) {
      const Session last =
          EngineOf(group, kEndpoint).log().SessionOf(NodeId(origin));
      Entry entry = SignedEntry(group.cluster(), origin, last.life,
                                last.seq.value() + ahead, body);
      if (signer != origin) entry.payload = Unsigned(body);
      return entry;
    };
  };
  const auto removal = [](ChangingCluster& group) {
    return Entry{.instance = group.cluster().Id(0, 0),
                 .payload = Unsigned(
                     WriteMembers(ListWithout(group.ListOf(0), NodeId(0))))};
  };
  const std::string put = testing::PutPayload("owner", "forged");
  for (const bool is_fetched : {false, true}) {
    SCOPED_TRACE(is_fetched);
    const auto applies =
        std::bind_front(AppliesOnTheWordOfAllVoters, is_fetched);
    EXPECT_TRUE(applies(by(kEndpoint, kEndpoint, 1, put))) << "a valid write";
    EXPECT_FALSE(applies(by(kEndpoint, 0, 1, put))) << "without its signature";
    EXPECT_FALSE(applies(by(kEndpoint, kEndpoint, 0, put))) << "a repeated one";
    EXPECT_FALSE(applies(by(0, 0, 1, put))) << "without a grant";
    EXPECT_FALSE(applies(removal)) << "without the operator's signature";
  }
}

}  // namespace
}  // namespace distdb::ordered
