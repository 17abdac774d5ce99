#include "node/api/users.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/store/restore_state.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/redis/commands/acl.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/commands.h"
#include "node/redis/commands/task.h"
#include "node/redis/connection.h"

namespace distdb {
namespace {

using ::testing::StartsWith;

const Users& SomeUsers() {
  static const Users users({
      {.name = "default", .password = HashPassword("open", "salt")},
      {.name = "reader",
       .password = HashPassword("secret", ""),
       .rights = kRightToRead,
       .keys = {"app:*", "shared"}},
      {.name = "backup",
       .password = HashPassword("b", "x"),
       .rights = kRightToBackUp},
  });
  return users;
}

class UsersTest : public ::testing::Test {
 protected:
  std::string Ask(CommandArguments arguments) {
    return connection_.Understand(std::move(arguments))->reply();
  }

  Connection connection_{{.users = &SomeUsers()}};
};

TEST(PasswordTest, ItsHashIsThatOfSaltAndPassword) {
  EXPECT_EQ(HashPassword("c", "ab"),
            "sha256:6162:"
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  EXPECT_TRUE(IsPasswordHash(HashPassword("", "")));
  const std::string wrong_salt = "sha256:zz:" + std::string(64, '0');
  for (const std::string& text : std::vector<std::string>{
           "", "secret", "sha256:61", "sha256:6:00", "md5:61:62", wrong_salt}) {
    EXPECT_FALSE(IsPasswordHash(text)) << text;
  }
}

TEST_F(UsersTest, WhoHasNotSignedInIsToldSo) {
  for (const std::string name : {"GET", "SET", "MULTI", "INFO", "nonsense"}) {
    EXPECT_EQ(Ask({name, "k"}), "-NOAUTH Authentication required.\r\n");
  }
  EXPECT_THAT(Ask({"HELLO", "3"}), StartsWith("-NOAUTH HELLO must be called"));
  EXPECT_EQ(
      Ask({"AUTH", "wrong"}),
      "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
  EXPECT_THAT(Ask({"AUTH", "nobody", "open"}), StartsWith("-WRONGPASS"));
  EXPECT_THAT(Ask({"HELLO", "3", "AUTH", "reader", "open"}),
              StartsWith("-WRONGPASS"));
  EXPECT_THAT(Ask({"PING"}), StartsWith("-NOAUTH"));
  EXPECT_EQ(Ask({"QUIT"}), "+OK\r\n");
}

TEST_F(UsersTest, APasswordAloneIsThatOfTheDefaultUser) {
  EXPECT_EQ(Ask({"AUTH", "open"}), "+OK\r\n");
  EXPECT_EQ(Ask({"PING"}), "+PONG\r\n");
  EXPECT_THAT(Ask({"AUTH", "wrong"}), StartsWith("-WRONGPASS"));
  EXPECT_EQ(Ask({"PING"}), "+PONG\r\n") << "it is who it was";
  EXPECT_EQ(Ask({"RESET"}), "+RESET\r\n");
  EXPECT_THAT(Ask({"PING"}), StartsWith("-NOAUTH"));
}

TEST_F(UsersTest, AUserMayDoWhatItsRightsSay) {
  EXPECT_THAT(Ask({"HELLO", "3", "AUTH", "reader", "secret"}),
              StartsWith("%7"));
  EXPECT_EQ(Ask({"PING"}), "+PONG\r\n");
  EXPECT_EQ(Ask({"ACL", "WHOAMI"}), "$6\r\nreader\r\n");
  const std::string other_key =
      "NOPERM No permissions to access a key: User reader may access only the "
      "keys app:*, shared, and only by name";
  const std::pair<CommandArguments, std::string> cases[] = {
      {{"SET", "app:1", "v"},
       "NOPERM User reader has no permissions to run the 'set' command"},
      {{"GET", "app:1"}, ""},
      {{"get", "other"}, other_key},
      {{"MGET", "app:1", "shared"}, ""},
      {{"MGET", "app:1", "other"}, other_key},
      {{"SCAN", "0"}, other_key},
      {{"SLOWLOG", "GET"}, other_key},
      {{"DISTDB.LIST", "app:", "", "10"}, other_key},
      {{"DISTDB.BACKUP", "0"},
       "NOPERM User reader has no permissions to run the 'distdb.backup' "
       "command"},
      {{"DISTDB.STATUS"}, ""},
      {{"OBJECT", "ENCODING", "other"}, other_key},
      {{"TYPE"}, ""},  // A wrong number of arguments is for others to refuse.
      {{"nonsense"}, ""},
  };
  const User* reader = SomeUsers().SignIn("reader", "secret");
  ASSERT_NE(reader, nullptr);
  for (const auto& [arguments, denial] : cases) {
    EXPECT_EQ(Denial(reader, arguments), denial) << arguments[0];
  }
  const User underscore{.name = "app", .keys = {"_*"}};
  EXPECT_EQ(Denial(&underscore, {"SET", "_own", ""}), "");
  EXPECT_THAT(Denial(&underscore, {"RENAME", "_own", kRestoreMarkerKey}),
              StartsWith("NOPERM"));
  EXPECT_THAT(Denial(&underscore, {"DISTDB.RESTORE", "BEGIN", "1"}),
              StartsWith("NOPERM"));
  const User writer{.name = "writer"};
  EXPECT_EQ(Denial(&writer, {"DISTDB.RESTORE", "FINISH", "1"}), "");
  EXPECT_THAT(Denial(&writer, {"DISTDB.RESTORE", "FINISH", "1", "users"}),
              StartsWith("NOPERM"));
  const User* backup = SomeUsers().SignIn("backup", "b");
  EXPECT_EQ(Denial(backup, {"DISTDB.BACKUP", "0"}), "");
  EXPECT_THAT(Denial(backup, {"GET", "k"}), StartsWith("NOPERM"));
  EXPECT_EQ(Denial(backup, {"DISTDB.GET", "__distdb__:restore-in-progress"}),
            "")
      << "the read barrier";
  EXPECT_THAT(Denial(backup, {"DISTDB.GET", "k"}), StartsWith("NOPERM"));
  EXPECT_THAT(Denial(backup, {"KEYS", "*"}), StartsWith("NOPERM"));
}

// Of a command, with the fewest arguments that it takes.
CommandArguments Example(const CommandEntry& command) {
  CommandArguments arguments{std::string(command.name)};
  while (arguments.size() < command.arguments_min) arguments.emplace_back("1");
  return arguments;
}

// Whoever adds a command that writes has to say here whether it also reads.
TEST(RightsTest, WhatWritesAndTellsWhatWasThereNeedsBothRights) {
  const std::set<absl::string_view> only_write = {"append",
                                                  "del",
                                                  "distdb.delete",
                                                  "distdb.put",
                                                  "distdb.restore",
                                                  "distdb.retention",
                                                  "expire",
                                                  "expireat",
                                                  "flushall",
                                                  "flushdb",
                                                  "mset",
                                                  "msetnx",
                                                  "persist",
                                                  "pexpire",
                                                  "pexpireat",
                                                  "psetex",
                                                  "set",
                                                  "setex",
                                                  "setnx",
                                                  "setrange",
                                                  "unlink"};
  const std::set<absl::string_view> write_and_read = {
      "decr", "decrby", "distdb.undo", "getdel", "getex",   "getset",
      "incr", "incrby", "incrbyfloat", "rename", "renamenx"};
  const User writer{
      .name = "w", .password = "", .rights = kRightToWrite, .keys = {}};
  const User reader{
      .name = "r", .password = "", .rights = kRightToRead, .keys = {}};
  for (const CommandEntry& command : Commands()) {
    const CommandArguments example = Example(command);
    if (!absl::StrContains(command.flags, "write")) {
      if (command.keys.first > 0) {
        EXPECT_NE(Denial(&writer, example), "") << command.name;
      }
      continue;
    }
    EXPECT_NE(Denial(&reader, example), "") << command.name;
    EXPECT_EQ(only_write.contains(command.name) +
                  write_and_read.contains(command.name),
              1)
        << command.name;
    EXPECT_EQ(Denial(&writer, example).empty(),
              only_write.contains(command.name))
        << command.name;
  }
}

// The same by what the commands do, whatever the table says.
TEST(RightsTest, NoAnswerToAWriterHasAValue) {
  const User writer{
      .name = "w", .password = "", .rights = kRightToWrite, .keys = {}};
  const CommandContext context{.transacts = true};
  std::vector<CommandArguments> requests;
  for (const CommandEntry& command : Commands()) {
    if (command.parse != nullptr && command.keys.first > 0) {
      requests.push_back(Example(command));
    }
  }
  requests.push_back({"SET", "k", "v", "GET"});
  requests.push_back({"set", "k", "v", "NX", "get", "EX", "5"});
  requests.push_back({"GETEX", "k", "EX", "5"});
  requests.push_back({"GETEX", "k", "PERSIST"});
  for (const CommandArguments& request : requests) {
    const TaskPtr task = ParseCommand(request, context);
    const bool tells = task->access() == Access::kRead ||
                       task->access() == Access::kReadAlone ||
                       task->TellsValues();
    if (!tells) continue;
    EXPECT_NE(Denial(&writer, request), "") << request[0];
  }
  EXPECT_EQ(Denial(&writer, {"SET", "get", "get", "NX"}), "");
}

TEST_F(UsersTest, WhatIsDeniedEndsATransaction) {
  Ask({"AUTH", "reader", "secret"});
  EXPECT_EQ(Ask({"MULTI"}), "+OK\r\n");
  EXPECT_THAT(Ask({"SET", "app:1", "v"}), StartsWith("-NOPERM"));
  EXPECT_THAT(Ask({"EXEC"}), StartsWith("-EXECABORT"));
}

TEST(RenewedUserTest, ATransactionIsNotDoneByTheRightsOfThen) {
  User user{.name = "default", .password = HashPassword("open", "salt")};
  Users users(std::vector<User>{user});
  Connection connection{{.users = &users}};
  const auto ask = [&connection](CommandArguments arguments) {
    return connection.Understand(std::move(arguments))->reply();
  };
  EXPECT_EQ(ask({"AUTH", "open"}), "+OK\r\n");
  EXPECT_EQ(ask({"MULTI"}), "+OK\r\n");
  EXPECT_EQ(ask({"SET", "k", "v"}), "+QUEUED\r\n");
  Users same(std::vector<User>{user});
  std::swap(users, same);
  EXPECT_TRUE(connection.RenewUser());
  EXPECT_EQ(ask({"SET", "k", "w"}), "+QUEUED\r\n");
  user.rights = kRightToRead;
  Users fewer(std::vector<User>{user});
  std::swap(users, fewer);
  EXPECT_TRUE(connection.RenewUser());
  EXPECT_THAT(ask({"EXEC"}), StartsWith("-EXECABORT"));
  // It is over.
  EXPECT_EQ(ask({"MULTI"}), "+OK\r\n");
  EXPECT_EQ(ask({"PING"}), "+QUEUED\r\n");
  EXPECT_EQ(ask({"DISCARD"}), "+OK\r\n");
}

TEST(ScriptPermissionTest, CoversLoadingAndEachWayToRun) {
  const User user{.name = "u", .may_run_scripts = false};
  for (const char* name :
       {"EVAL", "evalsha", "EVAL_RO", "EVALSHA_RO", "SCRIPT"})
    EXPECT_TRUE(Denial(&user, {name, "load", "0"}).starts_with("NOPERM"))
        << name;
  EXPECT_EQ(Denial(&user, {"GET", "k"}), "");
}

}  // namespace
}  // namespace distdb
