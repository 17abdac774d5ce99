#include "node/redis/connection.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "gtest/gtest.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/task.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

// The answer, which is known without the replica, as bytes.
std::string Ask(Connection& connection, CommandArguments arguments) {
  return connection.Understand(std::move(arguments))->reply();
}

std::string Bulk(absl::string_view text) {
  return absl::StrCat("$", text.size(), "\r\n", text, "\r\n");
}

std::string Greeting(absl::string_view head, int protocol) {
  return absl::StrCat(head, "\r\n", Bulk("server"), Bulk("redis"),
                      Bulk("version"), Bulk("6.0.0"), Bulk("proto"), ":",
                      protocol, "\r\n", Bulk("id"), ":7\r\n", Bulk("mode"),
                      Bulk("standalone"), Bulk("role"), Bulk("master"),
                      Bulk("modules"), "*0\r\n");
}

class ConnectionTest : public testing::Test {
 protected:
  CommandContext Context(uint64_t id) {
    return {.clients = &clients_,
            .client = ClientId(id),
            .address = absl::StrCat("127.0.0.1:", 40'000 + id),
            .local_address = "127.0.0.1:7001"};
  }

  Time now_;
  ClientList clients_{[this] { return now_; }};
};

TEST_F(ConnectionTest, HelloChoosesTheProtocol) {
  Connection c(Context(7));
  EXPECT_EQ(Ask(c, {"HELLO"}), Greeting("*14", 2));
  EXPECT_EQ(Ask(c, {"CLIENT", "GETNAME"}), "$-1\r\n");
  EXPECT_EQ(Ask(c, {"hello", "3"}), Greeting("%7", 3));
  EXPECT_EQ(Ask(c, {"HELLO"}), Greeting("%7", 3));
  EXPECT_EQ(Ask(c, {"CLIENT", "GETNAME"}), "_\r\n");
  EXPECT_EQ(Ask(c, {"HELLO", "2"}), Greeting("*14", 2));
  EXPECT_EQ(Ask(c, {"HELLO", "3"}), Greeting("%7", 3));
  EXPECT_EQ(Ask(c, {"RESET"}), "+RESET\r\n");
  EXPECT_EQ(Ask(c, {"HELLO"}), Greeting("*14", 2));
}

TEST_F(ConnectionTest, HelloHeedsItsOptionsAndChangesNothingWhenOneIsWrong) {
  Connection c(Context(7));
  const std::pair<CommandArguments, std::string> cases[] = {
      {{"HELLO", "4"}, "-NOPROTO unsupported protocol version\r\n"},
      {{"HELLO", "x"},
       "-ERR Protocol version is not an integer or out of range\r\n"},
      {{"HELLO", "3", "SETNAME", "me", "AUTH", "bob", "secret"},
       "-WRONGPASS invalid username-password pair or user is disabled.\r\n"},
      {{"HELLO", "3", "SETNAME"},
       "-ERR Syntax error in HELLO option 'SETNAME'\r\n"},
      {{"HELLO", "3", "SETNAME", "me", "WHAT"},
       "-ERR Syntax error in HELLO option 'WHAT'\r\n"},
  };
  for (const auto& [arguments, reply] : cases) {
    EXPECT_EQ(Ask(c, arguments), reply);
    EXPECT_EQ(Ask(c, {"CLIENT", "GETNAME"}), "$-1\r\n");
  }
  EXPECT_EQ(Ask(c, {"HELLO", "3", "AUTH", "default", "any", "SETNAME", "me"}),
            Greeting("%7", 3));
  EXPECT_EQ(Ask(c, {"CLIENT", "GETNAME"}), Bulk("me"));
}

TEST_F(ConnectionTest, AuthHasTheTextsThatClientsKnow) {
  Connection c(Context(7));
  EXPECT_EQ(
      Ask(c, {"AUTH", "secret"}),
      "-ERR AUTH <password> called without any password configured for "
      "the default user. Are you sure your configuration is correct?\r\n");
  EXPECT_EQ(Ask(c, {"AUTH", "default", "secret"}), "+OK\r\n");
  EXPECT_EQ(
      Ask(c, {"AUTH", "bob", "secret"}),
      "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
}

TEST_F(ConnectionTest, SaysWhoIsWhom) {
  Connection c(Context(7));
  EXPECT_EQ(Ask(c, {"ROLE"}), "*3\r\n" + Bulk("master") + ":0\r\n*0\r\n");
  EXPECT_EQ(Ask(c, {"ACL", "WHOAMI"}), Bulk("default"));
  EXPECT_EQ(Ask(c, {"acl", "whoami", "x"}),
            "-ERR wrong number of arguments for 'acl|whoami' command\r\n");
  EXPECT_EQ(
      Ask(c, {"ACL", "SETUSER", "bob"}),
      "-ERR unknown subcommand 'SETUSER' of ACL: only WHOAMI is supported. "
      "Create users with `etcdctl user add` or `distdb user NAME`\r\n");
}

TEST_F(ConnectionTest, TheListShowsAllClientsAndWhatTheySay) {
  Connection one(Context(1));
  now_ = Time(5 * kSecond);
  std::optional<Connection> two(std::in_place, Context(2));
  Ask(*two, {"HELLO", "3", "SETNAME", "worker"});
  Ask(*two, {"CLIENT", "SETINFO", "LIB-NAME", "redis-py"});
  Ask(*two, {"CLIENT", "SETINFO", "lib-ver", "8.2"});
  Ask(*two, {"MULTI"});
  Ask(*two, {"SET", "a", "1"});
  now_ = Time(9 * kSecond);
  const std::string first =
      "id=1 addr=127.0.0.1:40001 laddr=127.0.0.1:7001 name= age=9 idle=0 "
      "flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 "
      "multi-mem=0 obl=0 oll=0 omem=0 tot-mem=0 events=r cmd=client|list "
      "user=default redir=-1 lib-name= lib-ver= resp=2\n";
  const std::string held = absl::StrCat(two->queued_bytes());
  const std::string second = absl::StrCat(
      "id=2 addr=127.0.0.1:40002 laddr=127.0.0.1:7001 name=worker age=4 idle=4 "
      "flags=x db=0 sub=0 psub=0 ssub=0 multi=1 qbuf=0 qbuf-free=0 argv-mem=0 "
      "multi-mem=",
      held, " obl=0 oll=0 omem=0 tot-mem=", held,
      " events=r cmd=set user=default redir=-1 lib-name=redis-py lib-ver=8.2 "
      "resp=3\n");
  EXPECT_EQ(Ask(one, {"CLIENT", "LIST"}), Bulk(first + second));
  EXPECT_EQ(Ask(one, {"CLIENT", "LIST", "TYPE", "normal"}),
            Bulk(first + second));
  EXPECT_EQ(Ask(one, {"CLIENT", "LIST", "TYPE", "pubsub"}), Bulk(""));
  EXPECT_EQ(Ask(one, {"CLIENT", "LIST", "ID", "2", "3"}), Bulk(second));
  EXPECT_EQ(Ask(one, {"CLIENT", "INFO"}),
            Bulk(absl::StrReplaceAll(first, {{"|list", "|info"}})));
  two.reset();
  EXPECT_EQ(Ask(one, {"CLIENT", "LIST"}), Bulk(first));
}

TEST_F(ConnectionTest, ClientRefusesWhatIsWrong) {
  Connection c(Context(7));
  const std::pair<CommandArguments, std::string> cases[] = {
      {{"CLIENT"}, "-ERR wrong number of arguments for 'client' command\r\n"},
      {{"CLIENT", "SETNAME"},
       "-ERR wrong number of arguments for 'client|setname' command\r\n"},
      {{"CLIENT", "SETNAME", "a b"},
       "-ERR Client names cannot contain spaces, newlines or special "
       "characters, or be longer than 256 bytes\r\n"},
      {{"CLIENT", "SETINFO", "colour", "red"},
       "-ERR Unrecognized option 'colour'\r\n"},
      {{"CLIENT", "NO-EVICT", "maybe"}, "-ERR syntax error\r\n"},
      {{"CLIENT", "LIST", "ID", "x"}, "-ERR Invalid client ID\r\n"},
      {{"CLIENT", "DANCE"}, "-ERR unknown subcommand 'DANCE' of CLIENT\r\n"},
  };
  for (const auto& [arguments, reply] : cases) {
    EXPECT_EQ(Ask(c, arguments), reply);
  }
}

// Through a server, as these answers come from the replica.
TEST_F(RespServerTest, NullIsWrittenInTheClientsProtocolEverywhere) {
  StartServer();
  Connection c = Connect();
  Send(c, Array({"SET", "a", "1"}) + Array({"GET", "x"}) +
              Array({"HELLO", "3"}) + Array({"GET", "x"}) +
              Array({"MGET", "x", "a"}) + Array({"MULTI"}) +
              Array({"GET", "x"}) + Array({"EXEC"}));
  const std::string before = "+OK\r\n$-1\r\n%7\r\n";
  const std::string after =
      "*0\r\n_\r\n*2\r\n_\r\n$1\r\n1\r\n+OK\r\n+QUEUED\r\n*1\r\n_\r\n";
  ASSERT_TRUE(RunUntil([&] {
    Receive(c);
    return c.ended || absl::EndsWith(c.input, after);
  })) << c.input;
  EXPECT_EQ(c.input.substr(0, before.size()), before);
}

}  // namespace
}  // namespace distdb
