#include "core/protocol/members.h"

#include <gtest/gtest.h>

#include "core/protocol/next_members.h"

namespace distdb {
namespace {

// Voters 0 and 1, learner 2 and observer 3.
Members MembersOfAllRoles() {
  Members members{.voters = NodeSet::FirstN(2), .gone = {"retired"}};
  members.machines = {{NodeId(0), {"a"}}, {NodeId(1), {"b"}}};
  members = ListWith(members, NodeId(2), {"c"}, Arrival::kListens);
  return ListWith(members, NodeId(3), {"d"}, Arrival::kObserves);
}

TEST(MayFollowTest, AChangeOfOneNodeRemovesNoOther) {
  const Members last = MembersOfAllRoles();
  ASSERT_TRUE(MayFollow(last, ListAgain(last, NodeId(0))));
  for (const NodeId other : last.All().Without(NodeId(0))) {
    Members next = ListWithout(last, other);
    EXPECT_TRUE(MayFollow(last, next));
    next.changed = NodeId(0);
    next.gone = last.gone;
    EXPECT_FALSE(MayFollow(last, next)) << other.value();
  }
}

TEST(MayFollowTest, OnlyALearnerIsPromoted) {
  const Members last = MembersOfAllRoles();
  EXPECT_TRUE(OnlyLetsCount(last, ListWithVoter(last, NodeId(2))));
  EXPECT_FALSE(OnlyLetsCount(last, ListAgain(last, NodeId(2))));
  Members next = ListWithVoter(last, NodeId(3));
  next.observers = NodeSet();
  EXPECT_FALSE(MayFollow(last, next));
}

TEST(MayFollowTest, AVoterRemainsRetiredKeysStayRetiredAndGrantsAreValid) {
  const Members alone = ListWithout(MembersOfAllRoles(), NodeId(1));
  EXPECT_FALSE(MayFollow(alone, ListWithout(alone, NodeId(0))));
  const Members last = MembersOfAllRoles();
  EXPECT_FALSE(MayFollow(last, ListWithGrant(last, NodeId(0), "a", Grant())));
  Members next = ListAgain(last, NodeId(0));
  next.gone = {"another key"};
  EXPECT_FALSE(MayFollow(last, next));
}

}  // namespace
}  // namespace distdb
