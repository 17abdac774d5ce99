#include "node/redis/script/calls.h"

#include <string>
#include <vector>

#include "core/apply/operations.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/store/arrivals.h"
#include "core/store/store.h"
#include "core/store/transaction_codec.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/api/users.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/script/space.h"

namespace distdb {
namespace {

using ::testing::StartsWith;

class CallsTest : public ::testing::Test {
 protected:
  CallsTest() {
    store_.Put("app:1", {.timestamp = Timestamp(1)}, "old");
    store_.Put("other", {.timestamp = Timestamp(2)}, "x");
  }

  std::string Call(const User* user, const std::vector<std::string>& words,
                   bool only_reads = false) {
    return CallsInSpace(context_, user, only_reads, &space_).Call(words);
  }

  // As the log does it.
  void Commit() {
    const Transaction all = space_.Commit();
    TransactionView view;
    for (const Guard& each : all.guards) {
      view.guards.push_back({each.key, each.version});
    }
    for (const Operation& each : all.operations) {
      view.operations.push_back({.kind = each.kind,
                                 .key = each.key,
                                 .value = each.value,
                                 .expiry = each.expiry});
    }
    EXPECT_TRUE(
        Transact(view, {.timestamp = Timestamp(3)}, kValueBytesMax, store_)
            .executed);
  }

