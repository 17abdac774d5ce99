// The front end checks commands, and the log their operations. The two must agree.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/apply/authorize.h"
#include "core/service/command_bytes.h"
#include "core/store/auth_table.h"
#include "core/store/restore_state.h"
#include "gtest/gtest.h"
#include "node/redis/commands/acl.h"
#include "node/redis/commands/commands.h"
#include "node/redis/connection.h"
#include "node/redis/fake_backend_test_util.h"

namespace distdb {
namespace {

// Ann may write the key "w". Two bits each give her rights to "1", to "2" and to all keys.
AuthTable TableWith(int bits) {
  using enum AuthChange::Kind;
  const std::string all(1, '\0');
  std::vector<AuthChange> changes{
      {kAddUser, "ann"}, {kAddRole, "", "r"}, {kGrantRole, "ann", "r"}};
  bits = bits * 4 + kRightToWrite;
  for (const std::string& key : std::vector<std::string>{"w", "1", "2", all}) {
    if (bits % 4 != 0) {
      changes.push_back({.kind = kGrantPermission,
                         .role = "r",
                         .key = key,
                         .end = key == all ? all : "",
                         .rights = static_cast<uint8_t>(bits % 4)});
    }
    bits /= 4;
  }
  AuthTable table;
  for (const AuthChange& change : changes)
    EXPECT_TRUE(table.Apply(change).ok());
  return table;
}

// What the last of these commands gives to the log.
std::optional<Command> WriteOf(const std::vector<CommandArguments>& commands) {
  FakeBackend backend;
  backend.transacts = true;
  ScanCursors cursors;
  Connection connection(
      {.backend = &backend, .cursors = &cursors, .transacts = true});
  TaskPtr task;
  for (const CommandArguments& each : commands)
    task = connection.Understand(each);
  std::vector<PartRequest> parts;
  task->Start(parts);
  if (parts.empty() || parts[0].job != nullptr || parts[0].reader != nullptr ||
      !IsWrite(parts[0].command))
    return std::nullopt;
  return parts[0].command;
}

std::vector<CommandArguments> Samples() {
  std::vector<CommandArguments> samples = {
      {"set", "1", "v", "get"},       {"set", "1", "v", "nx"},
      {"set", "1", "v", "keepttl"},   {"getex", "1", "ex", "9"},
      {"getex", "1", "persist"},      {"del", "1", "2"},
      {"mset", "1", "v", "2", "v"},   {"msetnx", "1", "v", "2", "v"},
      {"object", "encoding", "1"},    {"memory", "usage", "1"},
      {"set", kRestoreMarkerKey, "v"}};
  for (const CommandEntry& command : Commands()) {
    if (command.parse == nullptr) continue;
    CommandArguments& words =
        samples.emplace_back(1, std::string(command.name));
    while (words.size() < command.arguments_min)
      words.push_back(std::to_string(words.size()));
  }
  return samples;
}

TEST(LogPermissionsTest, AgreeWithThoseOfEveryCommandAloneAndInATransaction) {
  const Account ann{"ann"};
  std::vector<AuthTable> tables(64);
  for (size_t i = 0; i < tables.size(); ++i)
    tables[i] = TableWith(static_cast<int>(i));
  const auto compare = [&](const CommandArguments& words,
                           const Command& write) {
    // Without an option it only reads.
    const bool is_get = words == CommandArguments{"getex", "1"};
    for (size_t i = 0; i < tables.size(); ++i) {
      ASSERT_EQ(MayWrite(&ann, write, tables[i]),
                Denial(tables[i].Find("ann").get(),
                       is_get ? CommandArguments{"get", "1"} : words)
                    .empty())
          << absl::StrJoin(words, " ") << " with rights " << i;
    }
  };
  std::set<std::string> compared;
  for (const CommandArguments& words : Samples()) {
    if (const auto alone = WriteOf({words})) {
      compare(words, *alone);
      compared.insert(words[0]);
    }
    const auto joined =
        WriteOf({{"multi"}, {"append", "w", "v"}, words, {"exec"}});
    if (joined.has_value() &&
        std::get<Transaction>(*joined).operations.size() > 1)
      compare(words, *joined);
  }
  // These need an MVCC history; see core/apply/accounts_test.cc.
  compared.insert({"distdb.restore", "distdb.retention", "distdb.undo"});
  for (const CommandEntry& command : Commands()) {
    EXPECT_TRUE(!absl::StrContains(command.flags, "write") ||
                compared.contains(std::string(command.name)))
        << "add a sample of " << command.name;
  }
}

}  // namespace
}  // namespace distdb
