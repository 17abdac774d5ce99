#include "core/transfer/doubts.h"

#include <string>

#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

constexpr int kProof = 2;

Version VersionOf(uint64_t seq) {
  return {Timestamp(100 + seq), NodeId(0), Seq(seq), 0};
}

Doubt AboutKey(const std::string& key, uint64_t seq = 7) {
  return {key, {{NodeId(1), VersionOf(seq)}, {NodeId(2), VersionOf(seq)}}};
}

TEST(DoubtsTest, AKeyIsInDoubtUntilTheStoreHasWhatEnoughPeersHave) {
  Doubts doubts(kProof, 10'000);
  doubts.Add({"k",
              {{NodeId(1), VersionOf(1'000'000)},  // It lies.
               {NodeId(2), VersionOf(7)},
               {NodeId(3), VersionOf(9)}}});
  EXPECT_TRUE(doubts.IsAbout("k"));
  EXPECT_FALSE(doubts.IsAbout("j"));
  Store store;
  for (const uint64_t seq : {5, 7, 8}) {
    store.Restore("k", {.version = VersionOf(seq), .value = "v"});
    doubts.Review("k", store);
    EXPECT_TRUE(doubts.IsAbout("k")) << seq;
  }
  store.Restore("k", {.version = VersionOf(9), .value = "v"});
  doubts.Review("k", store);
  EXPECT_TRUE(doubts.empty());
}

// Its peers have not delivered it yet, and hold something older.
TEST(DoubtsTest, WhatThisNodeHasAnsweredIsInDoubtUntilItIsDeliveredAgain) {
  const Doubt answered{"k", {{kAnswered, VersionOf(9)}}, {}};
  Store store;
  store.Restore("k", {.version = VersionOf(7), .value = "v"});
  Doubts doubts(kProof, 10'000);
  doubts.Add(answered);
  doubts.Replace(Range(), {});
  doubts.Replace(Range(), {AboutKey("k")});
  doubts.ReviewAll(store);
  EXPECT_TRUE(doubts.IsAbout("k"));
  Doubts later(kProof, 10'000);
  later.KeepOwn(doubts);
  EXPECT_TRUE(later.IsAbout("k"));
  later.NoteOwn(Seq(8));
  EXPECT_TRUE(later.IsAbout("k"));
  later.NoteOwn(Seq(9));
  EXPECT_TRUE(later.empty());
  store.Restore("k", {.version = VersionOf(9), .value = "w"});
  doubts.ReviewAll(store);
  EXPECT_TRUE(doubts.empty());
}

TEST(DoubtsTest, AnOwnDeliveryLeavesWhatOnlyPeersHaveTold) {
  Doubts doubts(kProof, 10'000);
  doubts.Add(AboutKey("k"));
  doubts.NoteOwn(Seq(9));
  EXPECT_TRUE(doubts.IsAbout("k"));
}

TEST(DoubtsTest, AListWaitsForTheKeysThatItCouldShow) {
  Doubts doubts(kProof, 10'000);
  doubts.Add(AboutKey("b1"));
  const auto waits = [&](const std::string& prefix, const std::string& start) {
    return doubts.IsAbout(List{.prefix = prefix, .start = start});
  };
  EXPECT_TRUE(waits("", ""));
  EXPECT_TRUE(waits("b", ""));
  EXPECT_TRUE(waits("b1", "b1"));
  EXPECT_FALSE(waits("a", ""));
  EXPECT_FALSE(waits("b", "b2"));
  EXPECT_FALSE(waits("c", ""));
  EXPECT_TRUE(doubts.IsAbout(Range{.first = "b", .last = "b1"}));
  EXPECT_FALSE(doubts.IsAbout(Range{.first = "b", .last = "b0"}));
  EXPECT_FALSE(doubts.IsAbout(Range{.first = "b2"}));
}

TEST(DoubtsTest, WhereThereIsNoRoomAllThatFollowIsInDoubt) {
  Doubts doubts(kProof, 1'000);
  for (int i = 100; i < 200; ++i) doubts.Add(AboutKey(std::to_string(i)));
  EXPECT_TRUE(doubts.is_full());
  EXPECT_GT(doubts.size(), 1u);
  EXPECT_LT(doubts.size(), 10u);
  EXPECT_TRUE(doubts.IsAbout("100"));
  EXPECT_FALSE(doubts.IsAbout("1000"));
  for (const char* key : {"150", "1500", "2"}) {
    EXPECT_TRUE(doubts.IsAbout(key)) << key;
    EXPECT_TRUE(doubts.IsAbout(List{.prefix = key})) << key;
  }
  // Peers are asked about one range after the other.
  std::optional<std::string> first = doubts.FirstFrom("");
  for (const char* last : {"1", "110", "150"}) {
    doubts.Replace({.first = *first, .last = last}, {});
    first = doubts.FirstFrom(Next(last));
    ASSERT_TRUE(first.has_value());
  }
  EXPECT_FALSE(doubts.IsAbout("150"));
  EXPECT_TRUE(doubts.IsAbout("151"));
  doubts.Replace({.first = *first}, {AboutKey("3")});
  EXPECT_FALSE(doubts.is_full());
  EXPECT_EQ(doubts.FirstFrom(""), "3");
}

// However many there are, one answer takes no longer for it.
TEST(DoubtsTest, PeersAreToldOfThemRunByRun) {
  Store store;
  Doubts doubts(kProof, 100'000);
  for (int i = 100; i < 200; ++i) doubts.Add(AboutKey(std::to_string(i)));
  EXPECT_LT(doubts.Latest(Range(), 100).size(), 10u);
  EXPECT_EQ(doubts.Latest({.first = "150", .last = "152"}, 1'000).size(), 3u);
  for (const size_t bytes : {1, 100, 100'000}) {
    Range range;
    uint64_t told = 0;
    for (bool is_through = false; !is_through;) {
      const transfer::Run run =
          ReadRun(store, Floor(), range, bytes, Timestamp(),
                  doubts.Latest(range, bytes));
      told += run.keys;
      is_through = !run.last.has_value();
      if (!is_through) range.first = Next(*run.last);
    }
    EXPECT_EQ(told, 100u) << bytes;
  }
}

// There may be more of them than have room, and all keys may be in doubt besides.
TEST(DoubtsTest, WhatThisNodeHasAnsweredStaysInDoubtAmongTheRest) {
  Doubts doubts(kProof, 1'000);
  for (int i = 100; i < 200; ++i) {
    doubts.Add({std::to_string(i), {{kAnswered, VersionOf(9)}}, {}});
  }
  doubts.Replace(Range(), {});
  EXPECT_TRUE(doubts.IsAbout("199"));
  Doubts later(kProof, 1'000);
  later.KeepOwn(doubts);
  later.Replace(Range(), {});
  EXPECT_TRUE(later.IsAbout("199"));
  later.NoteOwnOfRest(Seq(8));
  later.Replace(Range(), {});
  EXPECT_TRUE(later.IsAbout("199"));
  later.NoteOwnOfRest(Seq(9));
  later.Replace(Range(), {});
  EXPECT_FALSE(later.IsAbout("199"));

  Doubts all(kProof, 1'000);
  all.Add({"k", {{kAnswered, VersionOf(9)}}, {}});
  all.AddAll();
  all.Replace(Range(), {});
  EXPECT_TRUE(all.IsAbout("k"));
  all.NoteOwn(Seq(9));
  all.Replace(Range(), {});
  EXPECT_TRUE(all.empty());
}

TEST(DoubtsTest, WhatPeersToldBeforeStillCounts) {
  Doubts doubts(kProof, 10'000);
  doubts.Add({"k", {{NodeId(1), VersionOf(7)}, {NodeId(2), VersionOf(99)}}});
  doubts.Replace(
      {}, {{"k", {{NodeId(2), VersionOf(99)}, {NodeId(3), VersionOf(7)}}}});
  Store store;
  store.Restore("k", {.version = VersionOf(7), .value = "v"});
  doubts.ReviewAll(store);
  EXPECT_TRUE(doubts.empty());
}

TEST(DoubtsTest, AfterACrashAllKeysAre) {
  Doubts doubts(kProof, 10'000);
  doubts.AddAll();
  EXPECT_TRUE(doubts.IsAbout(""));
  EXPECT_TRUE(doubts.IsAbout(List{}));
  doubts.Replace({}, {});
  EXPECT_TRUE(doubts.empty());
}

TEST(DoubtsTest, WhatThisNodeHasAnsweredStandsForNoPeer) {
  Doubts doubts(kProof, 10'000);
  doubts.Add(AboutKey("k", 9));
  doubts.Add({"k", {{kAnswered, VersionOf(7)}, {NodeId(1), VersionOf(7)}}});
  Store store;
  store.Restore("k", {.version = VersionOf(7), .value = "v"});
  doubts.ReviewAll(store);
  EXPECT_TRUE(doubts.IsAbout("k"));
}

}  // namespace
}  // namespace distdb::transfer
