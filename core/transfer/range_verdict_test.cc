#include "core/transfer/range_verdict.h"

#include <string>
#include <vector>

#include "core/store/entries_codec.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

// All writes are of the first origin, and the floor is at its tenth.
const Floor kFloor = {Seq(10), Seq(0)};
constexpr int kProof = 2;

// `value` stays the caller's.
Entry Written(uint64_t seq, absl::string_view value) {
  return {.version = {Timestamp(100 + seq), NodeId(0), Seq(seq), 0},
          .value = value};
}

struct Case {
  Store own;
  std::vector<PeerClaim> claims;
  Patience patience = Patience::kAsksOn;
  int proof = kProof;

  PeerClaim& Add() {
    PeerClaim& claim = claims.emplace_back();
    claim.peer = NodeId(static_cast<uint32_t>(claims.size()));
    return claim;
  }
  RangeVerdict Decide(const Range& range = {}) const {
    std::vector<const PeerClaim*> all;
    for (const PeerClaim& claim : claims) all.push_back(&claim);
    return Judge(own, kFloor, range, all, proof, patience);
  }
};

// The value that the node takes for `key`; "" if none.
std::string Taken(const RangeVerdict& verdict, const std::string& key) {
  EXPECT_TRUE(verdict.is_settled);
  Store lacking;
  EXPECT_TRUE(DecodeEntries(verdict.lacking, lacking).ok());
  const EntryPtr entry = lacking.Find(key);
  return std::string(entry == nullptr ? "" : entry->value);
}

TEST(VerdictTest, EnoughEqualEntriesProveOne) {
  Case test;
  test.own.Restore("k", Written(3, "old"));
  test.Add().entries.Restore("k", Written(7, "new"));
  test.Add().entries.Restore("k", Written(7, "new"));
  EXPECT_EQ(Taken(test.Decide(), "k"), "new");
}

