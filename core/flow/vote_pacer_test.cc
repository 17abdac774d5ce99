#include "core/flow/vote_pacer.h"

#include <map>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"
#include "core/protocol/message.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

using ::testing::ElementsAre;

class VotePacerTest : public ::testing::Test {
 protected:
  static constexpr NodeId kLeader{1};
  static constexpr NodeId kOrigin{2};
  static constexpr NodeId kIdle{3};
  static constexpr NodeId kEndpoint{4};

  VotePacerTest() {
    pacer_.SetVoters(NodeSet::FirstN(4));
    for (const NodeId node : {kLeader, kOrigin, kIdle, kEndpoint})
      pacer_.Hear(node, Tell(ordered::Accept{.index = 1}), now_);
  }

  void Vote(const ordered::Accept& vote) {
    pacer_.Send(NodeSet::FirstN(5).Without(NodeId(0)), Tell(vote), now_);
  }
  // The leader orders a write of kOrigin, and this node votes for it.
  void Write(ordered::Index index) {
    pacer_.Hear(
        kLeader,
        Tell(ordered::Order{.index = index}, {Epoch(1), kOrigin, Seq(1)}),
        now_);
    Vote({.index = index});
  }

  Time now_ = Time(0) + kSecond;
  std::map<NodeId, std::vector<ordered::Index>> votes_;
  VotePacer pacer_{[this](NodeSet to, const Message& message) {
    if (message.kind != MessageKind::kAccept) return;
    for (const NodeId node : to)
      votes_[node].push_back(
          ReadNumbers<ordered::Accept>(message.digest).index);
  }};
};

TEST_F(VotePacerTest, OriginsAndEndpointsGetEachVoteAndOthersTheLatest) {
  for (const ordered::Index index : {1, 2, 3}) Write(index);
  EXPECT_THAT(votes_[kOrigin], ElementsAre(1, 2, 3));
  EXPECT_THAT(votes_[kEndpoint], ElementsAre(1, 2, 3));
  EXPECT_THAT(votes_[kIdle], ElementsAre(1));
  ASSERT_EQ(pacer_.ReleasesAt(), now_ + VotePacer::kInterval);
  pacer_.Release(pacer_.ReleasesAt());
  EXPECT_THAT(votes_[kIdle], ElementsAre(1, 3));
  EXPECT_THAT(votes_[kOrigin], ElementsAre(1, 2, 3));
  EXPECT_EQ(pacer_.ReleasesAt(), kNever);
}

TEST_F(VotePacerTest, AReportForOneNodeReplacesNoHeldVote) {
  Vote({.index = 20, .decided = 19});
  Vote({.index = 21, .decided = 20});
  pacer_.Send(
      NodeSet::Of(kEndpoint),
      Tell(ordered::Accept{.index = 20,
                           .decided = 20,
                           .unrecorded = ordered::Accept::kUnrecordedMax}),
      now_);
  pacer_.Release(pacer_.ReleasesAt());
  EXPECT_THAT(votes_[kEndpoint], ElementsAre(20, 21, 20));
  EXPECT_THAT(votes_[kIdle], ElementsAre(20, 21));
}

TEST_F(VotePacerTest, AVoteAfterAPauseIsHeldForNobody) {
  Write(1);
  now_ = now_ + VotePacer::kInterval;
  Write(2);
  EXPECT_THAT(votes_[kIdle], ElementsAre(1, 2));
}

TEST_F(VotePacerTest, AVoterWhoseVotesStandStillGetsEachVote) {
  now_ = now_ + kSecond;
  pacer_.Hear(kIdle, Tell(ordered::Accept{.index = 1}), now_);
  for (const ordered::Index index : {2, 3, 4}) Write(index);
  EXPECT_THAT(votes_[kIdle], ElementsAre(2, 3, 4));
}

TEST_F(VotePacerTest, AReadWaitsForNoVote) {
  Write(1);
  Write(2);
  pacer_.Hear(kIdle, Tell(ordered::Look()), now_);
  Write(3);
  EXPECT_THAT(votes_[kIdle], ElementsAre(1, 2, 3));
}

TEST_F(VotePacerTest, NoOtherMessageOvertakesAVote) {
  Write(1);
  Write(2);
  pacer_.Send(NodeSet::Of(kIdle), Tell(ordered::GiveUp()), now_);
  EXPECT_THAT(votes_[kIdle], ElementsAre(1, 2));
  EXPECT_THAT(votes_[kLeader], ElementsAre(1));
}

TEST_F(VotePacerTest, ANewLockOrViewGoesToAllAtOnce) {
  Write(1);
  Vote({.index = 2, .locked = 1});
  Vote({.view = 2, .index = 3, .locked = 1});
  EXPECT_THAT(votes_[kIdle], ElementsAre(1, 2, 3));
}

}  // namespace
}  // namespace distdb
