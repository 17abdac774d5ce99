#include "core/log/value_segments.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/log/crc32c.h"
#include "core/log/log_recovery.h"
#include "core/log/segmented_log.h"
#include "core/testing/folder.h"

namespace distdb {
namespace {

class ValueSegmentsTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kFileBytes = 4096;
  static constexpr int kKeys = 40;

  ValueSegmentsTest() { Start(); }

  // Loads the last run, as a replica would.
  void Start() {
    values_.clear();
    log_ = nullptr;
    absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
        disk_->NewDirectory(), {7, NodeId(1), Epoch(1)}, kFileBytes);
    ASSERT_TRUE(opened.ok()) << opened.status();
    log_ = std::move(opened->log);
    recovered_ = opened->records.size();
    for (const Record& record : opened->records) {
      if (record.kind != RecordKind::kSnapshotEntries) continue;
      values_.clear();
      for (const Value& value : record.payload.values())
        values_[value.digest().bytes[0]] = value;
    }
  }

  bool Commit() {
    if (!log_->Write(room_).ok()) return false;
    log_->BeginSync(/*mark=*/true);
    if (!log_->Sync().ok()) return false;
    log_->EndSync();
    return true;
  }

  static std::string BytesOf(int key) {
    return std::string(500, static_cast<char>('0' + key));
  }

  void PutAll(int keys = kKeys) {
    for (int key = 0; key < keys; ++key) {
      const Token token = log_->last() + 1;
      log_->Add({.token = token, .payload = Payload("head" + BytesOf(key))});
      ASSERT_TRUE(Commit());
      const Digest digest{{static_cast<uint8_t>(key)}};
      values_[key] = Value::Unplaced(digest, Crc32c(BytesOf(key)), 500);
      ASSERT_TRUE(log_->Place(values_[key], token, 4));
    }
    ASSERT_TRUE(Snapshot());
  }

  bool Snapshot() {
    std::vector<Value> named;
    for (const auto& [key, value] : values_) named.push_back(value);
    const Token token = log_->last() + 1;
    log_->Add({.token = token,
               .kind = RecordKind::kSnapshotEntries,
               .payload = Payload("run", std::move(named))});
    if (!Commit()) return false;
    log_->Discard(token, token);
    return Settle();
  }

  // Cleans and removes what it can.
  bool Settle() {
    log_->Review(policy_);
    while (log_->WantsCleaning() || log_->HasUnsyncedMark()) {
      log_->Clean();
      if (!Commit()) return false;
    }
    log_->Review(policy_);
    return true;
  }

  void KeepEveryFourth() {
    std::erase_if(values_,
                  [](const auto& each) { return each.first % 4 != 0; });
  }
  void ExpectAllReadable() {
    for (const auto& [key, value] : values_)
      EXPECT_EQ(ValueReader().Read(value), BytesOf(key)) << key;
  }
  size_t CountUnreadable() {
    std::string bytes;
    return std::ranges::count_if(values_, [&](const auto& each) {
      return !each.second.Read(bytes) || bytes != BytesOf(each.first);
    });
  }
  bool HasFile(uint64_t number) const {
    return disk_->Find(SegmentName(number)) != nullptr;
  }

  std::unique_ptr<Folder> disk_ = std::make_unique<Folder>();
  std::unique_ptr<SegmentedLog> log_;
  std::map<int, Value> values_;
  size_t recovered_ = 0;
  SegmentedLog::Room room_;
  ValueSegments::Policy policy_;
};

TEST_F(ValueSegmentsTest, AStartReadsNoSegmentThatOnlyHoldsValues) {
  PutAll();
  Start();
  EXPECT_LT(recovered_, 10u);
  EXPECT_EQ(values_.size(), size_t{kKeys});
  ASSERT_TRUE(Settle());
  ExpectAllReadable();
}

