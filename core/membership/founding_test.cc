#include "core/membership/founding.h"

#include <cstdint>
#include <random>
#include <vector>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "gtest/gtest.h"

namespace distdb::membership {
namespace {

TEST(FoundingTest, AnEmptyNodeRunsOnlyWithPermission) {
  EXPECT_EQ(Founding({.has_permission = true}).state(),
            FoundingState::kFounding);
  Founding empty({});
  EXPECT_TRUE(empty.is_waiting());
  empty.Permit();
  EXPECT_EQ(empty.state(), FoundingState::kFounding);
  EXPECT_FALSE(empty.may_have_lost_data());
}

TEST(FoundingTest, ANodeWithDataNeedsNobody) {
  EXPECT_EQ(Founding({.has_records = true}).state(), FoundingState::kHasData);
}

TEST(FoundingTest, AnInterruptedRecoveryWaitsAgainAndTakesNoPermission) {
  const Founding restarted(
      {.has_records = true, .was_recovering = true, .has_permission = true});
  EXPECT_TRUE(restarted.is_waiting());
  EXPECT_FALSE(restarted.MayPermit());
}

TEST(FoundingTest, AJoiningMachineRunsButServesNoEmptyStore) {
  const Founding joining({.has_permission = true, .could_found = false});
  EXPECT_FALSE(joining.is_waiting());
  EXPECT_TRUE(joining.may_have_lost_data());
}

TEST(FoundingTest, OnlyVotersThatHaveDataAtTheSameTimeCount) {
  const NodeSet voters = NodeSet::FirstN(4);
  Founding empty({});
  empty.NotePeer(NodeId(1), FoundingState::kHasData, {voters, 1});
  empty.NotePeer(NodeId(4), FoundingState::kHasData, {voters, 1});
  empty.NotePeer(NodeId(1), FoundingState::kWaiting, {voters, 1});
  empty.NotePeer(NodeId(2), FoundingState::kHasData, {voters, 1});
  EXPECT_TRUE(empty.is_waiting());
  empty.NotePeer(NodeId(3), FoundingState::kHasData, {voters, 1});
  EXPECT_EQ(empty.state(), FoundingState::kRecovering);
}

TEST(FoundingTest, ARecoveryIsIncompleteWhileItLacksWhatItsSourceReported) {
  const NodeSet voters = NodeSet::FirstN(3);
  Founding empty({});
  empty.NotePeer(NodeId(1), FoundingState::kHasData, {voters, 0},
                 {Seq(0), Seq(9)});
  empty.NotePeer(NodeId(1), FoundingState::kHasData, {voters, 0},
                 {Seq(0), Seq(20)});
  EXPECT_FALSE(empty.IsBehind({Seq(0), Seq(9)}, {voters, 0}));
  empty.NotePeer(NodeId(1), FoundingState::kWaiting, {voters, 0});
  EXPECT_TRUE(empty.IsBehind({Seq(5), Seq(8)}, {voters, 0}));
  empty.NotePeer(NodeId(2), FoundingState::kHasData, {voters, 0},
                 {Seq(0), Seq(8)});
  EXPECT_FALSE(empty.IsBehind({Seq(5), Seq(8)}, {voters, 0}));
}

TEST(FoundingTest, AByzantineReportNeitherDelaysNorEndsARecovery) {
  const NodeSet voters = NodeSet::FirstN(4);
  for (const Seq lie : {Seq(0), Seq(1000)}) {
    Founding empty({});
    empty.NotePeer(NodeId(1), FoundingState::kHasData, {voters, 1}, {lie});
    empty.NotePeer(NodeId(2), FoundingState::kHasData, {voters, 1}, {Seq(9)});
    empty.NotePeer(NodeId(3), FoundingState::kHasData, {voters, 1}, {Seq(9)});
    EXPECT_TRUE(empty.IsBehind({Seq(8)}, {voters, 1}));
    EXPECT_FALSE(empty.IsBehind({Seq(9)}, {voters, 1}));
  }
}

TEST(FoundingTest, AnInterruptedFoundingGoesOnAfterARestart) {
  EXPECT_EQ(Founding({.has_records = true, .was_founding = true}).state(),
            FoundingState::kFounding);
  EXPECT_TRUE(Founding({.was_founding = true}).is_waiting());
}

TEST(FoundingTest, TheVotersThatNeverStartedFoundNothingAfterTheRest) {
  for (int n = 1; n <= 10; ++n) {
    for (const int liars : {0, (n - 1) / 3}) {
      const Founding::Voters voters = {NodeSet::FirstN(n), liars};
      const auto lacks_founders = [&](int permitted, FoundingState rest) {
        Founding node({.has_permission = true});
        for (const NodeId peer : voters.all.Without(NodeId(0))) {
          const bool is_permitted = NodeSet::FirstN(permitted).Contains(peer);
          node.NotePeer(peer, is_permitted ? FoundingState::kFounding : rest,
                        voters);
        }
        return node.LacksFounders(voters);
      };
      EXPECT_FALSE(lacks_founders(n - liars, FoundingState::kWaiting));
      EXPECT_FALSE(lacks_founders(1, FoundingState::kHasData));
      for (int first = 1; first < n; ++first) {
        for (const FoundingState rest :
             {FoundingState::kWaiting, FoundingState::kRecovering})
          EXPECT_TRUE(lacks_founders(first, rest) ||
                      lacks_founders(n - first, rest));
      }
    }
  }
}

TEST(FoundingTest, NoOrderOfLostDisksRunsEnoughEmptyVotersToFound) {
  std::mt19937 random(1);
  for (uint32_t n = 1; n <= 10; ++n) {
    const int size = static_cast<int>(n);
    const int f = (size - 1) / 3;
    const NodeSet voters = NodeSet::FirstN(size);
    for (int run = 0; run < 200; ++run) {
      std::vector<Founding> nodes(n, Founding({.has_records = true}));
      const auto in = [&](FoundingState state) {
        return voters.Where(
            [&](NodeId node) { return nodes[node.value()].state() == state; });
      };
      for (int step = 0; step < 30; ++step) {
        Founding& node = nodes[random() % n];
        if (node.state() == FoundingState::kRecovering && random() % 2 == 0) {
          node.NoteHasData();
        } else if (random() % 2 == 0) {
          node = Founding({});
          for (const NodeId peer : in(FoundingState::kHasData))
            node.NotePeer(peer, FoundingState::kHasData, {voters, f});
        }
        ASSERT_LT(in(FoundingState::kRecovering).size(), size - f);
      }
    }
  }
}

}  // namespace
}  // namespace distdb::membership
