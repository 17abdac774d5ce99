#include "node/redis/script/runner.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/apply/operations.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/read/test_util.h"
#include "core/store/store.h"
#include "core/store/transaction_codec.h"
#include "gtest/gtest.h"
#include "net/event_loop.h"
#include "node/api/backend.h"
#include "node/redis/commands/client_reads.h"
#include "node/redis/script/space.h"

namespace distdb {
namespace {

// A store, and a log that applies to it what the test lets through.
class OneStore : public Backend, private FakeStatus {
 public:
  void Execute(ClientId client, RequestId request, Command command,
               const User* /*user*/) override {
    EXPECT_EQ(client, ScriptRunner::kSelf);
    asked.push_back({request, std::move(command)});
  }
  void ExecuteFor(ClientId owner, ClientId client, RequestId request,
                  Command write) override {
    owners.push_back(owner);
    Backend::ExecuteFor(owner, client, request, std::move(write));
  }
  void Cancel(ClientId /*client*/, RequestId request) override {
    cancelled.push_back(request);
  }
  const ReplicaStatus& replica() const override { return *this; }
  int64_t LogTime() const override { return 1000; }
  std::string Info(const std::string& /*sections*/) const override {
    return "";
  }
  std::string Nodes() const override { return ""; }
  std::string Status(bool) const override { return ""; }
  std::string StatusJson(bool) const override { return ""; }
  absl::StatusOr<BackupPage> Backup(const StoreView& /*view*/,
                                    uint64_t /*session*/,
                                    BackupDetail /*detail*/) override {
    return absl::UnimplementedError("");
  }

  void Write(const std::string& key, const std::string& value) {
    store_.Put(key, NextVersion(), value);
  }
  std::string Read(const std::string& key) const {
    const EntryPtr entry = store_.Find(key);
    return std::string(entry == nullptr ? "" : entry->value);
  }

  Reply Apply(const Command& command) {
    Reply reply;
    const auto* transaction = std::get_if<Transaction>(&command);
    if (transaction == nullptr) return reply;
    ++transactions;
    TransactionView view;
    for (const Guard& each : transaction->guards) {
      view.guards.push_back({each.key, each.version});
    }
    for (const Operation& each : transaction->operations) {
      view.operations.push_back({.kind = each.kind,
                                 .key = each.key,
                                 .value = each.value,
                                 .expiry = each.expiry});
    }
    reply.executed =
        Transact(view, NextVersion(), kValueBytesMax, store_).executed;
    return reply;
  }

  std::deque<std::pair<RequestId, Command>> asked;
  std::vector<ClientId> owners;
  std::vector<RequestId> cancelled;
  int transactions = 0;

 private:
  Version NextVersion() { return {.timestamp = Timestamp(++position_)}; }

  uint64_t position_ = 0;
};

// Counts up one key, and tells what it has become.
class Count : public ScriptJob {
 public:
  explicit Count(std::string key, int* runs = nullptr)
      : key_(std::move(key)), runs_(runs) {}
  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    visit(key_);
  }
  void Run(ScriptSpace& space) override {
    if (runs_ != nullptr) ++*runs_;
    const Operation count{.kind = OperationKind::kIncrement,
                          .key = key_,
                          .value = "",
                          .number = 1};
    answer_ = absl::StrCat(space.Do({count}).value().front().integer);
  }
  std::string Answer() override { return answer_; }

 private:
  std::string key_;
  std::string answer_;
  int* runs_;
};

class RunnerTest : public ::testing::Test {
 protected:
  void Add(std::shared_ptr<ScriptJob> job) {
    runner_.Add(ClientId(1), RequestId(++added_), std::move(job));
  }
  // Answers what the runner asks, until it has answered all.
  void Finish() {
    while (answers_.size() < added_) {
      loop_->RunOnce(kMillisecond);
      while (!store_.asked.empty()) AnswerOne();
    }
  }
  void AnswerOne() {
    const auto [request, command] = std::move(store_.asked.front());
    store_.asked.pop_front();
    Reply reply = store_.Apply(command);
    reply.client = ScriptRunner::kSelf;
    reply.request = request;
    if (!reads_.TakeReply(reply)) runner_.OnReply(std::move(reply));
  }
  // Until the runner asks for something.
  const Command& Next() {
    while (store_.asked.empty()) loop_->RunOnce(kMillisecond);
    return store_.asked.front().second;
  }
  void Refuse(absl::Status status) {
    Reply reply;
    reply.client = ScriptRunner::kSelf;
    reply.request = store_.asked.front().first;
    reply.status = std::move(status);
    store_.asked.pop_front();
    if (!reads_.TakeReply(reply)) runner_.OnReply(std::move(reply));
  }

