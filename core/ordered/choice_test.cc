#include "core/ordered/choice.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

// A log is written as its entries, a letter each.
Digest DigestOf(absl::string_view log) {
  Digest digest;
  for (size_t i = 0; i < log.size(); ++i) {
    digest.bytes[i] = static_cast<uint8_t>(log[i]);
  }
  return digest;
}

Place PlaceOf(absl::string_view log) {
  return {log.size(), log.empty() ? Digest() : DigestOf(log)};
}

// What a node shows that has accepted `log` in view 1, which began with nothing. It knows
// the first `decided` entries to be decided.
Witness Shows(uint32_t node, absl::string_view log, size_t decided = 0,
              size_t locked = 0) {
  Witness witness{.node = NodeId(node), .view = 1};
  witness.base = PlaceOf(log.substr(0, decided));
  for (size_t end = decided + 1; end <= log.size(); ++end) {
    witness.accepted.push_back(DigestOf(log.substr(0, end)));
  }
  witness.ordered = PlaceOf(log);
  witness.locked = locked;
  return witness;
}

Line LineOf(absl::string_view log) {
  std::vector<Digest> digests;
  for (size_t end = 0; end <= log.size(); ++end) {
    digests.push_back(DigestOf(log.substr(0, end)));
  }
  return {.forgotten = 0, .at = [digests](Index index) -> const Digest* {
            return index < digests.size() ? &digests[index] : nullptr;
          }};
}

bool MayBeginWith(const std::string& log, int nodes,
                  const std::vector<Witness>& witnesses) {
  return IsSafe(Quorums(nodes), witnesses, LineOf(log));
}

// What a node shows that has begun `view` with `log`.
Witness HasBegun(uint32_t node, View view, absl::string_view log) {
  Witness witness = Shows(node, "");
  witness.view = view;
  witness.begun = PlaceOf(log);
  return witness;
}

TEST(ChoiceTest, WhatMayHaveBeenDecidedStays) {
  // Node 3 is silent, and may have accepted "a", too.
  const std::vector<Witness> shown = {Shows(0, "a"), Shows(1, "a"),
                                      Shows(2, "")};
  EXPECT_TRUE(MayBeginWith("a", 4, shown));
  EXPECT_FALSE(MayBeginWith("", 4, shown));
  EXPECT_FALSE(MayBeginWith("b", 4, shown));
}

TEST(ChoiceTest, WhatNobodyHasAcceptedMayGo) {
  EXPECT_TRUE(MayBeginWith("", 4, {Shows(0, ""), Shows(1, ""), Shows(2, "")}));
}

TEST(ChoiceTest, OneNodeMayDenyItsVote) {
  // Nodes 0 and 1 have decided "a" with node 2, which denies it.
  const std::vector<Witness> shown = {Shows(0, "a"), Shows(2, ""),
                                      Shows(3, "")};
  EXPECT_FALSE(MayBeginWith("", 4, shown));
  EXPECT_TRUE(MayBeginWith("a", 4, shown));
}

TEST(ChoiceTest, TooFewAreNotEnoughForAnyLog) {
  const std::vector<Witness> shown = {Shows(0, "a"), Shows(1, "a")};
  EXPECT_FALSE(MayBeginWith("a", 4, shown));
  EXPECT_FALSE(MayBeginWith("", 4, shown));
}

TEST(ChoiceTest, ALeaderThatHasSignedTwoLogsDoesNotCount) {
  // Node 1 led the view. It has shown "a" to two nodes and "b" to the third.
  const std::vector<Witness> shown = {Shows(0, "a"), Shows(2, "a"),
                                      Shows(3, "b"), Shows(1, "b")};
  EXPECT_TRUE(MayBeginWith("a", 4, shown));
  EXPECT_FALSE(MayBeginWith("b", 4, shown));
}

TEST(ChoiceTest, TwoLogsConvictAlsoWhereOneIsDecided) {
  // Who knows that "b" is decided names nothing else. But its leader has signed "b".
  const std::vector<Witness> shown = {Shows(0, "a"), Shows(2, "b", 1),
                                      Shows(3, "b", 1)};
  EXPECT_TRUE(MayBeginWith("b", 4, shown));
  EXPECT_FALSE(MayBeginWith("a", 4, shown));
}

