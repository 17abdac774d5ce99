#include "core/membership/accusations.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/node_set.h"

namespace distdb::membership {
namespace {

// Seven voters, of which two may be Byzantine, and two endpoints.
class AccusationsTest : public ::testing::Test {
 protected:
  static constexpr NodeId kAccused{0};

  AccusationsTest() {
    for (const NodeId node : NodeSet::FirstN(9))
      roster_[node].machine.key = absl::StrCat("key", node.value());
  }

  WeakQuorum Quorum(int liars = 2) {
    KeysByNode voters;
    for (const NodeId node : NodeSet::FirstN(7))
      voters[node] = roster_[node].machine.key;
    return WeakQuorum(voters, liars);
  }
  bool Accuse(NodeId accuser, const std::string& key = "key0") {
    return accusations_.Add(accuser, {key, FaultKind::kForgedWrite}, roster_,
                            Quorum());
  }
  bool HasVerdict() {
    return accusations_.Charges(roster_, Quorum())[kAccused].has_verdict;
  }

  Roster roster_;
  Accusations accusations_;
};

TEST_F(AccusationsTest, AVerdictTakesMoreVotersThanMayLie) {
  for (uint32_t bits = 0; bits < 1u << 9; ++bits) {
    accusations_ = {};
    const NodeSet accusers(bits);
    for (const NodeId accuser : accusers) {
      EXPECT_TRUE(Accuse(accuser));
      EXPECT_FALSE(Accuse(accuser));
    }
    EXPECT_EQ(HasVerdict(), (accusers & NodeSet::FirstN(7)).size() > 2) << bits;
  }
}

TEST_F(AccusationsTest, AReplacedAccuserDoesNotCountBesideItsSuccessor) {
  for (const std::string key : {"second", "third", "fourth"}) {
    Accuse(NodeId(1));
    roster_[NodeId(1)].machine.key = key;
  }
  Accuse(NodeId(2));
  EXPECT_FALSE(HasVerdict());
}

TEST_F(AccusationsTest, AVerdictOutlastsARestartAndItsAccusersButNotItsKey) {
  for (const uint32_t accuser : {1, 2, 3}) Accuse(NodeId(accuser));
  accusations_ = Accusations::FromText(accusations_.ToText()).value();
  EXPECT_EQ(accusations_.MadeBy(NodeId(2), roster_, Quorum()),
            std::vector({Accusation{"key0", FaultKind::kForgedWrite}}));
  for (const uint32_t accuser : {1, 2, 3})
    roster_[NodeId(accuser)].machine.key += "'";
  EXPECT_TRUE(HasVerdict());
  roster_[kAccused].machine.key = "new";
  EXPECT_TRUE(accusations_.Charges(roster_, Quorum()).empty());
}

TEST_F(AccusationsTest, NewVotersLearnAVerdictButNoLesserAccusation) {
  for (const uint32_t accusers : {2, 3}) {
    accusations_ = {};
    for (uint32_t id = 1; id <= accusers; ++id) Accuse(NodeId(id));
    std::vector<Accusations> records(7, accusations_);
    for (uint32_t id = 1; id < 7; ++id) {
      roster_[NodeId(id)].machine.key += "'";
      records[id] = {};
      for (uint32_t peer = 1; peer < 7; ++peer) {
        for (const Accusation& each :
             records[peer].MadeBy(NodeId(peer), roster_, Quorum())) {
          EXPECT_EQ(each.kind, FaultKind::kForgedWrite);
          records[id].Add(NodeId(peer), each, roster_, Quorum());
        }
      }
      EXPECT_EQ(records[id].Charges(roster_, Quorum())[kAccused].has_verdict,
                accusers == 3);
    }
  }
}

TEST_F(AccusationsTest, VotersThatLagBehindAGrowthOfFConvictNobodyForGood) {
  for (const int old_liars : {0, 1}) {
    // Nodes 1 and 2 lie. Nodes 3 and 4 lag, and then catch up.
    std::vector<Accusations> records(7);
    for (const bool lag : {true, false}) {
      const auto quorum = [&](uint32_t id) {
        return Quorum(lag && id <= 4 ? old_liars : 2);
      };
      for (uint32_t id = 3; id < 7; ++id) {
        for (const uint32_t liar : {1, 2})
          records[id].Add(NodeId(liar), {"key0"}, roster_, quorum(id));
        for (uint32_t peer = 3; peer < 7; ++peer) {
          if (peer == id) continue;
          for (const Accusation& each :
               records[peer].MadeBy(NodeId(peer), roster_, quorum(peer)))
            records[id].Add(NodeId(peer), each, roster_, quorum(id));
        }
        records[id] = Accusations::FromText(records[id].ToText()).value();
        EXPECT_EQ(
            records[id].Charges(roster_, quorum(id))[kAccused].has_verdict,
            lag && id <= 4);
      }
    }
  }
}

TEST_F(AccusationsTest, KeysOfNoMemberTakeNoSpace) {
  EXPECT_FALSE(Accuse(NodeId(1), "made up\nverdict key2"));
  EXPECT_FALSE(Accuse(NodeId(1), ""));
  EXPECT_FALSE(Accuse(NodeId(12)));
  EXPECT_EQ(accusations_.ToText(), Accusations().ToText());
}

TEST_F(AccusationsTest, OtherTextIsRefused) {
  EXPECT_FALSE(Accusations::FromText("").has_value());
  EXPECT_FALSE(
      Accusations::FromText(Accusations().ToText() + "accusation key0\n")
          .has_value());
}

}  // namespace
}  // namespace distdb::membership
