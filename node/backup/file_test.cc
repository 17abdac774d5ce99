#include "node/backup/file.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "node/backup/page.h"
#include "node/backup/session.h"
#include "node/testing/files.h"
#include "node/testing/full_disk.h"
#include "node/testing/temp_dir.h"

namespace {

// What the file system lacks, as this program is told; 0: nothing.
int link_error = 0;
int careful_rename_error = 0;

}  // namespace

// In place of the C library's.
extern "C" int link(const char* from, const char* to) noexcept {
  errno = link_error;
  if (link_error != 0) return -1;
  return static_cast<int>(syscall(SYS_linkat, AT_FDCWD, from, AT_FDCWD, to, 0));
}
extern "C" int renameat2(int from_fd, const char* from, int to_fd,
                         const char* to, unsigned flags) noexcept {
  errno = careful_rename_error;
  if (careful_rename_error != 0) return -1;
  return static_cast<int>(
      syscall(SYS_renameat2, from_fd, from, to_fd, to, flags));
}

namespace distdb {
namespace {

using ::testing::HasSubstr;

class BackupFileTest : public ::testing::Test {
 protected:
  std::string path() const { return dir_.path() + "/backup"; }

  // A file of three frames; returns its bytes.
  std::string WriteOne() {
    const auto writer = BackupWriter::Create(path());
    EXPECT_TRUE(writer.ok()) << writer.status();
    EXPECT_TRUE((*writer)->Begin({.cluster = 7, .node = 2, .seconds = 5}).ok());
    for (int i = 0; i < 3; ++i) {
      std::string page;
      AppendPut(absl::StrCat("key", i), absl::StrCat("a value ", i), page);
      AppendDelete("gone", page);
      EXPECT_TRUE((*writer)->Add(page, 2).ok());
      EXPECT_TRUE((*writer)->Add("", 0).ok());
    }
    const absl::Status finished = (*writer)->Finish();
    EXPECT_TRUE(finished.ok()) << finished;
    return ReadFile(path());
  }

  // Reads the file to its end.
  absl::Status Read(std::vector<BackupEntry>* entries = nullptr) {
    const auto reader = BackupReader::Open(path());
    if (!reader.ok()) return reader.status();
    for (;;) {
      const auto page = (*reader)->Next();
      if (!page.ok()) return page.status();
      if (!page->has_value()) return absl::OkStatus();
      if (entries == nullptr) continue;
      entries->insert(entries->end(), (*page)->begin(), (*page)->end());
    }
  }

  TempDir dir_;
};

TEST_F(BackupFileTest, GivesBackWhatWasWritten) {
  WriteOne();
  EXPECT_FALSE(std::filesystem::exists(path() + ".partial"));
  std::vector<BackupEntry> entries;
  const absl::Status status = Read(&entries);
  EXPECT_TRUE(status.ok()) << status;
  ASSERT_EQ(entries.size(), 6u);
  EXPECT_EQ(entries[4],
            (BackupEntry{BackupEntry::Kind::kPut, "key2", "a value 2"}));
  EXPECT_EQ(entries[5], (BackupEntry{BackupEntry::Kind::kDelete, "gone", ""}));
  const auto reader = BackupReader::Open(path());
  EXPECT_EQ((*reader)->header().cluster, 7u);
  EXPECT_EQ((*reader)->header().node, 2u);
  EXPECT_EQ((*reader)->header().seconds, 5u);
}

TEST_F(BackupFileTest, LeavesLeasedValuesInTheFileAndChecksThemAgain) {
  std::string page;
  AppendPut("a", "first", {.lease = 1}, page);
  AppendExactPut("b", "second", {.lease = 2}, page);
  const auto writer = BackupWriter::Create(path()).value();
  ASSERT_TRUE(writer->Begin({}).ok() && writer->Add(page, 2).ok() &&
              writer->Finish().ok());
  const auto reader = BackupReader::Open(path()).value();
  std::vector<BackupEntry> entries = *reader->Next().value();
  std::string values;
  for (BackupEntry entry : entries) {
    EXPECT_EQ(entry.value, "");
    EXPECT_TRUE(reader->Load(entry).ok());
    values += entry.value;
  }
  EXPECT_EQ(values, "firstsecond");
  std::string bytes = ReadFile(path());
  bytes[bytes.find("second")] = 'x';
  WriteFile(path(), bytes);
  EXPECT_THAT(reader->Load(entries[1]).message(), HasSubstr("has changed"));
}

TEST_F(BackupFileTest, TakesTheLargestPageThatANodeSends) {
  std::string page;
  AppendPut("a", std::string(BackupSession::kCatchUpBytes - 100, 'v'), page);
  ASSERT_LT(page.size(), BackupSession::kCatchUpBytes) << "one more follows";
  const std::string key(kKeyBytesMax, 'k');
  AppendPut(key, std::string(kValueBytesCeiling, 'v'), page);
  AppendExpiry(key, 5000, page);
  const auto writer = BackupWriter::Create(path());
  ASSERT_TRUE(writer.ok()) << writer.status();
  ASSERT_TRUE((*writer)->Begin({}).ok());
  ASSERT_TRUE((*writer)->Add(page, 3).ok());
  ASSERT_TRUE((*writer)->Finish().ok());
  std::vector<BackupEntry> entries;
  const absl::Status status = Read(&entries);
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(entries.size(), 3u);
}

TEST_F(BackupFileTest, AFlippedBitInAnyByteIsFound) {
  const std::string whole = WriteOne();
  for (size_t at = 0; at < whole.size(); ++at) {
    std::string bytes = whole;
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << at % 8));
    WriteFile(path(), bytes);
    const absl::Status status = Read();
    ASSERT_FALSE(status.ok()) << "byte " << at;
    ASSERT_THAT(status.message(), HasSubstr(path() + ": "));
    ASSERT_THAT(status.message(), HasSubstr("byte "));
  }
}

