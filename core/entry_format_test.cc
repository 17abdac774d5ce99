#include "core/entry_format.h"

#include <gtest/gtest.h>

#include <string>

#include "core/etcd/apply.h"
#include "core/members.h"
#include "core/next_members.h"
#include "core/testing/changing_cluster.h"

namespace distdb {
namespace {

class EntryFormatTest : public ::testing::TestWithParam<Mode> {
 protected:
  EntryFormatTest() {
    nodes_.Stop(4);
    nodes_.Stop(5);
    cluster_.Run(5 * kSecond);
  }
  // An entry of format 2, whatever the cluster's format is.
  void PutRestricted(const std::string& key) {
    const Transaction write{.operations = {etcd::AsOperation(
                                etcd::Restricted{.is = etcd::Put{key, "v"}})}};
    cluster_.Step(0, Request{ClientId(1), RequestId(1), write});
    cluster_.Run(3 * kSecond);
  }
  void ExpectOnlyTheLateWrite(int node) {
    SCOPED_TRACE(node);
    const Replica& replica = cluster_.replica(node);
    EXPECT_EQ(replica.EntryFormat(), LatestEntryFormat(GetParam()));
    EXPECT_TRUE(replica.store().Find("early") == nullptr);
    EXPECT_TRUE(replica.store().Find("late") != nullptr);
  }

  testing::ChangingCluster nodes_{GetParam(), 4, kFirstEntryFormat};
  testing::Cluster& cluster_ = nodes_.cluster();
};
INSTANTIATE_TEST_SUITE_P(Modes, EntryFormatTest,
                         ::testing::Values(Mode::kRaft, Mode::kOrdered));

TEST_P(EntryFormatTest, EntriesKeepTheirMeaningInReplaysAndStateTransfers) {
  cluster_.Crash(3);
  cluster_.Run(5 * kSecond);
  PutRestricted("early");
  EXPECT_EQ(cluster_.replica(0).store().history(), nullptr);
  nodes_.Upgrade(nodes_.Leader());
  cluster_.Run(3 * kSecond);
  PutRestricted("late");
  cluster_.Restart(3);
  cluster_.Run(10 * kSecond);
  // From the log at first, and later from snapshots.
  for (int round = 0; round < 12; ++round) {
    cluster_.Crash(round % 4);
    if (round == 11) cluster_.LoseDisk(round % 4);
    cluster_.Restart(round % 4);
    cluster_.Run(10 * kSecond);
    ExpectOnlyTheLateWrite(round % 4);
    ASSERT_TRUE(nodes_.CanWrite(0, std::string(500, 'k')));
  }
  nodes_.Remove(nodes_.Leader(), (nodes_.Leader() + 1) % 4);
  cluster_.Run(5 * kSecond);
  EXPECT_EQ(nodes_.ListOf(nodes_.Leader()).voters.size(), 3);
  ExpectOnlyTheLateWrite(nodes_.Leader());
}

TEST(FormatSwitchTest, ChangesNothingElseAndIsNeverUndone) {
  const NodeId a(0);
  const NodeId b(1);
  const Members last{.number = 1,
                     .voters = NodeSet::Of(a),
                     .listeners = NodeSet::Of(b),
                     .machines = {{a, {"a"}}, {b, {"b"}}}};
  Members next = ListWithFormat(last, a, kEntryFormat2);
  EXPECT_TRUE(MayFollow(last, next));
  // A learner signs its own promotion.
  for (Members both : {ListWithVoter(last, b), ListWithout(last, b), next}) {
    if (both == next) both.machines[a].key = "stolen";
    both.formats = next.formats;
    EXPECT_FALSE(MayFollow(last, both));
  }
  next.PlaceAt(7);
  EXPECT_FALSE(MayFollow(last, next)) << "its author cannot choose the index";
  EXPECT_FALSE(MayFollow(next, ListWithFormat(next, a, kEntryFormat2)));
  Members later = ListWithVoter(next, b);
  EXPECT_TRUE(MayFollow(next, later));
  later.formats.clear();
  EXPECT_FALSE(MayFollow(next, later));

  EXPECT_EQ(ReadMembers(WriteMembers(last)), last);
  EXPECT_EQ(ReadMembers(WriteMembers(next)), next);
  EXPECT_FALSE(ReadMembers(WriteMembers(last) + std::string(4, '\0')))
      << "earlier releases refuse that, too";
  EXPECT_FALSE(ReadMembers(
      WriteMembers(ListWithFormat(last, a, kLatestEntryFormat + 1))));
}

}  // namespace
}  // namespace distdb