  const CommandContext context_{.transacts = true};
  Store store_;
  ScriptSpace space_{store_, /*time=*/1'500, kValueBytesMax};
};

TEST_F(CallsTest, EachSeesWhatThoseBeforeItHaveDone) {
  EXPECT_EQ(Call(nullptr, {"APPEND", "app:1", "er"}), ":5\r\n");
  EXPECT_EQ(Call(nullptr, {"GET", "app:1"}), "$5\r\nolder\r\n");
  EXPECT_EQ(Call(nullptr, {"MGET", "app:1", "none"}),
            "*2\r\n$5\r\nolder\r\n$-1\r\n");
  EXPECT_EQ(Call(nullptr, {"SET", "n", "1", "EX", "9"}), "+OK\r\n");
  EXPECT_EQ(Call(nullptr, {"PTTL", "n"}), ":9000\r\n");
  EXPECT_EQ(Call(nullptr, {"DEL", "other", "none"}), ":1\r\n");
  EXPECT_EQ(Call(nullptr, {"TIME"}), "*2\r\n$1\r\n1\r\n$6\r\n500000\r\n");
  EXPECT_EQ(store_.Find("app:1")->value, "old") << "nothing has happened yet";

  const Transaction all = space_.Commit();
  ASSERT_EQ(all.guards.size(), 4u) << "all that was looked at";
  ASSERT_EQ(all.operations.size(), 3u);
  EXPECT_EQ(all.operations[0].value, "older");
  EXPECT_EQ(all.operations[1].expiry, (Expiry{Expiry::Kind::kAt, 10'500}));
  EXPECT_EQ(all.operations[2].kind, OperationKind::kDelete);
}

// Others may watch it.
TEST_F(CallsTest, AKeyThatComesAndGoesDoesSoInTheTransactionToo) {
  EXPECT_FALSE(space_.HasChanged("none", 0));
  EXPECT_EQ(Call(nullptr, {"DEL", "none"}), ":0\r\n");
  EXPECT_FALSE(space_.HasWritten());
  Call(nullptr, {"SET", "none", "1"});
  Call(nullptr, {"DEL", "none"});
  EXPECT_TRUE(space_.HasChanged("none", 0));
  ASSERT_TRUE(space_.HasWritten());

  Arrivals arrivals;
  arrivals.Expect("none");
  store_.set_arrivals(&arrivals);
  Commit();
  EXPECT_EQ(arrivals.Count("none"), 1u);
  EXPECT_EQ(store_.Find("none"), nullptr);
}

TEST_F(CallsTest, AFlushLeavesWhatWasWrittenAfterIt) {
  Call(nullptr, {"SET", "before", "1"});
  ASSERT_TRUE(space_.Do({{.kind = OperationKind::kFlush}}).ok());
  EXPECT_EQ(Call(nullptr, {"GET", "other"}), "$-1\r\n");
  EXPECT_TRUE(space_.HasChanged("app:1", 1));
  Call(nullptr, {"SET", "after", "1"});
  Commit();
  ASSERT_EQ(store_.live_keys(), 1u);
  EXPECT_EQ(store_.Find("after")->value, "1");
}

TEST_F(CallsTest, TheUserNeedsTheRightsForEachCall) {
  const User writer{
      .name = "w", .password = "", .rights = kRightToWrite, .keys = {"app:*"}};
  EXPECT_EQ(Call(&writer, {"SET", "app:1", "new"}), "+OK\r\n");
  EXPECT_THAT(Call(&writer, {"GET", "app:1"}), StartsWith("-NOPERM"));
  EXPECT_THAT(Call(&writer, {"GETEX", "app:1"}), StartsWith("-NOPERM"));
  EXPECT_THAT(Call(&writer, {"SET", "other", "new"}), StartsWith("-NOPERM"));
}

TEST_F(CallsTest, WhatNoScriptMayDoIsRefused) {
  for (const char* name : {"KEYS", "SCAN", "FLUSHALL", "MULTI", "EVAL",
                           "SUBSCRIBE", "CONFIG", "DISTDB.BACKUP"}) {
    EXPECT_THAT(Call(nullptr, {name, "1", "1"}), StartsWith("-ERR ")) << name;
  }
  EXPECT_THAT(Call(nullptr, {"SET", "k", "v"}, /*only_reads=*/true),
              StartsWith("-ERR Write commands are not allowed"));
  EXPECT_EQ(Call(nullptr, {"GET", "other"}, /*only_reads=*/true),
            "$1\r\nx\r\n");
}

TEST_F(CallsTest, OnlyTheStoredValuesThatItChangesTakeMemory) {
  const Value large =
      Value::InMemory({}, 0, "head" + std::string(999'996, '.'));
  for (int i = 0; i < 100; ++i)
    store_.Put(std::to_string(i), {.timestamp = Timestamp(2)}, large);
  for (int i = 0; i < 100; ++i)
    ASSERT_EQ(Call(nullptr, {"GETRANGE", std::to_string(i), "0", "3"}),
              "$4\r\nhead\r\n");
  EXPECT_EQ(Call(nullptr, {"STRLEN", "0"}), ":1000000\r\n");
  EXPECT_LT(space_.bytes(), large.size());
  EXPECT_FALSE(space_.HasWritten());
  EXPECT_EQ(Call(nullptr, {"APPEND", "0", "!"}), ":1000001\r\n");
  EXPECT_EQ(Call(nullptr, {"RENAME", "1", "2"}), "+OK\r\n");
  EXPECT_GT(space_.bytes(), 2 * large.size());
  EXPECT_EQ(space_.Commit().operations.size(), 3u);
}

TEST(ScriptSpaceTest, ADamagedValueFailsEachCommandThatReadsIt) {
  struct Disk : Value::Source {
    bool Read(Value::Shared&, std::string&) override { return false; }
    void Release(Value::Shared&) override {}
    void Exit() override { ADD_FAILURE() << "a script has ended the node"; }
    virtual ~Disk() = default;
  } disk;
  const Value value = Value::Unplaced({}, 0, 1'000);
  value.shared()->source = &disk;
  Store store;
  store.Put("k", {.timestamp = Timestamp(7)}, value);
  using enum OperationKind;
  for (const OperationKind kind : {kGet, kAppend, kRename, kPersist}) {
    ScriptSpace space(store, /*time=*/0, kValueBytesMax);
    EXPECT_TRUE(
        absl::IsUnavailable(space.Do({{.kind = kind, .key = "k"}}).status()));
  }
}

TEST(ScriptSpaceTest, AKeyThatWaitsForTheVotersTicksIsStillThere) {
  Store store;
  store.Put("k", {.timestamp = Timestamp(7)}, "v", /*expires_at=*/1'000);
  ScriptSpace space(store, /*time=*/1'500, kValueBytesMax, /*ahead=*/0,
                    /*expires_by_votes=*/true);
  ASSERT_EQ(space
                .Do({{.kind = OperationKind::kExpire,
                      .key = "k",
                      .expiry = {Expiry::Kind::kIn, 100}}})
                ->at(0)
                .integer,
            1);
  EXPECT_EQ(space.Commit().guards.at(0).version, 7u);
  EXPECT_EQ(space.Commit().operations.at(0).expiry.milliseconds, 1'600);
}

}  // namespace
}  // namespace distdb
