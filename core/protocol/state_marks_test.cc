#include "core/protocol/state_marks.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace distdb {
namespace {

const NodeSet kVoters = NodeSet::FirstN(3);

// The checksum after each entry is its position.
StateMarks After(uint64_t entries) {
  StateMarks marks;
  for (uint64_t entry = 1; entry <= entries; ++entry) {
    marks.BeforeEntry(entry, entry - 1);
  }
  return marks;
}

TEST(StateMarksTest, OneThatDiffersFromMostIsFoundOut) {
  StateMarks marks = After(10);
  marks.Hear(NodeId(1), After(10).Tell(77));
  EXPECT_FALSE(marks.Differs(kVoters, 10)) << "one may be wrong itself";
  marks.Hear(NodeId(2), After(10).Tell(77));
  EXPECT_TRUE(marks.Differs(kVoters, 10));
  EXPECT_FALSE(marks.Differs(kVoters, 77));
}

TEST(StateMarksTest, ANodeIsOvertakenOnceAMajorityHasAppliedItsEntry) {
  StateMarks marks = After(10);
  marks.Hear(NodeId(1), After(300).Tell(300));
  marks.Hear(NodeId(2), After(9).Tell(9));
  marks.Hear(NodeId(5), After(10).Tell(10));
  EXPECT_FALSE(marks.IsOvertaken(kVoters));
  marks.Hear(NodeId(2), After(10).Tell(10));
  EXPECT_TRUE(marks.IsOvertaken(kVoters));
}

TEST(StateMarksTest, WhereAllDifferNobodyIsWrong) {
  StateMarks marks = After(10);
  marks.Hear(NodeId(1), After(10).Tell(77));
  marks.Hear(NodeId(2), After(10).Tell(78));
  EXPECT_FALSE(marks.Differs(kVoters, 10));
}

TEST(StateMarksTest, OnlyThoseThatVoteCount) {
  StateMarks marks = After(10);
  for (const uint32_t node : {1, 5, 6}) {
    marks.Hear(NodeId(node), After(10).Tell(77));
  }
  EXPECT_FALSE(marks.Differs(kVoters, 10));
}

TEST(StateMarksTest, NodesThatAreNotEquallyFarMeetAtTheSamePlaces) {
  StateMarks marks = After(20'000);
  for (const uint32_t node : {1, 2}) {
    StateMarks other;
    for (uint64_t entry = 1; entry <= 20'000 + 300 * node; ++entry) {
      other.BeforeEntry(entry, entry - 1 + (entry > 10'000 ? 7 : 0));
    }
    marks.Hear(NodeId(node), other.Tell(5));
  }
  EXPECT_TRUE(marks.Differs(kVoters, 20'000));
}

TEST(StateMarksTest, SaysNothingOfPlacesThatItHasNotSeen) {
  StateMarks marks;
  EXPECT_TRUE(marks.Tell(5).empty());
  // A snapshot was of some entry before this one.
  marks.BeforeEntry(1'000, 5);
  ASSERT_EQ(marks.Tell(6).size(), 1u);
  EXPECT_EQ(marks.Tell(6)[0], (StateMark{1'000, 6}));
  marks.BeforeEntry(1'100, 6);
  ASSERT_EQ(marks.Tell(7).size(), 2u);
  EXPECT_EQ(marks.Tell(7)[1], (StateMark{1'024, 6}));
}

}  // namespace
}  // namespace distdb