  std::unique_ptr<EventLoop> loop_ = EventLoop::Create().value();
  OneStore store_;
  std::map<uint64_t, Reply> answers_;
  uint64_t added_ = 0;
  ClientReads reads_{loop_.get(), &store_, /*on_fetched=*/nullptr};
  ScriptRunner runner_{
      loop_.get(), &store_, &reads_.gate(), kValueBytesMax,
      [this](Reply reply) {
        const uint64_t request = reply.request.value();
        EXPECT_TRUE(answers_.emplace(request, std::move(reply)).second);
      }};
};

TEST_F(RunnerTest, JobsOfOneKeyAreDoneInOrderInOneTransaction) {
  for (int i = 0; i < 100; ++i) Add(std::make_shared<Count>("k"));
  Add(std::make_shared<Count>("other"));
  Finish();
  for (uint64_t i = 1; i <= 100; ++i) {
    EXPECT_EQ(answers_[i].entries.front().value, absl::StrCat(i));
  }
  EXPECT_EQ(store_.Read("k"), "100");
  EXPECT_EQ(store_.Read("other"), "1");
  EXPECT_EQ(store_.transactions, 2);
}

TEST_F(RunnerTest, AQueuedWriteIsMadeAgainWithoutTheJobsOfARevokedClient) {
  runner_.Add(ClientId(2), RequestId(100), std::make_shared<Count>("k"));
  Add(std::make_shared<Count>("k"));
  Next();
  AnswerOne();
  ASSERT_TRUE(std::holds_alternative<Transaction>(Next()));
  runner_.DropUnless([](ClientId client) { return client == ClientId(1); });
  ASSERT_EQ(store_.cancelled, std::vector{store_.asked.front().first});
  Refuse(absl::ResourceExhaustedError(""));
  Finish();
  EXPECT_EQ(store_.Read("k"), "1");
  EXPECT_EQ(store_.owners, (std::vector{ScriptRunner::kSelf, ClientId(1)}));
}

TEST_F(RunnerTest, AJobRunsAgainWhereAnotherWriteWasFirst) {
  int runs = 0;
  Add(std::make_shared<Count>("k", &runs));
  EXPECT_TRUE(std::holds_alternative<Get>(Next()));
  AnswerOne();
  EXPECT_TRUE(std::holds_alternative<Transaction>(Next()));
  store_.Write("k", "10");
  Finish();
  EXPECT_EQ(runs, 2);
  EXPECT_EQ(answers_[1].entries.front().value, "11");
  EXPECT_EQ(store_.Read("k"), "11");
}

TEST_F(RunnerTest, AJobDoesNotRunAgainAfterATimeout) {
  int runs = 0;
  Add(std::make_shared<Count>("k", &runs));
  Next();
  AnswerOne();
  Next();
  Refuse(absl::DeadlineExceededError("late"));
  Finish();
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(answers_[1].status, absl::DeadlineExceededError("late"));
}

TEST_F(RunnerTest, WithoutWordOfTheOthersNothingIsDone) {
  Add(std::make_shared<Count>("k"));
  Next();
  Refuse(absl::DeadlineExceededError("no majority"));
  Finish();
  EXPECT_EQ(answers_[1].status,
            absl::UnavailableError("the request was not applied: no majority"));
  EXPECT_EQ(store_.transactions, 0);
}

TEST_F(RunnerTest, WhatIsTooLargeTogetherIsCommittedOneByOne) {
  for (int i = 0; i < 3; ++i) Add(std::make_shared<Count>("k"));
  Next();
  AnswerOne();
  Next();
  Refuse(absl::InvalidArgumentError("too large"));
  Finish();
  EXPECT_EQ(store_.Read("k"), "3");
  EXPECT_EQ(store_.transactions, 3);
}

}  // namespace
}  // namespace distdb