TEST_F(ValueSegmentsTest, ASegmentStaysWhileAHandleOrASnapshotRefersToIt) {
  PutAll();
  Value pinned = values_[0];
  values_.clear();
  ASSERT_TRUE(Settle());
  EXPECT_TRUE(HasFile(2));
  EXPECT_TRUE(log_->values().WantsSnapshot());
  ASSERT_TRUE(Snapshot());
  EXPECT_FALSE(HasFile(2));
  EXPECT_EQ(ValueReader().Read(pinned), BytesOf(0));
  pinned = Value();
  ASSERT_TRUE(Settle() && Settle());
  EXPECT_FALSE(HasFile(1));
}

TEST_F(ValueSegmentsTest, CleaningCopiesOnlyFromSegmentsThatAreMostlyDead) {
  PutAll();
  const uint64_t written = log_->position();
  ASSERT_TRUE(Settle());
  EXPECT_EQ(log_->position(), written);
  const uint64_t before = disk_->used();
  KeepEveryFourth();
  ASSERT_TRUE(Settle() && Snapshot());
  EXPECT_LT(disk_->used(), before);
  ExpectAllReadable();
}

TEST_F(ValueSegmentsTest, NoValueIsLostByAPowerCutAtAnyStepOfCleaning) {
  bool is_complete = false;
  for (uint64_t steps = 0; !is_complete; ++steps) {
    for (const uint64_t fate : {0, 1, 2}) {
      log_ = nullptr;
      disk_ = std::make_unique<Folder>();
      Start();
      PutAll();
      KeepEveryFourth();
      disk_->StopAfter(disk_->operations() + steps);
      is_complete = Settle() && Snapshot();
      log_ = nullptr;
      uint64_t draws = 0;
      disk_->CutPowerBySector(
          [&](uint64_t) { return fate < 2 ? fate : ++draws % 2; });
      ASSERT_NO_FATAL_FAILURE(Start());
      ASSERT_GE(values_.size(), size_t{kKeys / 4}) << steps;
      ASSERT_TRUE(Settle());
      ExpectAllReadable();
    }
  }
}

TEST_F(ValueSegmentsTest, CleaningOnAFullDiskMovesNothing) {
  PutAll();
  KeepEveryFourth();
  disk_->Fill(/*copies_on_write=*/true);
  EXPECT_FALSE(Settle());
  ExpectAllReadable();
  disk_->MakeRoom();
  ASSERT_TRUE(Settle() && Snapshot());
  Start();
  ExpectAllReadable();
}

TEST_F(ValueSegmentsTest, ACorruptedValueIsNeverReturnedAndCanBeRepaired) {
  PutAll();
  std::string file = disk_->Read(SegmentName(1));
  file[file.find(BytesOf(2)) + 100] ^= 1;
  disk_->Overwrite(SegmentName(1), file);
  ValueReader reader;
  EXPECT_EQ(reader.Read(values_[2]), "");
  EXPECT_TRUE(absl::IsUnavailable(reader.status()));
  ASSERT_EQ(log_->Damaged(10).size(), 1u);
  EXPECT_EQ(log_->values().TakeFailure()->segment, 1u);

  // The others leave the file, which stays for this one.
  ASSERT_TRUE(Settle() && Snapshot());
  EXPECT_TRUE(HasFile(1));
  log_->Repair(values_[2], BytesOf(2));
  ASSERT_TRUE(Settle());
  EXPECT_FALSE(log_->HasDamaged());
  EXPECT_TRUE(log_->values().WantsSnapshot());
  ASSERT_TRUE(Snapshot());
  EXPECT_FALSE(HasFile(1));
  Start();
  ExpectAllReadable();
}

