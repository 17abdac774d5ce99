#include "core/log/segmented_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/log/log_format.h"
#include "core/protocol/record.h"
#include "core/space/budget.h"
#include "core/testing/folder.h"

namespace distdb {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr LogIdentity kIdentity{7, NodeId(1), Epoch(1)};

Record RecordOf(uint64_t token, const std::string& payload) {
  Record record;
  record.token = Token(token);
  record.kind = RecordKind::kEcho;
  record.instance = {Epoch(1), NodeId(0), Seq(token)};
  record.payload = Payload(payload);
  return record;
}

constexpr uint64_t kSegmentBytes = 4096;

absl::Status Sync(SegmentedLog& log) {
  log.BeginSync(/*mark=*/false);
  const absl::Status status = log.Sync();
  if (status.ok()) log.EndSync();
  return status;
}

uint64_t LoseAll(uint64_t n) { return n - 1; }

class SegmentedLogTest : public ::testing::Test {
 protected:
  static constexpr char kFirstPath[] = "disk/log-0000000001";
  std::string first() const { return disk_.Read("log-0000000001"); }
  void SetFirst(const std::string& bytes) {
    disk_.Overwrite("log-0000000001", bytes);
  }
  void FlipInFirst(size_t at) {
    std::string bytes = first();
    bytes[at] ^= 1;
    SetFirst(bytes);
  }

  std::vector<std::string> Segments() const {
    std::vector<std::string> names = disk_.List();
    std::erase_if(names, [](const std::string& name) {
      return !absl::StartsWith(name, "log-");
    });
    return names;
  }

  absl::Status TryOpen(const LogIdentity& identity = kIdentity) {
    return SegmentedLog::Open(disk_.NewDirectory(), identity, kSegmentBytes)
        .status();
  }
  SegmentedLog::Opened Open() {
    absl::StatusOr<SegmentedLog::Opened> opened =
        SegmentedLog::Open(disk_.NewDirectory(), kIdentity, kSegmentBytes);
    EXPECT_TRUE(opened.ok()) << opened.status();
    return opened.ok() ? *std::move(opened) : SegmentedLog::Opened{};
  }

  static void Commit(SegmentedLog& log, uint64_t token,
                     const std::string& payload) {
    log.Add(RecordOf(token, payload));
    ASSERT_TRUE(log.Write().ok());
    ASSERT_TRUE(Sync(log).ok());
  }

  // A log of `count` records, each synced on its own, and closed.
  void WriteLog(int count) {
    const SegmentedLog::Opened opened = Open();
    for (int i = 1; i <= count; ++i) {
      Commit(*opened.log, i, absl::StrCat("payload ", i));
    }
  }

  Folder disk_;
};

TEST_F(SegmentedLogTest, ANewLogIsEmpty) {
  const SegmentedLog::Opened opened = Open();
  EXPECT_TRUE(opened.records.empty());
  EXPECT_EQ(opened.torn_bytes, 0u);
  EXPECT_EQ(opened.log->last(), Token(0));
  EXPECT_FALSE(opened.log->has_pending());
}

TEST_F(SegmentedLogTest, WhatWasSyncedIsThereAfterAReopen) {
  WriteLog(3);
  const SegmentedLog::Opened opened = Open();
  ASSERT_EQ(opened.records.size(), 3u);
  EXPECT_EQ(opened.records[2], RecordOf(3, "payload 3"));
  EXPECT_EQ(opened.log->last(), Token(3));
}

TEST_F(SegmentedLogTest, AddedButNotWrittenIsNotInTheFile) {
  {
    const SegmentedLog::Opened opened = Open();
    opened.log->Add(RecordOf(1, "x"));
    EXPECT_EQ(opened.log->first_pending(), Token(1));
  }
  EXPECT_TRUE(Open().records.empty());
}

TEST_F(SegmentedLogTest, LoadsRecordsOfThisLifeAndOfEarlierOnes) {
  WriteLog(2);
  const SegmentedLog::Opened opened = Open();
  opened.log->Add(RecordOf(3, "third"));
  EXPECT_EQ(opened.log->Load(Token(3)).status().code(),
            absl::StatusCode::kNotFound);
  ASSERT_TRUE(opened.log->Write().ok());
  EXPECT_EQ(*opened.log->Load(Token(1)), RecordOf(1, "payload 1"));
  EXPECT_EQ(*opened.log->Load(Token(3)), RecordOf(3, "third"));
  EXPECT_FALSE(opened.log->Load(Token(0)).ok());
  EXPECT_FALSE(opened.log->Load(Token(4)).ok());
}

TEST_F(SegmentedLogTest, LoadRefusesBytesThatHaveRotted) {
  WriteLog(2);
  const SegmentedLog::Opened opened = Open();
  FlipInFirst(first().find("payload 2"));
  EXPECT_TRUE(opened.log->Load(Token(1)).ok());
  const absl::Status status = opened.log->Load(Token(2)).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(status.message()),
              HasSubstr(absl::StrCat(kFirstPath, ", byte 138")));
}

