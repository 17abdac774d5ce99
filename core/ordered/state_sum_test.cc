#include "core/ordered/state_sum.h"

#include <string>
#include <vector>

#include "core/store/entries_codec.h"
#include "core/store/entry.h"
#include "core/store/entry_codec.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

const distdb::testing::TestDigester kDigester{};

std::string EntryOf(const std::string& key, const std::string& value,
                    uint64_t position = 1) {
  distdb::Entry entry{.version = {Timestamp(position), NodeId(0), Seq(1)}};
  entry.value = value;
  std::string run;
  AppendEntry(run, key, entry);
  return run;
}

std::string ChangeOf(uint64_t revision, const std::string& key) {
  std::string run;
  AppendChange(run, {.revision = revision, .key = key});
  return run;
}

std::string RevisionsOf(uint64_t now, uint64_t compacted) {
  KeyHistory history(compacted);
  history.GoOnFrom(now);
  history.RestoreRevisions(now, compacted);
  std::string run;
  AppendRevisions(run, history, Leases(), AuthTable());
  return run;
}

Digest SumOf(const std::vector<std::string>& runs,
             const std::vector<std::string>& passed = {}) {
  StateSum sum(&kDigester);
  for (size_t i = 0; i < runs.size(); ++i) {
    EXPECT_TRUE(sum.Add(runs[i]).ok());
    if (i < passed.size()) sum.Pass(passed[i]);
  }
  return sum.Finish();
}

TEST(StateSumTest, TheSameStateHasOneSumHoweverItIsWritten) {
  const std::string a = EntryOf("a", "1");
  const std::string b = EntryOf("b", "2");
  const std::string c = EntryOf("c", "3");
  const Digest sum = SumOf({a + b + c});
  EXPECT_EQ(SumOf({a, b, c}, {"a", "b", "c"}), sum);
  // What changes meanwhile comes earlier.
  EXPECT_EQ(SumOf({c + a, b}, {"a", "c"}), sum);
  EXPECT_EQ(SumOf({b, c, a}), sum);
}

TEST(StateSumTest, AnotherStateHasAnother) {
  const std::string a = EntryOf("a", "1");
  const Digest sum = SumOf({a});
  EXPECT_NE(SumOf({EntryOf("a", "2")}), sum);
  EXPECT_NE(SumOf({EntryOf("b", "1")}), sum);
  EXPECT_NE(SumOf({EntryOf("a", "1", 2)}), sum);
  EXPECT_NE(SumOf({a + EntryOf("b", "")}), sum);
  EXPECT_NE(SumOf({}), sum);
}

TEST(StateSumTest, ManyKeysMakeOneSum) {
  std::vector<std::string> runs;
  std::string together;
  for (int i = 1000; i < 2000; ++i) {
    runs.push_back(EntryOf("k" + std::to_string(i), "v"));
    together += runs.back();
  }
  EXPECT_EQ(SumOf(runs), SumOf({together}));
  std::vector<std::string> passed;
  for (int i = 1000; i < 2000; ++i) passed.push_back("k" + std::to_string(i));
  EXPECT_EQ(SumOf(runs, passed), SumOf({together}));
}

TEST(StateSumTest, ALocalHistoryLeavesNoWorkForTheEnd) {
  std::vector<std::string> runs{EntryOf("z", "1") + EntryOf("a", "1")};
  for (int i = 1; i < 1000; ++i)
    runs.push_back(ChangeOf(i, "a") + ChangeOf(i, "z"));
  runs.push_back(RevisionsOf(1000, 1));
  StateSum local(&kDigester);
  for (const std::string& run : runs) {
    ASSERT_TRUE(local.Add(run).ok());
    local.Pass("a");
  }
  EXPECT_TRUE(local.FoldSome(0));
  EXPECT_EQ(local.Finish(), SumOf(runs));
}

TEST(StateSumTest, WhatIsCompactedDoesNotCount) {
  const std::string end = RevisionsOf(9, 5);
  const Digest sum = SumOf({ChangeOf(6, "a") + end});
  EXPECT_EQ(SumOf({ChangeOf(3, "b") + ChangeOf(6, "a") + end}), sum);
  EXPECT_NE(SumOf({ChangeOf(5, "b") + ChangeOf(6, "a") + end}), sum);
}

// Each of these would have the sum of a true state, and make another store.
TEST(StateSumTest, ItemsInAFalseOrderAreRefused) {
  const std::string end = RevisionsOf(9, 5);
  for (const std::string& run :
       {ChangeOf(6, "a") + ChangeOf(3, "a") + end, end + ChangeOf(6, "a"),
        end + EntryOf("a", "1")}) {
    StateSum sum(&kDigester);
    EXPECT_FALSE(sum.Add(run).ok());
  }
}

TEST(StateSumTest, WhatIsNoRunIsRefused) {
  StateSum sum(&kDigester);
  EXPECT_FALSE(sum.Add("x").ok());
}

}  // namespace
}  // namespace distdb::ordered
