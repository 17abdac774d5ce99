#include "node/redis/commands/expiry_commands.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/client/command.h"
#include "core/client/transaction.h"
#include "gtest/gtest.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/commands.h"
#include "node/redis/commands/task.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

using In = std::vector<std::string>;

// The last operation that a command asks for; nothing where it is refused.
std::optional<Operation> Asks(In arguments) {
  CommandContext context;
  context.transacts = true;
  const TaskPtr task = ParseCommand(std::move(arguments), context);
  std::vector<PartRequest> requests;
  if (!task->is_error()) task->Start(requests);
  if (requests.size() != 1) return std::nullopt;
  const auto* transaction = std::get_if<Transaction>(&requests[0].command);
  if (transaction == nullptr) return std::nullopt;
  return transaction->operations.back();
}

std::string Refused(In arguments) {
  CommandContext context;
  context.transacts = true;
  const TaskPtr task = ParseCommand(std::move(arguments), context);
  return task->is_error() ? task->reply() : "";
}

Expiry After(int64_t milliseconds) {
  return {.kind = Expiry::Kind::kIn, .milliseconds = milliseconds};
}
Expiry At(int64_t milliseconds) {
  return {.kind = Expiry::Kind::kAt, .milliseconds = milliseconds};
}

TEST(ExpiryCommandsTest, TimesAreReadInTheirUnits) {
  const std::pair<In, Expiry> cases[] = {
      {{"SET", "k", "v", "EX", "10"}, After(10'000)},
      {{"SET", "k", "v", "px", "10"}, After(10)},
      {{"SET", "k", "v", "NX", "EXAT", "10"}, At(10'000)},
      {{"SET", "k", "v", "PXAT", "10", "GET"}, At(10)},
      {{"SET", "k", "v", "KEEPTTL"}, {.kind = Expiry::Kind::kKeep}},
      {{"SET", "k", "v", "EX", "1", "EX", "2"}, After(2'000)},
      {{"SETEX", "k", "10", "v"}, After(10'000)},
      {{"PSETEX", "k", "10", "v"}, After(10)},
      {{"GETEX", "k", "EX", "10"}, After(10'000)},
      {{"GETEX", "k", "PXAT", "10"}, At(10)},
      {{"EXPIRE", "k", "-1"}, After(-1'000)},
      {{"PEXPIRE", "k", "10"}, After(10)},
      {{"EXPIREAT", "k", "10"}, At(10'000)},
      {{"pexpireat", "k", "0"}, At(0)},
  };
  for (const auto& [arguments, expiry] : cases) {
    const std::optional<Operation> asked = Asks(arguments);
    ASSERT_TRUE(asked.has_value()) << testing::PrintToString(arguments);
    EXPECT_EQ(asked->key, "k");
    EXPECT_EQ(asked->expiry, expiry) << testing::PrintToString(arguments);
  }
}

TEST(ExpiryCommandsTest, ConditionsMayBeCombinedAsInRedis) {
  const std::pair<In, OperationCondition> cases[] = {
      {{}, OperationCondition::kAlways},
      {{"NX"}, OperationCondition::kIfAbsent},
      {{"xx"}, OperationCondition::kIfPresent},
      {{"GT"}, OperationCondition::kIfLater},
      {{"LT"}, OperationCondition::kIfEarlier},
      {{"GT", "XX"}, OperationCondition::kIfLater},
      {{"XX", "LT"}, OperationCondition::kIfPresentAndEarlier},
  };
  for (const auto& [options, condition] : cases) {
    In arguments = {"EXPIRE", "k", "10"};
    arguments.insert(arguments.end(), options.begin(), options.end());
    const std::optional<Operation> asked = Asks(arguments);
    ASSERT_TRUE(asked.has_value());
    EXPECT_EQ(asked->condition, condition) << testing::PrintToString(options);
  }
}

TEST(ExpiryCommandsTest, WhatIsWrongIsRefusedInRedisWords) {
  const std::pair<In, std::string> cases[] = {
      {{"SET", "k", "v", "EX"}, "syntax error"},
      {{"SET", "k", "v", "NX", "XX"}, "syntax error"},
      {{"SET", "k", "v", "EX", "10", "PX", "10"}, "syntax error"},
      {{"SET", "k", "v", "EX", "10", "KEEPTTL"}, "syntax error"},
      {{"SET", "k", "v", "KEEPTTL", "EX", "10"}, "syntax error"},
      {{"SET", "k", "v", "PERSIST"}, "syntax error"},
      {{"SET", "k", "v", "expire", "10"}, "syntax error"},
      {{"SET", "k", "v", "EX", "x", "what"}, "syntax error"},
      {{"SET", "k", "v", "EX", "1.5"},
       "value is not an integer or out of range"},
      {{"SET", "k", "v", "EX", "0"}, "invalid expire time in 'set' command"},
      {{"SET", "k", "v", "EX", "9223372036854775807"},
       "invalid expire time in 'set' command"},
      {{"SetEx", "k", "-1", "v"}, "invalid expire time in 'setex' command"},
      {{"GETEX", "k", "EX", "10", "PERSIST"}, "syntax error"},
      {{"GETEX", "k", "PERSIST", "EX", "10"}, "syntax error"},
      {{"GETEX", "k", "KEEPTTL"}, "syntax error"},
      {{"PEXPIRE", "k", "9223372036854775807"},
       "invalid expire time in 'pexpire' command"},
      {{"EXPIRE", "k", "10", "soon"}, "Unsupported option soon"},
      {{"EXPIRE", "k", "10", "NX", "GT"},
       "NX and XX, GT or LT options at the same time are not compatible"},
      {{"EXPIRE", "k", "10", "LT", "GT"},
       "GT and LT options at the same time are not compatible"},
  };
  for (const auto& [arguments, error] : cases) {
    EXPECT_EQ(Refused(arguments), "-ERR " + error + "\r\n")
        << testing::PrintToString(arguments);
  }
}

TEST_F(RespServerTest, WithoutTransactionsAPutSaysWhenItEnds) {
  StartServer();
  Connection c = Connect();
  const std::pair<In, std::string> cases[] = {
      {{"SET", "k", "v", "PX", "1500"}, "+OK"},
      {{"PTTL", "k"}, ":1500"},
      {{"SET", "k", "w", "KEEPTTL"}, "+OK"},
      {{"PTTL", "k"}, ":1500"},
      {{"PERSIST", "k"},
       "-ERR PERSIST: SET the key again, without an expiry. Removing only the "
       "expiry needs a cluster created with --mode=ordered or --mode=raft"},
      {{"SET", "k", "v"}, "+OK"},
      {{"TTL", "k"}, ":-1"},
      {{"PERSIST", "k"}, ":0"},
      {{"PERSIST", "x"}, ":0"},
      {{"SETEX", "k", "7", "v"}, "+OK"},
      {{"TTL", "k"}, ":7"},
      {{"PSETEX", "k", "2500", "v"}, "+OK"},
      {{"PTTL", "k"}, ":2500"},
      {{"SET", "k", "v", "EXAT", "100"}, "+OK"},
      {{"EXPIRETIME", "k"}, ":100"},
      {{"SET", "k", "v", "EX", "0"},
       "-ERR invalid expire time in 'set' command"},
      {{"SET", "k", "v", "EX", "1", "KEEPTTL"}, "-ERR syntax error"},
      {{"MULTI"}, "+OK"},
      {{"SET", "k", "v", "EX", "3"}, "+QUEUED"},
      {{"SETEX", "l", "4", "w"}, "+QUEUED"},
      {{"EXEC"}, "[+OK, +OK]"},
      {{"TTL", "k"}, ":3"},
      {{"TTL", "l"}, ":4"},
      {{"DISTDB.PUT", "k", "v", "PX", "2500"}, "'3:8'"},
      {{"PTTL", "k"}, ":2500"},
      {{"DISTDB.PUT", "k", "v", "PX"}, "-ERR syntax error"},
      {{"DISTDB.PUT", "k", "v", "NX", "1"}, "-ERR syntax error"},
      {{"DISTDB.PUT", "k", "v", "PX", "0"},
       "-ERR invalid expire time in 'distdb.put' command"},
  };
  for (const auto& [arguments, answer] : cases) {
    EXPECT_EQ(Call(c, arguments), answer) << testing::PrintToString(arguments);
  }
}

TEST_F(RespServerTest, KeysTellWhenTheyExpire) {
  backend_.transacts = true;
  StartServer();
  Connection c = Connect();
  const std::pair<In, std::string> cases[] = {
      {{"SET", "k", "v", "PX", "1500"}, "+OK"},
      {{"PTTL", "k"}, ":1500"},
      {{"TTL", "k"}, ":2"},
      {{"PEXPIRETIME", "k"}, ":1500"},
      {{"EXPIRETIME", "k"}, ":2"},
      {{"SET", "k", "w", "KEEPTTL"}, "+OK"},
      {{"PTTL", "k"}, ":1500"},
      {{"SET", "k", "v", "NX"}, "nil"},
      {{"SET", "k", "v", "NX", "GET"}, "'w'"},
      {{"SET", "k", "v", "XX"}, "+OK"},
      {{"TTL", "k"}, ":-1"},
      {{"PERSIST", "k"}, ":0"},
      {{"GETEX", "k", "EX", "5"}, "'v'"},
      {{"GETEX", "k"}, "'v'"},
      {{"TTL", "k"}, ":5"},
      {{"PERSIST", "k"}, ":1"},
      {{"EXPIRE", "k", "5", "XX"}, ":0"},
      {{"EXPIRE", "k", "5", "NX"}, ":1"},
      {{"TTL", "x"}, ":-2"},
      {{"GETEX", "x", "PERSIST"}, "nil"},
      {{"GETEX", "x", "PX", "0"}, "nil"},
      {{"GETEX", "x", "EX", "soon"}, "nil"},
      {{"GETEX", "k", "PX", "0"},
       "-ERR invalid expire time in 'getex' command"},
      {{"GETEX", "k", "EX", "soon"},
       "-ERR value is not an integer or out of range"},
      {{"MULTI"}, "+OK"},
      {{"TTL", "k"}, "+QUEUED"},
      {{"SETEX", "k", "7", "w"}, "+QUEUED"},
      {{"EXPIRETIME", "k"}, "+QUEUED"},
      {{"EXEC"}, "[:5, +OK, :7]"},
      {{"DISTDB.PUT", "k", "v", "px", "2500"}, "'3:17'"},
      {{"PTTL", "k"}, ":2500"},
      {{"PEXPIREAT", "k", "1499"}, ":1"},
      {{"EXPIRETIME", "k"}, ":1"},
      {{"PEXPIREAT", "k", "9223372036854775807"}, ":1"},
      {{"EXPIRETIME", "k"}, ":9223372036854776"},
  };
  for (const auto& [arguments, reply] : cases) {
    EXPECT_EQ(Call(c, arguments), reply) << testing::PrintToString(arguments);
  }
}

}  // namespace
}  // namespace distdb