TEST_F(SegmentedLogTest, LoadsFromAnySegment) {
  const std::string payload(1500, 'x');
  const SegmentedLog::Opened opened = Open();
  for (int i = 1; i <= 10; ++i) {
    Commit(*opened.log, i, absl::StrCat(i, payload));
  }
  EXPECT_EQ(opened.log->segments(), 5u);
  for (const uint64_t token : {9, 1, 10, 2, 5, 6}) {
    const absl::StatusOr<Record> record = opened.log->Load(Token(token));
    ASSERT_TRUE(record.ok()) << record.status();
    EXPECT_EQ(*record, RecordOf(token, absl::StrCat(token, payload)));
  }
}

TEST_F(SegmentedLogTest, SegmentsAreAsLargeAsToldFromTheBeginning) {
  const std::string payload(1500, 'x');
  const SegmentedLog::Opened opened = Open();
  for (int i = 1; i <= 4; ++i) Commit(*opened.log, i, payload);
  EXPECT_EQ(disk_.Read(Segments().back()).size(), kSegmentBytes);
  Commit(*opened.log, 5, std::string(10'000, 'y'));
  const std::vector<std::string> names = Segments();
  ASSERT_EQ(names.size(), 3u);
  EXPECT_LT(disk_.Read(names[1]).size(), 3'300u) << "its unused end is freed";
  EXPECT_GT(disk_.Read(names[2]).size(), 10'000u) << "a write is never in two";
}

TEST_F(SegmentedLogTest, RemovesWholeSegmentsThatAreNotNeeded) {
  const std::string payload(1500, 'x');
  {
    const SegmentedLog::Opened opened = Open();
    for (int i = 1; i <= 10; ++i) Commit(*opened.log, i, payload);
    opened.log->Discard(Token(6));
    for (int i = 0; i < 2; ++i) ASSERT_TRUE(Sync(*opened.log).ok());
    EXPECT_EQ(opened.log->segments(), 3u);
    const std::vector<std::string> names = Segments();
    ASSERT_EQ(names.size(), 3u);
    EXPECT_EQ(names[0], "log-0000000003");
    EXPECT_EQ(opened.log->Load(Token(4)).status().code(),
              absl::StatusCode::kNotFound);
    EXPECT_TRUE(opened.log->Load(Token(5)).ok()) << "with 6 in one segment";
    Commit(*opened.log, 11, payload);
  }
  const SegmentedLog::Opened opened = Open();
  ASSERT_EQ(opened.records.size(), 7u);
  EXPECT_EQ(opened.records[0].instance.seq, Seq(5));
  EXPECT_EQ(opened.records[0].token, Token(1)) << "they are numbered anew";
  EXPECT_TRUE(opened.log->Load(Token(1)).ok());
}

TEST_F(SegmentedLogTest, NoSyncRemovesManySegmentsUnlessTheDiskIsFull) {
  const SegmentedLog::Opened opened = Open();
  SegmentedLog& log = *opened.log;
  uint64_t token = 0;
  for (const bool is_full : {false, true, false}) {
    for (int i = 0; i < 40; ++i) Commit(log, ++token, std::string(3000, 'x'));
    log.Add(RecordOf(++token, "the end of a snapshot"));
    ASSERT_TRUE(log.Write({.give_up = is_full}).ok());
    log.Discard(Token(token));
    size_t most = 0;
    while (log.HasUnsyncedMark()) {
      const size_t before = Segments().size();
      log.BeginSync(/*mark=*/true);
      ASSERT_TRUE(log.Sync().ok());
      log.EndSync();
      most = std::max(most, before - Segments().size());
      const uint64_t last = log.FindSynced(0)->header.number;
      EXPECT_TRUE(log.HasFile(last + 1 - Segments().size()));
      EXPECT_FALSE(log.HasFile(last - Segments().size()));
    }
    EXPECT_EQ(most, is_full ? 40u : 1u);
    EXPECT_EQ(Segments().size(), 1u);
  }
}

TEST_F(SegmentedLogTest, RemovalOutpacesWritesThatEachFillASegment) {
  const SegmentedLog::Opened opened = Open();
  const std::string payload(3000, 'x');
  for (int i = 1; i <= 20; ++i) Commit(*opened.log, i, payload);
  for (int i = 21; i <= 45; ++i) {
    opened.log->Discard(Token(i - 1));
    Commit(*opened.log, i, payload);
  }
  EXPECT_LE(Segments().size(), 3u);
}

TEST_F(SegmentedLogTest, TheLastSegmentCanGoWhenItIsLeft) {
  {
    const SegmentedLog::Opened opened = Open();
    Commit(*opened.log, 1, "x");
    opened.log->Leave(7);
    Commit(*opened.log, 2, "x");
    EXPECT_EQ(opened.log->segments(), 1u) << "that was another one";
    opened.log->Leave(1);
    opened.log->Leave(7);
    Commit(*opened.log, 3, "x");
    Commit(*opened.log, 4, "x");
    EXPECT_EQ(opened.log->segments(), 2u);
    EXPECT_TRUE(opened.log->IsNeeded(1));
    opened.log->Discard(Token(3));
    EXPECT_FALSE(opened.log->IsNeeded(1));
    opened.log->BeginSync(/*mark=*/false);
    EXPECT_TRUE(opened.log->HasFile(1)) << "and a crash may leave it there";
    // Whatever has become of the file.
    ASSERT_TRUE(disk_.NewDirectory()->Remove("log-0000000001").ok());
    ASSERT_TRUE(opened.log->Sync().ok());
    opened.log->EndSync();
    EXPECT_FALSE(opened.log->HasFile(1));
  }
  EXPECT_EQ(Open().records.size(), 2u);
}

TEST_F(SegmentedLogTest, SaysWhatOfItIsCompleteAndOnDisk) {
  const std::string payload(1500, 'x');
  const SegmentedLog::Opened opened = Open();
  SegmentedLog& log = *opened.log;
  for (int i = 1; i <= 4; ++i) Commit(log, i, payload);
  ASSERT_EQ(log.segments(), 2u);
  EXPECT_EQ(log.FindSynced(0)->header.number, 1u);
  EXPECT_EQ(log.FindSynced(1)->end, log.FindSynced(2)->header.begin);
  EXPECT_EQ(log.FindSynced(2)->end, log.bytes());
  // A write under way, to a segment that has no name yet.
  log.Add(RecordOf(5, payload));
  ASSERT_TRUE(log.Write().ok());
  ASSERT_EQ(log.segments(), 3u);
  EXPECT_EQ(log.FindSynced(3), std::nullopt);
  ASSERT_TRUE(Sync(log).ok());
  EXPECT_EQ(log.FindSynced(3)->end, log.bytes());
  log.Add(RecordOf(6, "x"));
  ASSERT_TRUE(log.Write().ok());
  EXPECT_LT(log.FindSynced(3)->end, log.bytes());
}

TEST_F(SegmentedLogTest, TheMarkAloneIsSyncedWhenNothingElseIs) {
  const SegmentedLog::Opened opened = Open();
  EXPECT_FALSE(opened.log->HasUnsyncedMark());
  Commit(*opened.log, 1, "x");
  EXPECT_TRUE(opened.log->HasUnsyncedMark());
  opened.log->BeginSync(/*mark=*/true);
  ASSERT_TRUE(opened.log->Sync().ok());
  opened.log->EndSync();
  EXPECT_FALSE(opened.log->HasUnsyncedMark());
}

TEST_F(SegmentedLogTest, SmallWritesFindTheFileFilledWithZeros) {
  Folder disk;
  absl::StatusOr<SegmentedLog::Opened> opened =
      SegmentedLog::Open(disk.NewDirectory(), kIdentity, 1024 * 1024);
  ASSERT_TRUE(opened.ok()) << opened.status();
  uint64_t token = 0;
  const auto operations_of = [&](size_t bytes) {
    const uint64_t before = disk.operations();
    Commit(*opened->log, ++token, std::string(bytes, 'x'));
    return disk.operations() - before;
  };
  const uint64_t with_zeros = operations_of(100);
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(operations_of(100), with_zeros - 1)
        << "one write of zeros before";
  }
  EXPECT_EQ(operations_of(100'000), with_zeros - 1) << "not behind a large one";
  EXPECT_EQ(operations_of(100), with_zeros) << "they are used up";
}

TEST_F(SegmentedLogTest, CutsATornTailAndGoesOn) {
  WriteLog(2);
  SetFirst(first().replace(first().find_last_not_of('\0') + 1, 4, "torn"));
  {
    const SegmentedLog::Opened opened = Open();
    EXPECT_EQ(opened.records.size(), 2u);
    EXPECT_EQ(opened.torn_bytes, 4u);
    EXPECT_EQ(opened.torn_file, kFirstPath);
    Commit(*opened.log, 3, "again");
  }
  EXPECT_THAT(first(), Not(HasSubstr("torn")));
  const SegmentedLog::Opened opened = Open();
  EXPECT_EQ(opened.torn_bytes, 0u);
  ASSERT_EQ(opened.records.size(), 3u);
  EXPECT_EQ(opened.records[2], RecordOf(3, "again"));
}

TEST_F(SegmentedLogTest, RefusesADamagedLogWithFileOffsetAndMend) {
  WriteLog(3);
  FlipInFirst(kSegmentHeaderBytes + kLogFrameHeaderBytes + 5);
  const std::string bytes = first();
  const absl::Status status = TryOpen();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(status.message()),
              AllOf(HasSubstr(kFirstPath),
                    HasSubstr(absl::StrCat("byte ", kSegmentHeaderBytes)),
                    HasSubstr("move the files log* out of data_dir")));
  EXPECT_EQ(first(), bytes) << "damage is kept as it is";
}

TEST_F(SegmentedLogTest, WhatWasAddedDuringASyncVouchesForIt) {
  {
    const SegmentedLog::Opened opened = Open();
    SegmentedLog& log = *opened.log;
    log.Add(RecordOf(1, "one"));
    ASSERT_TRUE(log.Write().ok());
    log.BeginSync(/*mark=*/false);
    log.Add(RecordOf(2, "two"));
    log.Add(RecordOf(3, "three"));
    ASSERT_TRUE(log.Sync().ok());
    log.EndSync();
    ASSERT_TRUE(log.Write().ok());
    ASSERT_TRUE(Sync(log).ok());
    EXPECT_EQ(*log.Load(Token(3)), RecordOf(3, "three"));
  }
  // The power goes before the mark is on disk.
  disk_.CutPowerBySector(LoseAll);
  FlipInFirst(first().find("one"));
  EXPECT_EQ(TryOpen().code(), absl::StatusCode::kDataLoss);
}

TEST_F(SegmentedLogTest, RefusesALogThatHasBeenEmptied) {
  WriteLog(3);
  SetFirst("");
  const absl::Status status = TryOpen();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(
      std::string(status.message()),
      HasSubstr(absl::StrCat(kFirstPath,
                             ": truncated segment header: 0 of 60 bytes; "
                             "first save what is intact with `distdb backup "
                             "FILE --data_dir=DIR --skip_damaged`. Then, "
                             "to recover from the other nodes, move the files "
                             "log* out of data_dir")));
}

TEST_F(SegmentedLogTest, RefusesTheLogOfAnotherNode) {
  WriteLog(1);
  for (const LogIdentity& other : {LogIdentity{8, NodeId(1), Epoch(1)},
                                   LogIdentity{7, NodeId(2), Epoch(1)},
                                   LogIdentity{7, NodeId(1), Epoch(2)}}) {
    const absl::Status status = TryOpen(other);
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(status.message()),
                HasSubstr("this log belongs to node 2 of cluster"));
  }
}

TEST_F(SegmentedLogTest, RefusesAnotherLargestValueThanTheLogBeganWith) {
  WriteLog(1);
  const absl::Status status =
      TryOpen(LogIdentity{7 ^ (uint64_t{4} << 20), NodeId(1), Epoch(1)});
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(
      std::string(status.message()),
      HasSubstr("the cluster was created with a different value_bytes_max"));
}

TEST_F(SegmentedLogTest, AnUnfinishedCreationIsForgotten) {
  for (const char* name : {"log.synced.new", "log.new"}) {
    const auto file = disk_.NewDirectory()->Create(name);
    ASSERT_TRUE(file.ok()) << file.status();
    ASSERT_TRUE((*file)->Write(0, "distd").ok());
    EXPECT_TRUE(Open().records.empty());
    EXPECT_THAT(disk_.List(), Not(Contains(name)));
  }
}

TEST_F(SegmentedLogTest, AFullDiskTakesNoNewSegmentAndLaterWritesGoOn) {
  const std::string payload(3000, 'x');
  {
    const SegmentedLog::Opened opened = Open();
    Commit(*opened.log, 1, payload);
    const uint64_t before = opened.log->bytes();
    disk_.SetCapacity(disk_.used());
    opened.log->Add(RecordOf(2, payload));
    EXPECT_EQ(opened.log->Write().code(), absl::StatusCode::kResourceExhausted);
    EXPECT_EQ(opened.log->bytes(), before);
    EXPECT_EQ(Segments().size(), 1u);
    EXPECT_THAT(disk_.List(), Not(Contains("log.new")));
    EXPECT_FALSE(opened.log->has_pending());
    disk_.SetCapacity(1'000'000);
    // The replica issues it again, under its next token.
    Commit(*opened.log, 3, payload);
    EXPECT_EQ(opened.log->Load(Token(3))->payload.size(), 3000u);
    EXPECT_FALSE(opened.log->Load(Token(2)).ok());
  }
  EXPECT_EQ(Open().records.size(), 2u);
}

TEST_F(SegmentedLogTest, OnlyASnapshotTakesTheReserveBelowItsFloor) {
  const std::string payload(3000, 'x');
  uint64_t token = 1;
  const auto write = [&](SegmentedLog& log, bool give_up) {
    log.Add(RecordOf(token++, payload));
    return log.Write({6 * kSegmentBytes, 4 * kSegmentBytes, give_up}).ok() &&
           Sync(log).ok();
  };
  {
    const SegmentedLog::Opened opened = Open();
    EXPECT_TRUE(write(*opened.log, false));
    EXPECT_EQ(opened.log->reserve_bytes(), 0u) << "the first is there anyway";
    EXPECT_TRUE(write(*opened.log, false));
    EXPECT_EQ(disk_.Read("log.reserve").size(), 6 * kSegmentBytes);
    disk_.SetCapacity(disk_.used());
    EXPECT_TRUE(write(*opened.log, false) && write(*opened.log, false));
    EXPECT_FALSE(write(*opened.log, false));
  }
  // Over a restart, too.
  const SegmentedLog::Opened opened = Open();
  SegmentedLog& log = *opened.log;
  EXPECT_EQ(log.RoomBytes() / kSegmentBytes, 4u);
  token = log.last().value() + 1;
  EXPECT_FALSE(write(log, false));
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(write(log, true));
  EXPECT_EQ(log.reserve_bytes(), 0u);
  EXPECT_FALSE(write(log, true));
  // What the snapshot has freed is kept for the next one at once.
  log.Discard(Token(token - 2));
  ASSERT_TRUE(Sync(log).ok());
  EXPECT_EQ(log.reserve_bytes(), 6 * kSegmentBytes);
  EXPECT_TRUE(write(log, false));
}

TEST_F(SegmentedLogTest, ASnapshotFitsTheFloorWhateverTheSizeOfItsRecords) {
  constexpr uint64_t kSnapshotBytes = 40 * kSegmentBytes;
  const uint64_t floor = space::Budget({.segment_bytes = kSegmentBytes,
                                        .snapshot_bytes = kSnapshotBytes,
                                        .freeable_bytes = kSnapshotBytes})
                             .floor_bytes();
  for (uint64_t size = 900; size < 2 * kSegmentBytes; size += 300) {
    Folder disk;
    const SegmentedLog::Opened opened =
        *SegmentedLog::Open(disk.NewDirectory(), kIdentity, kSegmentBytes);
    const auto write = [&](uint64_t bytes, bool give_up) {
      SegmentedLog& log = *opened.log;
      log.Add(RecordOf(log.last().value() + 1, std::string(bytes, 'x')));
      return log.Write({floor, floor, give_up}).ok() && Sync(log).ok();
    };
    ASSERT_TRUE(write(3000, false) && write(3000, false));
    disk.SetCapacity(disk.used());
    for (uint64_t bytes = size; bytes <= kSnapshotBytes; bytes += size)
      ASSERT_TRUE(write(size, /*give_up=*/true)) << size;
  }
}

TEST_F(SegmentedLogTest, TheReserveFollowsTheBudgetWithinASegment) {
  const SegmentedLog::Opened opened = Open();
  SegmentedLog& log = *opened.log;
  const auto write = [&](size_t bytes, uint64_t segments) {
    log.Add(RecordOf(log.last().value() + 1, std::string(bytes, 'x')));
    return log.Write({segments * kSegmentBytes}).ok() && Sync(log).ok();
  };
  ASSERT_TRUE(write(3000, 1) && write(3000, 1) && write(10, 10));
  EXPECT_EQ(log.reserve_bytes(), 10 * kSegmentBytes);
  disk_.SetCapacity(disk_.used() + kSegmentBytes);
  ASSERT_TRUE(write(10, 20));
  EXPECT_EQ(log.RoomBytes(), 11 * kSegmentBytes);
  log.WantMeasurement(2 * kSegmentBytes);
  ASSERT_TRUE(Sync(log).ok());
  EXPECT_EQ(log.free_bytes(), 9 * kSegmentBytes);
}

TEST_F(SegmentedLogTest, OnlySyncChangesFilesAndARefusalDropsLaterRecordsToo) {
  uint64_t kept = 0;
  {
    const SegmentedLog::Opened opened = Open();
    SegmentedLog& log = *opened.log;
    uint64_t token = 0;
    const auto add = [&] {
      log.Add(RecordOf(++token, std::string(3000, 'x')));
    };
    for (int round = 0; round < 12; ++round) {
      const bool is_full = round % 3 == 2;
      disk_.SetCapacity(is_full ? disk_.used() : 1'000'000);
      uint64_t operations = disk_.operations();
      add();
      log.BeginWrite({});
      log.BeginSync(/*mark=*/true);
      add();
      EXPECT_EQ(disk_.operations(), operations);
      ASSERT_TRUE(log.Sync().ok());
      operations = disk_.operations();
      EXPECT_EQ(log.EndWrite().ok(), !is_full);
      log.EndSync();
      EXPECT_EQ(disk_.operations(), operations);
      EXPECT_EQ(log.has_pending(), !is_full);
      if (is_full) continue;
      EXPECT_TRUE(log.Load(Token(token - 1)).ok());
      ASSERT_TRUE(log.Write().ok() && Sync(log).ok());
      kept += 2;
    }
  }
  disk_.SetCapacity(1'000'000);
  EXPECT_EQ(Open().records.size(), kept);
}

TEST_F(SegmentedLogTest, TheReserveHasRoomForTheNameOfASegment) {
  disk_.NamesTakeRoom();
  const std::string payload(3000, 'x');
  {
    const SegmentedLog::Opened opened = Open();
    Commit(*opened.log, 1, payload);
    opened.log->Add(RecordOf(2, payload));
    ASSERT_TRUE(opened.log->Write({.reserve_bytes = 3 * kSegmentBytes}).ok());
    const uint64_t reserve = opened.log->reserve_bytes();
    disk_.SetCapacity(disk_.used());
    const absl::Status synced = Sync(*opened.log);
    ASSERT_TRUE(synced.ok()) << synced;
    EXPECT_EQ(opened.log->reserve_bytes(), reserve - kSegmentBytes);
    EXPECT_EQ(Segments().size(), 2u);
  }
  disk_.SetCapacity(1'000'000);
  disk_.CutPowerBySector(LoseAll);
  EXPECT_EQ(Open().records.size(), 2u);
}

TEST_F(SegmentedLogTest, OnAFullCopyOnWriteDiskTheMarkLagsBehind) {
  Folder disk;
  disk.CopyOnWrite();
  const auto open = [&] {
    absl::StatusOr<SegmentedLog::Opened> opened =
        SegmentedLog::Open(disk.NewDirectory(), kIdentity, kSegmentBytes);
    EXPECT_TRUE(opened.ok()) << opened.status();
    return *std::move(opened);
  };
  const std::string payload(3000, 'x');
  {
    const SegmentedLog::Opened opened = open();
    for (uint64_t i = 1; i <= 3; ++i) Commit(*opened.log, i, payload);
    opened.log->Add(RecordOf(4, payload));
    ASSERT_TRUE(opened.log->Write({.reserve_bytes = 3 * kSegmentBytes}).ok());
    disk.SetCapacity(disk.used());
    ASSERT_TRUE(Sync(*opened.log).ok());
    EXPECT_TRUE(opened.log->mark_lags());
    EXPECT_TRUE(opened.log->HasUnsyncedMark());
  }
  // A start gives up some of the reserve to write the last record again.
  const SegmentedLog::Opened opened = open();
  EXPECT_EQ(opened.records.size(), 4u);
  disk.SetCapacity(disk.used());
  ASSERT_GT(opened.log->reserve_bytes(), 0u);
  // So does a mark that lets segments go.
  opened.log->Discard(Token(4));
  ASSERT_TRUE(Sync(*opened.log).ok());
  EXPECT_EQ(opened.log->segments(), 1u);
  EXPECT_FALSE(opened.log->mark_lags());
  disk.CutPowerBySector(LoseAll);
  EXPECT_EQ(open().records.size(), 1u);
}

TEST_F(SegmentedLogTest, RemovalGoesOnWhileTheMarkLagsBehind) {
  disk_.CopyOnWrite();
  const SegmentedLog::Opened opened = Open();
  SegmentedLog& log = *opened.log;
  for (int i = 1; i <= 20; ++i) Commit(log, i, std::string(3000, 'x'));
  log.Discard(Token(20));
  log.Add(RecordOf(21, "v"));
  ASSERT_TRUE(log.Write().ok());
  for (int i = 0; i < 19; ++i) {
    log.BeginSync(/*mark=*/true);
    ASSERT_TRUE(log.WriteFiles().ok() && log.SyncFiles().ok());
    disk_.SetCapacity(disk_.used());  // Another program takes what was freed.
    ASSERT_TRUE(log.MarkSynced().ok());
    log.EndSync();
    ASSERT_TRUE(log.mark_lags());
  }
  EXPECT_EQ(Segments().size(), 1u);
}

TEST_F(SegmentedLogTest, WithoutAnyRoomItIsOpenedIfAllOfItIsOnDisk) {
  Folder disk;
  disk.CopyOnWrite();
  const auto records = [&]() -> absl::StatusOr<size_t> {
    const absl::StatusOr<SegmentedLog::Opened> opened =
        SegmentedLog::Open(disk.NewDirectory(), kIdentity, kSegmentBytes);
    if (!opened.ok()) return opened.status();
    return opened->records.size();
  };
  {
    const absl::StatusOr<SegmentedLog::Opened> opened =
        SegmentedLog::Open(disk.NewDirectory(), kIdentity, kSegmentBytes);
    ASSERT_TRUE(opened.ok()) << opened.status();
    Commit(*opened->log, 1, "x");
    opened->log->Add(RecordOf(2, "y"));
    ASSERT_TRUE(opened->log->Write().ok());
    disk.SetCapacity(disk.used());
    ASSERT_TRUE(Sync(*opened->log).ok());
    EXPECT_TRUE(opened->log->mark_lags());
    EXPECT_EQ(records().value_or(0), 2u);
    disk.SetCapacity(disk.used() + 1000);
    opened->log->Add(RecordOf(3, "z"));
    ASSERT_TRUE(opened->log->Write().ok());
    disk.FailSyncAfter(0);
    EXPECT_FALSE(Sync(*opened->log).ok());
  }
  disk.SetCapacity(disk.used());
  EXPECT_EQ(records().status().code(), absl::StatusCode::kResourceExhausted);
  disk.SetCapacity(1'000'000);
  EXPECT_EQ(records().value_or(0), 3u);
  disk.CutPowerBySector(LoseAll);
  EXPECT_EQ(records().value_or(0), 3u);
}

TEST_F(SegmentedLogTest, WithoutAnyRoomItIsOpenedRightAfterANewSegment) {
  // The first start is killed after so many operations, or runs to its end.
  for (uint64_t operations = 0; operations < 24; ++operations) {
    for (const bool loses_name : {false, true}) {
      Folder disk;
      const auto open = [&] {
        return SegmentedLog::Open(disk.NewDirectory(), kIdentity,
                                  kSegmentBytes);
      };
      {
        const SegmentedLog::Opened opened = open().value();
        Commit(*opened.log, 1, "x");
        opened.log->Add(RecordOf(2, std::string(2 * kSegmentBytes, 'y')));
        ASSERT_TRUE(opened.log->Write().ok());
        opened.log->BeginSync(/*mark=*/false);
        if (loses_name) disk.FailSyncAfter(1);
        ASSERT_EQ(opened.log->SyncFiles().ok(), !loses_name);
      }
      disk.EndProcess();
      disk.SetCapacity(disk.used());
      disk.StopAfter(disk.operations() + operations);
      open().status().IgnoreError();
      disk.EndProcess();
      for (int start = 0; start < 2; ++start) {
        const absl::StatusOr<SegmentedLog::Opened> opened = open();
        ASSERT_TRUE(opened.ok()) << operations << ": " << opened.status();
        ASSERT_EQ(opened->records.size(), 2u) << operations;
        disk.CutPowerBySector(LoseAll);
      }
    }
  }
}

}  // namespace
}  // namespace distdb
