#include "core/log/value_segments.h"

#include <gtest/gtest.h>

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
    return log_->Write().ok() && log_->BeginSync(/*mark=*/true).ok() &&
           log_->Sync().ok() && log_->EndSync().ok();
  }

  static std::string BytesOf(int key) {
    return std::string(500, static_cast<char>('0' + key));
  }

  void PutAll() {
    for (int key = 0; key < kKeys; ++key) {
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
    log_->Review({});
    while (log_->WantsCleaning() || log_->HasUnsyncedMark()) {
      log_->Clean();
      if (!Commit()) return false;
    }
    log_->Review({});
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
  bool HasFile(uint64_t number) const {
    return disk_->Find(SegmentName(number)) != nullptr;
  }

  std::unique_ptr<Folder> disk_ = std::make_unique<Folder>();
  std::unique_ptr<SegmentedLog> log_;
  std::map<int, Value> values_;
  size_t recovered_ = 0;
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

}  // namespace
}  // namespace distdb
