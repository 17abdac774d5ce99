#include "core/log/unfinished_snapshot.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/log/log_format.h"
#include "core/log/log_recovery.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"
#include "core/testing/folder.h"

namespace distdb {
namespace {

class UnfinishedSnapshotTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kSegment = 4096;

  static absl::StatusOr<SegmentedLog::Opened> Open(Folder& disk,
                                                   uint64_t free_bytes) {
    return SegmentedLog::Open(disk.NewDirectory(), {7, NodeId(1), Epoch(1)},
                              kSegment, /*source=*/nullptr, free_bytes);
  }
  // Three records fill a segment.
  static void Append(SegmentedLog& log, RecordKind kind, int count = 1) {
    for (int i = 0; i < count; ++i) {
      log.Add({.token = log.last() + 1,
               .kind = kind,
               .instance = {Epoch(1), NodeId(1), Seq(1)},
               .payload = Payload(std::string(1200, 'x'))});
      ASSERT_TRUE(log.Write().ok());
      ASSERT_TRUE(log.Close().ok());
    }
  }
  // Five records are needed.
  static void WriteMostOfASnapshot(Folder& disk) {
    const SegmentedLog::Opened opened = Open(disk, UINT64_MAX).value();
    Append(*opened.log, RecordKind::kEcho, 4);
    Append(*opened.log, RecordKind::kSnapshotBegin);
    Append(*opened.log, RecordKind::kSnapshotEntries, 10);
  }

  Folder disk_;
};

TEST_F(UnfinishedSnapshotTest, ItsSegmentsGoBackToTheReserveOfAFullDisk) {
  WriteMostOfASnapshot(disk_);
  EXPECT_EQ(Open(disk_, UINT64_MAX)->records.size(), 15u);
  disk_.SetCapacity(disk_.used());
  const SegmentedLog::Opened opened = Open(disk_, 0).value();
  EXPECT_EQ(opened.records.size(), 5u);
  EXPECT_GE(opened.log->reserve_bytes(), 2 * kSegment);
}

TEST_F(UnfinishedSnapshotTest, ABadByteInASegmentHeaderKeepsNoSpace) {
  for (uint64_t segment = 2; segment <= 5; ++segment) {
    for (size_t at = 0; at < kSegmentHeaderBytes; ++at) {
      Folder disk;
      WriteMostOfASnapshot(disk);
      std::string bytes = disk.Read(SegmentName(segment));
      bytes[at] ^= 0x21;
      disk.Overwrite(SegmentName(segment), bytes);
      const auto opened = Open(disk, 0);
      ASSERT_TRUE(opened.ok()) << opened.status();
      EXPECT_EQ(opened->records.size(), 5u) << segment << " " << at;
    }
  }
}

TEST_F(UnfinishedSnapshotTest, NoOtherRecordIsDroppedNorAnythingBeforeIt) {
  for (const RecordKind last :
       {RecordKind::kEcho, RecordKind::kBallot, RecordKind::kValues,
        RecordKind::kSnapshotEnd}) {
    Folder disk;
    WriteMostOfASnapshot(disk);
    Append(*Open(disk, UINT64_MAX)->log, last);
    EXPECT_EQ(Open(disk, 0)->records.size(), 16u);
  }
}

TEST_F(UnfinishedSnapshotTest, AStartMayBeKilledAnywhereAndThenLosePower) {
  for (uint64_t operations = 0; operations < 60; ++operations) {
    for (uint64_t seed = 0; seed < 12; ++seed) {
      uint64_t state = seed;
      const auto draw = [&](uint64_t bound) {
        state = state * 6364136223846793005 + 1442695040888963407;
        return (state >> 33) % bound;
      };
      Folder disk;
      WriteMostOfASnapshot(disk);
      disk.SetCapacity(disk.used());
      disk.StopAfter(disk.operations() + operations);
      Open(disk, 0).status().IgnoreError();
      disk.EndProcess();
      if (seed % 3 == 0) disk.CutPowerBySector(draw);
      // The disk may have room again by the next start.
      disk.MakeRoom();
      size_t count = 0;
      {
        const auto opened = Open(disk, seed % 2 == 0 ? 0 : UINT64_MAX);
        ASSERT_TRUE(opened.ok()) << operations << ": " << opened.status();
        count = opened->records.size();
        ASSERT_GE(count, 5u);
        Append(*opened->log, RecordKind::kReady);
      }
      disk.CutPowerBySector(draw);
      const auto opened = Open(disk, 0);
      ASSERT_TRUE(opened.ok()) << operations << ": " << opened.status();
      ASSERT_EQ(opened->records.size(), count + 1) << operations;
      EXPECT_EQ(opened->records.back().kind, RecordKind::kReady);
    }
  }
}

}  // namespace
}  // namespace distdb
