#include "core/protocol/entry_format.h"

#include <gtest/gtest.h>

#include <string>

#include "core/etcd/apply.h"
#include "core/protocol/members.h"
#include "core/protocol/next_members.h"
#include "core/testing/changing_cluster.h"

namespace distdb {
namespace {

// Only the latest format is written. So the test writes in that one, and then restarts all nodes
// with an earlier format whose log looks the same.
class EntryFormatTest : public ::testing::TestWithParam<Mode> {
 protected:
  EntryFormatTest() {
    nodes_.Stop(4);
    nodes_.Stop(5);
    RestartAll(kLatestEntryFormat);
  }
  void RestartAll(uint32_t format) {
    for (int node = 0; node < 4; ++node) cluster_.Crash(node);
    for (int node = 0; node < 4; ++node) {
      cluster_.config(node).entry_format = format;
      cluster_.config(node).snapshot_log_bytes = 3'000;
      cluster_.Restart(node);
    }
    cluster_.Run(5 * kSecond);
  }
  void RestartInOldFormat() {
    RestartAll(GetParam() == Mode::kRaft ? kFirstEntryFormat : kEntryFormat3);
  }
  absl::Status Do(const Operation& operation) {
    return cluster_.Call(0, Transaction{.operations = {operation}}, kSecond)
        .status;
  }
  absl::Status PutRestricted(const std::string& key) {
    return Do(etcd::AsOperation(etcd::Restricted{.is = etcd::Put{key, "v"}}));
  }
  void ExpectOnlyTheLateWrite(int node) {
    SCOPED_TRACE(node);
    const Replica& replica = cluster_.replica(node);
    EXPECT_EQ(replica.EntryFormat(), LatestEntryFormat(GetParam()));
    EXPECT_TRUE(replica.store().Find("early") == nullptr);
    EXPECT_TRUE(replica.store().Find("late") != nullptr);
  }

  testing::ChangingCluster nodes_{GetParam(), 4};
  testing::Cluster& cluster_ = nodes_.cluster();
};
INSTANTIATE_TEST_SUITE_P(Modes, EntryFormatTest,
                         ::testing::Values(Mode::kRaft, Mode::kOrdered));

TEST_P(EntryFormatTest, AnOldClusterServesReadsAndRefusesWritesUntilTheSwitch) {
  ASSERT_TRUE(nodes_.CanWrite(0, "old"));
  RestartInOldFormat();
  for (int node = 0; node < 4; ++node) {
    EXPECT_TRUE(cluster_.Call(node, Get{.key = "old"}).status.ok());
    EXPECT_EQ(cluster_.Get(node, "old"), "v");
    EXPECT_EQ(cluster_.Call(node, Write{{{.key = "new"}}}).status,
              ReadOnlyUntilUpgrade());
  }
  nodes_.Upgrade(nodes_.Leader());
  cluster_.Run(3 * kSecond);
  for (int node = 0; node < 4; ++node) EXPECT_TRUE(nodes_.CanWrite(node));
}

TEST_P(EntryFormatTest, NothingExpiresUntilTheSwitchAndLeasesThenGetGrace) {
  ASSERT_TRUE(Do(etcd::AsOperation(etcd::LeaseGrant{1, 10})).ok());
  ASSERT_TRUE(Do(etcd::AsOperation(etcd::Put{"leased", "v", 1})).ok());
  ASSERT_TRUE(Do({.kind = OperationKind::kSet,
                  .key = "timed",
                  .value = "v",
                  .expiry = {Expiry::Kind::kIn, 10'000}})
                  .ok());
  RestartInOldFormat();
  cluster_.Run(120 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "timed"), "v");
  EXPECT_EQ(cluster_.Get(0, "leased"), "v");
  nodes_.Upgrade(nodes_.Leader());
  cluster_.Run(4 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "timed"), "(nil)");
  EXPECT_EQ(cluster_.Get(0, "leased"), "v");
  cluster_.Run(15 * kSecond);
  EXPECT_EQ(cluster_.Get(0, "leased"), "(nil)");
}

// ordered/legacy_test.cc has that of protocol 1.
using RaftEntryFormatTest = EntryFormatTest;
INSTANTIATE_TEST_SUITE_P(Modes, RaftEntryFormatTest,
                         ::testing::Values(Mode::kRaft));

TEST_P(RaftEntryFormatTest, EntriesKeepTheirMeaningInReplaysAndStateTransfers) {
  ASSERT_TRUE(PutRestricted("early").ok());
  RestartInOldFormat();
  EXPECT_EQ(cluster_.replica(0).store().history(), nullptr);
  cluster_.Crash(3);
  cluster_.Run(5 * kSecond);
  nodes_.Upgrade(nodes_.Leader());
  cluster_.Run(3 * kSecond);
  ASSERT_TRUE(PutRestricted("late").ok());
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