TEST_F(ValueSegmentsTest, TheValuesOfAMissingFileAreFoundToBeDamaged) {
  for (const uint64_t number : {1, 3}) {
    log_ = nullptr;
    disk_ = std::make_unique<Folder>();
    Start();
    PutAll();
    ASSERT_TRUE(disk_->NewDirectory()->Remove(SegmentName(number)).ok());
    Start();
    ASSERT_TRUE(log_->HasDamaged());
    EXPECT_FALSE(log_->values().TakeFailure()) << "the others are intact";
    ASSERT_TRUE(Settle());
    for (const Value& value : log_->Damaged(kKeys))
      log_->Repair(value, BytesOf(value.digest().bytes[0]));
    ASSERT_TRUE(Settle() && Snapshot());
    Start();
    EXPECT_FALSE(log_->HasDamaged());
    ExpectAllReadable();
  }
}

TEST_F(ValueSegmentsTest, AnEarlierReleaseRefusesTheMarkBeforeItRemovesAFile) {
  PutAll();
  const std::string mark = disk_->Read(kSyncMarkName);
  const size_t slot = DecodeSyncMark(mark)->slot * kSyncMarkBytes / 2;
  EXPECT_FALSE(DecodePreamble("distdbmk", mark.substr(slot)).ok());
}

TEST_F(ValueSegmentsTest,
       CleaningBorrowsFromTheReserveOfAFullDiskAndRefillsIt) {
  room_ = {.reserve_bytes = 8 * kFileBytes, .floor_bytes = 2 * kFileBytes};
  PutAll(200);
  ASSERT_TRUE(Snapshot());
  const uint64_t full = disk_->used();
  disk_->SetCapacity(full);
  std::erase_if(values_, [](const auto& each) { return each.first % 5 < 3; });
  policy_.is_short_of_room = true;
  ASSERT_TRUE(Settle());
  EXPECT_LT(log_->reserve_bytes(), room_.reserve_bytes);
  for (int round = 0; log_->values().WantsSnapshot(); ++round) {
    ASSERT_LT(round, 30);
    ASSERT_TRUE(Snapshot());
  }
  EXPECT_EQ(log_->reserve_bytes(), room_.reserve_bytes);
  EXPECT_LT(disk_->used(), full / 4 * 3);
  Start();
  ExpectAllReadable();
}

TEST_F(ValueSegmentsTest, ASegmentCountsAsFreeableOnceItsValuesAreGone) {
  PutAll(100);
  log_->Review(policy_);
  EXPECT_LT(log_->FreeableBytes(), kFileBytes);
  const uint64_t bytes = log_->bytes();
  values_.clear();
  log_->Review(policy_);
  EXPECT_GT(log_->FreeableBytes() + 2 * kFileBytes, bytes);
}

