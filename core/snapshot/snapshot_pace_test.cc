#include "core/snapshot/snapshot_pace.h"

#include <cstddef>
#include <string>

#include "gtest/gtest.h"

namespace distdb {
namespace {

constexpr size_t kLogBytes = 16'000;

Record RecordOf(RecordKind kind, size_t payload_bytes) {
  return {.kind = kind, .payload = Payload(std::string(payload_bytes, 'p'))};
}

void WriteLog(SnapshotPace& pace, size_t bytes) {
  while (bytes > 0) {
    pace.Count(RecordOf(RecordKind::kEcho, 936));  // 1,000 with what is around.
    bytes -= 1000;
  }
}

void WriteSnapshot(SnapshotPace& pace, size_t bytes) {
  pace.Begin();
  pace.Count(RecordOf(RecordKind::kSnapshotEntries, bytes - 64));
  pace.End();
}

TEST(SnapshotPaceTest, OneIsDueAfterSoMuchLogAndAsMuchAsTheLastOneTook) {
  SnapshotPace pace(kLogBytes);
  WriteLog(pace, kLogBytes - 1000);
  EXPECT_FALSE(pace.is_due());
  WriteLog(pace, 1000);
  EXPECT_TRUE(pace.is_due());
  WriteSnapshot(pace, 20'000);
  WriteLog(pace, 19'000);
  EXPECT_FALSE(pace.is_due());
  WriteLog(pace, 1000);
  EXPECT_TRUE(pace.is_due());
}

TEST(SnapshotPaceTest, OnAFullDiskOneIsUrgentWhereItFreesAFairPart) {
  SnapshotPace pace(kLogBytes);
  WriteSnapshot(pace, 40'000);
  WriteLog(pace, 9000);
  pace.Refused(/*under_way=*/false);
  EXPECT_FALSE(pace.urgent()) << "it would free little of what it takes";
  WriteLog(pace, 1000);
  pace.Refused(/*under_way=*/false);
  EXPECT_TRUE(pace.urgent());
  EXPECT_TRUE(pace.is_due());
  WriteSnapshot(pace, 40'000);
  EXPECT_FALSE(pace.urgent());
  EXPECT_FALSE(pace.is_due());
}

TEST(SnapshotPaceTest, ADiskThatIsSmallBesideTheLogWantedIsFreedToo) {
  SnapshotPace pace(size_t{1} << 30);
  WriteLog(pace, 900'000);
  pace.Refused(/*under_way=*/false);
  EXPECT_FALSE(pace.urgent());
  WriteLog(pace, 200'000);
  pace.Refused(/*under_way=*/false);
  EXPECT_TRUE(pace.urgent());
}

TEST(SnapshotPaceTest, OneUnderWayBecomesUrgentWhenTheDiskIsFull) {
  SnapshotPace pace(kLogBytes);
  pace.Begin();
  pace.Refused(/*under_way=*/true);
  EXPECT_TRUE(pace.urgent());
}

// It cannot begin until the refused write fits, and only an urgent one gets the reserve for that.
TEST(SnapshotPaceTest, OneThatIsWantedBecomesUrgentWhenTheDiskIsFull) {
  SnapshotPace pace(kLogBytes);
  WriteSnapshot(pace, 40'000);
  pace.Want();
  EXPECT_FALSE(pace.urgent());
  pace.Refused(/*under_way=*/false);
  EXPECT_TRUE(pace.urgent());
}

// As where a leader's snapshot is on its way, and each time the link breaks.
TEST(SnapshotPaceTest, ThoseThatWereGivenUpAreWorthACompleteOne) {
  SnapshotPace pace(kLogBytes);
  SnapshotPace restarted(kLogBytes);
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(pace.is_due());
    pace.Refused(/*under_way=*/false);
    EXPECT_FALSE(pace.urgent()) << "the last one alone may be too large";
    pace.Begin();
    restarted.Recover(RecordOf(RecordKind::kSnapshotBegin, 0));
    const Record entries = RecordOf(RecordKind::kSnapshotEntries, kLogBytes);
    pace.Count(entries);
    restarted.Recover(entries);
    pace.GiveUp();
  }
  EXPECT_TRUE(pace.is_due());
  EXPECT_TRUE(restarted.is_due());
  pace.Refused(/*under_way=*/false);
  EXPECT_TRUE(pace.urgent());
  WriteSnapshot(pace, 1000);
  EXPECT_FALSE(pace.urgent());
  EXPECT_FALSE(pace.is_due());
}

TEST(SnapshotPaceTest, WhatSurvivedCountsAsItWasWritten) {
  SnapshotPace pace(kLogBytes);
  // One that a crash cut off counts for nothing.
  pace.Recover(RecordOf(RecordKind::kSnapshotBegin, 100));
  pace.Recover(RecordOf(RecordKind::kSnapshotEntries, 50'000));
  pace.Recover(RecordOf(RecordKind::kSnapshotBegin, 36));
  pace.Recover(RecordOf(RecordKind::kEcho, 936));
  pace.Recover(RecordOf(RecordKind::kSnapshotEntries, 19'000 - 164 - 64));
  pace.Recover(RecordOf(RecordKind::kSnapshotEnd, 0));
  EXPECT_EQ(pace.due_bytes(), 19'000u);
}

TEST(SnapshotPaceTest, NoneIsDueWhileItWouldFreeLittleUnlessAMemberLags) {
  SnapshotPace pace(kLogBytes);
  WriteLog(pace, 10 * kLogBytes);
  pace.NoteState(9 * kLogBytes, /*member_lags=*/false);
  EXPECT_FALSE(pace.is_due() || pace.is_overdue());
  pace.NoteState(9 * kLogBytes, /*member_lags=*/true);
  EXPECT_TRUE(pace.is_due());
  pace.NoteState(5 * kLogBytes, /*member_lags=*/false);
  EXPECT_TRUE(pace.is_due() && pace.is_overdue());
}

TEST(SnapshotPaceTest, ALargeIndexIsWrittenThoughItFreesNothing) {
  constexpr size_t kLarge = SnapshotPace::kLargeIndexBytes;
  SnapshotPace pace(kLogBytes);
  WriteLog(pace, 10 * kLogBytes);
  pace.NoteState(kLarge, /*member_lags=*/false, /*is_index=*/false);
  EXPECT_FALSE(pace.is_due());
  pace.NoteState(kLarge - 1, /*member_lags=*/false, /*is_index=*/true);
  EXPECT_FALSE(pace.is_due());
  pace.NoteState(kLarge, /*member_lags=*/false, /*is_index=*/true);
  EXPECT_TRUE(pace.is_due());
  WriteSnapshot(pace, 20 * kLogBytes);
  WriteLog(pace, 19 * kLogBytes);
  EXPECT_FALSE(pace.is_due())
      << "snapshots are at most half of what is written";
}

TEST(SnapshotPaceTest, OneThatIsLargerThanItsLogIsNotUrgent) {
  SnapshotPace pace(kLogBytes);
  pace.Count(RecordOf(RecordKind::kEntry, kLogBytes));
  pace.NoteState(2 * kLogBytes, /*member_lags=*/false);
  pace.Refused(/*under_way=*/false);
  EXPECT_FALSE(pace.urgent());
}

}  // namespace
}  // namespace distdb
