#include "node/command/restore.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/store/auth_table.h"
#include "node/backup/page.h"
#include "node/backup/source.h"
#include "node/command/restore_room.h"
#include "node/command/restore_users.h"

namespace distdb {
namespace {

TEST(RestoreTest, NoValueMayExceedTheLimitThatTheNodeReports) {
  const char kStatus[] = "up\nmode: bracha\nvalue_bytes_max: 1000\n";
  EXPECT_TRUE(CheckDemands({.value_bytes = 1000}, kStatus).ok());
  EXPECT_TRUE(
      absl::IsInvalidArgument(CheckDemands({.value_bytes = 1001}, kStatus)));
}

class OnePageBackup final : public BackupSource {
 public:
  explicit OnePageBackup(std::vector<BackupEntry> page)
      : page_(std::move(page)) {}

  absl::StatusOr<std::optional<std::vector<BackupEntry>>> Next() override {
    return std::exchange(page_, std::nullopt);
  }
  absl::Status Rewind() override { return absl::UnimplementedError("rewind"); }
  uint64_t EntriesRead() const override { return 0; }
  uint64_t TenthsRead() const override { return 0; }

 private:
  std::optional<std::vector<BackupEntry>> page_;
};

TEST(RestoreTest, AKeyCountsOnceWithALeaseAnExpiryOrBoth) {
  using enum BackupEntry::Kind;
  OnePageBackup backup({{kPutOfHistory, "a", "v"},
                        {kPut, "b", "v"},
                        {kExpiry, "b"},
                        {kPutOfHistory, "c", "v"},
                        {kPut, "c", "v"},
                        {kExpiry, "c"}});
  const absl::StatusOr<Demands> demands = ReadDemands(backup);
  ASSERT_TRUE(demands.ok()) << demands.status();
  EXPECT_EQ(demands->keys, 3u);
  EXPECT_EQ(demands->bytes, 6u);
}

TEST(RestoreTest, ValuesThatStayOnDiskNeedNoMemory) {
  for (const int format : {3, 4}) {
    const std::string status =
        "up\nmemory_max: 1000\nentry_format: " + std::to_string(format) + "\n";
    EXPECT_EQ(CheckMemoryAndDisk({.bytes = 9'000, .stored_bytes = 8'500},
                                 status, false, [](const auto& /*line*/) {})
                  .ok(),
              format == 4);
  }
}

TEST(RestoreTest, WhatCannotFitIsRefusedAndWhatMayNotGetsAWarning) {
  const auto verdict = [](uint64_t bytes, const std::string& status,
                          bool may_exceed = true) {
    std::string result = "fits";
    const auto warn = [&](const auto& /*line*/) { result = "warns"; };
    return CheckMemoryAndDisk({.bytes = bytes}, "up\n" + status, may_exceed,
                              warn)
                   .ok()
               ? result
               : "refused";
  };
  EXPECT_EQ(verdict(1'000, ""), "fits");
  EXPECT_EQ(verdict(1'000, "memory_max: 1000\n"), "fits");
  EXPECT_EQ(verdict(1'250, "memory_max: 1000\n"), "warns");
  EXPECT_EQ(verdict(1'251, "memory_max: 1000\n"), "refused");
  EXPECT_EQ(verdict(1'001, "memory_max: 1000\n", false), "refused");
  EXPECT_EQ(
      verdict(901, "memory_max: 1000\nmemory_used: 100\nkeys: 0\n", false),
      "refused");
  EXPECT_EQ(
      verdict(901, "memory_max: 1000\nmemory_used: 100\nkeys: 1\n", false),
      "warns");
  EXPECT_EQ(verdict(1'000, "disk_free_bytes: 3000\n"), "fits");
  EXPECT_EQ(verdict(1'000, "disk_free_bytes: 1000\n"), "warns");
  EXPECT_EQ(verdict(1'001, "disk_free_bytes: 1000\n"), "refused");
}

TEST(RestoreTest, TheOwnPasswordAndTheSwitchComeLastOfManyUsers) {
  using Kind = AuthChange::Kind;
  AuthTable users;
  for (int i = 0; i < 600; ++i) {
    const std::string name = std::to_string(i) + std::string(1'000, 'u');
    ASSERT_TRUE(users.Apply({.kind = Kind::kAddUser, .user = name}).ok());
  }
  const std::vector<AuthChange> of_root{
      {.kind = Kind::kAddUser, .user = "root"},
      {.kind = Kind::kGrantRole, .user = "root", .role = "root"},
      {.kind = Kind::kEnable}};
  for (const AuthChange& change : of_root)
    ASSERT_TRUE(users.Apply(change).ok());

  UserRequests requests = PlanUserRequests(users, "root");
  EXPECT_EQ(requests.first.size(), 2);
  requests.first.push_back(requests.last);
  AuthTable restored;
  std::vector<AuthChange> changes;
  for (const std::string& request : requests.first) {
    ASSERT_TRUE(ReadAll(request, changes));
    for (const AuthChange& change : changes)
      ASSERT_TRUE(restored.Apply(change).ok());
  }
  EXPECT_EQ(std::vector(changes.end() - 3, changes.end()), of_root);
  EXPECT_EQ(restored, users);
}

}  // namespace
}  // namespace distdb
