#include "node/wal/log_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"
#include "node/testing/files.h"
#include "node/testing/temp_dir.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

constexpr uint64_t kSegmentBytes = 64 * 1024;
constexpr Duration kInterval = 60 * kSecond;

// A log of about five segments, and its check. Reading takes no time.
class LogCheckTest : public ::testing::Test {
 protected:
  LogCheckTest() {
    absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
        *LockDirectory(dir_.path()), {7, NodeId(1), Epoch(1)}, kSegmentBytes);
    EXPECT_TRUE(opened.ok()) << opened.status();
    log_ = std::move(opened->log);
    for (int i = 0; i < 30; ++i) Commit(std::string(10'000, 'x'));
    check_ = std::make_unique<LogCheck>(log_.get(), kInterval, now_);
  }

  void Commit(const std::string& payload) {
    Record record;
    record.token = log_->last() + 1;
    record.kind = RecordKind::kEcho;
    record.instance = {Epoch(1), NodeId(0), Seq(record.token.value())};
    record.payload = Payload(payload);
    log_->Add(record);
    EXPECT_TRUE(log_->Write().ok());
    Sync();
  }
  void Sync() {
    log_->BeginSync(/*mark=*/true);
    EXPECT_TRUE(log_->Sync().ok());
    log_->EndSync();
  }

  std::string PathOf(uint64_t segment) const {
    return dir_.path() + "/log-000000000" + std::to_string(segment);
  }
  void Flip(uint64_t segment, size_t at) {
    std::string bytes = ReadFile(PathOf(segment));
    bytes[at] = static_cast<char>(bytes[at] ^ 4);
    WriteFile(PathOf(segment), bytes);
  }

  // The finding on the next segment.
  LogCheck::Finding Next() {
    for (int piece = 0; piece < 1000; ++piece) {
      now_ = check_->due();
      check_->Begin(now_);
      EXPECT_EQ(check_->due(), kNever);
      const absl::Status status = check_->Read();
      if (const auto finding = check_->End(now_, status)) return *finding;
    }
    ADD_FAILURE() << "there is no end to it";
    return {};
  }
  // Those of one pass that are damaged.
  std::vector<LogCheck::Finding> FindDamaged() {
    std::vector<LogCheck::Finding> damaged;
    for (size_t i = log_->segments(); i > 0; --i) {
      LogCheck::Finding finding = Next();
      if (!finding.status.ok()) damaged.push_back(std::move(finding));
    }
    return damaged;
  }

  TempDir dir_;
  std::unique_ptr<SegmentedLog> log_;
  std::unique_ptr<LogCheck> check_;
  Time now_{1000 * kSecond};
};

TEST_F(LogCheckTest, APassOverAWholeLogTakesTheIntervalAtASteadyRate) {
  ASSERT_GE(log_->segments(), 5u);
  for (int pass = 0; pass < 3; ++pass) {
    const Time began = check_->due();
    EXPECT_TRUE(FindDamaged().empty());
    const Duration took = check_->due() - began;
    EXPECT_GE(took, kInterval - kSecond);
    EXPECT_LE(took, kInterval + 30 * kSecond) << "on a busy machine";
  }
}

TEST_F(LogCheckTest, AFlippedBitIsFoundInAnyPlaceOfAnySegment) {
  for (const uint64_t segment : {1, 3, 5}) {
    for (const size_t at : {0, 30, 59, 60, 70, 10'000}) {
      Flip(segment, at);
      const std::vector<LogCheck::Finding> damaged = FindDamaged();
      ASSERT_EQ(damaged.size(), 1u) << segment << ", byte " << at;
      EXPECT_EQ(damaged[0].segment, segment);
      EXPECT_EQ(damaged[0].path, PathOf(segment));
      Flip(segment, at);
    }
  }
  EXPECT_TRUE(FindDamaged().empty());
}

TEST_F(LogCheckTest, ItSaysWhichByte) {
  Flip(2, 30'000);
  const std::vector<LogCheck::Finding> damaged = FindDamaged();
  ASSERT_EQ(damaged.size(), 1u);
  // Frames of 10,069 bytes each behind a header of 60.
  EXPECT_THAT(std::string(damaged[0].status.message()),
              HasSubstr("frame at byte 20198: body checksum mismatch"));
}

TEST_F(LogCheckTest, AFileThatIsGoneOrCutIsDamage) {
  std::filesystem::resize_file(PathOf(2), 40'000);
  std::filesystem::remove(PathOf(3));
  const std::vector<LogCheck::Finding> damaged = FindDamaged();
  ASSERT_EQ(damaged.size(), 2u);
  EXPECT_EQ(damaged[0].segment, 2u);
  EXPECT_EQ(damaged[1].segment, 3u);
}

// Damage at the very beginning is no reason to read it again at once.
TEST_F(LogCheckTest, ADamagedLogIsReadNoMoreOften) {
  for (uint64_t segment = 1; segment <= log_->segments(); ++segment) {
    Flip(segment, 3);
  }
  const Time began = check_->due();
  EXPECT_EQ(FindDamaged().size(), log_->segments());
  EXPECT_GE(check_->due() - began, kInterval - kSecond);
}

TEST_F(LogCheckTest, WhatIsWrittenOrRemovedMeanwhileIsNoDamage) {
  for (int i = 0; i < 100; ++i) {
    now_ = check_->due();
    check_->Begin(now_);
    // A write under way: a part of it may be in the file.
    log_->Add({.token = log_->last() + 1,
               .kind = RecordKind::kEcho,
               .instance = {Epoch(1), NodeId(0), Seq(1)},
               .payload = Payload(std::string(9'000, 'y'))});
    ASSERT_TRUE(log_->Write().ok());
    if (i % 3 == 0) {
      log_->Discard(log_->last() - 10);
      Sync();
    }
    const absl::Status read = check_->Read();
    if (i % 3 != 0) Sync();
    const std::optional<LogCheck::Finding> finding = check_->End(now_, read);
    EXPECT_TRUE(!finding.has_value() || finding->status.ok()) << i;
  }
}

// Of values so large that no piece holds one.
TEST_F(LogCheckTest, FramesMayBeLargerThanAPiece) {
  for (int i = 0; i < 3; ++i) Commit(std::string(2'500'000, 'z'));
  EXPECT_TRUE(FindDamaged().empty());
  Flip(log_->FindSynced(99).has_value() ? 99 : 6, 2'400'000);
  EXPECT_EQ(FindDamaged().size(), 1u);
}

}  // namespace
}  // namespace distdb
