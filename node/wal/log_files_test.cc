// A log in files of the system.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/log/log_format.h"
#include "core/log/segmented_log.h"
#include "core/protocol/record.h"
#include "node/testing/files.h"
#include "node/testing/full_disk.h"
#include "node/testing/temp_dir.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

constexpr uint64_t kSegmentBytes = 4096;

SegmentedLog::Opened Open(const TempDir& dir) {
  absl::StatusOr<SegmentedLog::Opened> opened = SegmentedLog::Open(
      *LockDirectory(dir.path()), {7, NodeId(1), Epoch(1)}, kSegmentBytes);
  EXPECT_TRUE(opened.ok()) << opened.status();
  return opened.ok() ? *std::move(opened) : SegmentedLog::Opened{};
}

Record RecordOf(uint64_t token, const std::string& payload) {
  Record record;
  record.token = Token(token);
  record.kind = RecordKind::kEcho;
  record.instance = {Epoch(1), NodeId(0), Seq(token)};
  record.payload = Payload(payload);
  return record;
}

absl::Status Commit(SegmentedLog& log, const Record& record) {
  log.Add(record);
  absl::Status status = log.Write();
  if (!status.ok()) return status;
  log.BeginSync(/*mark=*/false);
  status = log.Sync();
  if (status.ok()) log.EndSync();
  return status;
}

TEST(LogFilesTest, WhatWasSyncedIsThereAfterAReopen) {
  const TempDir dir;
  const std::string payload(1500, 'x');
  for (uint64_t life = 0; life < 3; ++life) {
    const SegmentedLog::Opened opened = Open(dir);
    ASSERT_EQ(opened.records.size(), 4 * life);
    for (uint64_t i = 1; i <= 4; ++i) {
      ASSERT_TRUE(
          Commit(*opened.log, RecordOf(opened.records.size() + i, payload))
              .ok());
    }
  }
  EXPECT_EQ(Open(dir).records.back(), RecordOf(12, payload));
}

TEST(LogFilesTest, AFolderMayHaveTheNameOfTheFormerLog) {
  const TempDir dir;
  std::filesystem::create_directory(std::filesystem::path(dir.path()) / "log");
  EXPECT_TRUE(Open(dir).records.empty());
}

// How often this process has the first segment open, whether its name is there or not.
int TimesFirstIsOpen() {
  int times = 0;
  for (const auto& each :
       std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code gone;
    const std::string path = std::filesystem::read_symlink(each, gone).string();
    if (path.find("/log-0000000001") != std::string::npos) ++times;
  }
  return times;
}

TEST(LogFilesTest, ASegmentThatIsRemovedLeavesItsRoomThoughItWasRead) {
  const TempDir dir;
  const std::string payload(3000, 'x');
  const SegmentedLog::Opened opened = Open(dir);
  for (uint64_t i = 1; i <= 3; ++i) {
    ASSERT_TRUE(Commit(*opened.log, RecordOf(i, payload)).ok());
  }
  ASSERT_TRUE(opened.log->Load(Token(1)).ok());
  EXPECT_EQ(TimesFirstIsOpen(), 1);
  opened.log->Discard(Token(3));
  ASSERT_TRUE(Commit(*opened.log, RecordOf(4, payload)).ok());
  EXPECT_FALSE(std::filesystem::exists(dir.path() + "/log-0000000001"));
  EXPECT_EQ(TimesFirstIsOpen(), 0);
}

// Where files cannot be made large beforehand.
TEST(LogFilesTest, AFullDiskTakesNothingAndLaterWritesGoOn) {
  const TempDir dir;
  {
    const SegmentedLog::Opened opened = Open(dir);
    ASSERT_TRUE(Commit(*opened.log, RecordOf(1, "x")).ok());
    const uint64_t used = kSegmentHeaderBytes + opened.log->bytes();
    {
      // Room for a part of it: the write is cut short before it fails.
      const FullDisk disk(used + 40);
      opened.log->Add(RecordOf(2, std::string(100, 'x')));
      EXPECT_EQ(opened.log->Write().code(),
                absl::StatusCode::kResourceExhausted);
    }
    const std::string bytes = ReadFile(dir.path() + "/log-0000000001");
    EXPECT_EQ(bytes.find_last_not_of('\0'), used - 1);
    ASSERT_TRUE(Commit(*opened.log, RecordOf(3, std::string(100, 'x'))).ok());
  }
  EXPECT_EQ(Open(dir).records.size(), 2u);
}

}  // namespace
}  // namespace distdb