TEST_F(BackupFileTest, EveryLengthButTheWholeIsRefused) {
  const std::string whole = WriteOne();
  for (size_t size = 0; size < whole.size(); ++size) {
    WriteFile(path(), whole.substr(0, size));
    const absl::Status status = Read();
    ASSERT_EQ(status.code(), absl::StatusCode::kDataLoss) << size;
    ASSERT_THAT(status.message(),
                HasSubstr(absl::StrCat("the file ends at byte ", size)));
  }
  WriteFile(path(), whole + "x");
  EXPECT_THAT(Read().message(), HasSubstr("unexpected data after the trailer"));
}

TEST_F(BackupFileTest, FramesThatChangedPlacesAreFound) {
  std::string bytes = WriteOne();
  // All frames are of one size.
  const size_t header = 36;
  const size_t frame = bytes.find("key1") - bytes.find("key0");
  const std::string first = bytes.substr(header, frame);
  const std::string second = bytes.substr(header + frame, frame);
  bytes.replace(header, 2 * frame, second + first);
  WriteFile(path(), bytes);
  EXPECT_THAT(Read().message(), HasSubstr("file digest mismatch"));
}

TEST_F(BackupFileTest, AnotherFileIsNoBackup) {
  WriteFile(path(), std::string(1000, 'x'));
  EXPECT_EQ(Read().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(Read().message(), HasSubstr("not a distdb backup"));
}

TEST_F(BackupFileTest, WritesOverNothing) {
  for (const std::string& name : {path(), path() + ".partial"}) {
    WriteFile(name, "precious");
    EXPECT_EQ(BackupWriter::Create(path()).status().code(),
              absl::StatusCode::kAlreadyExists);
    EXPECT_EQ(ReadFile(name), "precious");
    std::filesystem::remove(name);
  }
}

TEST_F(BackupFileTest, WritesOverWhatACrashHasLeft) {
  const std::string whole = WriteOne();
  for (const std::string& left :
       {std::string(), std::string(5'000, '\0'), whole.substr(0, 50)}) {
    std::filesystem::remove(path());
    WriteFile(path() + ".partial", left);
    EXPECT_EQ(WriteOne(), whole);
  }
}

TEST_F(BackupFileTest, GetsItsNameWhereThereAreNoHardLinks) {
  for (const int careful : {0, EINVAL}) {
    link_error = EPERM;
    careful_rename_error = careful;
    WriteOne();
    EXPECT_TRUE(Read().ok());
    EXPECT_FALSE(std::filesystem::exists(path() + ".partial"));
    std::filesystem::remove(path());
  }
  link_error = careful_rename_error = 0;
}

TEST_F(BackupFileTest, AWholeOneStaysWhenAnotherFileHasTakenItsName) {
  for (const int link : {0, EPERM}) {
    for (const int careful : {0, EINVAL}) {
      link_error = link;
      careful_rename_error = careful;
      const auto writer = BackupWriter::Create(path());
      ASSERT_TRUE(writer.ok()) << writer.status();
      ASSERT_TRUE((*writer)->Begin({}).ok());
      WriteFile(path(), "precious");
      EXPECT_THAT((*writer)->Finish().message(),
                  HasSubstr("File exists; the backup is complete"));
      EXPECT_EQ(ReadFile(path()), "precious");
      std::filesystem::rename(path() + ".partial", path());
      EXPECT_TRUE(Read().ok());
      std::filesystem::remove(path());
    }
  }
  link_error = careful_rename_error = 0;
}

TEST_F(BackupFileTest, TwoAtOnceDoNotMix) {
  const auto one = BackupWriter::Create(path());
  ASSERT_TRUE(one.ok());
  EXPECT_EQ(BackupWriter::Create(path()).status().code(),
            absl::StatusCode::kAlreadyExists);
}

TEST_F(BackupFileTest, WhatIsAbandonedIsGone) {
  {
    const auto writer = BackupWriter::Create(path());
    ASSERT_TRUE((*writer)->Begin({}).ok());
  }
  EXPECT_TRUE(std::filesystem::is_empty(dir_.path()));
}

TEST_F(BackupFileTest, AFullDiskLeavesNothing) {
  {
    const auto writer = BackupWriter::Create(path());
    ASSERT_TRUE((*writer)->Begin({}).ok());
    const FullDisk full(100);
    std::string page;
    AppendPut("key", std::string(1000, 'v'), page);
    EXPECT_THAT((*writer)->Add(page, 1).message(),
                HasSubstr("cannot write " + path() + ".partial: "));
  }
  EXPECT_TRUE(std::filesystem::is_empty(dir_.path()));
}

}  // namespace
}  // namespace distdb
