#include "core/membership/tracker.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/next_members.h"
#include "core/protocol/signer.h"

namespace distdb::membership {
namespace {

Members Founders() {
  Members members{.voters = NodeSet::FirstN(4)};
  for (const NodeId node : members.voters) {
    members.machines[node].key = absl::StrCat("key ", node.value());
  }
  return members;
}

// As a replica reports configuration 0.
Members Unnamed() { return {.voters = NodeSet::FirstN(4)}; }

Members With(const Members& last, int node, Arrival arrival) {
  return ListWith(last, NodeId(node), {absl::StrCat("new ", node)}, arrival);
}

Tracker FounderZero(Mode mode) {
  return Tracker(mode, NodeId(0), RosterToJoin(Founders(), kOperator), kSecond);
}

TEST(TrackerTest, ATruncatedReconfigurationLeavesNoKeyInForce) {
  const Members replaced = With(Founders(), 3, Arrival::kReplaces);
  for (const Members& instead :
       {Unnamed(), With(Founders(), 4, Arrival::kListens)}) {
    Tracker tracker = FounderZero(Mode::kRaft);
    tracker.Observe(Unnamed(), replaced, Time());
    EXPECT_TRUE(tracker.IsReplaced(NodeId(3)));
    EXPECT_TRUE(tracker.Relink().to_save.empty());
    EXPECT_TRUE(tracker.Accepts(NodeId(3), "new 3"));
    EXPECT_TRUE(tracker.Observe(Unnamed(), instead, Time()));
    EXPECT_EQ(tracker.Relink().rekeyed, NodeSet::Of(NodeId(3)));
    EXPECT_TRUE(tracker.Accepts(NodeId(3), "key 3"));
  }
}

TEST(TrackerTest, OnlyVotersCountForEachKindOfReport) {
  const Members members =
      With(With(Founders(), 4, Arrival::kObserves), 5, Arrival::kListens);
  Tracker tracker = FounderZero(Mode::kOrdered);
  tracker.Observe(members, members, Time());
  for (const int peer : {5, 4, 3, 2}) {
    tracker.HandleAnnouncement(NodeId(peer), {9, {{NodeId(1), {"other"}}}},
                               Time());
    tracker.Relink();
    EXPECT_EQ(tracker.Accepts(NodeId(1), "other"), peer == 2);
    EXPECT_EQ(tracker.HandleKeyInUse(NodeId(peer)), peer == 2);
    tracker.HandleRejection(NodeId(peer));
    EXPECT_EQ(tracker.status().ok(), peer != 2);
  }
}

TEST(TrackerTest, TheLatestAnnouncementWithEnoughSupportCounts) {
  std::vector<uint32_t> numbers = {2, 2, 9};
  do {
    for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
      Tracker tracker = FounderZero(mode);
      for (uint32_t i = 0; i < 3; ++i) {
        tracker.HandleAnnouncement(
            NodeId(i + 1),
            {numbers[i], {{NodeId(7), {absl::StrCat(numbers[i])}}}}, Time());
      }
      tracker.Relink();
      EXPECT_TRUE(tracker.Accepts(NodeId(7), mode == Mode::kRaft ? "9" : "2"));
    }
  } while (absl::c_next_permutation(numbers));
}

TEST(TrackerTest, ARemovedMachineStopsServingAtOnceAndExitsAfterTheFarewell) {
  const Members without = ListWithout(Founders(), NodeId(0));
  Tracker tracker = FounderZero(Mode::kRaft);
  tracker.Observe(without, without, Time());
  EXPECT_TRUE(tracker.is_leaving());
  EXPECT_EQ(tracker.relink_at(), Time(kSecond));
  tracker.Relink();
  EXPECT_FALSE(tracker.status().ok());
}

TEST(TrackerTest, ANewMachineNeitherSavesNorObeysAConfigurationFromBeforeIt) {
  const Members earlier = ListWithout(Founders(), NodeId(3));
  const Members joined = With(earlier, 3, Arrival::kListens);
  const Roster files = RosterToJoin(joined, NodeId(3));
  Tracker tracker(Mode::kOrdered, NodeId(3), files, kSecond);
  tracker.Observe(earlier, earlier, Time());
  EXPECT_TRUE(tracker.Relink().to_save.empty());
  EXPECT_TRUE(tracker.IsJoining());
  tracker.Observe(joined, joined, Time());
  EXPECT_EQ(tracker.Relink().to_save, files);
  EXPECT_TRUE(
      RosterAtStart(files, RosterToJoin(Founders(), NodeId(3)), NodeId(3))
          .empty());
}

void Apply(Tracker& tracker, const Members& members) {
  tracker.Observe(members, members, Time());
  tracker.Relink();
}

using Report = std::function<void(Tracker&, NodeId from)>;

// Voter 3 is compromised, sends a report, and is replaced. Later voter 2 sends the same.
Tracker AfterTwoIncidents(const Report& report) {
  Tracker tracker = FounderZero(Mode::kOrdered);
  report(tracker, NodeId(3));
  Apply(tracker, With(Founders(), 3, Arrival::kReplaces));
  report(tracker, NodeId(2));
  tracker.Relink();
  return tracker;
}

// Whoever has a voter's link has its votes.
TEST(TrackerTest, AnAnnouncementOfAReplacedVoterInstallsNoKey) {
  const Report announce = [](Tracker& tracker, NodeId from) {
    tracker.HandleAnnouncement(
        from, {1'000, {{NodeId(0), {"key 0"}}, {NodeId(1), {"false"}}}},
        Time());
  };
  Tracker tracker = AfterTwoIncidents(announce);
  EXPECT_FALSE(tracker.Accepts(NodeId(1), "false"));
  announce(tracker, NodeId(3));
  tracker.Relink();
  EXPECT_TRUE(tracker.Accepts(NodeId(1), "false")) << "the new machine counts";
}

TEST(TrackerTest, ARejectionByAReplacedVoterStopsNoNode) {
  Tracker tracker = AfterTwoIncidents(&Tracker::HandleRejection);
  EXPECT_TRUE(tracker.status().ok());
  tracker.HandleRejection(NodeId(3));
  EXPECT_FALSE(tracker.status().ok()) << "the new machine counts";
}

TEST(TrackerTest, AReplacedVoterMakesNoProcessWithdraw) {
  Tracker tracker = AfterTwoIncidents(&Tracker::HandleKeyInUse);
  EXPECT_FALSE(tracker.HandleKeyInUse(NodeId(2)));
  EXPECT_TRUE(tracker.HandleKeyInUse(NodeId(3))) << "the new machine counts";
}

TEST(TrackerTest, TheWeakQuorumGrowsWithTheCluster) {
  Members three = ListWithout(Founders(), NodeId(3));
  three.number = 0;
  Tracker tracker(Mode::kOrdered, NodeId(0), RosterToJoin(three, kOperator),
                  kSecond);
  EXPECT_EQ(tracker.weak_quorum().size(), 1);
  Apply(tracker, ListWithVoter(With(three, 3, Arrival::kListens), NodeId(3)));
  EXPECT_FALSE(tracker.HandleKeyInUse(NodeId(3)));
  EXPECT_TRUE(tracker.HandleKeyInUse(NodeId(2)));
}

TEST(TrackerTest, APeerThatAcceptsThisProcessNoLongerCountsAgainstIt) {
  Tracker tracker = FounderZero(Mode::kOrdered);
  EXPECT_FALSE(tracker.HandleKeyInUse(NodeId(1)));
  tracker.NoteLinkUp(NodeId(1));
  EXPECT_FALSE(tracker.HandleKeyInUse(NodeId(2)));
}

TEST(TrackerTest, InRaftAnyOneMemberSuffices) {
  Tracker tracker = FounderZero(Mode::kRaft);
  Apply(tracker, With(Founders(), 4, Arrival::kObserves));
  EXPECT_TRUE(tracker.HandleKeyInUse(NodeId(4)));
  tracker.HandleRejection(NodeId(4));
  EXPECT_FALSE(tracker.status().ok());
}

TEST(TrackerTest, OneVoterNeitherCausesARelinkNorRetractsAnAnnouncement) {
  const Members later = With(Founders(), 4, Arrival::kListens);
  const Announcement announcement{later.number, later.machines};
  Tracker tracker = FounderZero(Mode::kOrdered);
  EXPECT_FALSE(tracker.HandleAnnouncement(NodeId(1), announcement, Time()));
  EXPECT_TRUE(tracker.HandleAnnouncement(NodeId(2), announcement, Time()));
  tracker.Relink();
  EXPECT_FALSE(tracker.HandleAnnouncement(NodeId(2), {9, {}}, Time()));
  EXPECT_FALSE(tracker.HandleAnnouncement(NodeId(2), announcement, Time()));
  tracker.HandleAnnouncement(NodeId(2), {9, {}}, Time());
  EXPECT_EQ(tracker.relink_at(), kNever);
  tracker.Relink();
  EXPECT_TRUE(tracker.Accepts(NodeId(4), "new 4"));
}

TEST(TrackerTest, AJoiningMachineTrustsOnlyTheVotersThatItsFilesName) {
  // With three voters f is 0. Voter 2 has been replaced since.
  const Members old = ListWithout(Founders(), NodeId(3));
  const Members four =
      ListWithVoter(With(old, 3, Arrival::kListens), NodeId(3));
  const Members joined =
      With(With(four, 2, Arrival::kReplaces), 4, Arrival::kObserves);
  Tracker tracker(Mode::kOrdered, NodeId(4), RosterToJoin(joined, NodeId(4)),
                  kSecond);
  tracker.Observe(old, old, Time());
  EXPECT_FALSE(tracker.IsReplaced(NodeId(2)));
  // Voter 0 lags, and voter 1 is Byzantine.
  for (const NodeId peer : NodeSet::FirstN(2)) {
    tracker.HandleAnnouncement(peer, {four.number, four.machines}, Time());
  }
  tracker.Relink();
  EXPECT_EQ(tracker.roster(), tracker.initial_roster());
  EXPECT_FALSE(tracker.weak_quorum().Counts(NodeId(2), "key 2"));
  tracker.HandleRejection(NodeId(1));
  EXPECT_TRUE(tracker.status().ok());
  tracker.HandleRejection(NodeId(3));
  EXPECT_FALSE(tracker.status().ok());
}

TEST(TrackerTest, ALaggingPeerRelaysForNoReplacedMachine) {
  const Members first = ListAgain(Founders(), NodeId(0));
  const Members replaced = With(first, 3, Arrival::kReplaces);
  Tracker tracker = FounderZero(Mode::kRaft);
  EXPECT_TRUE(tracker.MayRelay(NodeId(1), NodeId(3)));
  Apply(tracker, replaced);
  EXPECT_FALSE(tracker.MayRelay(NodeId(1), NodeId(3)));
  tracker.HandleAnnouncement(NodeId(1), {first.number, first.machines}, Time());
  EXPECT_FALSE(tracker.MayRelay(NodeId(1), NodeId(3)));
  EXPECT_TRUE(tracker.MayRelay(NodeId(1), NodeId(2)));
  tracker.HandleAnnouncement(NodeId(1), {replaced.number, replaced.machines},
                             Time());
  EXPECT_TRUE(tracker.MayRelay(NodeId(1), NodeId(3)));
  tracker.NoteLinkUp(NodeId(1));
  EXPECT_FALSE(tracker.MayRelay(NodeId(1), NodeId(3)))
      << "it may have lost its disk";
}

TEST(TrackerTest, AReplacementReplaysItsPredecessorsConfigurationsAsAJoiner) {
  const Members earlier = ListAgain(Founders(), NodeId(0));
  const Members joined =
      With(ListWithout(earlier, NodeId(2)), 3, Arrival::kReplaces);
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    Tracker tracker(mode, NodeId(3), RosterToJoin(joined, NodeId(3)), kSecond);
    tracker.Observe(earlier, earlier, Time());
    EXPECT_TRUE(tracker.IsJoining());
    EXPECT_TRUE(tracker.Relink().to_save.empty());
    EXPECT_EQ(tracker.Accepts(NodeId(2), "key 2"), mode == Mode::kRaft)
        << "only in raft does it trust the log beyond its files";
  }
}

TEST(TrackerTest, ANewMachineKeepsItsOwnEntryInEveryEarlierConfiguration) {
  const Members with_predecessor = ListAgain(Founders(), NodeId(0));
  const Members without = ListWithout(with_predecessor, NodeId(3));
  const Roster files =
      RosterToJoin(With(without, 3, Arrival::kListens), NodeId(3));
  for (const Mode mode : {Mode::kRaft, Mode::kOrdered}) {
    Tracker tracker(mode, NodeId(3), files, kSecond);
    for (const Members& earlier : {with_predecessor, without}) {
      tracker.Observe(earlier, earlier, Time());
      EXPECT_EQ(tracker.relink_at(), Time());
      EXPECT_TRUE(tracker.Relink().rekeyed.empty());
      ASSERT_TRUE(tracker.roster().contains(NodeId(3)));
      EXPECT_EQ(tracker.roster().at(NodeId(3)), files.at(NodeId(3)));
    }
  }
}

TEST(TrackerTest, JoiningEndsOnceTheLogNamesTheMachine) {
  const Members joined = With(Founders(), 4, Arrival::kListens);
  Tracker tracker(Mode::kRaft, NodeId(4), RosterToJoin(joined, NodeId(4)),
                  kSecond);
  EXPECT_TRUE(tracker.IsJoining());
  EXPECT_FALSE(tracker.MayRelay(NodeId(1), NodeId(2)));
  tracker.Observe(Unnamed(), joined, Time());
  EXPECT_FALSE(tracker.IsJoining());
}

TEST(TrackerTest, AfterAnAnnouncementARelayMustNameThePeer) {
  const Members without = ListWithout(Founders(), NodeId(3));
  Tracker tracker = FounderZero(Mode::kRaft);
  tracker.HandleAnnouncement(NodeId(1), {without.number, without.machines},
                             Time());
  EXPECT_TRUE(tracker.MayRelay(NodeId(1), NodeId(2)));
  EXPECT_FALSE(tracker.MayRelay(NodeId(1), NodeId(3)));
  EXPECT_FALSE(tracker.MayRelay(NodeId(2), NodeId(1)));
}

TEST(TrackerTest, ANodeOutsideTheRosterIsNeitherAcceptedNorBelieved) {
  Tracker tracker = FounderZero(Mode::kRaft);
  EXPECT_FALSE(tracker.Accepts(NodeId(9), ""));
  EXPECT_FALSE(
      tracker.HandleAnnouncement(NodeId(9), {1, Founders().machines}, Time()));
}

TEST(TrackerTest, KeysAreReloadedOnlyInRaftAndBeforeTheFirstChange) {
  EXPECT_FALSE(FounderZero(Mode::kOrdered).ReloadKeys({{NodeId(0), "a"}}).ok());
  Tracker tracker = FounderZero(Mode::kRaft);
  EXPECT_TRUE(tracker.ReloadKeys({{NodeId(0), "a"}}).ok());
  Apply(tracker, ListAgain(Founders(), NodeId(0)));
  EXPECT_TRUE(tracker.ReloadKeys({{NodeId(0), "a"}}).ok());
  EXPECT_FALSE(tracker.ReloadKeys({{NodeId(0), "b"}}).ok());
}

}  // namespace
}  // namespace distdb::membership
