#include "core/membership/planner.h"

#include <gtest/gtest.h>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/signer.h"

namespace distdb::membership {
namespace {

Members PlannedVoters(int voters) {
  Members members{.number = 1, .voters = NodeSet::FirstN(voters)};
  for (const NodeId node : members.voters)
    members.machines[node].key = absl::StrCat("key ", node.value());
  return members;
}

class PlannerTest : public ::testing::Test {
 protected:
  absl::Status Plan(const ChangeRequest& request) const {
    return PlanChange(view_, request).status();
  }

  const Members members_ = PlannedVoters(4);
  const Tracker tracker_{Mode::kOrdered, NodeId(0),
                         RosterToJoin(members_, kOperator), kSecond};
  MembersView view_{.mode = Mode::kOrdered,
                    .tracker = tracker_,
                    .applied = members_,
                    .last = members_,
                    .up = members_.voters,
                    .leader = NodeId(0),
                    .entry_format = kEntryFormat3};
};

TEST_F(PlannerTest, AGrantMustBeValidAndNewAndNeedsALeaderOfProtocol2) {
  const ChangeRequest request{
      .verb = Verb::kGrant, .name = "a", .grant = Grant{.prefixes = {"a/"}}};
  EXPECT_EQ(Plan(request), absl::OkStatus());
  EXPECT_TRUE(absl::IsAlreadyExists(Plan({.verb = Verb::kGrant, .name = "a"})));
  EXPECT_TRUE(absl::IsInvalidArgument(
      Plan({.verb = Verb::kGrant, .name = "a", .grant = Grant()})));
  view_.leader.reset();
  EXPECT_TRUE(absl::IsUnavailable(Plan(request)));
  view_.mode = Mode::kRaft;
  EXPECT_TRUE(absl::IsFailedPrecondition(Plan(request)));
  view_.mode = Mode::kOrdered;
  view_.entry_format = kEntryFormat2;
  EXPECT_TRUE(absl::IsFailedPrecondition(Plan(request)));
}

TEST_F(PlannerTest, AnUpgradeWaitsForEveryMembersRelease) {
  for (const NodeId node : members_.voters) {
    EXPECT_TRUE(
        absl::IsFailedPrecondition(Plan({Verb::kUpgrade, kEntryFormat4})));
    view_.supported_formats[node] = kEntryFormat4;
  }
  EXPECT_EQ(Plan({Verb::kUpgrade, kEntryFormat4}), absl::OkStatus());
}

TEST_F(PlannerTest, NoTwoMembersShareAKey) {
  EXPECT_EQ(Plan({Verb::kAdd, 5, {"new"}}), absl::OkStatus());
  EXPECT_TRUE(absl::IsAlreadyExists(Plan({Verb::kAdd, 5, {"key 1"}})));
}

}  // namespace
}  // namespace distdb::membership