TEST(VerdictTest, AKeyExpiresByTheNodesOwnClock) {
  Entry expires = Written(7, "v");
  expires.expires_at = 5'000;
  Case test;
  test.own.Restore("k", expires);
  test.Add().entries.Restore("k", TombstoneOf(expires));
  test.Add().entries.Restore("k", TombstoneOf(expires));
  EXPECT_EQ(test.Decide({.time = 4'999}).lacking, "");
  // A node whose clock was ahead gets back what it has thrown away.
  Case again;
  again.own.Restore("k", TombstoneOf(expires));
  again.Add().entries.Restore("k", expires);
  again.Add().entries.Restore("k", expires);
  EXPECT_EQ(Taken(again.Decide({.time = 4'999}), "k"), "v");
}

TEST(VerdictTest, OneAloneProvesNothing) {
  Case test;
  test.Add().entries.Restore("k", Written(7, "invented"));
  test.Add();
  EXPECT_FALSE(test.Decide().is_settled);
  test.Add();  // Two have none.
  EXPECT_EQ(Taken(test.Decide(), "k"), "");
}

TEST(VerdictTest, TheSameVersionWithAnotherValueIsAnotherEntry) {
  Case test;
  test.Add().entries.Restore("k", Written(7, "new"));
  test.Add().entries.Restore("k", Written(7, "forged"));
  EXPECT_FALSE(test.Decide().is_settled);
}

TEST(VerdictTest, WhatIsNewerThanTheFloorComesByTheStreams) {
  Case test;
  test.own.Restore("k", Written(3, "old"));
  test.Add().entries.Restore("k", Written(11, ""));
  test.Add().entries.Restore("k", Written(12, ""));
  const RangeVerdict verdict = test.Decide();
  EXPECT_EQ(Taken(verdict, "k"), "");
  // Until then it is in doubt.
  ASSERT_EQ(verdict.doubts.size(), 1u);
  EXPECT_EQ(verdict.doubts[0].key, "k");
  EXPECT_EQ(verdict.doubts[0].holdings.at(NodeId(2)), Written(12, "").version);
  // But it is no proof of what another one has.
  test.claims.pop_back();
  test.Add().entries.Restore("k", Written(7, "new"));
  EXPECT_FALSE(test.Decide().is_settled);
}

// The streams may have brought it meanwhile.
TEST(VerdictTest, WhatIsHereAlreadyIsNotInDoubt) {
  Case test;
  test.own.Restore("k", Written(12, "newest"));
  test.Add().entries.Restore("k", Written(11, ""));
  test.Add().entries.Restore("k", Written(12, ""));
  const RangeVerdict verdict = test.Decide();
  EXPECT_TRUE(verdict.is_settled);
  EXPECT_TRUE(verdict.doubts.empty());
}

// "The same" is said of what lies up to the floor.
TEST(VerdictTest, WhoHasTheSameMayHaveSomethingNewer) {
  Case test;
  for (int i = 0; i < 2; ++i) {
    PeerClaim& claim = test.Add();
    claim.is_same = true;
    claim.entries.Restore("k", Written(11, ""));
  }
  EXPECT_EQ(test.Decide().doubts.size(), 1u);
}

TEST(VerdictTest, OneAloneCannotMakeAKeyDoubtful) {
  Case test;
  test.own.Restore("k", Written(3, "old"));
  test.Add().entries.Restore("k", Written(11, ""));
  test.Add().is_same = true;
  EXPECT_FALSE(test.Decide().is_settled);
  test.patience = Patience::kAllAsked;
  EXPECT_EQ(test.Decide().doubts.size(), 1u) << "unless nobody else answers";
  test.patience = Patience::kAsksOn;
  test.Add().is_same = true;
  EXPECT_TRUE(test.Decide().is_settled);
  EXPECT_TRUE(test.Decide().doubts.empty());
}

// A liar may have told them of what was never written.
TEST(VerdictTest, PeersInDoubtProveNothing) {
  Case test;
  test.own.Restore("k", Written(3, "old"));
  for (int i = 0; i < 2; ++i) test.Add().doubtful.Restore("k", Written(7, ""));
  const RangeVerdict verdict = test.Decide();
  EXPECT_EQ(Taken(verdict, "k"), "");
  ASSERT_EQ(verdict.doubts.size(), 1u);
  EXPECT_EQ(verdict.doubts[0].in_doubt.size(), 2);
}

// One of them may lie, and the other one may need this node's vote.
TEST(VerdictTest, WhereNobodyAgreesAKeyIsInDoubtOnlyIfEnoughHoldIt) {
  Case test;
  test.Add().entries.Restore("k", Written(2, "v"));
  test.Add().entries.Restore("k", Written(11, ""));
  test.patience = Patience::kAllAsked;
  EXPECT_FALSE(test.Decide().is_settled);
  test.patience = Patience::kAllHeld;
  EXPECT_EQ(test.Decide().doubts.size(), 1u);
}

TEST(VerdictTest, WhatComesBeforeAnOpenKeyIsSettled) {
  Case test;
  for (int i = 0; i < 2; ++i) {
    test.Add().entries.Restore("a", Written(1, "v"));
  }
  test.claims[0].entries.Restore("b", Written(2, "v"));
  test.claims[0].entries.Restore("c", Written(3, "v"));
  test.claims[1].entries.Restore("c", Written(3, "v"));
  const RangeVerdict verdict = test.Decide();
  EXPECT_EQ(verdict.last, "a");
  EXPECT_EQ(Taken(verdict, "a"), "v");
  EXPECT_EQ(Taken(verdict, "c"), "");
}

TEST(VerdictTest, WhoHasTheSameStandsForWhatTheNodeHas) {
  Case test;
  test.own.Restore("k", Written(3, "old"));
  test.Add().is_same = true;
  test.Add().entries.Restore("k", Written(3, "old"));
  EXPECT_EQ(Taken(test.Decide(), "k"), "");
  test.claims.pop_back();
  test.Add().entries.Restore("k", Written(7, "new"));
  EXPECT_FALSE(test.Decide().is_settled);
}

TEST(VerdictTest, ItReachesAsFarAsEnoughAnswersDo) {
  Case test;
  PeerClaim& first = test.Add();
  first.last = "b";
  first.entries.Restore("a", Written(1, "1"));
  first.entries.Restore("b", Written(2, "2"));
  PeerClaim& second = test.Add();
  second.last = "a";
  second.entries.Restore("a", Written(1, "1"));
  EXPECT_EQ(test.Decide().last, "a");
  EXPECT_EQ(Taken(test.Decide(), "a"), "1");
  EXPECT_EQ(Taken(test.Decide(), "b"), "");
  PeerClaim& third = test.Add();
  third.entries.Restore("a", Written(1, "1"));
  third.entries.Restore("b", Written(2, "2"));
  EXPECT_EQ(test.Decide().last, "b");
  EXPECT_EQ(Taken(test.Decide(), "b"), "2");
}

TEST(VerdictTest, KeysOutsideOfTheRangeMeanNothing) {
  Case test;
  for (int i = 0; i < 2; ++i) {
    PeerClaim& claim = test.Add();
    for (const char* key : {"a", "b", "c", "d"}) {
      claim.entries.Restore(key, Written(1, "v"));
    }
  }
  const RangeVerdict verdict = test.Decide({.first = "b", .last = "c"});
  EXPECT_EQ(Taken(verdict, "a"), "");
  EXPECT_EQ(Taken(verdict, "b"), "v");
  EXPECT_EQ(Taken(verdict, "c"), "v");
  EXPECT_EQ(Taken(verdict, "d"), "");
}

TEST(VerdictTest, AnAnswerSaysNothingOfKeysBehindItsEnd) {
  Case test;
  test.Add().last = "a";
  test.Add().entries.Restore("b", Written(2, "v"));
  EXPECT_EQ(test.Decide().last, "a");
  EXPECT_TRUE(test.Decide().is_settled);
  test.Add();
  EXPECT_FALSE(test.Decide().is_settled);
}

TEST(VerdictTest, AKeyThatIsGoneGetsTheTombstoneThatMostHave) {
  Case test{.proof = 3};
  test.own.Restore("k", Written(3, "old"));
  const Entry live = Written(9, "invented");
  const Entry most = TombstoneOf(Written(5, ""));
  for (const Entry& entry : {live, live, most, most, TombstoneOf(live)}) {
    test.Add().entries.Restore("k", entry);
  }
  Store lacking;
  ASSERT_TRUE(DecodeEntries(test.Decide().lacking, lacking).ok());
  EXPECT_TRUE(*lacking.entries().Find("k") == most);
}

TEST(VerdictTest, PeersInDoubtProveNoEntryWrong) {
  Case test;
  test.own.Restore("k", Written(3, "v"));
  for (int i = 0; i < 2; ++i) test.Add().doubtful.Restore("k", Written(7, ""));
  EXPECT_TRUE(FindWrong(test.own, kFloor, {}, test.claims, kProof).empty());
}

}  // namespace
}  // namespace distdb::transfer
