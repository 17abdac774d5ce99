#include "node/run/audit_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/key_prefix.h"
#include "net/codec/json.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

class AuditLogTest : public ::testing::Test {
 protected:
  AuditLogTest() {
    config_.set_cluster_id(7);
    config_.set_data_dir(dir_.path());
    config_.set_audit_log(dir_.path() + "/audit");
  }

  static TracedEntry PutAt(uint64_t position, const std::string& key = "k") {
    return {.position = position,
            .writes = {{.operation = "put", .keys = {key}}}};
  }
  std::vector<std::string> Lines(const std::string& suffix = "") const {
    std::vector<std::string> lines;
    std::ifstream file(config_.audit_log() + suffix);
    for (std::string line; std::getline(file, line);) {
      EXPECT_TRUE(IsJson(line)) << line;
      lines.push_back(line);
    }
    return lines;
  }
  static auto IsLine(const std::string& part, uint64_t position) {
    return ::testing::AllOf(
        ::testing::HasSubstr(part),
        ::testing::EndsWith(absl::StrCat("\"index\":", position, "}")));
  }
  static absl::Status AwaitNews(AuditLog& log) {
    while (true) {
      if (const std::optional<absl::Status> news = log.TakeNews()) return *news;
      std::this_thread::yield();
    }
  }

  TempDir dir_;
  NodeConfig config_;
};

TEST_F(AuditLogTest, RotationKeepsTheLatestLinesInOrderAndPrivate) {
  config_.set_audit_log_bytes(65'536);
  config_.set_audit_log_files(3);
  uint64_t position = 0;
  for (AuditLog log(config_); position < 5'000;)
    log.OnApplied(PutAt(++position));
  std::vector<std::string> lines;
  for (const std::string suffix : {".2", ".1", ""}) {
    const std::string path = config_.audit_log() + suffix;
    EXPECT_LE(std::filesystem::file_size(path), 65'536u);
    EXPECT_EQ(std::filesystem::status(path).permissions(),
              std::filesystem::perms(0600));
    lines.append_range(Lines(suffix));
  }
  EXPECT_FALSE(std::filesystem::exists(config_.audit_log() + ".3"));
  EXPECT_THAT(lines.back(), IsLine("stop", position));
  for (lines.pop_back(); !lines.empty(); lines.pop_back())
    ASSERT_THAT(lines.back(), IsLine("put", position--));
}

TEST_F(AuditLogTest, AfterACrashAtAnyByteNoWriteIsSkipped) {
  uint64_t position = 0;
  for (AuditLog log(config_); position < 3;) log.OnApplied(PutAt(++position));
  const std::vector<std::string> lines = Lines();
  for (size_t kept = 0; kept <= lines[2].size(); ++kept) {
    std::ofstream(config_.audit_log()) << lines[0] << "\n"
                                       << lines[1] << "\n"
                                       << lines[2].substr(0, kept);
    // The torn line might have been a further write of entry 2.
    EXPECT_EQ(AuditLog(config_).TracedUpTo(), kept == 0 ? 2u : 1u);
    EXPECT_EQ(Lines().size(), 3u);
  }
}

TEST_F(AuditLogTest, AStartAfterARotationFindsTheLastLine) {
  AuditLog(config_).OnApplied(PutAt(9));
  std::filesystem::rename(config_.audit_log(), config_.audit_log() + ".1");
  EXPECT_EQ(AuditLog(config_).TracedUpTo(), 9u);
}

TEST_F(AuditLogTest, ATornFirstLineIsRemovedButNoOtherText) {
  AuditLog(config_).OnApplied(PutAt(9));
  const std::string first = Lines()[0];
  for (size_t kept = 1; kept <= first.size(); ++kept) {
    std::ofstream(config_.audit_log()) << first.substr(0, kept);
    EXPECT_EQ(AuditLog(config_).TracedUpTo(), 0u);
    EXPECT_EQ(Lines().size(), 1u);
  }
  std::ofstream(config_.audit_log()) << R"({"notes":1})";
  EXPECT_EQ(AuditLog(config_).TracedUpTo(), 0u);
  EXPECT_EQ(Lines()[0], R"({"notes":1})");
}

TEST_F(AuditLogTest, ADeletedPrefixStaysText) {
  for (const std::string prefix : {"a/", "стоп", "\x7f"}) {
    std::filesystem::remove(config_.audit_log());
    AuditLog(config_).OnApplied(
        {.position = 1,
         .writes = {
             {.operation = "delete",
              .ranges = {
                  {.key = prefix, .end = EndOfPrefix(prefix), .count = 2}}}}});
    EXPECT_THAT(Lines()[0], ::testing::HasSubstr(R"([{"prefix":")" + prefix +
                                                 R"(","count":2}])"));
  }
}

TEST_F(AuditLogTest, TheLinesOfAnotherClusterDoNotCount) {
  AuditLog(config_).OnApplied(PutAt(9));
  config_.set_cluster_id(8);
  EXPECT_EQ(AuditLog(config_).TracedUpTo(), 0u);
}

TEST_F(AuditLogTest, ASnapshotPastTheLastLineIsAGap) {
  AuditLog(config_).OnApplied(PutAt(5));
  {
    AuditLog log(config_);
    log.OnSnapshot(4);
    log.OnSnapshot(9);
  }
  AuditLog(config_).OnSnapshot(12);
  EXPECT_THAT(Lines(), ::testing::ElementsAre(
                           IsLine("put", 5), IsLine("stop", 5),
                           IsLine("state transfer", 9), IsLine("stop", 9),
                           IsLine("restart", 12), IsLine("stop", 12)));
}

TEST_F(AuditLogTest, WhatCannotBeWrittenWaitsUpToALimitAndThenIsAGap) {
  const std::string key(1 << 20, 'k');
  constexpr uint64_t kQueued = AuditLog::kQueuedBytesMax >> 20;
  std::filesystem::create_directory(config_.audit_log());
  {
    AuditLog log(config_);
    EXPECT_FALSE(AwaitNews(log).ok());
    for (uint64_t position = 1; position <= 2 * kQueued; ++position)
      log.OnApplied(PutAt(position, key));
    std::filesystem::remove(config_.audit_log());
    EXPECT_TRUE(AwaitNews(log).ok());
  }
  const std::vector<std::string> lines = Lines();
  ASSERT_GE(lines.size(), kQueued + 2);
  EXPECT_TRUE(lines[kQueued - 1].ends_with(absl::StrCat(":", kQueued, "}")));
  EXPECT_THAT(lines.rbegin()[1], IsLine("\"gap\"", 2 * kQueued));
}

TEST_F(AuditLogTest, LeavesTheLastSpaceToTheNodesData) {
  AuditLog log(config_);
  log.SetDiskIsShort(true);
  log.OnApplied(PutAt(1));
  EXPECT_FALSE(AwaitNews(log).ok());
  EXPECT_TRUE(Lines().empty());
  log.SetDiskIsShort(false);
  EXPECT_TRUE(AwaitNews(log).ok());
  EXPECT_THAT(Lines(), ::testing::ElementsAre(IsLine("put", 1)));
}

}  // namespace
}  // namespace distdb
