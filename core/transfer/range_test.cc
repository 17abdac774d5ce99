#include "core/transfer/range.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/base/fields.h"
#include "core/store/entries_codec.h"
#include "core/transfer/snapshot_trailer.h"
#include "gtest/gtest.h"

namespace distdb::transfer {
namespace {

const Floor kFloor = {Seq(10), Seq(0)};

Store Written(int count) {
  Store store;
  for (int i = 0; i < count; ++i) {
    const auto seq = static_cast<uint64_t>(i) + 1;
    store.Restore("key" + std::to_string(100 + i),
                  {.version = {Timestamp(seq), NodeId(0), Seq(seq), 0},
                   .value = "value"});
  }
  return store;
}

size_t Count(const std::string& entries) {
  Store store;
  EXPECT_TRUE(DecodeEntries(entries, store).ok());
  return store.entries().size();
}

TEST(RangeTest, RunsFollowEachOtherToTheEnd) {
  const Store store = Written(10);
  for (const size_t bytes : {1, 60, 100, 1'000}) {
    size_t found = 0;
    Range range;
    for (;;) {
      const auto run = ReadRun(store, kFloor, range, bytes);
      found += Count(run.within);
      if (!run.last.has_value()) break;
      EXPECT_TRUE(range.Contains(*run.last));
      range.first = Next(*run.last);
    }
    EXPECT_EQ(found, 10u) << bytes;
  }
}

TEST(RangeTest, WhatIsNewerThanTheFloorIsOnlyNamed) {
  const auto run = ReadRun(Written(13), kFloor, {}, 10'000);
  EXPECT_EQ(Count(run.within), 10u);
  EXPECT_EQ(Count(run.newer), 3u);
  EXPECT_EQ(run.newer.find("value"), std::string::npos);
}

TEST(RangeTest, ARangeHasItsLastKeyAndNotTheOneBefore) {
  const auto run = ReadRun(Written(10), kFloor,
                           {.first = "key103", .last = "key104"}, 10'000);
  EXPECT_EQ(Count(run.within), 2u);
  EXPECT_FALSE(run.last.has_value());
  EXPECT_EQ(Count(ReadRun(Written(0), kFloor, {}, 1).within), 0u);
}

// A liar could ask for all of them again and again.
TEST(RangeTest, ARunLeavesOutABoundedNumberOfTombstones) {
  Store store;
  const int count = 2 * static_cast<int>(kLeftOutMax) + 1;
  for (int i = 0; i < count; ++i) {
    store.Restore(std::to_string(1'000'000 + i),
                  {.version = {Timestamp(1), NodeId(0), Seq(1), 0},
                   .deleted = true,
                   .value = ""});
  }
  Range range;
  int runs = 1;
  for (;; ++runs) {
    const auto run = ReadRun(store, kFloor, range, 1'000, Timestamp(1));
    EXPECT_LE(run.left_out, kLeftOutMax);
    EXPECT_EQ(run.keys, 0u);
    if (!run.last.has_value()) break;
    range.first = Next(*run.last);
  }
  EXPECT_EQ(runs, 3);
}

// A keeper whose clock was ahead has dropped it without a tombstone, and the keepers must agree.
TEST(RangeTest, AnExpiredKeyOfAnEarlierEpochIsLeftOut) {
  Store store;
  store.Restore("k", {.version = {Timestamp(0), NodeId(0), Seq(1), 0},
                      .value = "v",
                      .expires_at = 5});
  EXPECT_EQ(ReadRun(store, kFloor, Range{.time = 4}, 1'000).keys, 1u);
  EXPECT_EQ(ReadRun(store, kFloor, Range{.time = 6}, 1'000).keys, 0u);
}

TEST(RangeTest, AnAnswerKeepsToTheLimitsOfWhatAStoreHolds) {
  const auto is_valid = [](const RangeReply& sent) {
    RangeReply read;
    return ReadRangeReply(ToPayload(sent).bytes(), Range(), read);
  };
  const auto run_of = [](const std::string& key) {
    std::string run;
    AppendEntry(run, key, {.version = {Timestamp(1), NodeId(0), Seq(1), 0}});
    return run;
  };
  const std::string longest(kKeyBytesMax, 'k');
  EXPECT_TRUE(is_valid({.last = longest,
                        .entries = run_of(longest),
                        .doubtful = run_of(longest),
                        .positions = std::vector<uint64_t>(kNodesMax)}));
  EXPECT_FALSE(is_valid({.last = longest + "k"}));
  EXPECT_FALSE(is_valid({.positions = std::vector<uint64_t>(kNodesMax + 1)}));
  std::string time;
  AppendTime(time, 1);
  for (const std::string& run : {run_of(longest + "k"), time}) {
    EXPECT_FALSE(is_valid({.entries = run}));
    EXPECT_FALSE(is_valid({.doubtful = run}));
  }
}

// Other versions of distdb have to read them.
TEST(RangeTest, QuestionsAndAnswersHaveTheseBytes) {
  const auto hex = [](auto value) {
    std::string bytes;
    FieldWriter writer(&bytes);
    writer(value);
    return absl::BytesToHexString(bytes);
  };
  EXPECT_EQ(
      hex(Question{.floor = {Seq(7), Seq(300)},
                   .range = {.first = "a", .last = std::nullopt, .time = 42},
                   .wants_positions = true}),
      "02000000"
      "0700000000000000"
      "2c01000000000000"
      "0100000061"
      "00"
      "2a00000000000000"
      "01"
      "00000000"
      "0000000000000000");
  EXPECT_EQ(hex(RangeReply{.is_same = false,
                           .last = "b",
                           .entries = "xy",
                           .doubtful = "z",
                           .positions = {5},
                           .keys = 7}),
            "00"
            "010100000062"
            "020000007879"
            "010000007a"
            "01000000"
            "0500000000000000"
            "0700000000000000");
  EXPECT_EQ(hex(Collected{.newest = Timestamp(9), .floor = {Seq(3)}}),
            "0900000000000000"
            "01000000"
            "0300000000000000");
  const Doubt doubt{
      .key = "k",
      .holdings = {{NodeId(2), {Timestamp(4), NodeId(1), Seq(5), 6}}}};
  EXPECT_EQ(hex(SnapshotTrailer{.lost_by_peers = 1,
                                .named = Timestamp(2),
                                .doubts = std::vector{doubt}}),
            "000000000000000000000000"
            "0100000000000000"
            "0200000000000000"
            "0101000000"
            "010000006b"
            "01000000"
            "0102000000"
            "040000000000000001000000050000000000000006000000"
            "0000000000000000");
}

}  // namespace
}  // namespace distdb::transfer
