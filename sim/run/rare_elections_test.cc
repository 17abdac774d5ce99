// The rare events of Raft's elections stay within the protocol, even if they happen whenever they
// may. Only the simulator's build of core has them.

#include <cstdint>

#include "core/base/rare_event.h"
#include "core/config.h"
#include "core/event.h"
#include "core/replicator.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

class RareElectionsTest : public ::testing::Test, public RareEvents {
 protected:
  RareElectionsTest() {
    cluster_.Run();
    leader_ =
        static_cast<int>(LeadershipAt(0).leader.value_or(NodeId(0)).value());
    follower_ = (leader_ + 1) % 3;
  }

  bool Happens(RareEvent event, const InstanceId& about) override {
    return event == event_ && nodes_.Contains(about.origin);
  }
  void Enable(RareEvent event, int node) {
    event_ = event;
    nodes_.Insert(NodeId(node));
  }
  Leadership LeadershipAt(int node) {
    return cluster_.replica(node).replicator().Leads().value_or(Leadership());
  }

  RareEvent event_{};
  NodeSet nodes_;
  distdb::testing::Cluster cluster_{3, [this](Config& config) {
                                      config.mode = Mode::kRaft;
                                      config.rare_events = this;
                                    }};
  int leader_ = 0;
  int follower_ = 0;
};

// Each further term would interrupt the candidates that can win.
TEST_F(RareElectionsTest, ANodeThatCannotWinSkipsThePreVoteOnlyOnce) {
  const uint64_t term = LeadershipAt(follower_).term;
  Enable(RareEvent::kStandAtOnce, follower_);
  cluster_.DropWhere([this](const distdb::testing::InFlight& sent) {
    return sent.from == follower_ || sent.to == follower_;
  });
  cluster_.Run(60 * kSecond);
  EXPECT_EQ(LeadershipAt(follower_).term, term + 1);
}

// It would become a candidate without stepping down.
TEST_F(RareElectionsTest, ALeaderDoesNotStandAgainstItsSuccessor) {
  Enable(RareEvent::kStandAgainst, leader_);
  NodeSet candidates;
  cluster_.EditSent([&](const distdb::testing::InFlight& sent) {
    if (sent.message.kind == MessageKind::kVote)
      candidates.Insert(NodeId(sent.from));
  });
  cluster_.Step(leader_, LetLead{NodeId(follower_)});
  cluster_.Run();
  EXPECT_EQ(candidates, NodeSet::Of(NodeId(follower_)));
}

}  // namespace
}  // namespace distdb::sim
