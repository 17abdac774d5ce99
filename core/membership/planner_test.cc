#include "core/membership/planner.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/protocol/signer.h"
#include "core/testing/changing_cluster.h"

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

  ::testing::AssertionResult Refuses(const ChangeRequest& request,
                                     absl::string_view why) const {
    const absl::Status status = Plan(request);
    return ::testing::AssertionResult(absl::StrContains(status.message(), why))
           << status;
  }

  Members members_ = PlannedVoters(4);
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

TEST_F(PlannerTest, ARemovedKeyNeverReturnsAndTheLastVoterStays) {
  members_.gone = {"old"};
  EXPECT_TRUE(Refuses({Verb::kAdd, 5, {"old"}}, "belongs to a removed"));
  members_ = PlannedVoters(1);
  EXPECT_TRUE(Refuses({Verb::kRemove, 1}, "is the only voter"));
}

TEST_F(PlannerTest, AChangeNeedsAQuorumOfThePresentVotersToo) {
  view_.mode = Mode::kRaft;
  view_.up = NodeSet::FirstN(2);
  EXPECT_TRUE(Refuses({Verb::kRemove, 4}, "3 of 4 voters must be up"));
}

TEST_F(PlannerTest, OnlyAnUpToDateVoterThatCanBeElectedIsToldToLead) {
  members_.observers = NodeSet::Of(NodeId(4));
  members_.listeners = NodeSet::Of(NodeId(5));
  view_.up = members_.All().Without(NodeId(3));
  view_.lacking = NodeSet::Of(NodeId(2));
  EXPECT_EQ(Plan({Verb::kLead, 2}), absl::OkStatus());
  EXPECT_TRUE(Refuses({Verb::kLead, 5}, "is an observer"));
  for (const uint32_t number : {3, 4, 6})
    EXPECT_TRUE(Refuses({Verb::kLead, number}, "down or still catching up"));
  view_.up = NodeSet::FirstN(2);
  EXPECT_TRUE(Refuses({Verb::kLead, 2}, "too few voters are up"));
}

TEST_F(PlannerTest, AnUpgradeGoesForwardToAKnownFormatAndNeedsALeader) {
  for (const NodeId node : members_.voters)
    view_.supported_formats[node] = kLatestEntryFormat + 1;
  for (const uint32_t format : {kEntryFormat3, kLatestEntryFormat + 1})
    EXPECT_TRUE(Refuses({Verb::kUpgrade, format}, "has entry format 3"));
  view_.entry_format = kFirstEntryFormat;
  for (const uint32_t format : {kEntryFormat2, kEntryFormat3})
    EXPECT_TRUE(Refuses({Verb::kUpgrade, format}, "has entry format 1"));
  view_.lacks_views = true;
  EXPECT_EQ(Plan({Verb::kUpgrade, kFirstEntryFormat}), absl::OkStatus());
  view_.leader.reset();
  EXPECT_TRUE(Refuses({Verb::kUpgrade, kFirstEntryFormat}, "has no leader"));
}

TEST_F(PlannerTest, NeitherAFounderThatIsDownNorANodeThatIsUpIsExpected) {
  testing::ChangingCluster group(Mode::kOrdered, 4);
  group.cluster().Crash(0);
  group.cluster().LoseDisk(0);
  group.cluster().Restart(0);
  ASSERT_FALSE(group.ReplicatorOf(0).Counts(NodeId(0)));
  EXPECT_EQ(
      ViewOf(group.cluster().replica(0), tracker_, NodeSet(), Time()).expected,
      NodeSet());
}

}  // namespace
}  // namespace distdb::membership