TEST_F(ValueSegmentsTest, AValueWrittenDuringASnapshotDoesNotKeepThatOnDisk) {
  PutAll(
      200);  // So many that ordinary cleaning tolerates another dead segment.
  const Token token = log_->last() + 2;
  log_->Add({.token = log_->last() + 1,
             .kind = RecordKind::kSnapshotEntries,
             .payload = Payload(std::string(3'400, 'i'), {values_[1]})});
  log_->Add({.token = token, .payload = Payload(BytesOf(0))});
  ASSERT_TRUE(Commit() && log_->Place(values_[0], token, 0));
  uint64_t number = 1'000;
  while (!HasFile(number)) --number;
  log_->Add({.token = token + 1, .payload = Payload(BytesOf(0))});
  policy_.is_between_snapshots = true;
  ASSERT_TRUE(Commit() && Settle() && Snapshot());
  EXPECT_FALSE(HasFile(number));
  ExpectAllReadable();
}

TEST_F(ValueSegmentsTest,
       ABadByteCostsOneValueUnlessItIsInARecordThatAStartNeeds) {
  PutAll();
  log_->Repair(values_[0], BytesOf(0));
  ASSERT_TRUE(Settle() && log_->Close().ok());
  std::map<std::string, std::string> files;
  for (const std::string& name : disk_->List()) files[name] = disk_->Read(name);
  const std::string first =
      SegmentName(DecodeSyncMark(files[kSyncMarkName])->first);
  const size_t records = (Start(), recovered_);
  for (const auto& [name, intact] : files) {
    const size_t copy = intact.find(BytesOf(0));
    for (size_t at = 0; at < intact.size();
         at += at % 4096 < 110 ? 1 : 32 - at % 32) {
      SCOPED_TRACE(name + " " + std::to_string(at));
      log_ = nullptr;
      for (const auto& [each, bytes] : files) disk_->Overwrite(each, bytes);
      std::string damaged = intact;
      damaged[at] ^= 0x55;
      disk_->Overwrite(name, damaged);
      const bool may_refuse = name >= first && name != kSyncMarkName &&
                              at >= kSegmentHeaderBytes &&
                              (at < copy || at >= copy + 500);
      if (may_refuse &&
          !SegmentedLog::Open(disk_->NewDirectory(), {7, NodeId(1), Epoch(1)},
                              kFileBytes)
               .ok())
        continue;
      ASSERT_NO_FATAL_FAILURE(Start());
      ASSERT_EQ(recovered_, records);
      ASSERT_LE(CountUnreadable(), 1u);
    }
  }
}

TEST_F(ValueSegmentsTest, ALostStartOfAFileCostsOnlyTheValuesInIt) {
  PutAll();
  for (const uint64_t number : {1, 3}) {
    std::string file = disk_->Read(SegmentName(number));
    disk_->Overwrite(SegmentName(number), file.replace(0, 1024, 1024, '\0'));
  }
  Start();
  EXPECT_EQ(CountUnreadable(), 4u);
}

TEST_F(ValueSegmentsTest, EitherSlotOfTheMarkSufficesAfterSegmentsWereRemoved) {
  for (const size_t slot : {0, 1}) {
    values_.clear();
    for (int i = 0; i < 3; ++i) {
      log_->Add({.token = log_->last() + 1,
                 .payload = Payload(std::string(4'000, 'x'))});
      ASSERT_TRUE(Commit());
    }
    log_->Discard(log_->last());
    ASSERT_TRUE(log_->Close().ok() && Settle());
    std::string mark = disk_->Read(kSyncMarkName);
    mark[slot * kSyncMarkBytes / 2] ^= 1;
    disk_->Overwrite(kSyncMarkName, mark);
    ASSERT_NO_FATAL_FAILURE(Start());
  }
}

TEST_F(ValueSegmentsTest, ARecordWhoseKindWasDamagedIsNotTakenForValues) {
  log_->Add({.token = Token(1),
             .kind = RecordKind::kHeld,
             .instance = {Epoch(1), NodeId(1), Seq(0)},
             .payload = Payload(BytesOf(0))});
  ASSERT_TRUE(Commit() && log_->Close().ok());
  std::string file = disk_->Read(SegmentName(1));
  file[kSegmentHeaderBytes + kLogFrameHeaderBytes] =
      static_cast<char>(0x80 | static_cast<int>(RecordKind::kValues));
  disk_->Overwrite(SegmentName(1), file);
  EXPECT_FALSE(SegmentedLog::Open(disk_->NewDirectory(),
                                  {7, NodeId(1), Epoch(1)}, kFileBytes)
                   .ok());
}

TEST_F(ValueSegmentsTest, CachedNeighboursAreReadTogetherAndOnlyOnce) {
  PutAll();
  std::vector<Value> all;
  for (const auto& [key, value] : values_) all.insert(all.begin(), value);
  size_t reads = 0;
  disk_->SetReadFault([&](uint64_t, std::string&) {
    ++reads;
    return absl::OkStatus();
  });
  EXPECT_TRUE(log_->values().ReadCached(all).empty());
  ExpectAllReadable();
  EXPECT_LT(reads, disk_->List().size());

  disk_->SetReadFault([](uint64_t, std::string& bytes) {
    bytes.pop_back();
    return absl::OkStatus();
  });
  EXPECT_EQ(log_->values().ReadCached(all).size(), all.size());
}

}  // namespace
}  // namespace distdb
