#include "core/membership/tracker.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/next_members.h"
#include "core/signer.h"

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

TEST(TrackerTest, OnlyVotersCountForAnnouncementsAndRejections) {
  const Members members =
      With(With(Founders(), 4, Arrival::kObserves), 5, Arrival::kListens);
  Tracker tracker = FounderZero(Mode::kOrdered);
  tracker.Observe(members, members, Time());
  for (const int peer : {5, 4, 3, 2}) {
    tracker.HandleAnnouncement(NodeId(peer), {9, {{NodeId(1), {"other"}}}},
                               Time());
    tracker.Relink();
    EXPECT_EQ(tracker.Accepts(NodeId(1), "other"), peer == 2);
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

}  // namespace
}  // namespace distdb::membership