TEST(ChoiceTest, LocksAreLookedAtWhereTheyDecide) {
  // Of seven nodes five have accepted "a", and said so: that decides, too.
  const std::vector<Witness> shown = {Shows(0, "a", 0, 1), Shows(2, "a", 0, 1),
                                      Shows(3, "", 0, 0), Shows(4, "", 0, 0),
                                      Shows(5, "", 0, 0)};
  EXPECT_FALSE(MayBeginWith("", 7, shown));
  EXPECT_TRUE(MayBeginWith("a", 7, shown));
}

TEST(ChoiceTest, LaterViewsAreLeftOutWhereTheOthersAreEnough) {
  std::vector<Witness> shown = {HasBegun(5, 3, "x"), HasBegun(6, 2, "y")};
  for (uint32_t node = 0; node < 4; ++node) shown.push_back(Shows(node, "a"));
  EXPECT_TRUE(FindEnough(Quorums(7), shown, LineOf("a")).empty());
  shown.push_back(Shows(4, "a"));
  EXPECT_FALSE(MayBeginWith("a", 7, shown));
  const std::vector<Witness> enough =
      FindEnough(Quorums(7), shown, LineOf("a"));
  EXPECT_EQ(enough.size(), 5u);
  EXPECT_TRUE(MayBeginWith("a", 7, enough));
  // The others still have their say.
  EXPECT_TRUE(FindEnough(Quorums(7), shown, LineOf("")).empty());
  EXPECT_EQ(FindEnough(Quorums(7), shown, LineOf("x")).size(), 7u);
}

TEST(ChoiceTest, WhoHasSignedTwoLogsIsFoundOut) {
  const std::optional<TwoLogs> lie =
      FindTwoLogs({{Shows(0, "abc"), Shows(2, "ab"), Shows(3, "axcd")}});
  ASSERT_TRUE(lie.has_value());
  EXPECT_EQ(Quorums(4).LeaderOf(lie->view), NodeId(1));
  EXPECT_EQ(lie->index, 3u);
  EXPECT_NE(lie->first, lie->second);
}

TEST(ChoiceTest, WhoHasOnlyToldSomeLessIsNoLiar) {
  EXPECT_FALSE(FindTwoLogs({{Shows(0, "abc"), Shows(2, "ab"), Shows(3, "", 0)}})
                   .has_value());
  Witness earlier = Shows(3, "x");
  earlier.view = 0;  // It has not begun the last view.
  EXPECT_FALSE(FindTwoLogs({{Shows(0, "abc"), earlier}}).has_value());
}

bool IsWithinAWindowOfOne(const std::string& log,
                          const std::vector<Witness>& witnesses) {
  Line line = LineOf(log);
  line.end = PlaceOf(log);
  line.window = 1;
  return IsSafe(Quorums(4), witnesses, line);
}

TEST(ChoiceTest, OneNodeCannotMoveTheWindow) {
  EXPECT_FALSE(IsWithinAWindowOfOne(
      "ab", {Shows(0, ""), Shows(2, ""), Shows(3, "a", 1)}));
  EXPECT_TRUE(IsWithinAWindowOfOne(
      "ab", {Shows(0, ""), Shows(2, "a", 1), Shows(3, "a", 1)}));
}

TEST(ChoiceTest, TheLastInitialLogMayBeRepeatedButNotExtended) {
  const std::vector<Witness> shown = {Shows(0, ""), Shows(2, ""),
                                      HasBegun(3, 2, "abc")};
  EXPECT_TRUE(IsWithinAWindowOfOne("abc", shown));
  EXPECT_FALSE(IsWithinAWindowOfOne("abcd", shown));
}

TEST(ChoiceTest, TheMessageOfALostDiskDoesNotCount) {
  Line line = LineOf("");
  line.disk = [](NodeId node) { return node == NodeId(2) ? 2u : 1u; };
  EXPECT_FALSE(
      IsSafe(Quorums(4), {{Shows(0, ""), Shows(1, ""), Shows(2, "")}}, line));
}

}  // namespace
}  // namespace distdb::ordered
